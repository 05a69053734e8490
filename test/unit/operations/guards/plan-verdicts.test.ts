import assert from "node:assert/strict";
import { finding, refusals } from "../../../../src/model/findings.ts";
import { PlanVerdicts } from "../../../../src/operations/guards/plan-verdicts.ts";
import { runMocked } from "../../../support/mocks.ts";

describe("the runner of the guards of a plan", () => {
  async function logOf(guard, findings, isPreview: boolean): Promise<unknown[]> {
    const log = [];
    await runMocked(async () => {
      const verdicts = new PlanVerdicts("x", { isPreview, warn: (...entry) => log.push(entry) });
      await verdicts.ask(guard, () => findings);
      await verdicts.enforce();
    });
    return log;
  }

  it("does not let the error of one guard hide the refusal of another", async () => {
    const program = async (): Promise<void> => {
      const verdicts = new PlanVerdicts("x");
      await verdicts.ask("storage", () => Promise.reject(new Error("no answer")));
      await verdicts.ask("disks", () => refusals("a disk"));
      await verdicts.enforce();
    };
    await assert.rejects(runMocked(program), { message: "a disk\nno answer" });
  });

  it("reports a warning with its effects, and an allowed loss once", async () => {
    const effects = ["data-loss"];
    const findings = [finding.warning("a", { effects }), finding.warning("b", { effects, allowedBy: "key" })];
    const verdict = { guard: "disks", kind: "overridden", setting: "key", text: "b", losesData: true };
    assert.deepEqual(await logOf("disks", findings, false), [
      ["a", { effects }],
      ["b", { verdict, effects }],
    ]);
  });

  it("reports an unknown in a preview, and stops `up` for it", async () => {
    const findings = [finding.unknown("doubt", { effects: ["unknown"] })];
    const verdict = { guard: "hazards", kind: "unknown", text: "doubt" };
    assert.deepEqual(await logOf("hazards", findings, true), [["doubt", { verdict, effects: ["unknown"] }]]);
    await assert.rejects(logOf("hazards", findings, false), { message: "doubt" });
  });

  it("only lets a preview pass a refusal if the guard's entry says so", async () => {
    const verdict = { guard: "older-commit", kind: "refused", text: "no" };
    assert.deepEqual(await logOf("older-commit", refusals("no"), true), [["no", { verdict, effects: ["refusal"] }]]);
    await assert.rejects(logOf("older-commit", refusals("no"), false), { message: "no" });
    await assert.rejects(logOf("hazards", refusals("no"), true), { message: "no" });
  });
});
