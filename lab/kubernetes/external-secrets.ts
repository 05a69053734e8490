/**
 * The external-secrets operator, for stores that are a namespace of the same cluster. The lab stores only digests of
 * secret values, so it does not evaluate their templates: the result changes with the template and the Secret.
 * Source: github.com/external-secrets/external-secrets, v2.9.0: apis/externalsecrets/v1 (conditions, `SecretSynced`,
 * `SecretSyncedError`), docs/provider/kubernetes.md (permissions of the service account),
 * docs/guides/ownership-deletion-policy.md.
 */
import { isDeepStrictEqual } from "node:util";
import { recordsIn } from "../protocol/properties.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import { type ClusterApi, withoutSecrets } from "./api.ts";
import { condition } from "./fields.ts";

const apiVersion = "external-secrets.io/v1";

/** Creates the requested Secrets, and deletes those that are no longer requested. */
export function makeSecrets(api: ClusterApi): void {
  if (!api.runs("Deployment.apps/external-secrets/external-secrets")) return;
  const requests = api.all("externalsecrets.external-secrets.io");
  for (const desired of requests) {
    const problem = makeSecret(api, desired);
    const why = problem
      ? { reason: "SecretSyncedError", message: problem }
      : { reason: "SecretSynced", message: "secret synced" };
    api.setStatus(desired, { conditions: [condition("Ready", !problem, why)] });
  }
  const owners = new Set(requests.map(({ metadata }) => metadata.uid));
  for (const { metadata } of api.all("secrets")) {
    const [owner] = metadata.ownerReferences ?? [];
    if (owner?.kind !== "ExternalSecret" || owners.has(owner.uid)) continue;
    api.delete("v1", "Secret", metadata.name, metadata.namespace);
  }
}

/** Creates a Secret. Returns the reason if it cannot. */
function makeSecret(api: ClusterApi, desired: KubernetesObject): string | undefined {
  const { secretStoreRef, target, data } = desired.spec;
  const store = api.get(apiVersion, secretStoreRef.kind, secretStoreRef.name);
  if (!store) return `${secretStoreRef.kind} "${secretStoreRef.name}" not found`;
  const { conditions = [], provider } = store.spec;
  if (!provider.kubernetes) return "the lab does not support other secret stores";
  const { namespace } = desired.metadata;
  if (conditions.length > 0 && !conditions.some(({ namespaces }: Yaml) => namespaces?.includes(String(namespace)))) {
    return `using cluster store "${store.metadata.name}" is not allowed from namespace "${namespace}": denied by spec.condition`;
  }
  const { remoteNamespace, auth } = provider.kubernetes;
  const sources: KubernetesObject[] = [];
  for (const { remoteRef } of data) {
    if (!canRead(api, auth.serviceAccount, remoteNamespace, remoteRef.key))
      return "client is not allowed to get secrets";
    const source = api.get("v1", "Secret", remoteRef.key, remoteNamespace);
    if (!source) return `error retrieving secret at .data[0], key: ${remoteRef.key}, err: Secret does not exist`;
    sources.push(source);
  }
  const before = JSON.stringify(sources.map((source) => source.data));
  const { metadata = {}, data: templates = {} } = target.template ?? {};
  const { kind, metadata: own } = desired;
  const secret = withoutSecrets({
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      ...metadata,
      name: target.name,
      namespace: String(namespace),
      ownerReferences: [{ apiVersion, kind, name: own.name, uid: own.uid, controller: true }],
    },
    stringData: Object.fromEntries(Object.entries(templates).map(([key, text]) => [key, `${text} of ${before}`])),
  });
  const present = api.get("v1", "Secret", target.name, namespace);
  const looks = ({ metadata, data: content }: KubernetesObject) => [metadata.labels, metadata.annotations, content];
  if (!present || !isDeepStrictEqual(looks(present), looks(secret))) api.apply(secret);
  return undefined;
}

/** Returns whether a role in the namespace allows a service account to read a Secret. */
function canRead(api: ClusterApi, account: Yaml, namespace: string, secret: string): boolean {
  if (!api.get("v1", "ServiceAccount", account.name, account.namespace)) return false;
  const isAccount = ({ name, namespace: of }: Yaml) => name === account.name && of === account.namespace;
  return api.all("rolebindings.rbac.authorization.k8s.io").some(({ metadata, roleRef, subjects }: Yaml) => {
    if (metadata.namespace !== namespace || !subjects.some(isAccount)) return false;
    const role = api.get("rbac.authorization.k8s.io/v1", roleRef.kind, roleRef.name, namespace);
    return recordsIn(role?.rules).some(
      ({ resources, verbs, resourceNames }: Yaml) =>
        resources.includes("secrets") && verbs.includes("get") && (resourceNames?.includes(secret) ?? true),
    );
  });
}
