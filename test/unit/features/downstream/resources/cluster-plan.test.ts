import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { DownstreamCluster } from "../../../../../src/features/downstream/plan/downstream-cluster.ts";
import { autoscalerTags } from "../../../../../src/features/downstream/resources/autoscaler.ts";
import { planDownstreamCluster } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { awaited } from "../../../../../src/features/downstream/resources/readiness.ts";
import { manifestText } from "../../../../../src/features/gitops/delivery/manifests.ts";
import { exampleCluster } from "./example.ts";

function allOf(args: DownstreamCluster) {
  const { cluster, steps } = planDownstreamCluster(args);
  return [cluster, ...steps.flat()];
}

function textOf(args: DownstreamCluster): string {
  return manifestText(allOf(args));
}

function golden(name: string): string {
  return readFileSync(join(import.meta.dirname, "golden", name), "utf8");
}

function objectOf(args: DownstreamCluster, kind: string) {
  return allOf(args).find((object) => object.kind === kind);
}

function names(args: DownstreamCluster): Record<string, string> {
  return Object.fromEntries(
    allOf(args)
      .slice(1)
      .map(({ kind, metadata }) => [`${kind} ${metadata.name.split("-")[1]}`, metadata.name]),
  );
}

/** Returns the kinds whose names differ between two plans. */
function renamed(one: DownstreamCluster, other: DownstreamCluster): string[] {
  const before = names(one);
  return Object.entries(names(other))
    .filter(([key, name]) => before[key] !== name)
    .map(([key]) => key)
    .sort();
}

describe("plan of downstream clusters", () => {
  it("creates the objects of a cluster on Proxmox", () => {
    assert.equal(textOf(exampleCluster("media")), golden("media.yaml"));
  });

  it("creates the objects of an automatically scaled cluster on Harvester", () => {
    assert.equal(textOf(exampleCluster("dev")), golden("dev.yaml"));
  });

  it("allows pods on control planes if there are no workers", () => {
    for (const workers of [0, 1, { min: 1, max: 3 }]) {
      const plane = planDownstreamCluster(exampleCluster("media", { workers }))
        .steps.flat()
        .find(({ kind }) => kind === "TalosControlPlane");
      assert.match(JSON.stringify(plane), new RegExp(`allowSchedulingOnControlPlanes: ${workers === 0}`));
    }
  });

  it("changes the name of a template only if its content changes", () => {
    const media = exampleCluster("media");
    const table: [string, DownstreamCluster, string[]][] = [
      ["workers", exampleCluster("media", { workers: 3 }), []],
      ["labels", exampleCluster("media", { labels: { monitoring: "true" } }), []],
      ["health", exampleCluster("media", { unhealthyAfterSeconds: 60 }), []],
      [
        "memory",
        exampleCluster("media", { memoryMiB: 16_384 }),
        ["ProxmoxMachineTemplate control", "ProxmoxMachineTemplate workers"],
      ],
      [
        "patches",
        exampleCluster("media", { patches: [{ machine: { sysctls: { "vm.max_map_count": "262144" } } }] }),
        ["TalosConfigTemplate workers"],
      ],
      ["kubernetes", exampleCluster("media", {}, { kubernetes: "1.31.5" }), []],
      ["renewal", exampleCluster("media", { renewal: 1 }), ["TalosConfigTemplate workers"]],
      ["machines to be replaced", exampleCluster("media", { replace: ["media-workers-x7k2p"] }), []],
    ];
    for (const [what, changed, expected] of table) assert.deepEqual(renamed(media, changed), expected, what);
  });

  it("replaces machines for a new release, with new templates and a new version", () => {
    const before = exampleCluster("media");
    const after = {
      ...exampleCluster("media", {}, { talos: "v1.12.0", kubernetes: "1.32.10" }),
      templateTags: ["orrery-template", "v1.12.0-376567988ad3"],
    };
    assert.deepEqual(renamed(before, after), [
      "ProxmoxMachineTemplate control",
      "ProxmoxMachineTemplate workers",
      "TalosConfigTemplate workers",
    ]);
    const spec = objectOf(after, "TalosControlPlane")?.spec as { version: string };
    assert.equal(spec.version, "v1.32.10");
  });

  it("replaces all machines if the renewal number changes", () => {
    const patchesOf = (kind: string) => JSON.stringify(objectOf(exampleCluster("media", { renewal: 2 }), kind)?.spec);
    for (const kind of ["TalosControlPlane", "TalosConfigTemplate"]) {
      assert.match(patchesOf(kind), /nodeAnnotations:\\n {4}orrery\/renewal: \\"2\\"\\n/, kind);
    }
  });

  it("replaces the machines in the stack file, with a timeout for each", () => {
    assert.equal(planDownstreamCluster(exampleCluster("media")).replace, undefined);
    const machines = ["media-workers-x7k2p"];
    assert.deepEqual(planDownstreamCluster(exampleCluster("media", { replace: machines })).replace, {
      cluster: "media",
      machines,
      timeoutSeconds: 1800,
    });
  });

  it("limits the number of workers that a health check replaces together", () => {
    const allowed = (workers: unknown) => {
      const spec = objectOf(exampleCluster("media", { workers }), "MachineHealthCheck")?.spec as {
        remediation: { triggerIf: { unhealthyLessThanOrEqualTo: number } };
      };
      return spec.remediation.triggerIf.unhealthyLessThanOrEqualTo;
    };
    assert.deepEqual([1, 2, 3, 5, { min: 1, max: 8 }].map(allowed), [1, 1, 1, 2, 4]);
  });

  it("adds an autoscaler for clusters with a minimum and a maximum", () => {
    assert.equal(planDownstreamCluster(exampleCluster("media")).autoscaler, undefined);
    assert.deepEqual(planDownstreamCluster(exampleCluster("dev")).autoscaler, {
      name: "dev-autoscaler",
      namespace: "dev",
      values: {
        fullnameOverride: "dev-autoscaler",
        image: { tag: "v1.31.5" },
        cloudProvider: "clusterapi",
        clusterAPIMode: "kubeconfig-incluster",
        clusterAPIKubeconfigSecret: "dev-kubeconfig",
        autoDiscovery: { clusterName: "dev", namespace: "dev" },
        extraArgs: { "enforce-node-group-min-size": "true", "max-node-provision-time": "1200s" },
        extraEnv: { CAPI_VERSION: "v1beta1" },
        rbac: {
          clusterScoped: false,
          additionalRules: [
            {
              apiGroups: ["infrastructure.cluster.x-k8s.io"],
              resources: ["harvestermachinetemplates"],
              verbs: ["get", "list", "watch"],
            },
          ],
        },
        resources: { requests: { cpu: "20m", memory: "64Mi" }, limits: { memory: "256Mi" } },
        securityContext: {
          runAsNonRoot: true,
          runAsUser: 65_534,
          runAsGroup: 65_534,
          seccompProfile: { type: "RuntimeDefault" },
        },
        containerSecurityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ["ALL"] },
        },
      },
    });
  });

  it("uses the autoscaler version for the cluster's Kubernetes version, or the chart's default", () => {
    const imageFor = (kubernetes: string) =>
      planDownstreamCluster(exampleCluster("dev", {}, { kubernetes })).autoscaler?.values.image;
    assert.deepEqual(["1.32.10", "1.35.0", "1.99.0"].map(imageFor), [
      { tag: "v1.32.7" },
      { tag: "v1.35.2" },
      undefined,
    ]);
  });

  it("only gives the patches of the autoscaler to the defaults v2.1", () => {
    const tagsWith = (defaults: string) =>
      ["1.34.1", "1.35.0", "1.36.8", "1.37.0"].map(
        (kubernetes) =>
          planDownstreamCluster({ ...exampleCluster("dev", {}, { kubernetes }), defaults }).autoscaler?.values.image
            ?.tag,
      );
    assert.deepEqual(tagsWith("v2.0"), ["v1.34.5", "v1.35.2", "v1.36.1", undefined]);
    assert.deepEqual(tagsWith("v2.1"), ["v1.34.6", "v1.35.3", "v1.36.2", "v1.37.0"]);
  });

  it("keeps the autoscaler of released defaults when its tag in the source is raised", () => {
    const cluster = exampleCluster("dev", {}, { kubernetes: "1.36.8" });
    const tagWith = (defaults: string) => planDownstreamCluster({ ...cluster, defaults }).autoscaler?.values.image?.tag;
    const before = { ...autoscalerTags };
    try {
      Object.assign(autoscalerTags, { "1.36": "v1.36.99" });
      assert.deepEqual([tagWith("v2.1"), tagWith("next")], ["v1.36.2", "v1.36.99"]);
    } finally {
      Object.assign(autoscalerTags, before);
    }
  });

  it("reads credentials from a Secret", () => {
    const secrets = (["media", "dev"] as const).map((name) => planDownstreamCluster(exampleCluster(name)).secrets);
    assert.deepEqual(
      secrets.map(([secret]) => [secret?.configKey, secret?.namespace, secret?.name, Object.keys(secret?.keys ?? {})]),
      [
        ["downstreamProxmoxToken", "media", "media-proxmox", ["url", "token", "secret"]],
        ["downstreamHarvesterKubeconfig", "dev", "dev-harvester", ["kubeconfig"]],
      ],
    );
  });

  it("only waits for machines", () => {
    const waiting = allOf(exampleCluster("media")).flatMap((object) => {
      const condition = awaited(object).metadata.annotations?.["pulumi.com/waitFor"];
      return condition ? [[object.kind, JSON.parse(condition)]] : [];
    });
    assert.deepEqual(waiting, [
      [
        "TalosControlPlane",
        ["condition=Resized", "jsonpath={.status.version}=v1.31.4", "jsonpath={.status.readyReplicas}=1"],
      ],
      ["MachineDeployment", ["condition=Available", "condition=RollingOut=False"]],
    ]);
  });
});
