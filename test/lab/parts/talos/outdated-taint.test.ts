import assert from "node:assert/strict";
import { ClusterTools } from "../../../../operations/clients/cluster-tools.ts";
import { LockedError } from "../../../../operations/guards/cluster-lock.ts";
import { taintOnly } from "../../../../operations/upgrade/outdated-taint.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the taint of outdated nodes", () => {
  const labels = { app: "web" };
  const metadata = { name: "web", namespace: "default" };
  let rig: Rig;
  const withTools = (work) => new ClusterTools(rig.options.cluster).use(work);
  const taints = () =>
    withTools(async ({ kubectl }) =>
      (await (await kubectl()).objects()).flatMap(({ metadata, spec }) =>
        spec.taints.filter(({ effect }) => effect === "PreferNoSchedule").map(({ key }) => `${metadata.name} ${key}`),
      ),
    );

  beforeEach(async () => {
    rig = await openRig("v1.13.8", [11, 21, 22, 23]);
    const spec = { replicas: 6, selector: { matchLabels: labels }, template: { metadata: { labels } } };
    // All pods start on node22, so the scheduler would move some of them to node23.
    rig.kubernetes().state.unschedulable = ["node21", "node23"];
    rig.kubernetes().create({ apiVersion: "apps/v1", kind: "StatefulSet", metadata, spec });
    for (let pod = 0; pod < 8; pod += 1) {
      await rig.lab.world.clock.sleep(30_000);
      await taints();
    }
    rig.kubernetes().state.unschedulable = [];
  });
  afterEach(() => rig.close());

  it("sends evicted pods to upgraded nodes, and ends with the upgrade", async () => {
    await rig.upgrade({ to: "v1.13.9" }).run();
    assert.deepEqual(
      rig.lab.records("node.drain").map(({ details }) => details.evicted),
      [0, 0, 6, 0],
    );
    assert.deepEqual(await taints(), []);
  });

  it("is removed if the upgrade stops", async () => {
    const spec = { minAvailable: 6, selector: { matchLabels: labels } };
    rig.kubernetes().create({ apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata, spec });
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }).run(), /node22 was not changed/);
    assert.ok(rig.calls.some((call) => /patch node node23 .*orrery\/outdated/.test(call)));
    assert.deepEqual(await taints(), []);
  });

  it("is not set while another run has the cluster's lock", async () => {
    rig.options.lock = { hold: () => Promise.reject(new LockedError("another run has the lock")) };
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }).run(), /another run has the lock/);
    assert.ok(!rig.calls.some((call) => call.includes("orrery/outdated")));
  });

  it("is not taken from the run that has the lock", async () => {
    await withTools((tools) => taintOnly(["node23"], tools, assert.fail));
    rig.options.lock = { hold: () => Promise.reject(new LockedError("another run has the lock")) };
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }).run(), /another run has the lock/);
    assert.deepEqual(await taints(), ["node23 orrery/outdated"]);
  });

  it("keeps a taint that someone else sets at the same time", async () => {
    await withTools(async (tools) => {
      const api = await tools.kubectl();
      const save = api.saveTaints.bind(api);
      api.saveTaints = async (node) => {
        api.saveTaints = save;
        await save({ ...node, spec: { taints: [{ key: "slow", effect: "PreferNoSchedule" }] } });
        await save(node);
      };
      await taintOnly(["node22"], tools, assert.fail);
    });
    assert.deepEqual(await taints(), ["node22 slow", "node22 orrery/outdated"]);
    await withTools((tools) => taintOnly([], tools, assert.fail));
    assert.deepEqual(await taints(), ["node22 slow"]);
  });

  it("only reports that it cannot be set", async () => {
    const logged = [];
    await taintOnly(["node22"], { kubectl: () => Promise.reject(new Error("no API")) }, (line) => logged.push(line));
    assert.deepEqual(logged, [
      "cannot update the taint orrery/outdated of the nodes: no API; pods can move more than once",
    ]);
  });
});
