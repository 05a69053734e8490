/** Reads the conditions in the status of an object. Pure functions. */
import type { ObjectCondition } from "../../clients/objects.ts";
import type { SeenObject } from "./types.ts";

export interface Unready {
  state: "failed" | "pending";
  reason: string;
  /** Whether the reason is that the node of its pod is not ready. @default false */
  isOnDownNode?: boolean;
  /** Time at which the wait began. @default unknown */
  since?: string;
  /** Derived object that has reported the reason. @default the object itself */
  source?: SeenObject;
}

export const failed = (reason: string): Unready => ({ state: "failed", reason });
export const pending = (reason: string, since?: string): Unready => ({ state: "pending", reason, since });

/**
 * Reports an object whose controller has not seen its last change. The start of the wait is only known if the object
 * has no status at all: it is then its creation time.
 */
export function unread({ metadata, status }: SeenObject): Unready {
  return pending("its controller has not read the last change", status ? undefined : metadata.creationTimestamp);
}

/** Time after which a wait no longer counts as normal. */
const longestWaitMs = 3_600_000;

export function isOverdue(since: string | undefined, nowMs: number): boolean {
  return nowMs - Date.parse(since ?? "") > longestWaitMs;
}

export function conditionOf(
  { status }: Pick<SeenObject, "status">,
  type: string,
  value?: string,
): ObjectCondition | undefined {
  // A custom resource can use `conditions` for something other than a list, which is then ignored.
  const all = Array.isArray(status?.conditions) ? status.conditions : [];
  return all.find((each) => each.type === type && each.status === (value ?? each.status));
}

export function wordsOf({ reason, message }: { reason?: string; message?: string }): string {
  return [reason, message].filter(Boolean).join(": ") || "it reports no reason";
}
