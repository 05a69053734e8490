/** Reads the output of a command as its user does. An exit code of 0 can come with errors that no test asks for. */
import assert from "node:assert/strict";
import { stripVTControlCharacters } from "node:util";
import type { RunOutcome } from "../../../src/cli/summary/outcome.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { leavesOf } from "../../../src/config/leaf-values.ts";

/** Failed observations, and the stack traces of Node.js and Go. */
const suspicious = /\bunknown: |^\s+at .*:\d+:\d+\)?( \{)?$|^\s*goroutine \d+ \[/;

const expected = new Set<RegExp>();

/** Allows the matching lines in the commands that `work` runs. */
export async function expecting<T>(lines: RegExp, work: () => Promise<T>): Promise<T> {
  const own = new RegExp(lines);
  expected.add(own);
  try {
    return await work();
  } finally {
    expected.delete(own);
  }
}

/** @throws AssertionError for an `unknown:` line or a stack trace outside {@link expecting} */
export function checkOutput(output: string): void {
  const lines = stripVTControlCharacters(output).split(/\r?\n/);
  const found = lines.filter((line) => suspicious.test(line) && ![...expected].some((each) => each.test(line)));
  if (found.length === 0) return;
  assert.fail(
    `unexpected output; fix its cause, or allow it with \`expecting\`:\n${found.join("\n")}\n\nin:\n${output}`,
  );
}

/** Checks the text that the command line prints for a run. */
export function checkOutcome(outcome: RunOutcome | undefined): void {
  if (outcome) checkOutput(renderOutcome(outcome, "/"));
}

/** Checks the result of `--json`. */
export function checkJson(text: string): void {
  let result: RunOutcome;
  try {
    result = JSON.parse(text);
  } catch {
    // An error can come before the result.
    return;
  }
  if (result?.verb && result.stacks?.[0]?.changes) checkOutcome(result);
  else
    checkOutput(
      leavesOf(result)
        .map(({ leaf }) => leaf)
        .join("\n"),
    );
}
