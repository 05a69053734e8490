import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { conclude } from "../../../src/model/findings.ts";
import { decided, guardGroups, needsAnswerBeforePush, waitsForGit } from "../../../src/model/guards.ts";
import { refused, unknown } from "../../../src/model/verdict.ts";
import { SettingsGuards } from "../../../src/program/plan/guards/settings/settings-verdict.ts";
import { assertAllows, assertNeeded, assertRefuses } from "../../support/guards.ts";

describe("the list of guards", () => {
  const root = resolve(import.meta.dirname, "../../..");
  const read = (file: string): string => readFileSync(resolve(root, file), "utf8");

  // Each of these calls fails unless its guard runs and decides.
  it("has a call of testGuard in the short tests for each guard", () => {
    const tested = globSync("test/{unit,lab/parts}/**/*.test.ts", { cwd: root })
      .map(read)
      .filter((text) => !/\.skip\(/.test(text))
      .flatMap((text) => [...text.matchAll(/^ *testGuard\(\s*"([\w-]+)"/gm)].map(([, name]) => name));
    assert.deepEqual([...new Set(tested)].sort(), Object.values(guardGroups).flatMap(Object.keys).sort());
  });

  describe("accepts no test", () => {
    const name = "versions";
    const problems = [{ path: "", message: "harmful" }];
    const ask = () => new SettingsGuards("x").by(name, problems);

    it("in which the guard does not run, or refuses harmless work", async () => {
      await assert.rejects(
        assertAllows(name, () => {}),
        /has not run/,
      );
      await assert.rejects(assertAllows(name, ask), /refused/);
      for (const check of [assertRefuses, assertNeeded])
        await assert.rejects(
          check(name, /harmful/, () => problems),
          /has not refused/,
        );
    });

    it("in which its refusal is lost, or does not depend on it", async () => {
      for (const check of [assertRefuses, assertNeeded]) await check(name, /harmful/, ask);
      await assert.rejects(
        assertRefuses(name, /harmful/, () => void ask()),
        /not reached/,
      );
      await assert.rejects(
        assertNeeded(name, /harmful/, () => [ask(), problems]),
        /also refused without/,
      );
    });

    it("that publishes the verdict itself", async () => {
      await assert.rejects(
        assertRefuses(name, /no/, () => decided(name, refused("no"))),
        /published the verdict/,
      );
      await assert.rejects(
        assertAllows(name, () => conclude(name, [], false)),
        /published the verdict/,
      );
    });

    // These publish the verdict of any guard that their caller names.
    it("that builds its guard from a runner", () => {
      const runners =
        /\b(new (PlanVerdicts|SettingsGuards)|enforceOnPlan|guardHook|refusalHook|checkLater|refuseReplacement)\(/;
      const wrong = globSync("test/{unit,lab/parts,support}/**/*.ts", { cwd: root }).filter((file) => {
        const text = read(file);
        return runners.test(text) && (!file.endsWith(".test.ts") || /^ *testGuard\(/m.test(text));
      });
      assert.deepEqual(wrong, []);
    });
  });

  it("lets no commit pass that could lose or hide data without an answer, unless the loss is allowed", () => {
    for (const guard of ["addon-deletion", "claim-changes", "addon-quorum", "used-pools", "empty-data", "unlisted"]) {
      assert.ok(needsAnswerBeforePush({ ...unknown("no answer"), guard }), guard);
      assert.ok(!needsAnswerBeforePush({ ...unknown("no answer"), guard, losesData: true }), guard);
      assert.ok(!waitsForGit({ ...refused("no"), guard }), guard);
    }
  });

  it("lets a commit pass without an answer if its step neither deletes nor takes over anything", () => {
    for (const guard of ["open-decisions", "unfit-hosts", "chart-versions", "endpoints"])
      assert.ok(!needsAnswerBeforePush({ ...unknown("no answer"), guard }), guard);
  });

  it("lets a commit pass beside a silent node or downstream cluster, which it can repair", () => {
    for (const guard of [undefined, "offline-nodes", "node-removal", "downstream-machines"])
      assert.ok(!needsAnswerBeforePush({ ...unknown("no answer"), guard }), guard);
  });
});
