import assert from "node:assert/strict";
import { parseAllDocuments } from "yaml";
import { downstreamSchema } from "../../../src/config/downstream.ts";
import { placedGroups } from "../../../src/features/downstream/infrastructure/cluster-api-hosts.ts";
import type { DownstreamCluster } from "../../../src/features/downstream/plan/downstream-cluster.ts";
import { planDownstreamAddresses } from "../../../src/features/downstream/plan/network/downstream.ts";
import { planDownstreamCluster } from "../../../src/features/downstream/resources/cluster-plan.ts";
import { tenantClusterComposition } from "../../../src/features/downstream/resources/crossplane/composition.ts";
import { platformServiceComposition } from "../../../src/features/downstream/resources/crossplane/platform-service.ts";
import {
  settledMark,
  tenantCluster,
  tenantClusterDefinition,
} from "../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import { execute, hasFunctions, holds } from "../../../src/lab/kubernetes/crossplane/functions.ts";
import type { KubernetesObject } from "../../../src/model/facts.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { plan as planTenants } from "../../unit/features/downstream/plan/tenant-plan.ts";
import { downstreamSettings, exampleCluster } from "../../unit/features/downstream/resources/example.ts";

const resourceName = "gotemplating.fn.crossplane.io/composition-resource-name";
const readyMark = "gotemplating.fn.crossplane.io/ready";

interface Pipeline {
  pipeline: { input: { inline: { template: string }; options: string[] } }[];
}

interface Wrapper extends KubernetesObject {
  spec: {
    managementPolicies: string[];
    readiness: { policy: string; celQuery?: string };
    forProvider: { manifest: KubernetesObject };
  };
}

/** Evaluates a composition's template for a resource. */
function composed(
  composition: KubernetesObject,
  resource: KubernetesObject,
  resources: Record<string, { resource: unknown }> = {},
): KubernetesObject[] {
  const [step] = (composition.spec as unknown as Pipeline).pipeline;
  assert.ok(step);
  const { inline, options } = step.input;
  const text = execute(inline.template, options, { observed: { composite: { resource }, resources } });
  const objects = parseAllDocuments(text)
    .map((document) => document.toJS() as KubernetesObject | null)
    .filter((object) => object !== null);
  const names = objects.flatMap(({ metadata }) => metadata?.annotations?.[resourceName] ?? []);
  assert.equal(new Set(names).size, names.length, "names are unique");
  return objects;
}

/** Returns the manifests that provider-kubernetes applies for `Object`s. */
function manifests(objects: readonly KubernetesObject[]): KubernetesObject[] {
  return objects.filter(({ kind }) => kind === "Object").map((object) => (object as Wrapper).spec.forProvider.manifest);
}

function sortedByName(objects: KubernetesObject[]): KubernetesObject[] {
  const key = ({ kind, metadata }: KubernetesObject) => `${kind} ${metadata.name}`;
  return objects.toSorted((a, b) => (key(a) < key(b) ? -1 : 1));
}

function compositionFor(args: DownstreamCluster): KubernetesObject {
  const ids = Array.from({ length: 14 }, (_, index) => index + 1);
  const clusters = Object.fromEntries(ids.map((id) => [`c${id}`, { id }]));
  const { plans } = planDownstreamAddresses(downstreamSchema.parse({ ...downstreamSettings, clusters }));
  const blocks = Object.fromEntries(
    Object.values(plans).map((addresses) => {
      const id = addresses.clusterId;
      return [id, { addresses, annotations: { "orrery/id": String(id) } }];
    }),
  );
  const { release, installer, templateTags } = args;
  return tenantClusterComposition(args, { stable: { release, installer, templateTags } }, blocks);
}

describe("Crossplane: TenantCluster", function () {
  this.timeout(120_000);
  before(function () {
    if (!hasFunctions()) this.skip();
  });

  const media = tenantCluster(exampleCluster("media"));
  const composition = compositionFor(exampleCluster("media"));
  const compose = (
    resource: KubernetesObject,
    resources: Record<string, { resource: unknown }> = {},
    used = composition,
  ) => composed(used, { ...resource, spec: { keep: false, ...(resource.spec as object) } }, resources);

  const table: [string, DownstreamCluster][] = [
    ["media", exampleCluster("media")],
    ["dev, on Harvester and scaled automatically", exampleCluster("dev")],
    [
      "a large one without labels",
      exampleCluster("media", { id: 14, controlPlanes: 3, workers: 7, cores: 16, memoryMiB: 1_048_576, labels: {} }),
    ],
    [
      "an automatically scaled one on Proxmox",
      exampleCluster("media", { id: 9, workers: { min: 1, max: 8 }, unhealthyAfterSeconds: 90 }),
    ],
    [
      "one with patches from the stack file and add-ons",
      {
        ...exampleCluster("media", {
          patches: [{ machine: { sysctls: { "vm.max_map_count": "262144" }, env: { NOTE: 'a: "b" # c' } } }],
        }),
        requirements: [
          { nodes: "worker", patch: { machine: { kernel: { modules: [{ name: "zfs" }] } } }, reason: "disks" },
          { nodes: "all", patch: { cluster: { extraManifests: ["https://example.net/a.yaml"] } }, reason: "manifests" },
        ],
      },
    ],
    [
      "one whose names on Harvester look like template syntax and YAML",
      {
        ...exampleCluster("dev"),
        downstream: downstreamSchema.parse({
          ...downstreamSettings,
          harvester: {
            ...downstreamSettings.harvester,
            network: "default/{{ fail }}",
            sshKeyPair: "default/a: `b` #c",
            images: { stable: 'default/Talos: `1.11` "new" #{{ . }}' },
          },
        }),
      },
    ],
    [
      "one with small control planes and pools",
      exampleCluster("media", {
        patches: [{ machine: { env: { ALL: "1" } } }],
        controlPlanes: { count: 3, memoryMiB: 4096, hosts: ["pve02"], patches: [{ machine: { env: { CP: "1" } } }] },
        workers: {
          big: { min: 1, max: 6, cores: 16, storage: "rbd-vm", taints: [{ key: "big", effect: "NoSchedule" }] },
          "control-plane": { labels: { a: "b" } },
        },
      }),
    ],
    ["one with pools on Harvester", exampleCluster("dev", { workers: { wk: {}, big: { diskGiB: 500 } } })],
    ["one without any pool", exampleCluster("media", { workers: {} })],
    [
      "one on local disks",
      {
        ...exampleCluster("media"),
        groups: placedGroups(exampleCluster("media").config, {
          hosts: ["pve01", "pve02"],
          storage: "rbd-vm",
          isLocal: () => true,
          storageOn: () => "rbd-vm",
        }),
      },
    ],
    ["one without workers", exampleCluster("media", { workers: 0, labels: { monitoring: "true", cni: "cilium" } })],
  ];
  for (const [what, args] of table) {
    it(`creates the same objects as the stack file: ${what}`, () => {
      const { cluster, steps } = planDownstreamCluster(args);
      const objects = compose(
        tenantCluster(args),
        {},
        compositionFor({ ...exampleCluster("media"), downstream: args.downstream }),
      );
      assert.deepEqual(sortedByName(manifests(objects)), sortedByName([cluster, ...steps.flat()]));
    });
  }

  const wrappers = (objects: KubernetesObject[]) => objects.filter(({ kind }) => kind === "Object") as Wrapper[];
  const nameOf = ({ metadata }: KubernetesObject) => String(metadata.annotations?.[resourceName]);
  const statusOf = (objects: KubernetesObject[]) => objects.find(({ kind }) => kind === "TenantCluster")?.status;

  /** Returns the composed objects with the status that the provider would write. */
  function observed(objects: KubernetesObject[], change: (object: Wrapper) => object = () => ({})) {
    const conditions = [
      { type: "Synced", status: "True", observedGeneration: 2 },
      { type: "Ready", status: "True" },
    ];
    return Object.fromEntries(
      wrappers(objects).map((object): [string, { resource: unknown }] => {
        const resource = { ...object, metadata: { ...object.metadata, generation: 2 }, status: { conditions } };
        return [nameOf(object), { resource: { ...resource, ...change(object) } }];
      }),
    );
  }

  it("refuses the name of another namespace, unless it already has its cluster there", () => {
    const elsewhere = { ...media, metadata: { name: "media", namespace: "lab" } };
    const refusal = /the TenantCluster media must have the name of its namespace, lab/;
    assert.throws(() => compose(elsewhere), refusal);
    assert.throws(() => compose(elsewhere, observed(compose(tenantCluster(exampleCluster("dev"))))), refusal);
    assert.deepEqual(manifests(compose(elsewhere, observed(compose(media)))), manifests(compose(media)));
  });

  it("refuses a pool on a host or a storage that the stack file does not offer", () => {
    const withPool = (pool: object) => () => compose(tenantCluster(exampleCluster("media", { workers: { pool } })));
    assert.throws(withPool({ hosts: ["pve09"] }), /the host pve09 is not one of/);
    assert.throws(withPool({ storage: "nas" }), /the storage nas is not one of/);
  });

  it("does not read the keys of labels as YAML", () => {
    for (const key of ["1.10", "a: b\nc"]) {
      const [cluster] = manifests(compose({ ...media, spec: { ...(media.spec as object), labels: { [key]: "x" } } }));
      assert.equal(cluster?.metadata.labels?.[key], "x");
    }
  });

  it("keeps the cluster's name in the label that selects its own profiles", () => {
    const key = "cluster.x-k8s.io/cluster-name";
    const [cluster] = manifests(compose({ ...media, spec: { ...(media.spec as object), labels: { [key]: "dev" } } }));
    assert.equal(cluster?.metadata.labels?.[key], "media");
  });

  it("only deletes the Cluster, and Cluster API deletes the other objects", () => {
    const policies = wrappers(compose(media)).map((object) => [nameOf(object), object.spec.managementPolicies.join()]);
    const others = policies.filter(([, policy]) => policy !== "Observe,Create,Update");
    assert.deepEqual(others, [["cluster", "*"]]);
  });

  it("does not delete a cluster with the option keep", () => {
    const kept = { ...media, spec: { ...(media.spec as object), keep: true } };
    const policies = new Set(wrappers(compose(kept)).map(({ spec }) => spec.managementPolicies.join()));
    assert.deepEqual([...policies], ["Observe"]);
    assert.deepEqual(manifests(compose(kept)), manifests(compose(media)));
    assert.equal(settledMark(kept), settledMark(media));
  });

  it("reports the specification for which it is ready, and only if the provider has processed the current one", () => {
    const objects = compose(media);
    assert.equal(statusOf(objects), undefined);
    const done = compose(media, observed(objects));
    assert.deepEqual(statusOf(done), { settled: settledMark(media) });
    assert.ok(wrappers(done).every(({ metadata }) => metadata.annotations?.[readyMark] === "True"));
    const more = tenantCluster(exampleCluster("media", { workers: 5 }));
    assert.notEqual(settledMark(more), settledMark(media));
    const changed = compose(more, observed(objects));
    assert.equal(statusOf(changed), undefined);
    const unready = wrappers(changed).filter(({ metadata }) => metadata.annotations?.[readyMark] === "False");
    assert.deepEqual(unready.map(nameOf), ["machinedeployment", "machinehealthcheck"]);
    const late = observed(objects, ({ status: _, metadata }) =>
      metadata.name.startsWith("cluster-") ? { metadata: { ...metadata, generation: 3 } } : {},
    );
    assert.equal(statusOf(compose(media, late)), undefined);
  });

  it("detects whether control planes and workers match the specification", () => {
    const queries = Object.fromEntries(wrappers(compose(media)).map((each) => [nameOf(each), each.spec.readiness]));
    assert.deepEqual(queries.cluster, { policy: "SuccessfulCreate" });
    const planes = (changes: object) =>
      holds(queries.taloscontrolplane?.celQuery ?? "", {
        metadata: { generation: 2 },
        spec: { version: "v1.31.4", replicas: 1 },
        status: {
          observedGeneration: 2,
          version: "v1.31.4",
          readyReplicas: 1,
          conditions: [{ type: "Resized", status: "True" }],
          ...changes,
        },
      });
    assert.deepEqual(
      [
        {},
        { conditions: [{ type: "Resized", status: "False" }] },
        { observedGeneration: 1 },
        { version: "v1.30.0" },
        { readyReplicas: 0 },
      ].map(planes),
      [true, false, false, false, false],
    );
    const workers = (available: string, rolling: string) =>
      holds(queries.machinedeployment?.celQuery ?? "", {
        metadata: { generation: 1 },
        status: {
          observedGeneration: 1,
          conditions: [
            { type: "Available", status: available },
            { type: "RollingOut", status: rolling },
          ],
        },
      });
    assert.deepEqual(
      [workers("True", "False"), workers("False", "False"), workers("True", "True")],
      [true, false, false],
    );
    const query = queries.machinedeployment?.celQuery ?? "";
    assert.equal(holds(query, { metadata: { generation: 1 } }), false);
  });

  it("accepts a number of workers or both limits, and no mixture", () => {
    const [, rule = ""] =
      /"rule":"(has\(self\.count[^"]*)"/.exec(JSON.stringify(tenantClusterDefinition([], ""))) ?? [];
    const all = [{ count: 2 }, { min: 1, max: 3 }, {}, { min: 1 }, { count: 2, min: 1 }, { count: 2, max: 3 }];
    const accepted = all.filter((workers) => holds(rule.replaceAll("self", "object"), workers));
    assert.deepEqual(accepted, all.slice(0, 2));
  });

  it("accepts the same values as the stack file", () => {
    const { spec } = tenantClusterDefinition(["stable"], "stable") as unknown as {
      spec: { versions: [{ schema: { openAPIV3Schema: { properties: { spec: { properties: { id: object } } } } } }] };
    };
    const { properties } = spec.versions[0].schema.openAPIV3Schema.properties.spec;
    assert.match(JSON.stringify(properties.id), /"self == oldSelf"/, "another ID would change all addresses");
    const known = Object.keys(properties);
    const fields = Object.keys(
      tenantCluster(exampleCluster("media", { controlPlanes: { cores: 2 }, workers: {} })).spec as object,
    );
    assert.deepEqual([...fields, "keep"].sort(), known.sort());
  });
});

describe("Crossplane: PlatformService", function () {
  this.timeout(120_000);
  before(function () {
    if (!hasFunctions()) this.skip();
  });

  it("installs a chart in the cluster of its namespace by default", () => {
    const chart = { repository: "https://charts.example.net", name: "podinfo", version: "6.9.0" };
    const [profile] = composed(platformServiceComposition(), {
      apiVersion: "platform.orrery/v1alpha1",
      kind: "PlatformService",
      metadata: { name: "podinfo", namespace: "dev" },
      spec: { clusters: {}, chart, namespace: "podinfo", values: {} },
    });
    assert.ok(profile);
    const { clusterSelector } = profile.spec as { clusterSelector: object };
    assert.deepEqual(clusterSelector, { matchLabels: { "cluster.x-k8s.io/cluster-name": "dev" } });
  });

  for (const place of ["the management cluster", "a downstream cluster"]) {
    it(`gives only a new Prometheus volumes, in ${place}`, () => {
      const labels = { crossplane: "true", "crossplane-helm": "true" };
      const { interfaces, addons } = planTenants({ clusters: { dev: { id: 1, labels } } });
      const isLocal = place === "a downstream cluster";
      const offered = isLocal ? addons.dev.flatMap(({ objects }) => objects) : interfaces;
      const composition = offered.find(({ spec }) => spec?.compositeTypeRef?.kind === "PlatformService");
      const serviceOf = (application: string, resource?: object) =>
        composed(
          composition,
          { metadata: { name: "metrics", namespace: "dev" }, spec: { clusters: {}, application, values: {} } },
          resource ? { [isLocal ? "chart" : "profile"]: { resource } } : {},
        )[0];
      const hasVolume = (object: object) => JSON.stringify(object).includes("volumeClaimTemplate");
      const [persistent, ephemeral] = [serviceOf("prometheus"), serviceOf("prometheus-ephemeral")];
      assert.deepEqual([persistent, ephemeral].map(hasVolume), [true, false]);
      assert.deepEqual(serviceOf("prometheus", persistent), persistent);
      assert.deepEqual(serviceOf("prometheus", ephemeral), persistent);
      const ofEarlier = JSON.parse(JSON.stringify(ephemeral).replace(/\\?"orreryVolumes\\?":false,/, ""));
      assert.notDeepEqual(ofEarlier, ephemeral);
      assert.deepEqual(serviceOf("prometheus", ofEarlier), ofEarlier);
    });
  }

  it("does not read names as YAML", () => {
    const chart = { repository: "https://charts.example.net", name: "a\n---\nb: c", version: "1.0.0" };
    const objects = composed(platformServiceComposition(), {
      apiVersion: "platform.orrery/v1alpha1",
      kind: "PlatformService",
      metadata: { name: "2048", namespace: "null" },
      spec: { clusters: {}, chart, namespace: "games", values: {} },
    });
    assert.equal(objects.length, 1);
    assert.partialDeepStrictEqual(objects[0], {
      metadata: { name: "2048", namespace: "null" },
      spec: { helmCharts: [{ releaseName: "2048" }] },
    });
  });

  it("installs a chart in the clusters of its namespace with matching labels", () => {
    const spec = {
      clusters: { environment: "development" },
      chart: { repository: "https://charts.example.net", name: "podinfo", version: "6.9.0" },
      namespace: "podinfo",
      values: { replicaCount: 2, ingress: { enabled: true, hosts: ["a", "b"] } },
    };
    const [profile, ...others] = composed(platformServiceComposition(), {
      apiVersion: "platform.orrery/v1alpha1",
      kind: "PlatformService",
      metadata: { name: "podinfo", namespace: "dev" },
      spec,
    });
    assert.deepEqual(others, []);
    assert.ok(profile);
    const { helmCharts, ...rest } = profile.spec as { helmCharts: Record<string, unknown>[] };
    const [{ values, ...chart } = { values: "" }] = helmCharts;
    assert.equal(profile.kind, "Profile");
    const annotations = { [resourceName]: "profile", [readyMark]: "True" };
    assert.deepEqual(profile.metadata, { name: "podinfo", namespace: "dev", annotations });
    assert.deepEqual(rest, { clusterSelector: { matchLabels: spec.clusters }, syncMode: "Continuous" });
    assert.deepEqual(parseAllDocuments(String(values))[0]?.toJS(), spec.values);
    // Otherwise, Sveltos would use the repository of another tenant's service with the same name.
    const repositoryName = sha256(spec.chart.repository).slice(0, 32);
    assert.deepEqual(chart, {
      repositoryName,
      repositoryURL: "https://charts.example.net",
      chartName: `${repositoryName}/podinfo`,
      chartVersion: "6.9.0",
      releaseName: "podinfo",
      releaseNamespace: "podinfo",
      helmChartAction: "Install",
    });
  });
});
