import assert from "node:assert/strict";
import type { Chart } from "../../../../src/addons/addon.ts";
import { managementCluster } from "../../../../src/addons/sveltos-cluster.ts";
import { argoApplication } from "../../../../src/features/gitops/delivery/argocd.ts";
import type { DeliveredChart } from "../../../../src/features/gitops/delivery/delivered.ts";
import { fluxRelease } from "../../../../src/features/gitops/delivery/flux.ts";
import { sveltosAddons, sveltosChart, sveltosProfiles } from "../../../../src/features/gitops/delivery/sveltos.ts";
import type { KubernetesObject } from "../../../../src/lab/talos/interface.ts";
import { examplePlans } from "../../../unit/addons/delivery/example.ts";
import { factsOf } from "../../../unit/addons/facts.ts";
import { EngineRig } from "./engine-rig.ts";

const metricsServer: DeliveredChart = {
  name: "metrics-server",
  chart: {
    repository: "https://kubernetes-sigs.github.io/metrics-server",
    name: "metrics-server",
    version: "3.13.1",
  },
  namespace: "metrics",
  namespaceLabels: { "pod-security.kubernetes.io/enforce": "baseline" },
  values: {},
  objectsBefore: [],
  objects: [],
  after: [],
  afterReleases: [],
  step: 0,
  fromGit: false,
  awaited: true,
  timeoutSeconds: 120,
};

const proxmoxCsi: DeliveredChart = {
  ...metricsServer,
  name: "proxmox-csi",
  chart: { repository: "oci://ghcr.io/sergelogvinov/charts", name: "proxmox-csi-plugin", version: "0.5.9" },
  namespace: "csi-proxmox",
  namespaceLabels: { "pod-security.kubernetes.io/enforce": "privileged" },
  values: { existingConfigSecret: "proxmox" },
};

const withVersion = (addon: DeliveredChart, version: string): DeliveredChart => ({
  ...addon,
  chart: { ...addon.chart, version } satisfies Chart,
});

describe("delivery engines of the lab", () => {
  let rig: EngineRig;
  beforeEach(() => {
    rig = new EngineRig();
  });

  describe("Argo CD", () => {
    it("installs a chart with its namespace, and reports when it is healthy", async () => {
      rig.apply(argoApplication(metricsServer));
      await rig.pass(10);
      assert.deepEqual(rig.application("metrics-server").health, { status: "Progressing" });
      assert.equal(rig.application("metrics-server").sync.status, "Synced");
      await rig.pass(40);
      assert.deepEqual(rig.application("metrics-server").health, { status: "Healthy" });
      assert.ok(rig.runs("metrics-server", "metrics"));
      const namespace = rig.api.get("v1", "Namespace", "metrics");
      assert.deepEqual(namespace?.metadata.labels, metricsServer.namespaceLabels);
      assert.deepEqual(rig.records(), [], "Argo CD keeps no records of Helm");
    });

    it("does nothing while its controller does not run", async () => {
      delete rig.api.state.workloads["StatefulSet.apps/argocd/argocd-application-controller"];
      rig.apply(argoApplication(metricsServer));
      await rig.pass(60);
      assert.equal(rig.application("metrics-server"), undefined);
    });

    it("reports a comparison error for an unknown version, and continues after it was corrected", async () => {
      // The lab accepts every final version of a chart whose version depends on the release.
      rig.apply(argoApplication(withVersion(metricsServer, "9.9.9-rc.1")));
      await rig.pass(30);
      assert.equal(rig.application("metrics-server").sync.status, "Unknown");
      assert.match(JSON.stringify(rig.application("metrics-server").conditions), /ComparisonError.*9\.9\.9.*not found/);
      rig.apply(argoApplication(metricsServer));
      await rig.pass(60);
      assert.equal(rig.application("metrics-server").health.status, "Healthy");
    });

    it("is degraded while a Secret is missing, and recovers", async () => {
      rig.apply(argoApplication(proxmoxCsi));
      await rig.pass(700);
      assert.equal(rig.application("proxmox-csi").health.status, "Degraded");
      rig.apply({ apiVersion: "v1", kind: "Secret", metadata: { name: "proxmox", namespace: "csi-proxmox" } });
      await rig.pass(60);
      assert.equal(rig.application("proxmox-csi").health.status, "Healthy");
    });

    it("keeps the resources of a deleted Application, unless it has the finalizer", async () => {
      const application = argoApplication(metricsServer);
      rig.apply(application);
      await rig.pass(60);
      rig.api.delete("argoproj.io/v1alpha1", "Application", "metrics-server", "argocd");
      await rig.pass(10);
      assert.ok(rig.runs("metrics-server", "metrics"));
      const finalizers = ["resources-finalizer.argocd.argoproj.io"];
      rig.apply({ ...application, metadata: { ...application.metadata, finalizers } });
      await rig.pass(60);
      rig.api.delete("argoproj.io/v1alpha1", "Application", "metrics-server", "argocd");
      await rig.pass(10);
      assert.ok(!rig.runs("metrics-server", "metrics"));
    });

    it("ignores applications with a Git repository as their source", async () => {
      const spec = { source: { repoURL: "https://git.example.net/clusters.git", path: "apps" }, destination: {} };
      rig.apply({ ...argoApplication(metricsServer), spec });
      await rig.pass(30);
      assert.equal(rig.application("metrics-server"), undefined);
    });
  });

  describe("Flux", () => {
    it("installs a chart and records it as Helm does", async () => {
      rig.namespace("metrics");
      rig.apply(...fluxRelease(metricsServer));
      await rig.pass(10);
      assert.equal(rig.ready("metrics-server").reason, "Progressing");
      await rig.pass(40);
      assert.equal(rig.ready("metrics-server").status, "True");
      assert.deepEqual(rig.records(), ["sh.helm.release.v1.metrics-server.v1"]);
    });

    it("supports charts in registries", async () => {
      rig.namespace("csi-proxmox", proxmoxCsi.namespaceLabels);
      rig.apply(...fluxRelease({ ...proxmoxCsi, values: {} }));
      await rig.pass(60);
      assert.equal(rig.ready("proxmox-csi").status, "True");
    });

    it("waits for its dependencies", async () => {
      rig.namespace("metrics");
      const second = { ...metricsServer, name: "second", after: ["metrics-server"], afterReleases: ["metrics-server"] };
      rig.apply(...fluxRelease(second));
      await rig.pass(30);
      assert.equal(rig.ready("second").message, "dependency 'flux-system/metrics-server' is not ready");
      rig.apply(...fluxRelease(metricsServer));
      await rig.pass(120);
      assert.equal(rig.ready("second").status, "True");
    });

    const failures: [string, (rig: EngineRig) => void, DeliveredChart, string, RegExp][] = [
      [
        "a missing source",
        (at) => at.namespace("metrics"),
        metricsServer,
        "SourceNotReady",
        /helmrepository.*not found/,
      ],
      ["a missing namespace", () => undefined, metricsServer, "InstallFailed", /namespaces "metrics" not found/],
      [
        "a missing Secret",
        (at) => at.namespace("csi-proxmox", proxmoxCsi.namespaceLabels),
        proxmoxCsi,
        "InstallFailed",
        /context deadline exceeded/,
      ],
    ];
    for (const [what, prepare, addon, reason, message] of failures) {
      it(`reports ${what}`, async () => {
        prepare(rig);
        const objects = fluxRelease(addon);
        rig.apply(...(what === "a missing source" ? objects.slice(1) : objects));
        await rig.pass(200);
        const ready = rig.ready(addon.name);
        assert.deepEqual([ready.status, ready.reason], ["False", reason]);
        assert.match(ready.message, message);
      });
    }

    it("uninstalls the chart of a deleted HelmRelease, unless it was suspended", async () => {
      rig.namespace("metrics");
      const [source, release] = fluxRelease(metricsServer) as [object, { spec: object }];
      rig.apply(source, release);
      await rig.pass(60);
      rig.apply({ ...release, spec: { ...release.spec, suspend: true } });
      await rig.pass(10);
      rig.api.delete("helm.toolkit.fluxcd.io/v2", "HelmRelease", "metrics-server", "flux-system");
      await rig.pass(10);
      assert.ok(rig.runs("metrics-server", "metrics"));
      assert.equal(rig.records().length, 1);
      rig.apply(release);
      await rig.pass(60);
      rig.api.delete("helm.toolkit.fluxcd.io/v2", "HelmRelease", "metrics-server", "flux-system");
      await rig.pass(10);
      assert.ok(!rig.runs("metrics-server", "metrics"));
      assert.deepEqual(rig.records(), []);
    });
  });

  describe("Sveltos", () => {
    const profileApi = ["config.projectsveltos.io/v1beta1", "ClusterProfile"] as const;
    const facts = factsOf("sol");
    const uid = () => rig.api.get("apps/v1", "Deployment", "metrics-server", "metrics")?.metadata.uid;

    /** Returns the values and the profile for an add-on's chart. */
    function chart(addon: Partial<DeliveredChart> = {}, dependsOn: string[] = []): KubernetesObject[] {
      return sveltosChart({ ...metricsServer, ...addon, selector: { a: "b" } }, dependsOn, facts);
    }

    /** Returns the profile of {@link chart} with another specification. */
    function withSpec(changes: Record<string, unknown>): KubernetesObject {
      const profile = chart()[1] as KubernetesObject;
      return { ...profile, spec: { ...(profile.spec as Record<string, unknown>), ...changes } };
    }

    /** Returns the management cluster with the specification that the chart's job writes. */
    const registered = (cluster: typeof facts) => ({ ...managementCluster(cluster), spec: {} });

    const status = (profile: string) => rig.summary(profile).featureSummaries?.map((feature) => feature.status);

    beforeEach(() => rig.namespace("metrics"));

    it("registers its own cluster some time after its controllers have started", async () => {
      const controller = rig.api.state.workloads["Deployment.apps/projectsveltos/addon-controller"];
      Object.assign(controller ?? {}, { readyAtMs: 0 });
      await rig.pass(60);
      assert.equal(rig.api.get("v1", "Namespace", "mgmt"), undefined);
      await rig.pass(30);
      const cluster = rig.api.get("lib.projectsveltos.io/v1beta1", "SveltosCluster", "mgmt", "mgmt");
      assert.ok(cluster?.spec);
    });

    it("installs a chart, records it as Helm does, and reports when it is deployed", async () => {
      rig.apply(...chart());
      await rig.pass(10);
      assert.deepEqual(status("metrics-server"), ["Provisioning"]);
      await rig.pass(40);
      assert.deepEqual(status("metrics-server"), ["Provisioned"]);
      assert.deepEqual(rig.records(), ["sh.helm.release.v1.metrics-server.v1"]);
    });

    it("adopts an existing release with the same version unchanged", async () => {
      rig.apply(...fluxRelease(metricsServer));
      await rig.pass(60);
      const before = uid();
      rig.apply(...chart());
      await rig.pass(60);
      assert.deepEqual(status("metrics-server"), ["Provisioned"]);
      assert.deepEqual([uid(), rig.records()], [before, ["sh.helm.release.v1.metrics-server.v1"]]);
    });

    it("only adopts releases of other tools if configured to", async () => {
      rig.apply(argoApplication(metricsServer));
      await rig.pass(60);
      const before = uid();
      const [values, { spec }] = chart() as [object, { spec: { helmCharts: [Record<string, unknown>] } }];
      const [helmChart] = spec.helmCharts;
      const options = { ...(helmChart.options as object), installOptions: { createNamespace: false } };
      rig.apply(values, withSpec({ helmCharts: [{ ...helmChart, options }] }));
      await rig.pass(60);
      assert.deepEqual(status("metrics-server"), ["Failed"]);
      assert.match(rig.summary("metrics-server").featureSummaries?.[0]?.failureMessage ?? "", /cannot be imported/);
      rig.apply(...chart());
      await rig.pass(60);
      assert.deepEqual(status("metrics-server"), ["Provisioned"]);
      assert.equal(uid(), before);
    });

    for (const [behaviour, stays] of [
      ["LeavePolicies", true],
      ["WithdrawPolicies", false],
    ] as const) {
      it(`${stays ? "keeps" : "deletes"} the resources of a deleted profile with ${behaviour}`, async () => {
        rig.apply(...chart());
        await rig.pass(60);
        rig.apply(withSpec({ stopMatchingBehavior: behaviour }));
        await rig.pass(60);
        rig.api.delete(...profileApi, "metrics-server");
        await rig.pass(10);
        assert.equal(rig.runs("metrics-server", "metrics"), stays);
        assert.equal(rig.records().length, stays ? 1 : 0);
        assert.deepEqual(rig.summary("metrics-server"), {});
      });
    }

    it("does the same if the cluster no longer matches, by name or by labels", async () => {
      rig.apply(...chart());
      await rig.pass(60);
      rig.apply(withSpec({ clusterRefs: [], stopMatchingBehavior: "WithdrawPolicies" }));
      await rig.pass(10);
      // The profile's specification at the time when the cluster matched applies.
      assert.ok(rig.runs("metrics-server", "metrics"));
      rig.apply(registered({ ...facts, labels: { a: "b" } }));
      await rig.pass(60);
      assert.deepEqual(status("metrics-server"), ["Provisioned"]);
      rig.apply(registered(facts));
      await rig.pass(10);
      assert.ok(!rig.runs("metrics-server", "metrics"));
    });

    it("waits for the profiles that a profile depends on", async () => {
      rig.apply(...chart({ name: "second", values: {} }, ["metrics-server"]));
      await rig.pass(30);
      assert.match(rig.summary("second").dependencies ?? "", /^ClusterProfile metrics-server is a dependency\. The/);
      rig.apply(...chart());
      await rig.pass(10);
      assert.match(
        rig.summary("second").dependencies ?? "",
        /metrics-server is a dependency and it is not fully deployed/,
      );
      await rig.pass(120);
      assert.deepEqual(status("second"), ["Provisioned"]);
    });

    it("allows only one profile to manage a release, and reports the conflict", async () => {
      rig.apply(...chart());
      await rig.pass(60);
      const profile = chart()[1] as KubernetesObject;
      rig.apply({ ...profile, metadata: { name: "again" } });
      await rig.pass(30);
      const { featureSummaries } = rig.summary("again");
      assert.match(
        featureSummaries?.[0]?.failureMessage ?? "",
        /cannot manage chart metrics\/metrics-server\. ClusterSummary metrics-server-sveltos-mgmt managing it/,
      );
    });

    it("evaluates templates in values and objects for the cluster, and applies them in order", async () => {
      const addons = sveltosAddons(examplePlans("sveltos"));
      await rig.pass(5);
      rig.apply(registered(facts));
      rig.api.define({ "portal.example.net/v1/Page": true });
      const profiles = sveltosProfiles(addons, facts).get("portal") ?? [];
      rig.apply(...profiles.filter(({ metadata }) => /namespace|objects/.test(metadata.name)).map(independent));
      await rig.pass(60);
      const namespace = rig.api.get("v1", "Namespace", "portal");
      assert.deepEqual(namespace?.metadata.labels, { "pod-security.kubernetes.io/enforce": "restricted" });
      const page = rig.api.get("portal.example.net/v1", "Page", "start", "portal");
      assert.deepEqual(page?.spec, { title: "sol" });
    });

    it("reports a missing ConfigMap and an invalid template", async () => {
      rig.apply(chart()[1] as object);
      await rig.pass(30);
      assert.match(
        rig.summary("metrics-server").featureSummaries?.[0]?.failureMessage ?? "",
        /ConfigMap projectsveltos\/metrics-server-values does not exist/,
      );
      const values = chart()[0] as KubernetesObject;
      rig.apply({ ...values, data: { "values.yaml": "a: {{ .Cluster.spec.clusterNetwork }}" } });
      await rig.pass(30);
      assert.match(
        rig.summary("metrics-server").featureSummaries?.[0]?.failureMessage ?? "",
        /map has no entry for key "clusterNetwork"/,
      );
      rig.apply(values);
      await rig.pass(60);
      assert.deepEqual(status("metrics-server"), ["Provisioned"]);
    });
  });
});

/** Returns a profile without its dependencies. */
function independent(object: KubernetesObject): KubernetesObject {
  if (object.kind !== "ClusterProfile") return object;
  const { dependsOn: _, ...spec } = object.spec as Record<string, unknown>;
  return { ...object, spec };
}
