import assert from "node:assert/strict";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { requireUntainted } from "../../../../src/operations/upgrade/outdated-taint.compat.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the taint of outdated nodes", () => {
  let rig: Rig;
  const withTools = (work) => new LiveCluster(rig.options.cluster).connect().then(work);
  const taints = async () =>
    (await new LiveCluster(rig.options.cluster).kubernetes.objects()).flatMap(({ metadata, spec }) =>
      spec.taints.filter(({ effect }) => effect === "PreferNoSchedule").map(({ key }) => `${metadata.name} ${key}`),
    );

  beforeEach(async () => {
    rig = await openRig("v1.13.8", [11, 21]);
  });
  afterEach(() => rig.close());

  it("is not set by an upgrade", async () => {
    await rig.upgrade({ to: "v1.13.9" }).run();
    assert.ok(rig.calls.some((call) => call.includes("drain")));
    assert.ok(!rig.calls.some((call) => call.includes("orrery/outdated")));
  });

  it("is removed without losing a taint that someone else sets at the same time", async () => {
    const [old, slow] = ["orrery/outdated", "slow"].map((key) => ({ key, effect: "PreferNoSchedule" }));
    await withTools(async (tools) => {
      const api = tools.kubernetes;
      const save = api.saveTaints.bind(api);
      const worker = (await api.objects()).find(({ metadata }) => metadata.name === "node21");
      await save({ ...worker, spec: { taints: [old] } });
      api.saveTaints = async (node) => {
        api.saveTaints = save;
        await save({ ...node, spec: { taints: [old, slow] } });
        await save(node);
      };
      await requireUntainted(tools);
    });
    assert.deepEqual(await taints(), ["node21 slow"]);
  });
});
