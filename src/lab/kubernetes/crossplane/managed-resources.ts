/** Common behavior of managed resources. Source: github.com/crossplane/crossplane-runtime: pkg/reconciler/managed. */
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import { condition } from "../fields.ts";

export function allows({ spec }: KubernetesObject, action: "Create" | "Update" | "Delete"): boolean {
  const { managementPolicies = ["*"] } = spec;
  return managementPolicies.includes("*") || managementPolicies.includes(action);
}

export function syncedCondition({ metadata }: KubernetesObject, problem: string | undefined): Yaml {
  const why = problem ? { reason: "ReconcileError", message: problem } : { reason: "ReconcileSuccess" };
  return condition("Synced", !problem, { ...why, observedGeneration: metadata.generation });
}
