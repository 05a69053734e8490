import assert from "node:assert/strict";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import type { Inputs } from "../../../../../src/features/downstream/resources/new-machines.ts";
import {
  providerWarning,
  uncheckedDeletionProblems,
  waitingClusters,
} from "../../../../../src/features/downstream/resources/rollout-strategy.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import type { KubernetesObject } from "../../../../../src/model/facts.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { managementSite } from "../../../guards/management-site.ts";

for (const writeAs of ["cluster-api", "tenant-cluster"]) {
  describe(`control planes that Git changes, with ${writeAs}`, () => {
    function commit(media: object, earlier: KubernetesObject[] = [], settings: object = {}) {
      const site = managementSite({ delivery: "git", writeAs, ...settings }, media);
      const downstream = planCluster("sol", site, { delivered: () => earlier }).downstream ?? assert.fail();
      const objects = repositoryObjects(downstream);
      return {
        objects,
        isOnDelete: JSON.stringify(objects).includes("OnDelete"),
        isTold: downstream.warnings.includes(providerWarning),
        waiting: waitingClusters(earlier as Inputs[], downstream),
        hints: uncheckedDeletionProblems(earlier as Inputs[], downstream)
          .map(({ hint }) => hint)
          .join(),
      };
    }
    const provider = { controlPlaneUpdates: "provider" };

    it("wait for `up`, even an only one", () => {
      const { objects } = commit({});
      const { isOnDelete, isTold, waiting, hints } = commit({ cores: 7 }, objects);
      assert.deepEqual([isOnDelete, isTold, waiting, hints], [true, false, ["media"], ""]);
      const grown = commit({ controlPlanes: 3 }, objects);
      assert.deepEqual([grown.waiting, grown.hints], [[], ""]);
    });

    it("only become fewer if the owner leaves that to the provider", () => {
      const { objects } = commit({ controlPlanes: 3 });
      assert.match(commit({}, objects).hints, /#scale-down-the-control-plane$/);
      assert.equal(commit({}, objects, provider).hints, "");
    });

    it("stay with their provider until the owner chooses, which replaces none", () => {
      const three = { controlPlanes: 3 };
      const { objects, isTold } = commit(three, [], provider);
      const changed = commit({ ...three, cores: 7 }, objects);
      assert.deepEqual([isTold, changed.isTold, changed.isOnDelete], [false, true, false]);
      const chosen = commit(three, objects, { controlPlaneUpdates: "up" });
      assert.deepEqual([chosen.isOnDelete, chosen.isTold, chosen.waiting], [true, false, []]);
    });

    it("never have an only one replaced by the provider", () => {
      const { objects } = commit({}, [], provider);
      assert.deepEqual(commit({}, objects).objects, objects);
      const hint = "set downstream.controlPlaneUpdates to up";
      assert.equal(commit({ cores: 7 }, objects, provider).hints, hint);
      // Other clusters share the composition, so it does not change by itself.
      const { waiting, hints } = commit({ cores: 7 }, objects);
      assert.deepEqual([waiting, hints], writeAs === "cluster-api" ? [["media"], ""] : [[], hint]);
    });

    it("have the same strategy if a tenant changes them, but not if only Pulumi does", () => {
      const direct = (crossplane: boolean) => commit({}, [], { delivery: "direct", crossplane }).isOnDelete;
      assert.deepEqual([direct(true), direct(false)], [true, false]);
    });
  });
}

describe("control planes that wait for `up`, next to a TenantCluster", () => {
  const clusters = {
    media: { id: 1 },
    games: { id: 2, writeAs: "tenant-cluster" },
    lab: { id: 3, createdBy: "tenant" },
  };
  const plan = (settings: object) => planCluster("sol", managementSite({ crossplane: true, clusters, ...settings }));

  it("only become fewer if Pulumi applies them", () => {
    const rule = (settings: object) =>
      /oldSelf\.controlPlanes([^"]*)/.exec(JSON.stringify(plan(settings).downstream?.interfaces))?.[1];
    assert.deepEqual([{}, { delivery: "git" }, { controlPlaneUpdates: "provider" }].map(rule), [
      " || self.id == 2",
      "",
      undefined,
    ]);
  });

  it("hold back no wave of Argo CD", () => {
    const waves = (controlPlaneUpdates: string) => {
      const { facts, addons, downstream } = plan({ delivery: "git", controlPlaneUpdates });
      const files = Object.entries(repositoryPart(facts, addons, { downstream }).files);
      const [, text = ""] = files.find(([path]) => path.endsWith("/media.yaml")) ?? [];
      return [...new Set(text.match(/(?<=sync-wave: .)\d+/g))];
    };
    assert.deepEqual(["up", "provider"].map(waves), [["1001"], ["1000"]]);
  });
});
