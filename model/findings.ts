/** The result of a guard of the plan. A guard only reports what it has found; its runner decides what follows. */

export interface Finding {
  /** With `unknown`, a request has failed, and the guard cannot tell whether the change is safe. */
  kind: "refusal" | "warning" | "unknown";
  /** The reason and the way out. */
  text: string;
}
