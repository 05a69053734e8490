import assert from "node:assert/strict";
import { commandTable } from "../../../../src/cli/dispatch/command-table.ts";
import type { DeployedNode } from "../../../../src/model/facts.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { type Condition, conditionsOf, describeCondition } from "../../../../src/operations/conditions/conditions.ts";
import {
  type Action,
  obstaclesTo,
  refusalOf,
  rowsOf,
  table,
  wayOut,
} from "../../../../src/operations/conditions/table.ts";
import { stateOf } from "../../../support/stored-state.ts";

type Live = Partial<NonNullable<DeployedNode["live"]>>;

const off: Live = { isRunning: false };
const shutDown: Live = { isRunning: false, isShutDown: true };
const rotation = { type: types.rotation, outputs: { api: "talos", apis: ["talos", "kubernetes"] } };

/** Returns the conditions of a cluster whose VMs run on pve1, unless they say otherwise. */
function read(vms: Record<string, Live>, others: string[] = []): Condition[] {
  const usual = { host: "pve1", isOffline: false, isRunning: true, isShutDown: false };
  const nodes = new Map(Object.entries(vms).map(([name, live]) => [name, { live: { ...usual, ...live } }]));
  const offlineHosts = [...nodes.values()].flatMap(({ live }) => (live.isOffline ? live.host : []));
  const resources = stateOf({
    ...(others.includes("rotation") && { rotation }),
    ...(others.includes("import") && { import: { type: types.unfinishedImport } }),
  });
  const upgradingTo = others.includes("upgrade") ? { talos: "v1.14.1", kubernetes: "1.35.1" } : undefined;
  const restore = others.includes("restore") ? { startedAt: "noon", snapshot: "it's here.db" } : undefined;
  return conditionsOf("luna", { resources, deployed: { nodes, upgradingTo, offlineHosts }, restore });
}

function subsetsOf<T>([first, ...rest]: T[]): T[][] {
  return first === undefined ? [[]] : subsetsOf(rest).flatMap((subset) => [subset, [first, ...subset]]);
}

describe("conditions of a cluster", () => {
  it("are none for nodes that run, or have only failed", () => {
    assert.deepEqual(read({ cp1: {}, cp2: off, cp3: { ...off, isOffline: true } }), []);
  });

  it("name their nodes and the commands that end them", () => {
    const marked = { maintainedHost: "pve1" };
    const vms = { a: { ...marked, ...off }, b: { ...marked, host: "pve2" }, c: marked, d: shutDown };
    assert.deepEqual(read(vms, ["upgrade", "rotation", "restore", "import"]).map(describeCondition), [
      "cluster luna is partly shut down (off: d); to end this, run `npx orrery power-on luna`",
      "host pve1 is in maintenance (off: a; drained: c; migrated: b); to end this, run `npx orrery resume pve1`",
      "the import of stack luna was interrupted, so its state is incomplete; to finish it, run `npx orrery import luna`",
      "the restore of cluster luna from noon has not finished; to finish it, run `npx orrery restore luna --from 'it'\\''s here.db'`",
      "the rotation of the Talos certificate authority of luna has not finished; to finish it, run `npx orrery rotate luna --talos --kubernetes`",
      "the upgrade of cluster luna to Talos v1.14.1 and Kubernetes 1.35.1 has not finished; to finish it, run `npx orrery up luna`",
    ]);
  });

  it("include no shutdown after `power-on` has started all nodes that it can", () => {
    const lost = { ...shutDown, host: "pve3", isOffline: true };
    assert.equal(read({ cp1: shutDown, cp3: lost })[0]?.text, "cluster luna is shut down");
    assert.deepEqual(read({ cp1: {}, cp3: lost }), []);
    const kinds = read({ cp1: {}, cp2: { ...shutDown, maintainedHost: "pve1" } }).map(({ kind }) => kind);
    assert.deepEqual(kinds, ["maintenance"]);
  });
});

describe("the table of conditions", () => {
  const actions = Object.keys(table) as Action[];
  const nodes = ["cp1", "cp2", "cp3"];
  const marks: Record<string, Live> = {
    cp1: shutDown,
    cp2: { ...off, host: "pve2", maintainedHost: "pve2" },
    cp3: { maintainedHost: "pve3" },
  };
  const combinations = subsetsOf([...nodes, "import", "restore", "rotation", "upgrade"]).map((chosen) =>
    read(Object.fromEntries(nodes.map((node) => [node, (chosen.includes(node) && marks[node]) || {}])), chosen),
  );

  it("has a row for each command, and a command for each row", () => {
    assert.deepEqual(Object.keys(rowsOf).sort(), [...commandTable.keys()].sort());
    assert.deepEqual([...new Set(Object.values(rowsOf).flat())].sort(), actions.toSorted());
  });

  it("names commands that are allowed in their order, and after which the refused one is", () => {
    for (const conditions of combinations) {
      for (const action of actions) {
        let left = conditions;
        for (const obstacle of obstaclesTo(action, conditions, nodes)) {
          assert.equal(refusalOf(wayOut[obstacle.kind], left, nodes), undefined, `${obstacle.next} before ${action}`);
          left = left.filter((condition) => condition !== obstacle);
        }
        assert.equal(refusalOf(action, left, nodes), undefined);
      }
    }
  });

  it("lets all conditions end in the order in which `status` shows them", () => {
    for (const conditions of combinations) {
      const [first] = conditions;
      if (first) assert.equal(refusalOf(wayOut[first.kind], conditions, nodes), undefined);
    }
  });

  it("names a maintenance before a shutdown if the cluster cannot start without its host", () => {
    const held = { ...shutDown, maintainedHost: "pve1" };
    const advice = (cp2: Live) => refusalOf("up with changes", read({ cp1: held, cp2, cp3: shutDown }));
    assert.match(advice(held) ?? "", /; run `npx orrery resume pve1` and then `npx orrery power-on luna` first$/);
    assert.match(advice(shutDown) ?? "", /; run `npx orrery power-on luna` first$/);
  });

  it("keeps the ways for an emergency open", () => {
    for (const command of ["shutdown", "power-on", "resume"]) assert.deepEqual(rowsOf[command], ["always"]);
    for (const conditions of combinations) assert.equal(refusalOf("always", conditions, nodes), undefined);
    const worker = { ...off, isOffline: true, maintainedHost: "pve1" };
    const troubled = read({ cp1: { host: "pve2" }, wk1: worker }, ["restore", "rotation", "upgrade"]);
    for (const action of ["backup", "restore"] as const) assert.equal(refusalOf(action, troubled, ["cp1"]), undefined);
    assert.equal(refusalOf("backup", read({ cp1: {}, cp2: shutDown }), ["cp1", "cp2"]), undefined);
    // `resume` has started the node, and waits in vain for a quorum.
    assert.equal(refusalOf("restore", read({ cp1: { maintainedHost: "pve1" } }), ["cp1"]), undefined);
  });

  it("names a condition that only prevents the way out, and the manual for a host that is offline", () => {
    assert.equal(
      refusalOf("up", read({ cp1: { ...off, isOffline: true, maintainedHost: "pve1" } }, ["rotation"])),
      "host pve1 is in maintenance, and the rotation of the Talos certificate authority of luna has not finished; " +
        "run `npx orrery resume pve1` and then `npx orrery rotate luna --talos --kubernetes` first; " +
        "if pve1 does not return, see docs/lost-nodes.md#a-host-is-lost",
    );
  });
});
