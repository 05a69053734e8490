import assert from "node:assert/strict";
import { type GuardName, guards, type Operation } from "../../../../src/model/guards.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../src/model/urn.ts";
import { refused } from "../../../../src/model/verdict.ts";
import { affects } from "../../../../src/operations/hooks/passed-refusals.ts";

const resources = {
  vm: [types.talosCluster, types.vm],
  chart: [types.platformAddons, types.helmRelease],
  downstream: [types.downstreamClusters, types.clusterApiCluster],
  router: [types.network, types.remoteCommand],
  image: [types.talosImage, types.downloadedFile],
};
const operations: Operation[] = ["create", "update", "delete"];
const urn = (chain: string[], name = "x-cilium"): string => urnOf({ project: "orrery", stack: "x" }, chain, name);
const refusal = (guard: GuardName, prefixes?: string[]) => ({ ...refused("no"), guard, prefixes });

/** Returns the refused steps: `vm:create,update`. */
function stepsOf(guard: GuardName, parents: string[] = []): string {
  const lines = Object.entries(resources).flatMap(([name, chain]) => {
    const some = operations.filter((operation) => affects(refusal(guard), operation, urn([...parents, ...chain])));
    return some.length === 0 ? [] : some.length === operations.length ? name : `${name}:${some}`;
  });
  return lines.join(" ");
}

describe("the steps that an update with --target must not take after a refusal", () => {
  const all = "vm chart downstream router image";
  const writesAddons = "chart:create,update downstream:create,update";
  const expected: Partial<Record<GuardName, string>> = {
    "lost-vms": "vm:create",
    "canary-pause": all,
    conditions: "vm",
    "unfinished-keys": all,
    "open-decisions": "chart:create downstream:create",
    rehearsal: writesAddons,
    canaries: "vm",
    hosts: "vm:create",
    "removed-vms": "vm:delete",
    "unfit-hosts": "vm:create,update",
    "unpaused-upgrade": "vm chart downstream",
    "offline-nodes": "vm",
    "router-lines": "router",
    owners: writesAddons,
    "chart-versions": writesAddons,
    "used-objects": "chart downstream",
    storage: "vm chart downstream",
    disks: "vm:delete",
    "install-disks": "vm:create",
    "user-volumes": "chart:create downstream:create",
    "chart-changes": writesAddons,
    "retired-key": `vm:create,update ${writesAddons}`,
    extensions: "image:create,update",
    versions: all,
  };
  for (const [guard, steps] of Object.entries(expected) as [GuardName, string][]) {
    it(`are ${steps} for ${guard}, also inside a Cluster`, () => {
      assert.deepEqual([stepsOf(guard), stepsOf(guard, ["my:index:Site", types.cluster])], [steps, steps]);
    });
  }

  it("exist for each guard that lets such an update pass", () => {
    const passing = (Object.keys(guards) as GuardName[]).filter((name) => guards[name].affects);
    assert.deepEqual(
      passing.filter((name) => !stepsOf(name)),
      [],
    );
  });

  it("are never those of a provider, or of the user's own resources", () => {
    for (const chain of [
      [types.platformAddons, types.kubernetesProvider],
      [types.proxmoxProvider],
      [types.helmRelease],
    ])
      assert.equal(affects(refusal("versions"), "update", urn(chain)), false, chain.join());
  });

  it("are only those of the add-ons that a refusal names", () => {
    const isAffected = (chain: string[], name: string): boolean =>
      affects(refusal("used-objects", ["x-cilium"]), "update", urn(chain, name));
    assert.equal(isAffected(resources.chart, "x-cilium-application"), true);
    assert.equal(isAffected(resources.chart, "x-reloader"), false);
    assert.equal(isAffected(resources.downstream, "x-cilium"), false);
  });
});
