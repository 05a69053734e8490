import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { machinePlacement } from "../../../../../src/features/downstream/plan/placement.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { replacedMachines } from "../../../../../src/features/downstream/resources/new-machines.ts";
import type { MaybeObserved } from "../../../../../src/model/observed.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { checkCluster } from "../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

function without(reason: string, ...hosts: string[]): MaybeObserved {
  const unavailableHosts = new Map(hosts.map((host) => [host, reason]));
  return { ...deployedIn(StoredResources.none), unavailableHosts, offlineHosts: reason === "is offline" ? hosts : [] };
}

describe("the hosts for new downstream machines", () => {
  const shared = testShared();
  const sol = testCluster({
    addons: { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true },
    downstream: {
      proxmox: { url: "https://pve01.example.net:8006", hosts: ["pve01", "pve02"] },
      clusters: { media: { id: 1 }, dev: { id: 2, writeAs: "tenant-cluster" } },
    },
  });
  function placed(deployed: MaybeObserved, delivery: "direct" | "git" = "direct"): string {
    const { hosts, warnings } = machinePlacement({ ...(sol.downstream ?? assert.fail()), delivery }, shared, deployed);
    return `${hosts}: ${warnings.map(({ text }) => text)}`;
  }

  it("change without new machines or templates", () => {
    const [before, after] = [deployedIn(StoredResources.none), without("is in maintenance", "pve01")].map(
      (deployed) => checkCluster("sol", { shared, clusters: { sol } }, { deployed }).plan?.downstream ?? assert.fail(),
    );
    const [old, tenants] = [repositoryObjects(before), after.clusters.flatMap(({ tenant }) => tenant ?? [])];
    const changes = repositoryObjects(after).flatMap((object, index) =>
      isDeepStrictEqual(object, old[index]) ? [] : [object.kind, ...replacedMachines(old[index], object, tenants)],
    );
    assert.deepEqual([changes, after.templates], [["Composition", "ProxmoxCluster"], before.templates]);
  });

  it("leave out an offline host, which does not help if it has the templates", () => {
    assert.match(placed(without("is offline", "pve02")), /^pve01: host pve02 is offline, so it gets no new/);
    assert.match(placed(without("is offline", "pve01")), /^pve02: .* it has their templates/);
    assert.equal(placed(without("is offline", "pve03")), "pve01,pve02: ");
  });

  it("stay if Git has the list, if none would be left, or if the cluster was shut down", () => {
    const maintained = without("is in maintenance", "pve02");
    assert.match(placed(maintained, "git"), /^pve01,pve02: .* can still get/);
    assert.match(placed(without("is in maintenance", "pve01", "pve02")), /^pve01,pve02: .* can still get/);
    const live = { host: "pve02", isOffline: false, isRunning: false, isShutDown: true };
    assert.equal(placed({ ...maintained, nodes: new Map([["solcp01", { live }]]) }), "pve01,pve02: ");
  });
});
