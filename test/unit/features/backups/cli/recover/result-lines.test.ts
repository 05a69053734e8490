import assert from "node:assert/strict";
import { hasSameSteps, planLines, resultLines } from "../../../../../../src/features/backups/cli/recover/outcome.ts";

describe("the plan of recover", () => {
  it("only says that a cluster cannot be recovered if the run does not check it again", () => {
    const luna = {
      cluster: "luna",
      action: "blocked" as const,
      reason: "a does not answer; power it on",
      warnings: [],
    };
    const plan = { ok: false, file: "", time: "", backend: "", states: [], clusters: [luna], warnings: [] };
    assert.equal(planLines(plan).at(-1), "cluster luna: cannot be recovered yet: a does not answer; power it on");
    assert.equal(
      planLines(plan, true).at(-1),
      "cluster luna: check it again in a later step; at the moment, a does not answer",
    );
  });

  it("has changed if a cluster needs other steps, but not if only its warnings differ", () => {
    const luna = { cluster: "luna", action: "rebuild", lostNodes: ["a"], etcd: "latest", warnings: [] };
    assert.ok(hasSameSteps(luna, { ...luna, newKeys: "build", warnings: ["b does not answer"] }));
    for (const change of [{ action: "deploy" }, { lostNodes: ["a", "b"] }, { etcd: "none" }, { newKeys: "drop" }])
      assert.ok(!hasSameSteps(luna, { ...luna, ...change }), JSON.stringify(change));
    const blocked = { cluster: "luna", action: "blocked", reason: "a does not answer", warnings: [] };
    assert.ok(!hasSameSteps(blocked, { ...blocked, reason: "b does not answer" }));
  });
});

describe("the result of recover", () => {
  it("names a restored item once, and keeps the other warnings", () => {
    const time = "2026-05-04T13:30:00.000Z";
    const warnings = [`volume shop/files was restored from its backup of ${time}`, "etcd is almost full"];
    const luna = { cluster: "luna", action: "rebuild", restored: [{ item: "volume shop/files", time }], warnings };
    assert.deepEqual(resultLines({ ok: true, states: [], clusters: [luna] }).slice(1), [
      "luna: recovered",
      `  restored volume shop/files from its backup of ${time}`,
      "  warning: etcd is almost full",
    ]);
  });

  it("does not call a cluster recovered while an add-on is missing", () => {
    const cause = { object: "Application argocd/a", reason: "missing", next: "push", state: "pending", addons: ["a"] };
    const platform = { state: "degraded", addons: [{ name: "a", state: "pending" }], causes: [cause] };
    const luna = { cluster: "luna", action: "rebuild", warnings: [], platform };
    assert.deepEqual(resultLines({ ok: true, states: [], clusters: [luna] }).slice(1, 4), [
      "luna: the nodes run, but the cluster is not healthy yet",
      "  add-ons pending: a",
      "  pending: add-on a: Application argocd/a: missing\n    next: push",
    ]);
  });
});
