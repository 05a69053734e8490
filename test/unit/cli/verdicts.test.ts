import assert from "node:assert/strict";
import { Tracker } from "../../../src/cli/progress/tracker.ts";
import { addVerdicts, stopIfRefused } from "../../../src/cli/run/verdicts.ts";
import { emptyOutcome } from "../../../src/cli/summary/outcome.ts";
import { meaningOf } from "../../../src/model/effects.ts";
import { refused, unknown } from "../../../src/model/verdict.ts";

function runWith(...verdicts) {
  const tracker = new Tracker();
  for (const each of verdicts) tracker.reported.warnings.set(each.text, { text: each.text, ...meaningOf(each) });
  return { tracker, outcome: emptyOutcome("x") };
}

describe("the verdicts of a preview", () => {
  it("have the refusals of warnings, changes, the upgrade and the checks of the plan", () => {
    const { tracker, outcome } = runWith(refused("a volume"), unknown("no answer"));
    tracker.reported.changes.set("urn:pulumi:x::p::t::cp01", { what: "disks", impact: "refusal", detail: "scsi1" });
    tracker.reported.upgrade = { release: "next", steps: [], reboots: [], blockers: ["wk01 is silent"] };
    outcome.failure = { during: "planning", causes: [{ message: "an adoption" }] };
    addVerdicts(outcome, tracker.reported);
    assert.deepEqual(outcome.refusals, [
      "an adoption",
      "a volume",
      "cp01: disks, which `up` rejects: scsi1",
      "the upgrade is blocked: wk01 is silent",
    ]);
  });

  for (const failure of [
    { during: "opening", causes: [{ message: "the backend does not answer" }] },
    { during: "planning", causes: [{ message: "incorrect passphrase" }] },
    { during: "planning", interrupted: true, causes: [{ message: "stopped" }] },
  ]) {
    it(`do not take "${failure.causes[0].message}" for a refusal`, () => {
      const outcome = { ...emptyOutcome("x"), failure };
      addVerdicts(outcome, new Tracker().reported);
      assert.equal(outcome.refusals, undefined);
    });
  }

  it("only stop `up` for a refusal that the run cannot end", () => {
    const passing = [unknown("no answer"), refused("etcd is lost", { isProvisional: true })];
    stopIfRefused(runWith(...passing));
    assert.throws(() => stopIfRefused(runWith(...passing, refused("will not", { error: "did not" }))), {
      message: "did not",
    });
  });
});
