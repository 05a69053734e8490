import assert from "node:assert/strict";
import { inDoubt } from "../../../../../../src/features/backups/cli/recover/losses.ts";
import { journalFor } from "../../../../../../src/features/backups/cli/recover/plan-data.ts";
import type { Journal } from "../../../../../../src/features/backups/cli/recovery-file/records.ts";
import {
  type ItemObservation,
  isStillLost,
} from "../../../../../../src/features/backups/operations/data/after-loss.ts";
import type { NodePlan } from "../../../../../../src/model/facts.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../../src/model/urn.ts";

const urn = (name: string, ...chain: string[]): string => urnOf({ project: "site", stack: "x" }, chain, name);
const earlier: Journal = { hasEtcd: true, lostNodes: ["wk"], wipedNodes: ["wk"], backups: {}, points: {} };

function wipedNodes(given: {
  isLost: boolean;
  hasSteps?: boolean;
  settings?: object;
  earlier?: Journal;
}): string[] | undefined {
  const { isLost, hasSteps = true, settings = {} } = given;
  const parent = urn("x", types.platformAddons);
  const hold = {
    type: types.localCommand,
    urn: urn("x-backups-hold", types.platformAddons, types.localCommand),
    parent,
  };
  const resources = [
    { type: types.talosCluster, urn: urn("x", types.talosCluster) },
    { type: types.platformAddons, urn: parent },
    ...(hasSteps ? [hold] : []),
  ];
  const node = { name: "wk", vmId: 1, addresses: [], isUnfinished: false };
  return journalFor(
    { action: "deploy", lostNodes: ["wk"] },
    {
      earlier: given.earlier,
      target: {},
      loss: { vms: isLost ? ["wk"] : [], nodes: [], isEmpty: false },
      remains: { hasQuorum: true, nodes: [{ name: "wk", role: "worker", state: isLost ? "lost" : "alive" }] },
      stored: { name: "x", nodes: [node], hasDownstream: false, hasOutputs: true },
      planned: [{ name: "wk", settings: settings as NodePlan["settings"] }],
      state: { deployment: { resources } },
    },
  ).wipedNodes;
}

describe("what a recovery may delete", () => {
  it("includes the volumes of a deleted VM, unless a device of its host can have them", () => {
    assert.deepEqual(wipedNodes({ isLost: true }), ["wk"]);
    for (const list of ["pciDevices", "usbDevices"])
      assert.deepEqual(wipedNodes({ isLost: true, settings: { [list]: ["disk"] } }), []);
  });

  it("only includes those of a reinstalled node until another run has deployed the cluster", () => {
    assert.deepEqual(wipedNodes({ earlier: inDoubt(earlier), isLost: true }), ["wk"]);
    assert.deepEqual(wipedNodes({ earlier, isLost: false, hasSteps: false }), ["wk"]);
    assert.deepEqual(wipedNodes({ earlier, isLost: false }), []);
  });

  it("is nothing for a journal that is in doubt", () => {
    const { wipedNodes, fates } = inDoubt({ ...earlier, fates: { a: "erased", b: "kept" } });
    assert.deepEqual([wipedNodes, fates], [undefined, { a: "doubtful", b: "kept" }]);
  });

  const observations: [what: string, ItemObservation, boolean][] = [
    ["the lost object with a new size and an old mark", { state: "restored", identity: "lost 2Gi" }, true],
    ["an unfinished restore", { state: "unrestored", identity: "new 1Gi", isHeld: true }, true],
    ["a new object with its own data", { state: "unrestored", identity: "new 1Gi" }, false],
    ["a restored object", { state: "restored", identity: "new 1Gi" }, false],
  ];
  for (const [what, observation, expected] of observations)
    it(`${expected ? "includes" : "excludes"} ${what}`, () =>
      assert.equal(isStillLost(observation, "lost 1Gi"), expected));
});
