/**
 * The validating webhook of CloudNativePG.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: internal/webhook/v1/cluster_webhook.go.
 */
import { bytesOf } from "../../addons/plan/database-sizes.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import { ApiError } from "./errors.ts";

/** @throws ApiError if the object is a database whose volumes would become smaller, or that has two origins or archives */
export function validateDatabase(object: KubernetesObject, before: KubernetesObject | undefined): void {
  if (object.apiVersion !== "postgresql.cnpg.io/v1" || object.kind !== "Cluster") return;
  if (Object.keys(object.spec.bootstrap ?? {}).length > 1) {
    const problem = "spec.bootstrap: Forbidden: Only one bootstrap method can be specified at a time";
    throw new ApiError("Invalid", `Cluster "${object.metadata.name}" is invalid: ${problem}`);
  }
  if (object.spec.backup?.barmanObjectStore && object.spec.plugins?.some(({ isWALArchiver }: Yaml) => isWALArchiver)) {
    const problem = "spec.plugins: Cannot enable a WAL archiver plugin when barmanObjectStore is configured";
    throw new ApiError("Invalid", `Cluster "${object.metadata.name}" is invalid: ${problem}`);
  }
  if (!before) return;
  const [from, to] = [before.spec.storage?.size, object.spec.storage?.size];
  if (bytesOf(to) < bytesOf(from)) {
    const problem = `spec.storage: can't shrink existing storage from ${from} to ${to}`;
    throw new ApiError("Invalid", `Cluster "${object.metadata.name}" is invalid: ${problem}`);
  }
}
