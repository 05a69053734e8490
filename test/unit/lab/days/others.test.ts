import assert from "node:assert/strict";
import { recordOf } from "../../../../src/lab/kubernetes/helm-record.ts";
import type { WorldState } from "../../../../src/lab/world/state.ts";
import { harmToOthers } from "../../../lab/days/others.ts";

function world({ copies = 2, version = "0.0.1", disks = [40, 7], events = [] as string[] } = {}): WorldState {
  const node = { active: { nodeName: "wk" }, phase: "running", apiFault: "refused" };
  const claim = {
    kind: "PersistentVolumeClaim",
    metadata: { name: "db", namespace: "shop" },
    spec: { volumeName: "pv" },
  };
  const record = recordOf({ name: "web", namespace: "shop" }, { chart: "web", version }, 1, "deployed", "helm");
  const vm = { vmId: 2, config: { disks: disks.map((size) => ({ size })) }, dataFiles: copies > 0 ? { b: "pv" } : {} };
  return {
    records: events.map((kind) => ({ kind, subject: "wk" })),
    parts: {
      talos: { machines: { "vm/1": { ...node, systemFiles: copies > 1 ? { a: "pv" } : {} } } },
      proxmox: { vms: { 2: vm } },
      kubernetes: { clusters: { luna: { objects: { claim, record } } } },
    },
  } as unknown as WorldState;
}

describe("invariants for what others have put into a cluster", () => {
  const cases: [Parameters<typeof world>[0], string[]][] = [
    [{ copies: 1, events: ["node.drain", "node.delete"] }, []],
    [{ copies: 0 }, ["the volume of shop/db lost its last copy"]],
    [{ version: "2.0.0" }, ["the foreign Helm release web was changed"]],
    [{ disks: [40] }, ["VM 2 lost the disk that a user has attached"]],
    [{ events: ["node.delete"] }, ["wk was deleted without a drain while its kubelet ran"]],
  ];
  for (const [change, broken] of cases) {
    it(`report ${broken[0] ?? "nothing while a copy remains"}`, () => {
      assert.deepEqual(harmToOthers(world(), world(change)), broken);
    });
  }
});
