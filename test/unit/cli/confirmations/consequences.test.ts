import assert from "node:assert/strict";
import { pendingLines } from "../../../../src/cli/confirmations/before-replace.ts";
import { consequenceLines, consequencesOf } from "../../../../src/cli/confirmations/consequences.ts";
import type { Change } from "../../../../src/cli/progress/tracker.ts";
import { emptyOutcome } from "../../../../src/cli/summary/outcome.ts";
import { effectsOfChange } from "../../../../src/model/effects.ts";
import { types } from "../../../../src/model/resource-types.ts";

const change = (operation: Change["operation"], type: string): Change => ({
  urn: `urn:pulumi:x::orrery::${type}::a`,
  operation,
  properties: [],
});

describe("the consequences in a question", () => {
  it("name each node once, and the worst last", () => {
    const effects = (["wipe", "reboot", "unknown", "drain"] as const).flatMap((impact, index) =>
      effectsOfChange(`n${index}`, { what: "disk", impact }),
    );
    const found = consequencesOf([{ kind: "data-loss", text: "shop/data" }, ...effects], [change("delete", types.vm)]);
    assert.equal(
      consequenceLines(found)
        .map((line) => line.trim().replace(/: .*/, ""))
        .join(" "),
      "deletes: VM a drains: n3 may reboot: n2 drains and reboots: n1 drains and wipes: n0 data loss: shop/data",
    );
  });

  it("leave out harmless work", () => {
    const changes = [change("create", types.vm), change("update", types.vm), change("replace", types.localCommand)];
    assert.deepEqual(consequencesOf(effectsOfChange("a", { what: "labels", impact: "no-reboot" }), changes), []);
  });

  it("of replace do not take a failed preview for one without changes", () => {
    assert.deepEqual(pendingLines(emptyOutcome("x"), "a"), []);
    assert.match(pendingLines({ ...emptyOutcome("x"), result: "failed" }, "a").join(), /changes that are not listed/);
  });
});
