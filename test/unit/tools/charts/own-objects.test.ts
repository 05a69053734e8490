import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import type { ClusterPlan } from "../../../../src/program/plan/plan.ts";
import type { ObjectSet } from "../../../../tools/charts/api/check-objects.ts";
import { entryObjects, featureObjects } from "../../../../tools/charts/own-objects.ts";
import { casesOf, entriesOf, type PlannedChart, plannedCharts } from "../../../../tools/charts/planned.ts";
import { named, otherClusters, plannedClusters, variedDownstream } from "../../../../tools/charts/sample-clusters.ts";
import { fleet } from "../../../support/fleet.ts";

const kindsOf = (sets: ObjectSet[]) =>
  Object.fromEntries(sets.map(({ from, objects }) => [from, [...new Set(objects.map(({ kind }) => kind))].sort()]));

describe("the scope of the check", () => {
  let plans: ClusterPlan[];
  let sol: ClusterPlan[];

  before(() => {
    plans = plannedClusters(fleet);
    sol = plans.filter(({ facts }) => facts.name === "sol");
  });

  it("includes all clusters of a folder and of the examples", () => {
    assert.deepEqual(plans.map(({ facts }) => facts.name).sort(), ["frr", "home", "luna", "sol", "terra"]);
  });

  it("includes a user's own clusters, and the unchanged examples", () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-charts-"));
    const shared = parse(readFileSync(join(fleet, "Pulumi.shared.yaml"), "utf8"));
    shared.config["orrery:shared"].releases = { proven: shared.config["orrery:shared"].releases.stable };
    const write = (stack: string, content: unknown) =>
      writeFileSync(join(folder, `Pulumi.${stack}.yaml`), stringify(content));
    try {
      write("shared", shared);
      const network = { mode: "vlan" };
      write("mars", { config: { "orrery:cluster": { id: 106, release: "proven", network } } });
      const names = () => plannedClusters(folder).map(({ facts }) => [facts.name, facts.releaseName]);
      assert.deepEqual(names(), [
        ["mars", "proven"],
        ["home", "stable"],
        ["frr", "stable"],
      ]);
      write("home", { config: { "orrery:cluster": { id: 107, release: "proven", network } } });
      assert.deepEqual(names().sort(), [
        ["frr", "stable"],
        ["home", "proven"],
        ["mars", "proven"],
      ]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it("includes all add-ons, enabled or not, and no others", () => {
    const charts = plannedCharts(casesOf(plans, entriesOf(["gateway-api", "powerdns", "longhorn"])));
    assert.deepEqual(
      charts.map(({ entry, uses }) => [entry, uses.flatMap(({ clusters }) => clusters).sort()]),
      [
        ["gateway-api", ["home", "luna", "sol", "terra"]],
        ["gateway-api", ["frr"]],
        ["longhorn", ["home", "luna", "luna with other settings", "sol", "terra"]],
        ["longhorn", ["frr", "frr with other settings"]],
      ],
    );
  });

  it("includes the add-ons of downstream clusters and their dependencies", () => {
    const charts = plannedCharts([], [...named(plans), ...variedDownstream(fleet)]);
    const usesOf = (name: string) => charts.find(({ entry }) => entry === name)?.uses ?? [];
    assert.deepEqual(usesOf("cluster-autoscaler")[0]?.clusters, [
      "sol",
      "sol with other settings",
      "sol with platforms by argocd",
    ]);
    const cilium = usesOf("cilium").find(({ clusters }) => clusters.includes("sol, cluster media"));
    assert.equal(cilium?.kubernetes, "1.35.12");
    const argo = usesOf("cilium").find(({ clusters }) =>
      clusters.includes("sol with platforms by argocd, cluster dev"),
    );
    const hubble = argo?.values.hubble as { tls?: { auto: { method: string } } } | undefined;
    assert.equal(hubble?.tls?.auto.method, "cronJob");
    assert.ok(usesOf("istio-ztunnel").length > 0);
  });

  it("includes a cluster with other nodes and addresses for every Kubernetes version", () => {
    const others = otherClusters(fleet);
    assert.deepEqual(others.map(({ title, cluster }) => [title, cluster.facts.release.kubernetes]).sort(), [
      ["luna with one node and IPv6 alone", "1.36.8"],
      ["luna with taints", "1.36.8"],
    ]);
    const charts = plannedCharts(casesOf(plans, entriesOf(["metrics-server", "proxmox-csi"]), others));
    const [metrics, volumes] = [charts[0], charts.at(-1)];
    const valuesIn = (title: string, chart?: PlannedChart) =>
      chart?.uses.find(({ clusters }) => clusters.includes(title))?.values;
    const { node } = valuesIn("luna with taints", volumes) as { node: { tolerations: { key: string }[] } };
    assert.ok(node.tolerations.some(({ key }) => key === "dedicated"));
    assert.equal(valuesIn("luna with one node and IPv6 alone", metrics)?.replicas, 1);
  });

  it("includes values that other add-ons set", () => {
    const [cilium] = plannedCharts(casesOf(sol, entriesOf(["cilium"])));
    const withOther = (name: string) =>
      cilium?.uses.find(({ clusters }) => clusters.includes(`sol with ${name}`))?.values;
    const hubble = withOther("kube-prometheus-stack")?.hubble as { metrics: { enabled: string[] } };
    assert.ok(hubble.metrics.enabled.includes("flow"));
    assert.deepEqual(withOther("istio-cni")?.socketLB, { hostNamespaceOnly: true });
  });

  it("includes the keys that add-ons list", () => {
    const [cilium, reloader] = plannedCharts(casesOf(sol, entriesOf(["cilium", "reloader"])));
    assert.deepEqual([cilium?.followsRelease, reloader?.followsRelease], [true, false]);
    assert.ok(cilium?.valueKeys?.includes("hubble"), String(cilium?.valueKeys));
    const scaler = plannedCharts([], named(sol)).find(({ entry }) => entry === "cluster-autoscaler");
    assert.ok(scaler?.valueKeys?.includes("autoDiscovery"));
  });

  it("includes an add-on's own objects, and those of every delivery", () => {
    assert.deepEqual(kindsOf(entryObjects(casesOf(sol, entriesOf(["capsule-proxy"])))), {
      "delivery by argocd": ["Application"],
      "delivery by flux": ["HelmRelease", "Namespace", "OCIRepository"],
      "delivery by sveltos": ["ClusterProfile", "ConfigMap"],
    });
    const own = kindsOf(entryObjects(casesOf(sol, entriesOf(["powerdns"]))))["its objects"];
    assert.ok(own?.includes("Deployment"), String(own));
    // Only Pulumi can apply it.
    assert.deepEqual(Object.keys(kindsOf(entryObjects(casesOf(sol, entriesOf(["cilium"]))))), ["its objects"]);
  });

  it("includes downstream clusters", () => {
    const kinds = kindsOf(featureObjects(named(plans)));
    assert.deepEqual(Object.keys(kinds), ["cluster media", "cluster dev", "platform"]);
    assert.ok(kinds["cluster media"]?.includes("TalosControlPlane"));
    assert.ok(kinds.platform?.includes("ClusterProfile"));
  });

  it("includes clusters on Harvester, the tenant interface and platforms by Argo CD, which no stack file has", () => {
    const [varied, byArgo] = variedDownstream(fleet).map((one) => kindsOf(featureObjects([one])));
    const kinds = varied ?? {};
    assert.ok(byArgo?.platform?.includes("ApplicationSet"), String(byArgo?.platform));
    assert.ok(byArgo?.["cluster media"]?.includes("ExternalSecret"), String(byArgo?.["cluster media"]));
    assert.ok(kinds["cluster media"]?.includes("HarvesterCluster"), String(kinds["cluster media"]));
    assert.ok(kinds["cluster dev"]?.includes("TenantCluster"), String(kinds["cluster dev"]));
    for (const kind of ["CompositeResourceDefinition", "Composition", "EventTrigger"]) {
      assert.ok(kinds.platform?.includes(kind), `${kind}: ${kinds.platform}`);
    }
  });
});
