import assert from "node:assert/strict";
import { untouched } from "../../../../src/cli/summary/failure.ts";
import { emptyOutcome, reported, type StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { renderOutcome } from "../../../../src/cli/summary/outcome-text.ts";
import { orrery } from "../../../../src/config/command-name.ts";
import { describeChange, describeUpgrade } from "../../../../src/model/effects.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { viewOf } from "../../../../src/program/summary/comparison.ts";

function textOf(...parts: Partial<StackOutcome>[]): string {
  const stacks = parts.map((part) => ({ ...emptyOutcome("x"), ...part }));
  const ok = stacks.every(({ failure }) => !failure);
  return renderOutcome({ verb: ok ? "preview" : "up", lab: false, ok, seconds: 1, stacks }, "/");
}

describe("the findings in a summary", () => {
  const urn = `urn:pulumi:x::orrery::${types.vm}::wk01`;
  const reason = "wk01 has the only copy of a volume";

  it("end a refused preview, which suggests no up", () => {
    const text = textOf({
      result: "planned",
      changes: [{ urn, operation: "delete", properties: [] }],
      effects: [{ kind: "data-loss", text: "wk01: its VM and all its disks" }],
      warnings: [reason, "another warning"],
      refusals: [reason],
    });
    assert.deepEqual(text.trimEnd().split("\n"), [
      "x: the change is refused (1 to delete)",
      "  warning: another warning",
      "  - delete  VM wk01",
      "  data loss: wk01: its VM and all its disks",
      `  refused: ${reason}`,
      "",
      "next steps:",
      `  resolve each refusal, then: ${orrery("preview x")}`,
    ]);
  });

  it("count the changes of a refused preview that has failed as planned", () => {
    const failure = { during: "planning", interrupted: false, causes: [], state: "nothing was changed", next: "" };
    const changes = [{ urn, operation: "delete" as const, properties: [] }];
    const comparison = { before: viewOf({}), after: viewOf({}) };
    const text = textOf({ result: "failed", comparison, changes, failure, refusals: [reason] });
    assert.match(text, /^x: the change is refused \(1 to delete\)/);
  });

  it("name the reason of a refused change or upgrade once", () => {
    const change = { what: "hardware", impact: "refusal", detail: "a disk cannot shrink" } as const;
    const upgrade = { release: "stable", steps: [], reboots: [], blockers: ["cp01 is silent"] };
    const text = textOf({
      result: "planned",
      changes: [{ urn, operation: "update", properties: [], effect: describeChange(change) }],
      upgrade: describeUpgrade(upgrade),
      [reported]: { changes: new Map([[urn, change]]), upgrade, warnings: new Map() },
      refusals: [`wk01: ${describeChange(change)}`, "the upgrade is blocked: cp01 is silent"],
    });
    assert.deepEqual(text.match(/shrink|silent/g), ["shrink", "silent"]);
  });

  it("only say that nothing was changed if a refused up has not begun", () => {
    const failed = (state: string): string => {
      const failure = { during: "planning", interrupted: false, causes: [{ message: reason }], state, next: "retry" };
      return textOf({ result: "failed", failure, warnings: [reason], refusals: [reason] });
    };
    assert.match(failed(untouched), /^x: the change is refused; nothing was changed\n/);
    assert.equal(failed(untouched).split(reason).length, 2);
    assert.doesNotMatch(failed("up-to-date resources: 1"), /nothing was changed/);
  });

  it("include overrides and missing answers without any change", () => {
    const text = textOf({
      overrides: [{ setting: "rollout.requireReady", value: "false", allows: "changes of an unhealthy cluster" }],
      verdicts: [{ kind: "unknown", text: "Kubernetes does not answer" }],
      warnings: ["Kubernetes does not answer"],
    });
    assert.deepEqual(text.trimEnd().split("\n").slice(1), [
      "  overrides in force:",
      "    `rollout.requireReady: false` allows changes of an unhealthy cluster",
      "  could not be checked: Kubernetes does not answer",
    ]);
  });

  it("show the same warning of several stacks once", () => {
    const text = textOf(...["x", "y", "z"].map((stack) => ({ stack, warnings: ["old", "old"] })));
    assert.deepEqual(text.match(/warning.*\n.*/g), ["warning: old\n    (also in y, z)"]);
  });
});
