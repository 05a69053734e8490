import assert from "node:assert/strict";
import { parse, parseAllDocuments } from "yaml";
import { onlyDownstream } from "../../../../../catalogue/delivery/sveltos-cluster.ts";
import type { KubernetesObject } from "../../../../../facts/facts.ts";
import { canRunFunctions, execute } from "../../../../../lab/kubernetes/crossplane/functions.ts";
import { planCluster } from "../../../../../stacks/plan/plan.ts";
import { problemLines } from "../../../../support/problem-lines.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const oidc = { issuerUrl: "https://auth.example.net", clientId: "7", groupsPrefix: "oidc:" };

function plan(more: object = {}, machine: object = {}) {
  const downstream = {
    crossplane: true,
    proxmox: { url: "https://pve01.example.net:8006" },
    clusters: {
      media: { id: 1, labels: { coredns: "true" } },
      dev: { id: 2, labels: { coredns: "true", "cert-manager": "true" } },
    },
    ...more,
  };
  const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
  const sol = testCluster({ addons, machine, downstream });
  const planned = planCluster("sol", { shared: testShared(), clusters: { sol } }).downstream;
  assert.ok(planned);
  return planned;
}

const specOf = (objects: KubernetesObject[], name: string) =>
  objects.find(({ metadata }) => metadata.name === name)?.spec as Record<string, unknown>;

describe("tenants", () => {
  it("get their own address for CoreDNS", () => {
    const { platform, interfaces } = plan();
    const values = platform.filter(({ metadata }) => metadata.name.endsWith("coredns-values"));
    assert.equal(values.length, 1);
    assert.match(JSON.stringify(values), /clusterIP: \{\{ index .Cluster.metadata.annotations \\"orrery\/dns/);
    assert.equal(new Set(JSON.stringify(interfaces).match(/orrery\/dns\\":\\"[\d.]+\.10\\/g)).size, 14);
  });

  it("never wait for the profile of another cluster, and can have Crossplane", () => {
    const dev = { id: 2, labels: { "cert-manager": "true" }, addons: { coredns: { settings: { cacheSeconds: 5 } } } };
    const { platform } = plan({ clusters: { media: { id: 1, labels: { coredns: "true" } }, dev } });
    const shared = platform.filter(
      ({ kind, metadata }) => kind === "ClusterProfile" && /^downstream-/.test(metadata.name),
    );
    for (const { metadata } of shared) {
      for (const name of (specOf(shared, metadata.name).dependsOn ?? []) as string[])
        assert.ok(specOf(shared, name), name);
    }
    assert.deepEqual(specOf(shared, "downstream-cert-manager").clusterSelector, {
      matchLabels: { "cert-manager": "true" },
      matchExpressions: [onlyDownstream, { key: "cluster.x-k8s.io/cluster-name", operator: "NotIn", values: ["dev"] }],
    });
    assert.match(String(specOf(platform, "dev-cert-manager").dependsOn), /dev-coredns/);
    assert.deepEqual(specOf(shared, "downstream-crossplane").clusterSelector, {
      matchLabels: { crossplane: "true" },
      matchExpressions: [onlyDownstream],
    });
  });

  it("name an application of the catalogue", function () {
    this.timeout(120_000);
    const { interfaces } = plan();
    const names = /"enum":\[([^\]]*)\]/.exec(
      JSON.stringify(specOf(interfaces, "platformservices.platform.orrery")),
    )?.[1];
    assert.match(names ?? "", /"reloader"/);
    assert.doesNotMatch(names ?? "", /cilium|minio|spegel/);
    if (!canRunFunctions()) this.skip();
    const [step] = specOf(interfaces, "platformservices").pipeline as { input: { inline: { template: string } } }[];
    const spec = { application: "reloader", clusters: {}, values: { reloader: { enableHA: false } } };
    const observed = { composite: { resource: { metadata: { name: "one", namespace: "lab" }, spec } } };
    const [chart] = parse(execute(step?.input.inline.template ?? "", ["missingkey=error"], { observed })).spec
      .helmCharts;
    assert.deepEqual([chart.chartName, chart.releaseNamespace], ["one/reloader", "reloader"]);
    const { enableHA, reloadStrategy } = parse(chart.values).reloader;
    assert.deepEqual([enableHA, reloadStrategy], [false, "annotations"]);
  });

  /** Returns the specifications of the profiles for a service in the cluster `lab`. */
  function profilesFor(application: string) {
    const { interfaces } = plan({ domain: "example.net" });
    assert.match(JSON.stringify(specOf(interfaces, "platformservices.platform.orrery")), RegExp(`"${application}"`));
    const [step] = specOf(interfaces, "platformservices").pipeline as { input: { inline: { template: string } } }[];
    const spec = { application, clusters: {}, values: {} };
    const observed = { composite: { resource: { metadata: { name: "one", namespace: "lab" }, spec } } };
    const text = execute(step?.input.inline.template ?? "", ["missingkey=error"], { observed });
    // Sveltos would evaluate braces.
    assert.doesNotMatch(text, /stand-in|\{\{/);
    return parseAllDocuments(text).map((document) => document.toJS().spec);
  }

  it("name Prometheus, which needs no Secret, volume or privileged pod", function () {
    this.timeout(120_000);
    if (!canRunFunctions()) this.skip();
    const [{ helmCharts }, ...others] = profilesFor("prometheus");
    assert.deepEqual([helmCharts[0].chartName, others], ["one/kube-prometheus-stack", []]);
    const { grafana, nodeExporter, prometheus } = parse(helmCharts[0].values);
    const { externalLabels, storageSpec } = prometheus.prometheusSpec;
    assert.deepEqual(
      [grafana.admin.existingSecret, nodeExporter, externalLabels, storageSpec],
      ["", { enabled: false }, { cluster: "lab" }, undefined],
    );
  });

  it("name Zitadel, which gets its Secrets, its database and an operator that stays", function () {
    this.timeout(120_000);
    if (!canRunFunctions()) this.skip();
    const [service, operator] = profilesFor("zitadel");
    const { zitadel, extraManifests, cleanupJob } = parse(service.helmCharts[0].values);
    assert.deepEqual(cleanupJob, { enabled: false });
    assert.equal(zitadel.configmapConfig.ExternalDomain, "auth.lab.example.net");
    assert.deepEqual(
      extraManifests.map(({ kind, metadata }: KubernetesObject) => `${kind} ${metadata.name}`),
      [`Secret ${zitadel.masterkeySecretName}`, "Secret zitadel-admin", "Cluster zitadel-database"],
    );
    assert.deepEqual(extraManifests[0].stringData, { masterkey: "{{ randAlphaNum 28 }}-aA1" });
    assert.deepEqual(
      [operator.helmCharts[0].releaseName, operator.stopMatchingBehavior, service.stopMatchingBehavior],
      ["cloudnative-pg", "LeavePolicies", undefined],
    );
  });
});

describe("login to downstream clusters", () => {
  it("reaches their API servers and those of tenants, on request only", () => {
    const { clusters, interfaces } = plan({ login: true }, { oidc });
    for (const each of [...clusters, interfaces]) assert.match(JSON.stringify(each), /oidc-issuer-url: https:..auth/);
    assert.doesNotMatch(JSON.stringify(plan({}, { oidc }).clusters), /oidc-/);
  });

  it("needs an issuer", () => {
    assert.match(problemLines(() => plan({ login: true })).join(), /downstream.login: .*machine.oidc/);
  });
});
