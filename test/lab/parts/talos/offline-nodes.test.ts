import assert from "node:assert/strict";
import { outage } from "../../../../src/lab/talos/outages.ts";
import { nodeOf } from "../../../../src/operations/clients/cluster-description.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { Removal } from "../../../../src/operations/nodes/removal.ts";
import { dueNodes, reportingNodes, SetAside } from "../../../../src/operations/offline/isolate.ts";
import { Readmission } from "../../../../src/operations/offline/readmission.ts";
import { returnObstacle } from "../../../../src/operations/offline/rejoin-check.ts";
import { installerOf, openRig, type Rig } from "./operations-rig.ts";

describe("an offline node", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.12.4", [11, 12, 13, 21]);
    await seen();
  });
  afterEach(() => rig.close());

  const kubernetes = () => new LiveCluster(rig.options.cluster).kubernetes;
  const seen = () => kubernetes().nodes();
  const worker = async () => (await seen()).find(({ name }) => name === "node21") ?? assert.fail();
  const stop = (name: string) => outage("crash", [rig.machineOf(name).hardware.key], 1e9)(rig.lab.world.clock);

  function without(name: string): Rig["options"] {
    const { cluster } = rig.options;
    const nodes = cluster.nodes.filter((node) => node.name !== name);
    return { ...rig.options, cluster: { ...cluster, nodes, offline: [nodeOf(cluster, name)] } };
  }

  it("does not count for the quorum, even if it answers", async () => {
    const options = without("node13");
    assert.deepEqual(await reportingNodes(options.cluster, false), ["node13"]);
    await assert.rejects(new Gate(options).reboot("node12"), /only 1 would be healthy \(not healthy: node13\)/);
    const nodes = options.cluster.nodes.filter(({ name }) => name !== "node12");
    const removal = new Removal({ ...options, cluster: { ...options.cluster, nodes } });
    await assert.rejects(
      removal.leave({ ...nodeOf(options.cluster, "node12"), keepsRunning: false }),
      /\(unhealthy: node13\)/,
    );
    await new Gate(options).reboot("node21");
  });

  it("is hidden from the upgrade of Kubernetes, also as a control plane", async () => {
    await stop("node13");
    rig.options.cluster = without("node13").cluster;
    await assert.rejects(rig.upgrade({ kubernetes: "1.32.10" }).run(), /error getting Talos version/);
    await new SetAside(rig.options).run();
    await rig.upgrade({ kubernetes: "1.32.10" }).run();
    assert.deepEqual(dueNodes(rig.options.cluster, await seen()), []);
  });

  it("loses only the pods of DaemonSets, and only once it is silent", async () => {
    for (const kind of ["DaemonSet", "StatefulSet"]) {
      const metadata = { name: kind.toLowerCase(), namespace: "default", ownerReferences: [{ kind, name: "app" }] };
      rig.kubernetes().create({ apiVersion: "v1", kind: "Pod", metadata, spec: { nodeName: "node21" } });
    }
    const pods = () =>
      rig
        .kubernetes()
        .all("pods")
        .map(({ metadata }) => metadata.name);
    await new SetAside(without("node21")).run();
    assert.deepEqual(pods(), ["daemonset", "statefulset"]);
    await stop("node21");
    await new SetAside(without("node21")).run();
    assert.deepEqual(pods(), ["statefulset"]);
  });

  it("takes over the cordon of a run, and keeps it until it has the cluster's system and configuration", async () => {
    await kubernetes().cordon("node21");
    await new SetAside(without("node21")).run();
    await new Gate(rig.options).reboot("node21");
    const next = { talos: "v1.12.5", kubernetes: "1.31.4", installer: installerOf("v1.12.5"), isDeployed: true };
    const systems = { nodes: new Map([["node21", next]]), isRefreshed: false };
    await assert.rejects(
      new Readmission({ ...rig.options, systems }).run(await worker()),
      /stays cordoned: it runs Talos v1.12.4/,
    );
    assert.equal((await worker()).cordoned, true);
    await new Readmission(rig.optionsWith({ machine: { nodeLabels: { rack: "b" } } })).run(await worker());
    assert.match(rig.lab.talos.api.activeConfiguration(rig.machineOf("node21")) ?? "", /rack: b/);
    const { cordoned, cordonedByRun, beforeOffline } = await worker();
    assert.deepEqual([cordoned, cordonedByRun, beforeOffline], [false, false, undefined]);
  });

  it("can only return if one upgrade is enough", async () => {
    const { cluster } = rig.options;
    const obstacle = async (name: string, talos: string, kubernetes: string) =>
      (await returnObstacle(nodeOf(cluster, name), { talos, kubernetes }, cluster, 0))?.kind;
    assert.equal(await obstacle("node21", "v1.13.9", "1.34.3"), undefined);
    assert.equal(await obstacle("node21", "v1.13.9", "1.35.12"), "versions");
    assert.equal(await obstacle("node21", "v1.14.1", "1.32.10"), "versions");
    assert.equal(await obstacle("node13", "v1.13.9", "1.33.4"), "versions");
  });
});
