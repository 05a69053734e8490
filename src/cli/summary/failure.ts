/** Turns the errors of a failed Pulumi operation into causes and a next step for the user. */
import { cli, cliWithoutStack, orrery } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { decodeProgress, type FailureReason, failureReasonOf } from "../../model/reports.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf, nameOf, resourceOf } from "../../model/urn.ts";
import { labeled } from "../../program/summary/labels.ts";
import { DamagedState, unreadableState } from "../backend/damaged-states.ts";
import { passphraseHint } from "../backend/local-backend.ts";
import type { Tracker } from "../progress/tracker.ts";
import { Unwritable } from "../project/unwritable.ts";

export interface Cause {
  /** Type and name of the resource, as Pulumi shows them. */
  resource?: string;
  urn?: string;
  message: string;
  /** Only for the failures that commands treat differently. */
  reason?: FailureReason;
}

export interface Failure {
  /** Phase in which the operation failed: `deploying`. */
  during: string;
  /** Whether the run was stopped by a user. */
  interrupted: boolean;
  /** One entry for every resource that failed, or one without resource. */
  causes: Cause[];
  state: string;
  next: string;
}

/** Generic messages of the engine, which are omitted if there are specific ones. */
const generic = [
  /^(update|preview|destroy|resource .*) failed$/,
  /^one or more errors occurred/,
  // The SDK ends a program that has logged an error with this one.
  /One or more errors occurred\. Check logs for more details/,
  // After a failure, the engine closes its providers while the program can still call their functions.
  /grpc: the client connection is closing/,
  // A program that has failed no longer answers the hooks that were still running.
  /^(before|after) hook "[^"]+" failed: rpc error: code = (Canceled|Unavailable)/,
];

/** Messages of a stopped run that contain no further information. */
const stopped = [
  ...generic,
  /^(update|preview|destroy|refresh) cancell?ed$/,
  // Calls between the engine, its providers and the program that were cut off.
  /rpc error: code = Canceled|context canceled|code = Unavailable desc = error reading from server|Resource monitor is terminating/,
  /\b(1 CANCELLED|14 UNAVAILABLE): /,
];

/**
 * Helm's error for a wait that has only timed out. Other reasons, such as a failed hook, have the same beginning.
 * Source: github.com/pulumi/pulumi-kubernetes, provider/pkg/provider/helm_release.go (`releaseFailedError`).
 */
const helmTimeout =
  /Use Helm CLI to investigate.* Helm Release \S+: (client rate limiter Wait returned an error: )?(context deadline exceeded|timed out waiting for the condition|rate: .* would exceed context deadline)$/;

/** Returns whether an error is only Helm's timeout, and another error of the same release names the cause. */
function isExplained({ urn, message }: Cause, all: Cause[]): boolean {
  return helmTimeout.test(message) && all.some((other) => other.urn === urn && !helmTimeout.test(other.message));
}

/** Source: github.com/pulumi/pulumi, v3.279.0: pkg/cmd/pulumi/cmd/cmd.go (`printSnapshotIntegrityError`). */
const brokenState = /snapshot integrity (error|failure)/;

/** Suggestions for errors without a useful suggestion from the engine. */
const hints = (): { type?: string; pattern: RegExp; hint: string }[] => [
  {
    pattern: brokenState,
    hint: `repair the state (${cli("pulumi")} state repair)`,
  },
  unreadableState,
  {
    pattern: /failed to unmarshal stack tags|failed to load checkpoint: .*EOF/,
    hint: "make sure that the state's folder is writable, so that Orrery can delete its incomplete metadata",
  },
  {
    pattern:
      /\/\.pulumi\/(stacks|locks|history)\b.*: (read-only file system|no space left on device|permission denied)/,
    hint: "make sure that the state's folder is writable and has room",
  },
  {
    pattern: /PULUMI_ACCESS_TOKEN must be set|not logged in to a backend/,
    hint: `log in to a backend (${cliWithoutStack("pulumi")} login, ${cliWithoutStack("pulumi")} login file://<folder>, or set PULUMI_BACKEND_URL), or add --lab to use simulated hosts`,
  },
  {
    pattern: /volume '[^']+:iso\/[^']+' does not exist/,
    hint: `download the boot images again (${orrery("up shared --refresh")})`,
  },
  {
    pattern: /unknown stack "[^"]*\/shared"/,
    hint: `restore the state of shared (${orrery("recover --key <file>")}), or without a recovery file deploy it (${orrery("up shared")})`,
  },
  {
    pattern: /etcdserver: mvcc: database space exceeded/,
    hint: `clear etcd's NOSPACE alarm (${orrery(`defragment ${hintedStack()}`)})`,
  },
  {
    pattern: /etcdserver: corrupt cluster/,
    hint: `clear etcd's CORRUPT alarm (${orrery(`status ${hintedStack()}`)} shows the steps)`,
  },
  {
    pattern: /A region must be set when sending requests to S3/,
    hint: "add the region to the URL of the backend (s3://<bucket>?region=<region>)",
  },
  {
    pattern: /passphrase must be set|incorrect passphrase/,
    hint: passphraseHint(),
  },
  {
    pattern: /checksum mismatch: got .*, aborting/,
    hint: "rename or delete the file on the image storage that has the name of the boot image, but other content",
  },
  {
    pattern: /checksum mismatch: got/,
    hint: "find out why the content of the boot image has changed (docs/troubleshooting.md#boot-image-refused)",
  },
  {
    pattern: /'nodes\/[^/]+\/qemu-server\/\d+\.conf' does not exist/,
    hint: `refresh the state (${cli("pulumi")} refresh), because the VM was moved to another host or deleted`,
  },
  {
    pattern: /hostname lookup '[^']+' failed/,
    hint: `if the host no longer exists, remove its files from the state (${cli("pulumi")} state delete <URN>)`,
  },
  ...[types.downloadedFile, types.uploadedFile].map((type) => ({
    type,
    pattern: /HTTP 595|no route to host/,
    hint: "start the host, or if it waits for repair, set its `offline: true` in proxmox.hosts",
  })),
  {
    type: types.remoteCommand,
    pattern: /dial tcp/,
    hint: "if the router no longer exists, remove it from the state (docs/router.md#a-router-that-no-longer-exists)",
  },
];

/** @param error that has ended the command */
export function hintFor(causes: Cause[], error?: unknown): string | undefined {
  if (error instanceof DamagedState || error instanceof Unwritable) return error.hint;
  return hints().find(({ type, pattern }) =>
    causes.some(({ urn = "", message }) => (!type || type === fullTypeOf(urn)) && pattern.test(message)),
  )?.hint;
}

export const untouched = "nothing was changed";

export interface FailureContext extends Pick<Failure, "during" | "interrupted"> {
  tracker: Tracker;
  /** True if the operation may have changed something. */
  touched: boolean;
  /** @default false */
  isDestroy?: boolean;
  command: string;
  /** Command that restores the stack's cluster. @default none */
  restore?: string;
  /** The error with which the run was stopped. @default none */
  stopReason?: unknown;
  /** Found after the operation. @default none */
  damaged?: DamagedState;
}

export function failureOf(error: unknown, context: FailureContext): Failure {
  const { during, tracker, touched, command, restore, interrupted, damaged } = context;
  const ignored = interrupted ? stopped : generic;
  const causes = tracker.errors
    .filter(({ text }) => !ignored.some((pattern) => pattern.test(text)))
    .map(({ urn, text }) => causeOf(withoutOrigin(text), urn))
    // The engine also ends the connection after any other failure.
    .filter(({ reason }) => reason !== "lost-engine")
    .filter((cause, _, all) => !isExplained(cause, all));
  const reported = [...new Map(causes.map((cause) => [`${cause.resource}/${cause.message}`, cause])).values()];
  const last = errorLines(error);
  const isOnlyStop =
    interrupted &&
    (error === context.stopReason ||
      !last ||
      failureReasonOf(last) === "lost-engine" ||
      stopped.some((pattern) => pattern.test(last)));
  if (reported.length > 0 && brokenState.test(last)) reported.push(causeOf(last));
  const unique =
    reported.length > 0 || isOnlyStop
      ? reported
      : [causeOf(last || "the engine exited unexpectedly; it may have been killed")];
  const hint = hintFor(unique, damaged ?? error) ?? "fix the cause";
  const retry = `${interrupted && !damaged ? "" : `${hint}, then: `}${command}${touched ? " (continues from here)" : ""}`;
  const isLost = unique.some(({ reason }) => reason === "lost-etcd");
  return {
    during,
    interrupted,
    causes: unique,
    state: damaged?.message ?? (touched ? stateOf(context) : untouched),
    next: isLost && restore ? restore : retry,
  };
}

function causeOf(message: string, urn?: string): Cause {
  const reason = failureReasonOf(message);
  const isOfResource = urn && fullTypeOf(urn) !== types.stack;
  return { ...(isOfResource && { resource: resourceOf(urn), urn }), message, ...(reason && { reason }) };
}

/**
 * Removes the origin of an error. The engine names the hook that has refused an operation. Bridged providers such as
 * `proxmoxve` report each error twice: in their log with file and version, and as the only item of a list.
 * The SDK keeps adding the properties that a rejected output reaches to an error that it has already reported.
 */
function withoutOrigin(message: string): string {
  return message
    .trim()
    .replace(/^(error serializing property "[^"]*": )+/, "")
    .replace(/^1 error occurred:\s*\* /, "")
    .replace(/^(?:Preview failed: )?(?:before|after) hook "[^"]+" failed: /, "")
    .replace(/^\S+\.go:\d+: (?:sdk\.\w+: )?([\s\S]*): provider=[\w-]+@[\w.+-]+$/, "$1");
}

export function renderFailure({ causes, state, next }: Failure): string {
  const errors = causes.map(({ urn, message }) =>
    `  error: ${labeled(urn, readable(message))}`.replaceAll("\n", "\n    "),
  );
  return [...errors, `  state: ${state}`, `  next:  ${next}`].join("\n");
}

/** Shortens quoted commands to a part of a line, and omits their progress. */
function readable(message: string): string {
  return message
    .split("\n")
    .filter((line) => decodeProgress(line) === undefined)
    .join("\n")
    .replace(/running "((?:[^"\\]|\\.)*)"/, (quote, command: string) =>
      command.length > 100 ? `running "${command.slice(0, 97)}..."` : quote,
    );
}

function stateOf({ tracker, isDestroy, during }: FailureContext): string {
  if (during === "pushing") return "Git is behind the stack file";
  const failed = [...tracker.failed].map(nameOf);
  // The program can refuse to destroy a stack.
  if (isDestroy && failed.length === 0 && tracker.changes.length === 0) return untouched;
  // A phase without the engine, such as a wait for Git, has no resources to count.
  if (!isDestroy && failed.length === 0 && tracker.view.done === 0) return "earlier steps may have made changes";
  const but = failed.length > 0 ? `; failed: ${failed.join(", ")}` : "";
  const done = isDestroy
    ? `deleted resources: ${tracker.changes.filter(({ operation }) => operation === "delete").length}`
    : `up-to-date resources: ${tracker.view.done}`;
  return `${done}${but}`;
}

function errorLines(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error);
  if (!(error instanceof Error) || !("commandResult" in error)) return text;
  const lines = text.split("\n").map((line) => line.trim().replace(/^(stderr|err\?): /, ""));
  // The report of a broken state has its cause in a later line.
  const isError = (line: string): boolean =>
    line.startsWith("error: ") || /^(Read )?Error: .*snapshot integrity/.test(line);
  const errors = [...new Set(lines.filter(isError))];
  return errors.join("\n").replaceAll(/^(error|(Read )?Error): +/gm, "");
}
