import assert from "node:assert/strict";
import { requireHarmless } from "../../../../../../src/features/gitops/cli/render/guards.ts";
import { repositoryPart } from "../../../../../../src/features/gitops/plan/git-repository.ts";
import { type ClusterPlan, planCluster } from "../../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";

const manifests = [{ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "nas" } }];
const mine = { manifests };
const refusal = /cannot move StorageClass nas to another add-on or delivery/;

for (const delivery of ["argocd", "flux"]) {
  describe(`objects that ${delivery} applies from Git`, () => {
    function change(to: object, takesOver = true): void {
      const engine = { settings: { repository: { url: "https://git.example.net/a.git", takesOver } } };
      const planOf = (addons: object): ClusterPlan =>
        planCluster("luna", {
          shared: testShared(),
          clusters: { luna: testCluster({ id: 102, delivery, addons: { [delivery]: engine, ...addons } }) },
        });
      const filesOf = ({ facts, addons }: ClusterPlan): Record<string, string> => repositoryPart(facts, addons).files;
      const plan = planOf(to);
      const [earlier, next] = [filesOf(planOf({ mine })), filesOf(plan)];
      const leaving = Object.fromEntries(Object.entries(earlier).filter(([path]) => !(path in next)));
      requireHarmless({
        stack: "luna",
        plan: { ...plan, generated: next },
        folder: "",
        earlier,
        leaving,
        again: {},
        next,
      });
    }

    it("can stay, or be removed", () => {
      change({ mine });
      change({});
    });

    it("only pass to Pulumi without takesOver", () => {
      for (const to of [{ mine, cilium: { after: ["mine"] } }, { cilium: { manifests } }]) {
        assert.throws(() => change(to), refusal);
        change(to, false);
      }
    });

    it("only pass to another add-on if nothing prunes them", () => {
      const to = { reloader: { manifests } };
      if (delivery === "flux") assert.throws(() => change(to), refusal);
      change(to, delivery === "argocd");
    });
  });
}
