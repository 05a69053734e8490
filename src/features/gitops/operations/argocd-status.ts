/**
 * Reads the progress of an Application. Its health is not enough, because it only describes the objects that exist: an
 * Application is also healthy if its chart cannot be loaded, if half of it is applied, and before Argo CD has seen a change.
 * Source: github.com/argoproj/argo-cd, v3.4.4: controller/health.go, state.go (`CompareAppState`).
 */
import { isDeepStrictEqual } from "node:util";
import type { ApplicationObject } from "../../../operations/clients/custom-objects.ts";

/** Returns why an Application is not deployed; empty if it is. */
export function unmetBy({ spec, operation, status = {} }: Partial<ApplicationObject>): string[] {
  const { conditions, health, operationState: last, reconciledAt = "", sync } = status;
  const message = conditions?.map((condition) => condition.message).join("; ") || last?.message;
  if (sync?.status === "Unknown") return [message ?? "Argo CD cannot load the chart"];
  if (!isDeepStrictEqual(withoutNulls(spec?.source), withoutNulls(sync?.comparedTo?.source))) {
    return ["Argo CD has not read the change yet"];
  }
  // Either sign is enough. An Application stays out of sync after a successful sync if a controller changes its
  // objects, and one that was never out of sync has no sync operation.
  const isApplied = sync?.status === "Synced" || (last?.phase === "Succeeded" && reconciledAt >= `${last.finishedAt}`);
  if (operation || !isApplied) return [message ?? "Argo CD is applying it"];
  return health?.status === "Healthy" ? [] : [`its health is ${health?.status}`];
}

/** Argo CD writes the status as a merge patch, which cannot store null. */
function withoutNulls(source: object = {}): unknown {
  return JSON.parse(JSON.stringify(source), (_, value) => value ?? undefined);
}
