/** Formats what was seen of the add-ons. Pure functions. */

import { isByPulumi } from "../../addons/delivery/delivery.ts";
import { truncateList } from "../../model/truncate-list.ts";
import { causeLine, describeCause } from "../../operations/observed/platform/causes.ts";
import type { Cause, PlatformHealth } from "../../operations/observed/platform/types.ts";
import type { ClusterSummary } from "./stack-summary.ts";

type Platforms = Pick<ClusterSummary, "platform" | "downstream">;

/** Numbers of entries in a text. `--json` has all. */
const shown = { causes: 12, applications: 3 };

const labels: Record<Cause["state"], string> = { failed: "problem", pending: "pending", unknown: "unknown" };

/** Returns the causes of a cluster and of its downstream clusters. */
export function causesOf({ platform, downstream }: Platforms, list: "causes" | "applications" = "causes"): Cause[] {
  const inside = downstream.flatMap(
    (each) => each.platform?.[list].map((cause) => ({ ...cause, cluster: each.name })) ?? [],
  );
  return [...(platform?.[list] ?? []), ...inside];
}

export function causeLines(causes: readonly Cause[]): string[] {
  const lines = causes.map((cause) => `  ${labels[cause.state]}: ${describeCause(cause).replaceAll("\n", "\n    ")}`);
  return limited(lines, shown.causes);
}

/** Returns the causes to print. Unknown states are omitted if the cluster is already reported as unreachable or off. */
export function shownCauses(summary: Platforms, health: string | undefined): Cause[] {
  const isSilent = health === "unreachable" || health === "shut down";
  return causesOf(summary).filter(({ state }) => !isSilent || state !== "unknown");
}

export function platformLines(summary: Platforms, health?: string): string[] {
  const notes = causesOf(summary, "applications").map((cause) => `  application: ${causeLine(cause)}`);
  return [...causeLines(shownCauses(summary, health)), ...limited(notes, shown.applications)];
}

function limited(lines: string[], most: number): string[] {
  return truncateList(lines, most, { label: (more) => `  and ${more}; --json lists all` });
}

/** Returns the version, the delivery and the state of an add-on: `2.2.16 by argocd (pending)`. */
export function addonDetails(
  { name, version, delivery }: ClusterSummary["addons"][number],
  platform?: PlatformHealth,
): string {
  const { state = "ready", version: running } = platform?.addons.find((each) => each.name === name) ?? {};
  const words = [running ?? (state === "ready" || state === "unknown" ? version : "")];
  return [...words, !isByPulumi(delivery) && `by ${delivery}`, state !== "ready" && `(${state})`]
    .filter(Boolean)
    .join(" ");
}
