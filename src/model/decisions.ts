/**
 * A decision is a risk that the user must fix or accept in the stack file before the next `up`. Orrery cannot fix it
 * without asking, because the fix replaces machines, moves data, cuts traffic or locks someone out.
 */
import { type Answer, answerLines, describeAnswer, openedKeys } from "./answers.ts";

export type { Answer };

export interface Decision {
  /** The exposure, and who can use it: `the machines of downstream clusters have no firewall`. */
  risk: string;
  /** The edit of the stack file that removes the risk, or an instruction if no edit does: `delete the VM`. */
  fix: Answer | string;
  /** The edit that accepts the risk. Its settings must be listed in src/config/overrides.ts. */
  accept: Answer;
}

/** Lists decisions with the lines that fix or accept each risk; empty if there are none. */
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
