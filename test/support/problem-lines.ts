import assert from "node:assert/strict";
import { ConfigError } from "../../src/config/problems.ts";

/** Returns the problems of a configuration as lines; empty if it is valid. */
export function problemLines(run: () => unknown): string[] {
  try {
    run();
  } catch (error) {
    assert.ok(error instanceof ConfigError, String(error));
    return error.message
      .split("\n")
      .slice(1, 1 + error.problems.length)
      .map((line) => line.trim());
  }
  return [];
}
