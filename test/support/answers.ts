/** Applies the lines of an open decision to the value of a stack file, as a user who pastes them. */
import assert from "node:assert/strict";
import type { Decision } from "../../src/model/decisions.ts";

export function withAnswer<T extends object>(cluster: T, answer: Decision["fix"]): T {
  if (typeof answer === "string") assert.fail(`no lines to paste: ${answer}`);
  const edited = structuredClone(cluster);
  for (const [path, value] of Object.entries(answer.set)) {
    const keys = path.split(".");
    let parent = edited as Record<string, unknown>;
    for (const key of keys.slice(0, -1)) {
      if (typeof parent[key] !== "object") parent[key] = {};
      parent = parent[key] as Record<string, unknown>;
    }
    parent[keys.at(-1) ?? ""] = value;
  }
  return edited;
}
