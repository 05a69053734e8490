import type { UpgradeTimes } from "../../model/facts.ts";

const names = { talos: "Talos", kubernetes: "Kubernetes" } as const;

/**
 * Estimates the duration of an upgrade from the last one.
 * @param work number of waves of nodes that get another Talos version, and of nodes that get another Kubernetes version
 * @returns undefined if nothing was measured yet
 */
export function describeDuration(times: UpgradeTimes, work: Required<UpgradeTimes>): string | undefined {
  const parts = (["talos", "kubernetes"] as const).filter((part) => work[part] > 0);
  const unknown = parts.filter((part) => times[part] === undefined).map((part) => names[part]);
  if (unknown.length === parts.length) return undefined;
  const seconds = parts.reduce((sum, part) => sum + work[part] * (times[part] ?? 0), 0);
  const minutes = Math.max(1, Math.round(seconds / 60));
  const amount = `${minutes} ${minutes === 1 ? "minute" : "minutes"}`;
  return unknown.length === 0
    ? `about ${amount}, measured on the last upgrade`
    : `more than ${amount}: an upgrade of ${unknown.join(" and ")} was not measured yet`;
}
