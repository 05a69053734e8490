import assert from "node:assert/strict";
import { type PushPlan, pushSteps } from "../../../../../../src/features/gitops/cli/render/push-steps.ts";

describe("the steps of `up --push`", () => {
  const [addon, cluster, chart] = ["x/platform/a.yaml", "x/downstream/b.yaml", "x/charts/c.yaml"];
  const plan = { earlier: { [addon]: "", [cluster]: "", [chart]: "" }, part: { charts: "x/charts", folders: ["x"] } };
  const changes = (...paths: string[]) => new Map(paths.map((path) => [path, "# new"]));
  const nothing = { plan: plan as never, before: changes(), after: changes(), kept: [], unchecked: [], isRead: true };

  const cases: [string, Partial<PushPlan>, string][] = [
    ["need no write access without changes, but still wait", {}, "deploy finish"],
    ["push an upgrade after `up`", { after: changes(addon) }, "check-access deploy protect-claims push finish"],
    [
      "wait for no sync before the `up` of a new cluster",
      { before: changes(addon), isRead: false },
      "check-access check-guards push deploy finish",
    ],
    [
      "delete the file of a cluster only after Pulumi has adopted it",
      { before: changes(cluster), after: new Map([[cluster, undefined]]), kept: [cluster] },
      "check-access check-guards push sync deploy check-adoption protect-claims push finish",
    ],
  ];
  for (const [name, given, expected] of cases) {
    it(name, () =>
      assert.deepEqual(
        pushSteps({ ...nothing, ...given }).map(({ kind }) => kind),
        expected.split(" "),
      ),
    );
  }

  it("wait until changed manifests are read, and those of clusters are applied", () => {
    const steps = pushSteps({ ...nothing, before: changes(addon, cluster, chart, "x/platform/new.yaml") });
    const goal = { folders: ["x"], read: [addon, cluster], applied: [cluster], leaving: [] };
    assert.deepEqual(
      steps.find(({ kind }) => kind === "sync"),
      { kind: "sync", goal },
    );
  });
});
