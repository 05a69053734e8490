/** Decides whether a staging cluster has run something for the time in `soak`. */
import type { Release } from "../../config/index.ts";
import { soakMs } from "../../config/soak.ts";
import type { WaitsFor } from "../../model/waits.ts";
import { isSameRelease, type ReleaseRecord } from "./release-record.ts";

export interface Wait extends Pick<WaitsFor, "until"> {
  /** Absent if the cluster does not wait. */
  cause?: string;
  /** The kind of wait, for scripts. @default "health" */
  reason?: WaitsFor["reason"];
  /** Rest of the soak time: `3 hours`. */
  left?: string;
}

export function describeWait({ cause = "", left }: Wait): string {
  return left ? `${cause}; ${left} remaining` : cause;
}

/** Returns a wait as data for scripts. */
export function waitsFor(
  { cause = "", reason = "health", until }: Wait,
  subject: Pick<WaitsFor, "cluster" | "change" | "addon">,
): WaitsFor {
  return { ...subject, reason, ...(until && { until }), text: cause };
}

/** Returns why the staging cluster has not run a release for long enough; undefined if it has. */
export function releaseWait(
  staging: string,
  soak: string,
  wanted: Release,
  inStaging: ReleaseRecord | undefined,
  nowMs: number,
): Wait | undefined {
  if (!inStaging) return { cause: `cluster ${staging} is not deployed`, reason: "deployment" };
  if (!isSameRelease(inStaging, wanted))
    return { cause: `cluster ${staging} does not run the new release yet`, reason: "deployment" };
  return soakWait(`cluster ${staging} must run the new release for ${soak}`, inStaging.since, soak, nowMs);
}

/** Returns {@link releaseWait} as text. */
export function waitingFor(...args: Parameters<typeof releaseWait>): string | undefined {
  const wait = releaseWait(...args);
  return wait && describeWait(wait);
}

/** Returns the soak time that is left since its start; undefined if it has passed. Without a start, it begins now. */
export function soakWait(cause: string, start: string | undefined, soak: string, nowMs: number): Wait | undefined {
  const startMs = Date.parse(start ?? "");
  const elapsedMs = Number.isNaN(startMs) ? 0 : nowMs - startMs;
  const minutes = Math.ceil((soakMs(soak) - elapsedMs) / 60_000);
  if (minutes <= 0) return undefined;
  const left = minutes < 120 ? `${minutes} minutes` : `${Math.ceil(minutes / 60)} hours`;
  // `toJSON` returns null if a very long soak time ends after the last valid date, so `until` is then omitted.
  const until: string | null = new Date(startMs + soakMs(soak)).toJSON();
  return { cause, reason: "soak", left, ...(until && { until }) };
}
