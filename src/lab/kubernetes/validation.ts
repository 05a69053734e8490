/**
 * The checks of the API server that upgrades of charts usually fail.
 * Source: github.com/kubernetes/kubernetes, pkg/apis/{apps,batch,core,rbac,storage}/validation.
 */
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import { isRecord } from "../protocol/properties.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";
import { ApiError } from "./errors.ts";

const setRefusal =
  "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden";
const claimRefusal =
  "spec: Forbidden: spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims";
const roleRefusal = "roleRef: Invalid value: cannot change roleRef";

const immutable: Readonly<Record<string, [paths: string, refusal?: string]>> = {
  ClusterRoleBinding: ["roleRef", roleRefusal],
  DaemonSet: ["spec.selector"],
  Deployment: ["spec.selector"],
  Job: ["spec.template"],
  PersistentVolumeClaim: ["spec.accessModes spec.storageClassName spec.volumeMode", claimRefusal],
  RoleBinding: ["roleRef", roleRefusal],
  Secret: ["type"],
  Service: ["spec.clusterIP"],
  StatefulSet: ["spec.selector spec.serviceName spec.volumeClaimTemplates spec.podManagementPolicy", setRefusal],
  StorageClass: ["provisioner parameters reclaimPolicy volumeBindingMode"],
};

/** Returns why an update is invalid. The lab sets no defaults, so it only compares fields that both objects have. */
export function immutableProblem(live: KubernetesObject, next: KubernetesObject): string | undefined {
  const [paths, refusal] = immutable[next.kind] ?? [];
  for (const path of paths?.split(" ") ?? []) {
    const [before, after] = [live, next].map((object) => valueAt(object, path.split(".")));
    if (before == null || after == null || isDeepStrictEqual(before, after)) continue;
    return refusal ?? `${path}: Invalid value: ${JSON.stringify(after)}: field is immutable`;
  }
  return undefined;
}

/** @throws ApiError if a server-side apply has a field that the definition of its kind lacks */
export function assertDeclared(api: ClusterApi, object: KubernetesObject): void {
  const { apiVersion, kind, metadata, ...content } = object;
  const [group, version] = apiVersion.split("/");
  const schema = api
    .all("customresourcedefinitions")
    .find(({ spec }) => spec.group === group && spec.names?.kind === kind)
    ?.spec.versions.find(({ name }: Yaml) => name === version)?.schema?.openAPIV3Schema;
  const [path] = undeclared(content, schema, "");
  if (!path) return;
  const subject = `${metadata.namespace ?? ""}/${metadata.name}; ${apiVersion}, Kind=${kind}`;
  throw new ApiError(
    "Invalid",
    `failed to create typed patch object (${subject}): ${path}: field not declared in schema`,
  );
}

function undeclared(value: unknown, schema: Yaml, path: string): string[] {
  if (!isRecord(schema)) return [];
  if (Array.isArray(value)) return value.flatMap((item, index) => undeclared(item, schema.items, `${path}[${index}]`));
  if (!isRecord(value)) return [];
  return Object.entries(value).flatMap(([key, item]) => {
    const own = valueAt(schema, ["properties", key]) ?? schema.additionalProperties;
    if (own) return undeclared(item, own, `${path}.${key}`);
    return schema["x-kubernetes-preserve-unknown-fields"] ? [] : `${path}.${key}`;
  });
}
