/**
 * Changes for which the provider replaces an object, as far as they affect the kinds that sites declare.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/provider/diff.go and provider.go (`Diff`).
 */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import type { Properties } from "../protocol/properties.ts";
import { isAutonamed } from "./automatic-names.ts";

const identity = ["metadata.name", "metadata.namespace"];

const byKind: Readonly<Record<string, string>> = {
  ClusterRoleBinding: "roleRef",
  DaemonSet: "spec.selector",
  Deployment: "spec.selector",
  Job: "spec.completions spec.parallelism spec.selector spec.template",
  PersistentVolumeClaim: "spec.accessModes spec.selector spec.storageClassName spec.volumeName",
  RoleBinding: "roleRef",
  Secret: "type",
  Service: "spec.clusterIP",
  StatefulSet:
    "spec.podManagementPolicy spec.revisionHistoryLimit spec.selector spec.serviceName spec.volumeClaimTemplates",
  StorageClass: "parameters provisioner",
};

/** Returns the top-level properties whose change replaces the object, and whether the old one must go first. */
export function replacementOf(
  olds: Properties,
  news: Properties,
  isPatch: boolean,
): { replaces: string[]; deleteBeforeReplace: boolean } {
  const differs = (path: string): boolean =>
    !isDeepStrictEqual(valueAt(olds, path.split(".")), valueAt(news, path.split(".")));
  const content = news.immutable === true ? ["data", "binaryData", "stringData"] : [];
  const fields = isPatch ? [] : [...(byKind[String(news.kind)]?.split(" ") ?? []), ...content];
  const paths = ["kind", ...identity, ...fields].filter(differs);
  const replaces = [...new Set(paths.map((path) => path.replace(/\..*/, "")))];
  return { replaces, deleteBeforeReplace: replaces.length > 0 && !isAutonamed(news) && !identity.some(differs) };
}
