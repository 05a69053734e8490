import assert from "node:assert/strict";
import type { StackFiles } from "../../../../../../src/config/load.ts";
import { type Circumstances, clusterStep, lossOf } from "../../../../../../src/features/backups/cli/recover/decide.ts";
import { dataReportOf } from "../../../../../../src/features/backups/cli/recover/losses.ts";
import { inOrder } from "../../../../../../src/features/backups/cli/recover/recover.ts";
import { findVm, type NodeRemains } from "../../../../../../src/features/backups/operations/restore/surviving-nodes.ts";
import { observe } from "../../../../../../src/model/observation.ts";
import type { Client } from "../../../../../../src/proxmox/group-access.ts";
import { identifyVms } from "../../../../../../src/proxmox/vms/identify-vms.ts";

const journal = { etcd: "none", hasEtcd: false, lostNodes: ["wk"], backups: {} };

/** @param states of two control planes and a worker */
function nodesIn(states: string): NodeRemains[] {
  return states
    .split(" ")
    .map((state, index) => ({ name: `n${index}`, role: index < 2 ? "controlplane" : "worker", state }) as NodeRemains);
}

describe("what a recovery removes from the state", () => {
  // The stack file only has the first node.
  const cases: [states: string, etcd: string | undefined, nodes: string, isEmpty: boolean][] = [
    ["lost lost lost", "none", "n0 n1 n2", true],
    ["lost lost unknown", "none", "n1", true],
    ["lost unknown lost", "none", "n2", false],
    ["lost lost lost", "latest", "n1 n2", false],
    ["alive lost lost", undefined, "n2", false],
  ];
  for (const [states, etcd, expected, isEmpty] of cases) {
    it(`is ${expected}${isEmpty ? " and the objects" : ""} for ${states} with etcd from ${etcd ?? "its members"}`, () => {
      const step = {
        lostNodes: [],
        ...(etcd ? ({ action: "rebuild", etcd } as const) : ({ action: "deploy" } as const)),
      };
      const loss = lossOf(
        step,
        { hasQuorum: !etcd, nodes: nodesIn(states) },
        { planned: ["n0"], isBootstrapped: true },
      );
      assert.deepEqual([loss.nodes.join(" "), loss.isEmpty], [expected, isEmpty]);
    });
  }
});

describe("the plan of a recovery", () => {
  const cases: [states: string, hasQuorum: boolean, given: Circumstances, step: string][] = [
    ["alive alive unknown", true, { etcd: "none" }, "none"],
    ["alive alive lost", true, {}, "deploy"],
    ["lost lost lost", false, {}, "rebuild none"],
    ["lost lost lost", false, { hasDownstreamVms: true }, "rebuild latest"],
    ["lost lost lost", false, { offline: ["wk"] }, "blocked"],
    ["lost lost lost", false, { offline: ["wk"], etcd: "none" }, "rebuild none"],
    ["lost idle alive", false, {}, "rebuild latest"],
    ["lost alive lost", false, { etcd: "none" }, "blocked"],
    ["lost unknown lost", false, { etcd: "none" }, "blocked"],
    ["lost lost unknown", false, {}, "blocked"],
    ["lost lost unknown", false, { etcd: "latest" }, "rebuild latest"],
    ["idle idle idle", false, {}, "blocked"],
    ["idle unknown idle", false, { journal }, "rebuild none"],
    ["alive alive alive", true, { journal, isRestoring: true }, "rebuild none"],
    ["alive alive alive", true, { journal }, "deploy"],
    ["lost lost alive", false, { journal: { ...journal, hasEtcd: true } }, "rebuild latest"],
    ["unknown alive lost", false, { isUnstarted: true }, "rebuild none"],
    ["lost lost lost", false, { isUnstarted: true, etcd: "latest" }, "blocked"],
  ];
  for (const [states, hasQuorum, given, expected] of cases) {
    it(`is "${expected}" for ${states} with ${Object.keys(given).join(", ") || "nothing else"}`, () => {
      const step = clusterStep({ hasQuorum, nodes: nodesIn(states) }, given);
      assert.equal(step.action === "rebuild" ? `rebuild ${step.etcd}` : step.action, expected);
    });
  }

  it("starts with the cluster that has OpenBAO", async () => {
    const clusters = { luna: { addons: {}, metal: [] }, sol: { addons: { openbao: true }, metal: [] } };
    assert.deepEqual(await inOrder(["luna", "sol"], { clusters } as unknown as StackFiles), ["sol", "luna"]);
  });

  it("names the volumes whose only copies were on lost nodes, with the backup from before the loss", () => {
    const volume = (name: string, ...nodes: string[]) => ({
      kind: "volume" as const,
      namespace: "a",
      name,
      nodes,
      hasBackup: false,
    });
    const { missing } = dataReportOf({
      cluster: "luna",
      journal: { ...journal, etcd: undefined, backups: { "volume a/saved": "2026-01-02T03:04:05Z" } },
      data: {
        time: "",
        items: [volume("saved", "wk"), volume("local", "wk"), volume("copied", "wk", "other"), volume("remote")],
      },
      items: [volume("saved")],
      downstream: [],
    });
    assert.deepEqual(
      missing.map(({ item }) => item),
      ["volume a/saved", "volume a/local"],
    );
    assert.match(missing[0]?.reason ?? "", /restore luna --volume a\/saved --at 2026-01-02T03:04:05Z/);
  });
});

describe("a silent node whose VM is not listed", () => {
  for (const [why, node, configured, isUsed, expected] of [
    ["its ID is free", "pve1", "pve1", false, "lost"],
    ["its host was removed", "pve2", "pve2", false, "lost"],
    ["the token cannot see it", "pve1", "pve1", true, "unknown"],
    ["the endpoint has other hosts", "other", "pve1", false, "unknown"],
  ] as const) {
    it(`is ${expected} if ${why}`, async () => {
      const api: Client = {
        async call<T>(_: string, path: string) {
          if (isUsed && path === "/cluster/nextid?vmid=100") throw new Error("VM 100 already exists");
          return (path === "/nodes" ? [{ node, status: "online" }] : []) as T;
        },
      };
      const claim = { name: "cp", vmId: 100, host: "pve1" };
      const inventory = () => observe(() => identifyVms(api, [claim]));
      assert.equal((await findVm(claim, { vms: new Map(), inventory, hosts: [configured] })).state, expected);
    });
  }
});

describe("the recovery of a cluster whose etcd has an alarm", () => {
  it("is blocked although etcd has a quorum", () => {
    assert.deepEqual(clusterStep({ hasQuorum: true, nodes: [], alarm: "full" }, {}), {
      action: "blocked",
      reason: "full",
    });
  });
});
