/** A risk that Orrery cannot fix without asking, because the fix replaces machines, moves data, cuts traffic or locks someone out. */
import { isObject } from "../config/is-object.ts";
import { stackFileName } from "../config/load.ts";

export interface Decision {
  /** The exposure, and who can use it: `the machines of downstream clusters have no firewall`. */
  risk: string;
  /** A text if no single line fixes it: `delete the VM`. */
  fix: Answer | string;
  /** Its settings must be listed in config/overrides.ts. */
  accept: Answer;
}

export interface Answer {
  /** Values by their path below `orrery:cluster` or `orrery:shared`: `{ "downstream.firewall": true }`. */
  set: Record<string, unknown>;
  /** Consequences, and steps outside the stack file: `this replaces all machines`. @default none */
  note?: string;
  /** Whether the settings belong in the file of the stack `shared`. @default false */
  isShared?: true;
}

/**
 * Lists decisions with the lines for either answer; empty if there are none.
 * @param place where the cluster is defined. @default its stack file
 */
export function describeDecisions(stack: string, decisions: readonly Decision[], place = stackFileName(stack)): string {
  if (decisions.length === 0) return "";
  const linesOf = (purpose: string, { set, note, isShared }: Answer): string[] => [
    `    to ${purpose}, set in ${isShared ? stackFileName("shared") : place}${note ? ` (${note})` : ""}:`,
    ...Object.entries(set).map(([path, value]) => `      ${path}: ${flowYaml(value)}`),
  ];
  return [
    `${stack} needs ${decisions.length === 1 ? "a decision" : `${decisions.length} decisions`} before its next \`up\`:`,
    ...decisions.flatMap(({ risk, fix, accept }, index) => [
      `  ${index + 1}. ${risk}`,
      ...(typeof fix === "string" ? [`    to fix it, ${fix}`] : linesOf("fix it", fix)),
      ...linesOf("accept the risk", accept),
    ]),
  ].join("\n");
}

/** Returns a fix as part of a sentence: "set `a.b: true`". */
export function describeFix(fix: Decision["fix"]): string {
  if (typeof fix === "string") return fix;
  const lines = Object.entries(fix.set).map(([path, value]) => `\`${path}: ${flowYaml(value)}\``);
  return `set ${lines.join(" and ")}${fix.note ? ` (${fix.note})` : ""}`;
}

/** JSON is YAML. Only a word that no parser reads as a number or a boolean can do without its quotes. */
function flowYaml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(flowYaml).join(", ")}]`;
  if (isObject(value)) {
    const pairs = Object.entries(value).map(([key, inner]) => `${flowYaml(key)}: ${flowYaml(inner)}`);
    return `{ ${pairs.join(", ")} }`;
  }
  const isWord = typeof value === "string" && /^(?!(true|false|null|yes|no|on|off|y|n)$)[a-z][\w./-]*$/i.test(value);
  return isWord ? value : JSON.stringify(value);
}
