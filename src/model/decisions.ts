/** A risk that Orrery cannot fix without asking, because the fix replaces machines, moves data, cuts traffic or locks someone out. */
import { type Answer, answerLines, describeAnswer, openedKeys } from "./answers.ts";

export type { Answer };

export interface Decision {
  /** The exposure, and who can use it: `the machines of downstream clusters have no firewall`. */
  risk: string;
  /** A text if no lines in a stack file fix it: `delete the VM`. */
  fix: Answer | string;
  /** Its settings must be listed in src/config/overrides.ts. */
  accept: Answer;
}

/** Lists decisions with the lines for either answer; empty if there are none. */
export function describeDecisions(stack: string, decisions: readonly Decision[]): string {
  if (decisions.length === 0) return "";
  const keys = decisions.flatMap(({ fix, accept }) => [
    ...new Set([fix, accept].flatMap((answer) => (typeof answer === "string" ? [] : openedKeys(answer, stack)))),
  ]);
  return [
    `${stack} needs ${decisions.length === 1 ? "a decision" : `${decisions.length} decisions`} before its next \`up\`:`,
    ...decisions.flatMap(({ risk, fix, accept }, index) => [
      `  ${index + 1}. ${risk}`,
      ...[
        ...(typeof fix === "string" ? [`to fix it, ${fix}`] : answerLines("fix it", fix, stack)),
        ...answerLines("accept the risk", accept, stack),
      ].map((line) => `    ${line}`),
    ]),
    ...(new Set(keys).size < keys.length
      ? ["  if your answers start with the same key, write that key only once"]
      : []),
  ].join("\n");
}

/** Returns a fix as part of a sentence: "set `b: true` under `a`". */
export function describeFix(fix: Decision["fix"]): string {
  return typeof fix === "string" ? fix : describeAnswer(fix);
}
