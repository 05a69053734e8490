import assert from "node:assert/strict";
import { deployedOf } from "../../../../../src/cli/state/deployed.ts";
import { withoutMisreadVms } from "../../../../../src/cli/state-repair/endpoints.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import {
  droppedVmWarnings,
  misreadProblem,
  unseenVmProblem,
} from "../../../../../src/program/guards/proxmox/stale-endpoint-refresh.ts";

describe("a state after a refresh at a former endpoint", () => {
  const server = { insecure: false, hosts: { a: {}, b: {}, c: { endpoint: "https://c.example.net:8006" } } };
  const resource = (chain, name, outputs) => ({
    urn: urnOf({ project: "p", stack: "x" }, chain, name),
    type: chain.at(-1),
    outputs,
  });
  /** The last `up` has left VM 100 on the host `a`. @param vm as the refresh has read it */
  const stateWith = (vm?: object) => {
    const resources = [
      resource([types.stack], "p-x", { nodes: [{ name: "xwk01", role: "worker", host: "a", vmId: 100 }] }),
      resource([types.talosCluster, types.configurationApply], "xwk01", { node: "10.0.0.21" }),
      ...(vm ? [resource([types.talosCluster, types.vm], "xwk01", { vmId: 100, ...vm })] : []),
    ];
    return { deployment: { resources } };
  };
  const [dropped, intact] = [stateWith(), stateWith({ name: "xwk01", nodeName: "a" })].map(deployedOf);

  it("is refused and corrected if it has the VM of another group", () => {
    const state = stateWith({ name: "database", nodeName: "c" });
    assert.match(
      misreadProblem("x", deployedOf(state), server),
      /mistaken VM 100 "database" on c for that of xwk01 on a; run `.*up x`/,
    );
    assert.deepEqual(withoutMisreadVms(state, server), stateWith());
  });

  for (const [what, vm] of [
    ["was renamed and moved within its group", { name: "other", nodeName: "b" }],
    ["a failed `up` has created in another group", { name: "xwk01", nodeName: "c" }],
  ]) {
    it(`keeps a VM that ${what}`, () => {
      assert.equal(misreadProblem("x", deployedOf(stateWith(vm)), server), undefined);
      assert.equal(withoutMisreadVms(stateWith(vm), server), undefined);
    });
  }

  it("gets no second VM while the host of the first cannot be reached", () => {
    const nodes = [{ name: "xwk01", vm: { host: "c" } }];
    assert.match(unseenVmProblem(nodes, dropped, ["a", "b"]), /it can still exist on a/);
    assert.equal(unseenVmProblem(nodes, dropped, []), undefined);
    assert.equal(unseenVmProblem(nodes, intact, ["a", "b"]), undefined);
  });

  it("has a warning for a VM that still exists", () => {
    const guests = [{ kind: "VM", vmId: 100, name: "xwk01", host: "a" }];
    assert.match(String(droppedVmWarnings(dropped, guests)), /^VM 100 of xwk01 exists on a, but not in the state/);
    assert.deepEqual(droppedVmWarnings(intact, guests), []);
  });
});
