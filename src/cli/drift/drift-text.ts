import { printable } from "../../config/printable.ts";
import { describeBackend } from "../backend/missing-stack.ts";
import { item } from "../review/markdown-text.ts";
import { type ClusterHealth, healthLines } from "./cluster-health.ts";
import type { Drift } from "./find-drift.ts";

const titles: Record<keyof Drift, string> = {
  conditions: "Conditions",
  failures: "Not checked",
  skipped: "Not checked while off",
  unseen: "Not checked in downstream clusters",
  unreadRepositories: "Not checked in Git",
  drift: "Drift",
  health: "Health",
  remaining: "Remaining steps",
  undeployed: "Not deployed yet",
  backend: "State",
  certificates: "Certificates that expire soon",
  newerVersions: "Newer versions",
  knownFaults: "Vulnerabilities and end of support",
};

/** Returns the drift that no change of the stack files explains. */
export function unexplained({ drift, undeployed = [] }: Drift): string[] {
  return drift.filter((text) => !undeployed.includes(text));
}

/** A shutdown or a maintenance is on purpose, and so no reason for an alarm. */
export function unhealthy({ health = [] }: Drift): ClusterHealth[] {
  return health.filter(({ state }) => state === "degraded" || state === "unknown");
}

function titleOf(found: Drift): string {
  if (unexplained(found).length > 0) return "drift was found";
  if (found.failures.length > 0) return "the check has failed";
  if (found.undeployed) return "changes are not deployed yet";
  return found.skipped ? "no drift in what is running" : "no drift";
}

export function driftText(found: Drift, isMarkdown: boolean): string {
  const states = (found.health ?? [])
    .filter(({ state }) => state !== "healthy")
    .map(({ stack, state }) => `${state === "unknown" ? "the health of " : ""}${stack} is ${state}`);
  const title = [titleOf(found), ...states].join("; ");
  const shown = {
    ...found,
    drift: unexplained(found),
    health: found.health?.flatMap(healthLines),
    backend: found.backend && [describeBackend(found.backend)],
  };
  const lists = (Object.entries(titles) as [keyof Drift, string][])
    .map(([key, name]) => ({ name, lines: shown[key] ?? [] }))
    .filter(({ lines }) => lines.length > 0);
  const parts = isMarkdown
    ? [`## Orrery: ${title}`, ...lists.map(({ name, lines }) => `### ${name}\n\n${lines.map(item).join("\n")}`)]
    : [...lists.map(({ name, lines }) => `${name}:\n${printable(lines.join("\n")).replace(/^/gm, "  ")}`), title];
  return `${parts.join("\n\n")}\n`;
}
