/** Formats the findings of a stack's safety checks ("guards"), and its warnings. Each message appears once. */
import { describeOverrides } from "../../config/overrides.ts";
import { errorOf } from "../../model/verdict.ts";
import type { Plan } from "./plan.ts";

export function isRefused({ refusals = [] }: Plan): boolean {
  return refusals.length > 0;
}

/** Returns the lines that follow the changes. The most serious ones are last, where a terminal still shows them. */
export function findingLines(stack: Plan): string[] {
  const overrides = describeOverrides(stack.overrides).map((line) => `    ${line}`);
  return [
    ...(overrides.length > 0 ? ["  overrides in force:", ...overrides] : []),
    ...[...labelsOf(stack)].flatMap(([text, label]) => (isInFailure(text, stack) ? [] : entry(label, text))),
  ];
}

/**
 * Returns a stack's warnings, except those that repeat a finding. A warning that several stacks share only appears
 * under the first, followed by the names of the others.
 */
export function warningLines(stack: Plan, all: Plan[]): string[] {
  return ownWarnings(stack).flatMap((text) => {
    const [first, ...others] = all.filter((each) => each.warnings.includes(text) && !isFinding(text, each));
    if (first !== stack) return [];
    const names = others.map((other) => other.stack).join(", ");
    return entry("warning", names ? `${text}\n(also in ${names})` : text);
  });
}

/** Returns whether a refusal has this reason, so that other lines can omit it. */
export function isInRefusal(reason: string, { refusals = [] }: Plan): boolean {
  return refusals.some((text) => text.includes(reason));
}

function ownWarnings(stack: Plan): string[] {
  return [...new Set(stack.warnings)].filter((text) => !isFinding(text, stack));
}

/** Returns whether a warning repeats a finding. It compares the end, because a warning can begin with its resource. */
function isFinding(warning: string, stack: Plan): boolean {
  return [...labelsOf(stack).keys()].some((text) => warning.endsWith(text));
}

function labelsOf({ verdicts = [], effects = [], refusals = [] }: Plan): Map<string, string> {
  const groups: [string, { text: string }[]][] = [
    ["overridden", verdicts.filter(({ kind }) => kind === "overridden")],
    ["could not be checked", verdicts.filter(({ kind }) => kind === "unknown")],
    ["device loss", effects.filter(({ kind }) => kind === "device-loss")],
    ["data loss", effects.filter(({ kind }) => kind === "data-loss")],
    ["refused", refusals.map((text) => ({ text }))],
  ];
  return new Map(groups.flatMap(([label, found]) => found.map(({ text }): [string, string] => [text, label])));
}

function isInFailure(text: string, { failure, verdicts = [] }: Plan): boolean {
  const verdict = verdicts.find((each) => each.text === text);
  const error = verdict?.kind === "refused" ? errorOf(verdict) : text;
  return (failure?.causes ?? []).some(
    ({ message }) => text.endsWith(message) || message.includes(text) || message.includes(error),
  );
}

function entry(label: string, text: string): string {
  return `  ${label}: ${text.replaceAll("\n", "\n    ")}`;
}
