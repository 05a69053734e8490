import assert from "node:assert/strict";
import { requireLost } from "../../../../src/features/rotation/operations/preflight.ts";
import { nodeOf } from "../../../../src/operations/clients/cluster-description.ts";
import { LiveCluster, type Tools } from "../../../../src/operations/clients/live-cluster.ts";
import { stopWithTalos } from "../../../../src/operations/gate/stop-node.ts";
import { Renaming } from "../../../../src/operations/nodes/renaming.ts";
import { lifeOf } from "../../../../src/operations/observed/liveness/liveness.ts";
import type { VmControl } from "../../../../src/proxmox/vms/vm-control.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("signs of life", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.11.5", [11, 21]);
  });
  afterEach(() => rig.close());

  const worker = () => nodeOf(rig.options.cluster, "node21");
  const powerOff = (name: string) => rig.lab.talos.api.machines.powerOff(rig.machineOf(name).hardware.key);
  async function life(change: (tools: Tools) => Partial<Tools> = () => ({})): Promise<string> {
    const { cluster } = rig.options;
    const [found] = await new LiveCluster(cluster)
      .connect()
      .then((tools) => lifeOf([worker()], cluster, { ...tools, ...change(tools) }));
    return `${found?.state}: ${found?.reason}`;
  }

  it("are an answer, an error, and a kubelet that reports", async () => {
    assert.equal(await life(), "alive: node21 answers");
    rig.machineOf("node21").apiFault = "expired";
    assert.match(await life(), /^alive: .* with an error .*certificate has expired/);
    rig.machineOf("node21").apiFault = "refused";
    assert.match(await life(), /^alive: .* with an error .*connection refused/);
    rig.machineOf("node21").apiFault = "unreachable";
    assert.equal(await life(), "alive: node21 is ready in Kubernetes");
  });

  it("end when Kubernetes notices the loss", async () => {
    rig.machineOf("node21").apiFault = "unreachable";
    let polls = 0;
    const late = ({ kubectl }: Tools) => ({
      kubectl(...args) {
        if (++polls === 5) powerOff("node21");
        return kubectl(...args);
      },
    });
    assert.equal(await life(late), "gone: node21 does not answer");
  });

  it("are unknown without Kubernetes, unless etcd is down", async () => {
    powerOff("node21");
    const failing = () => ({ kubectl: () => Promise.reject(new Error("Forbidden")) });
    assert.equal(await life(failing), "unknown: node21 cannot be checked (Forbidden)");
    powerOff("node11");
    assert.equal(await life(), "gone: node21 does not answer");
  });

  it("keep a node from counting as off, as lost, or as replaced by one with another name", async () => {
    const { cluster, log } = rig.options;
    const stop = () =>
      stopWithTalos(worker(), { live: new LiveCluster(cluster), vms: {} as VmControl, timeoutSeconds: 5, log });
    const renaming = new Renaming({
      ...rig.options,
      ...{ former: "node21", node: { ...worker(), name: "spare", maintenanceAddress: "10.0.0.99" } },
      ...{ gate: { restart: () => assert.fail() }, removal: { verdict: () => assert.fail() } },
    });
    rig.machineOf("node21").apiFault = "expired";
    await assert.rejects(stop(), /certificate has expired.*press its power button/);
    await assert.rejects(requireLost(cluster, [worker()]), /only for lost nodes, but a machine answers/);
    await assert.rejects(renaming.run(), /the old machine can still be running/);
    powerOff("node21");
    assert.equal(await stop(), false);
    await requireLost(cluster, [worker()]);
    await renaming.run();
  });
});
