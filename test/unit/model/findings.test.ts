import assert from "node:assert/strict";
import {
  conclude,
  concludeOne,
  enforceFindings,
  finding,
  refusals,
  textsOf,
  warnings,
} from "../../../src/model/findings.ts";
import { decisions } from "../../../src/model/guards.ts";

describe("the conclusion from findings", () => {
  const [no, doubt, note] = [finding.refusal("no"), finding.unknown("doubt"), finding.warning("note")];
  const verdicts = (guard, findings, isPreview = false) =>
    conclude(guard, findings, isPreview).map((each) => each.verdict);
  const words = (...args: Parameters<typeof verdicts>) =>
    verdicts(...args)
      .map(({ kind, text }) => `${kind} ${text}`)
      .join();

  for (const [guard, inPreview, inUp, withRefusal] of [
    ["disks", "refused doubt", "refused doubt", "refused doubt\nno"],
    ["used-objects", "unknown doubt", "refused doubt", "refused doubt\nno"],
    ["user-volumes", "unknown doubt", "unknown doubt", "refused no"],
    ["router-lines", "unknown doubt", "unknown doubt", "refused no"],
    ["unfit-hosts", "unknown doubt", "unknown doubt", "refused no"],
  ]) {
    it(`follows the policy of ${guard} for an unknown`, () => {
      assert.equal(words(guard, [note, doubt], true), inPreview);
      assert.equal(words(guard, [note, doubt]), inUp);
      for (const isPreview of [true, false]) {
        assert.equal(words(guard, [doubt, note, no], isPreview), withRefusal);
        assert.equal(words(guard, [note], isPreview), "");
      }
    });
  }

  it("names the guard, and each reason once", () => {
    assert.deepEqual(verdicts("hosts", refusals("a", undefined, "b", "", "a")), [
      { guard: "hosts", kind: "refused", text: "a\nb" },
    ]);
    assert.deepEqual(warnings("note", undefined, ""), [note]);
    assert.deepEqual(textsOf([no, note, doubt], "unknown", "refusal"), ["no", "doubt"]);
  });

  it("lets `up` start after provisional refusals, and keeps the unknowns next to them", () => {
    const waiting = ["a", "b"].map((text) => finding.refusal(text, { isProvisional: true }));
    assert.equal(words("offline-nodes", [...waiting, doubt], true), "refused a,refused b,unknown doubt");
    enforceFindings("offline-nodes", [...waiting, doubt]);
  });

  it("reports an allowed loss of data, whichever finding comes first", () => {
    const unused = finding.warning("unused", { allowedBy: "allowDataLoss" });
    const lost = finding.warning("lost", { allowedBy: "allowDataLoss", effects: ["data-loss"] });
    const overridden = { guard: "chart-changes", kind: "overridden", setting: "allowDataLoss" };
    assert.deepEqual(verdicts("chart-changes", [unused]), [{ ...overridden, text: "unused" }]);
    assert.deepEqual(verdicts("chart-changes", [doubt, unused, lost]).at(-1), {
      ...overridden,
      text: "unused\nlost",
      losesData: true,
    });
  });

  it("is enforced with the error of the caller", () => {
    assert.throws(() => enforceFindings("former-endpoints", [doubt], RangeError), new RangeError("doubt"));
    assert.deepEqual(enforceFindings("former-endpoints", [note]), []);
    assert.deepEqual(enforceFindings("endpoints", [doubt]), [{ guard: "endpoints", kind: "unknown", text: "doubt" }]);
  });

  it("is that of `up` for a single verdict, unless the caller asks for a preview", () => {
    assert.deepEqual(concludeOne("used-objects", [note, no]), { guard: "used-objects", kind: "refused", text: "no" });
    assert.equal(concludeOne("used-objects", [note]).kind, "allowed");
    assert.equal(concludeOne("used-objects", [doubt]).kind, "refused");
    assert.equal(concludeOne("used-objects", [doubt], true).kind, "unknown");
  });

  it("is enforced as in `up`, where a guard that needs an answer stops without one", () => {
    assert.throws(() => enforceFindings("used-objects", [doubt]), new Error("doubt"));
  });

  it("keeps the cause of a provisional refusal", () => {
    const waiting = finding.refusal("a", { isProvisional: true });
    assert.deepEqual(conclude("offline-nodes", [note, waiting], true)[0].causes, [waiting]);
  });

  it("is published once, also if it allows the change", () => {
    const published: string[] = [];
    const listener = ({ guard, verdict }) => void published.push(`${guard} ${verdict.kind}`);
    decisions.subscribe(listener);
    try {
      conclude("disks", [note], false);
      conclude("hosts", [no], false);
    } finally {
      decisions.unsubscribe(listener);
    }
    assert.deepEqual(published, ["disks allowed", "hosts refused"]);
  });
});
