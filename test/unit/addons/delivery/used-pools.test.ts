import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { usedPoolsHook } from "../../../../src/addons/delivery/storage-classes.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";
import { runMocked } from "../../../support/mocks.ts";
import { planned } from "../../catalogue/planned.ts";

describe("pools of Ceph", () => {
  const kubectl = fakeKubectl();
  let phase: string;
  beforeEach(() => {
    phase = "Bound";
  });

  async function change(before: object, after: object, values: object = {}, volumeAttributes?: object): Promise<void> {
    const volume = {
      metadata: { name: "pv-1" },
      spec: {
        storageClassName: "fast",
        claimRef: { name: "data", namespace: "shop" },
        csi: { driver: "rook-ceph.rbd.csi.ceph.com", volumeAttributes },
      },
    };
    const claim = {
      metadata: { name: "data", namespace: "shop" },
      spec: { volumeName: "pv-1" },
      status: { phase },
    };
    kubectl.respond = (command) => JSON.stringify({ items: [/persistentvolumes /.test(command) ? volume : claim] });
    const { result } = await runMocked(() => usedPoolsHook("sol-pools", pulumi.secret("kubeconfig")), {}, "sol");
    const release = (settings: object, own: object = {}) => {
      const disks = { by: "path", filter: "." };
      const name = "rook-ceph-cluster";
      return {
        name,
        values: planned("sol", name, { settings: { disks, ...settings }, values: own }, { "rook-ceph": true }).values,
      };
    };
    const args = { oldInputs: release(before), newInputs: release(after, values) };
    await result.callback(args as unknown as pulumi.ResourceHookArgs);
  }

  it("are only removed without volumes, because Rook would neither delete nor keep them", async () => {
    const [fast, slow] = [{ name: "fast" }, { name: "slow" }];
    await assert.rejects(change({ blockPools: [fast, slow] }, { blockPools: [slow] }), {
      message:
        "cannot remove fast from add-on rook-ceph-cluster: 1 claim would lose its volume: shop/data; revert the change to keep the data, or back up what you need, delete the claims with kubectl, then run `up` again",
    });
    await change({ blockPools: [fast, slow] }, { blockPools: [fast] });
    await change({ blockPools: [fast], fileSystem: true }, { blockPools: [fast] });
  });

  const pool = (name: string, className: string, enabled = true) => ({
    cephBlockPools: [
      { name, spec: { parameters: { compression_mode: "aggressive" } }, storageClass: { enabled, name: className } },
    ],
  });
  const table: [what: string, values: object, poolOfVolume: string, isRefused: boolean][] = [
    ["an option for the pool, in values without a reclaim policy", pool("fast", "fast"), "fast", false],
    ["another name for the class", pool("fast", "ssd"), "fast", false],
    ["a pool without its class", pool("fast", "fast", false), "fast", false],
    ["another pool for the class", pool("ssd", "fast"), "fast", true],
    ["the removal of a pool whose class has volumes in another one", { cephBlockPools: [] }, "other", false],
  ];
  for (const [what, values, poolOfVolume, isRefused] of table) {
    it(`${isRefused ? "refuse" : "allow"} ${what}`, async () => {
      const settings = { blockPools: [{ name: "fast" }] };
      const run = change(settings, settings, values, { pool: poolOfVolume });
      await (isRefused ? assert.rejects(run, /cannot remove fast .* shop\/data/) : run);
    });
  }

  it("refuse the removal of a pool that only has the data of a volume, as with erasure coding", async () => {
    const [fast, bulk] = [{ name: "fast" }, { name: "bulk" }];
    const run = change({ blockPools: [fast, bulk] }, { blockPools: [fast] }, {}, { pool: "fast", dataPool: "bulk" });
    await assert.rejects(run, /cannot remove bulk .* shop\/data/);
  });

  it("name the step for a retained volume, whose claim cannot be deleted", async () => {
    phase = "Lost";
    await assert.rejects(change({ blockPools: [{ name: "fast" }] }, {}), /set its reclaim policy to Delete$/);
  });
});
