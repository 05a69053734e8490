/** The admission of pods. The reasons have other words than those of Kubernetes. */

import { forbidden } from "../../../tools/charts/pods.ts";
import type { PodSecurity } from "../../addons/addon.ts";
import type { Bag } from "../../addons/charts/chart-files.ts";
import type { ClusterState } from "./state.ts";
import { levelOf } from "./workloads.ts";

export function podSecurityProblem(state: ClusterState, namespace: string, spec: Bag): string | undefined {
  const level = levelOf(state, namespace) as PodSecurity;
  const reasons = level === "privileged" ? [] : forbidden({ spec }, level);
  return reasons.length > 0 ? `violates PodSecurity "${level}:latest": ${reasons.join(", ")}` : undefined;
}

/** Returns the strictest level that admits a pod. */
export function levelFor(spec: Bag): PodSecurity {
  return (["restricted", "baseline"] as const).find((level) => forbidden({ spec }, level).length === 0) ?? "privileged";
}
