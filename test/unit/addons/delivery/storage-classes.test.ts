import assert from "node:assert/strict";
import { removeChangedClasses } from "../../../../src/addons/delivery/storage-classes.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";
import { planned } from "../../catalogue/planned.ts";

describe("storage classes of a chart", () => {
  const kubectl = fakeKubectl();
  beforeEach(() => {
    kubectl.respond = () => "";
  });

  const pools = (copies: number, pool: object = {}) => {
    const blockPools = [{ name: "fast", copies, ...pool }, { name: "slow" }];
    const settings = { disks: { by: "path", filter: "^/dev/sdb$" }, blockPools };
    return planned("sol", "rook-ceph-cluster", { settings }, { "rook-ceph": true }).values;
  };
  const disks = (...storageClasses: object[]) => {
    const settings = { url: "https://pve01:8006/api2/json", storageClasses };
    return planned("sol", "proxmox-csi", { settings }).values;
  };
  const fast = { name: "fast", storage: "rbd" };
  const rook = (storageClass: object, name = "fast") => ({
    cephBlockPools: [{ name, storageClass: { enabled: true, name: "fast", ...storageClass } }],
  });

  const table: [what: string, before: object, after: object, deleted: string[]][] = [
    ["another reclaim policy", pools(3), pools(3, { reclaimPolicy: "Retain" }), ["fast"]],
    ["another storage", disks(fast), disks({ ...fast, storage: "zfs" }, { name: "slow", storage: "nfs" }), ["fast"]],
    ["another default class", disks(fast), disks({ ...fast, default: true }), []],
    ["another number of copies", pools(3), pools(2), []],
    ["the chart's defaults left out", rook({ reclaimPolicy: "Delete", volumeBindingMode: "Immediate" }), rook({}), []],
    ["Retain left out", rook({ reclaimPolicy: "Retain" }), rook({}), ["fast"]],
    ["another pool", rook({}), rook({}, "ssd"), ["fast"]],
    ["a change to a disabled class", rook({ enabled: false }), rook({ enabled: false, reclaimPolicy: "Retain" }), []],
    [
      "another storage, and no reclaim policy",
      { storageClass: [fast] },
      { storageClass: [{ ...fast, storage: "zfs" }] },
      ["fast"],
    ],
  ];
  for (const [what, before, after, deleted] of table) {
    it(`are ${deleted.length > 0 ? "created again" : "kept"} with ${what}`, async () => {
      await removeChangedClasses("storage", before, after, "kubeconfig");
      const commands = deleted.map((name) => `delete storageclasses ${name} --ignore-not-found`);
      assert.deepEqual(kubectl.commands, commands);
    });
  }
});
