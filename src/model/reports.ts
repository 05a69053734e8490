/** Carries data from the program to the Orrery CLI through Pulumi, which only carries text. */
import type { ReleaseChanges, UncheckedRelease } from "./chart-changes.ts";
import type { PlannedChange, PlannedUpgrade, Warning } from "./effects.ts";

export type Report =
  | { kind: "change"; change: PlannedChange }
  /** Old and new values of a resource: `memoryMiB: 4096 -> 8192`. */
  | { kind: "values"; lines: string[] }
  | { kind: "chart"; release: ReleaseChanges }
  | { kind: "unchecked-release"; release: UncheckedRelease }
  | { kind: "upgrade"; upgrade: PlannedUpgrade }
  /** Explains a correction from a newer version of Orrery that the cluster gets with this run. */
  | { kind: "fix"; text: string }
  | { kind: "warning"; warning: Warning }
  /** The fields of a plan that the engine's events lack. Only a preview of plain Pulumi sends them. */
  | { kind: "review"; review: object }
  /** The planned versions, nodes and add-ons of a `Cluster`. */
  | { kind: "cluster-view"; view: Record<string, unknown> }
  /**
   * `up` must run even if no resource changes, because Orrery's own records in the state (such as overrides, kept
   * namespaces or public values) are outdated, for example because a value has become a secret.
   */
  | { kind: "outdated-records" };

const escaped = (text: string): string =>
  text.replace(/./gs, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);

const reportStart = `{"${escaped("orrery")}":`;

/**
 * Returns the text of a debug message, which plain Pulumi does not show.
 * The engine masks the stack's secrets in each message, also as Go writes them in JSON. Free text is escaped in the
 * same way, so that the engine finds the secrets in it. Keys, kinds and names are escaped completely, so that a
 * password such as `reboot` cannot hide an effect.
 * Source: github.com/pulumi/pulumi, sdk/go/common/util/logging/log.go (`CreateFilter`).
 */
export function encodeReport(report: Report): string {
  return JSON.stringify({ orrery: report }).replace(/"((?:[^"\\]|\\.)*)"/g, (_, text: string) =>
    /^[\w.-]+$/.test(text) ? `"${escaped(text)}"` : `"${text.replace(/[<>&\u2028\u2029]/g, escaped)}"`,
  );
}

/** Only a whole debug message is a report. Messages that quote users or their commands have other severities. */
export function decodeReport(severity: string, text: string): Report | undefined {
  if (severity !== "debug" || !text.startsWith(reportStart)) return undefined;
  try {
    return (JSON.parse(text) as { orrery: Report }).orrery;
  } catch {
    const warning = "a report of the program is not readable, so `up` can have more effects than this preview lists";
    return { kind: "warning", warning: { text: warning, effects: ["unknown"], reason: "unchecked-nodes" } };
  }
}

/** Why a run has failed: etcd has lost its data, the connection to the engine broke, or a condition refuses a change. */
export type FailureReason = "lost-etcd" | "lost-engine" | "condition";

/**
 * The reasons for failures, by message. A failing program may be unable to send a report, but the Orrery CLI runs the
 * program in its own process, so both share this map.
 */
const failures = new Map<string, FailureReason>();

/** Returns the message of an error, or a part of it, and records its reason for {@link failureReasonOf}. */
export function failureMessage(reason: FailureReason, message: string): string {
  failures.set(message, reason);
  return message;
}

/** @param text an error as the engine returns it, with its own words around the message */
export function failureReasonOf(text: string): FailureReason | undefined {
  return [...failures].find(([message]) => text.includes(message))?.[1];
}

const progressStart = "progress: ";

/** Marks a line as progress, for example in the output of a command that the engine runs. */
export function encodeProgress(line: string): string {
  return progressStart + line;
}

export function decodeProgress(line: string): string | undefined {
  return line.startsWith(progressStart) ? line.slice(progressStart.length) : undefined;
}

const doneStart = "done: ";

/** Returns the message that ends the progress of an activity. Plain Pulumi shows it in place of that progress. */
export function encodeDone(activity: string): string {
  return doneStart + activity;
}

export function decodeDone(line: string): string | undefined {
  return line.startsWith(doneStart) ? line.slice(doneStart.length) : undefined;
}
