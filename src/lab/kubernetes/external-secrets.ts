/**
 * The external-secrets operator. The lab stores only digests of secret values, so it does not evaluate their templates:
 * the result changes with the template and the Secret. Only a derived password is computed, from its source's digest.
 * Source: github.com/external-secrets/external-secrets, v2.9.0: apis/externalsecrets/v1 (conditions, `SecretSynced`,
 * `SecretSyncedError`), docs/provider/kubernetes.md (permissions of the service account),
 * docs/guides/ownership-deletion-policy.md, providers/v1/kubernetes/client.go (a push creates no namespace).
 */
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import { readSecret } from "../vault/openbao.ts";
import { type ClusterApi, derivedMark, withoutSecrets } from "./api.ts";
import { condition } from "./fields.ts";
import { isAllowed } from "./rbac.ts";

declare module "../world/state.ts" {
  interface WorldParts {
    /** Values that a test has stored at Infisical, by `<project>/<environment>/<key>`. @default every key has one */
    infisical: Record<string, string>;
  }
}

const apiVersion = "external-secrets.io/v1";
const controller = /^Deployment\.apps\/[^/]+\/external-secrets$/;

/** Creates the requested Secrets. */
export function makeSecrets(api: ClusterApi): void {
  if (!hasController(api)) return;
  const requests = api.all("externalsecrets.external-secrets.io");
  for (const desired of requests) report(api, desired, () => makeSecret(api, desired));
}

/** @param inside returns the API of a downstream cluster that has a kubeconfig */
export function pushSecrets(api: ClusterApi, inside: (cluster: string) => ClusterApi): void {
  if (!hasController(api)) return;
  for (const push of api.all("pushsecrets.external-secrets.io")) report(api, push, () => pushSecret(api, push, inside));
}

function report(api: ClusterApi, object: KubernetesObject, work: () => void): void {
  let problem: string | undefined;
  try {
    work();
  } catch (error) {
    problem = (error as Error).message;
  }
  const why = problem
    ? { reason: "SecretSyncedError", message: problem }
    : { reason: "SecretSynced", message: "secret synced" };
  api.setStatus(object, { conditions: [condition("Ready", !problem, why)] });
}

function makeSecret(api: ClusterApi, { kind, metadata: own, spec }: KubernetesObject): void {
  const { secretStoreRef, target = {}, data = [], dataFrom = [] } = spec;
  const namespace = String(own.namespace);
  const values: Record<string, string> = {};
  const remoteValue = (remoteRef: Yaml): string => {
    const { provider } = storeOf(api, secretStoreRef, namespace).spec;
    if (provider.infisical) return infisicalValue(api, provider.infisical, remoteRef.key);
    if (provider.vault) return readSecret(api, provider.vault, remoteRef.key);
    return localValue(api, provider.kubernetes, remoteRef, namespace);
  };
  for (const { sourceRef, rewrite, extract } of dataFrom) {
    if (!sourceRef?.generatorRef) {
      // The lab does not know the properties of a remote secret, or the secrets that `find` would match.
      const { kubernetes } = storeOf(api, secretStoreRef, namespace).spec.provider;
      if (extract && kubernetes) Object.assign(values, localValues(api, kubernetes, extract.key, namespace));
      else if (extract) values.value = remoteValue(extract);
      continue;
    }
    const { apiVersion: version, kind: generator, name } = sourceRef.generatorRef;
    if (!api.get(version, generator, name, namespace)) throw new Error(`${generator} "${name}" not found`);
    values[rewrite?.[0].regexp.target ?? "password"] = `password of ${own.uid}`;
  }
  for (const { secretKey, remoteRef } of data) values[secretKey] = remoteValue(remoteRef);
  const { metadata = {}, data: templates } = target.template ?? {};
  const ownerReferences = [{ apiVersion, kind, name: own.name, uid: own.uid, controller: true }];
  const name = target.name ?? own.name;
  write(api, { ...metadata, name, namespace, ownerReferences }, templates ? filled(templates, values) : values);
}

function pushSecret(api: ClusterApi, { metadata, spec }: KubernetesObject, inside: (name: string) => ClusterApi): void {
  const own = String(metadata.namespace);
  const source = api.get("v1", "Secret", spec.selector.secret.name, own);
  if (!source) throw new Error("could not get source secret");
  const store = storeOf(api, spec.secretStoreRefs[0], own).spec.provider.kubernetes;
  const { remoteNamespace: namespace, authRef } = store;
  const name = spec.data[0].match.remoteRef.remoteKey;
  if (!authRef) for (const verb of ["get", "create", "update"]) assertAllowed(api, store, own, verb, name);
  const keys = { ...filled(spec.template.data, source.data), ...derived(spec.template.data, source) };
  const target = authRef ? inside(clusterOf(api, authRef, own)) : api;
  const present = spec.updatePolicy === "IfNotExists" && target.get("v1", "Secret", name, namespace)?.data;
  if (present && Object.keys(keys).every((key) => valueAt(present, [key]) !== undefined)) return;
  write(target, { name, namespace, labels: spec.data[0].metadata?.spec.labels }, keys);
}

/** Returns the cluster whose kubeconfig a Secret contains, from the object that has copied it. */
export function clusterOf(api: ClusterApi, { name, key }: { name: string; key: string }, namespace: string): string {
  if (!valueAt(api.get("v1", "Secret", name, namespace), ["data", key])) throw new Error(`secrets "${name}" not found`);
  const { data } = api.get(apiVersion, "ExternalSecret", name, namespace)?.spec ?? {};
  return String(data[0].remoteRef.key).replace(/-kubeconfig$/, "");
}

function storeOf(api: ClusterApi, { kind, name }: Yaml, namespace: string): KubernetesObject {
  const store = api.get(apiVersion, kind, name, namespace);
  if (!store) throw new Error(`${kind} "${name}" not found`);
  const { conditions = [], provider } = store.spec;
  if (!provider.kubernetes && !provider.infisical && !provider.vault?.auth.kubernetes) {
    throw new Error("the lab does not support other secret stores");
  }
  if (conditions.length === 0 || conditions.some(({ namespaces }: Yaml) => namespaces?.includes(namespace) ?? true)) {
    return store;
  }
  throw new Error(
    `using cluster store "${name}" is not allowed from namespace "${namespace}": denied by spec.condition`,
  );
}

function infisicalValue(api: ClusterApi, { auth, secretsScope }: Yaml, key: string): string {
  const { name, namespace } = auth.universalAuthCredentials.clientSecret;
  if (!api.get("v1", "Secret", name, namespace)) throw new Error(`secrets "${name}" not found`);
  // The lab cannot read the user's project, so it generates the values, as it does for the secrets of a stack.
  const { infisical } = api.world.state.parts;
  if (!infisical) return `value of ${key}`;
  const value = infisical[`${secretsScope.projectSlug}/${secretsScope.environmentSlug}/${key}`];
  if (value === undefined) throw new Error(`error retrieving secret, key: ${key}, err: Secret does not exist`);
  return value;
}

function localValue(api: ClusterApi, store: Yaml, { key, property }: Yaml, own: string): string {
  assertAllowed(api, store, own, "get", key);
  const value = valueAt(api.get("v1", "Secret", key, store.remoteNamespace), ["data", property]);
  if (value !== undefined) return String(value);
  if (property === "ca.crt" && isIssued(api, key, store.remoteNamespace)) return `authority of ${key}`;
  throw new Error(`error retrieving secret at .data[0], key: ${key}, err: Secret does not exist`);
}

function localValues(api: ClusterApi, store: Yaml, key: string, own: string): unknown {
  assertAllowed(api, store, own, "get", key);
  const secret = api.get("v1", "Secret", key, store.remoteNamespace);
  if (!secret) throw new Error(`error retrieving secret at .dataFrom[0], key: ${key}, err: Secret does not exist`);
  return secret.data;
}

/** Returns whether cert-manager would create a Secret. The lab does not store certificates. */
function isIssued(api: ClusterApi, secret: string, namespace: string): boolean {
  const requests = [...api.all("certificates.cert-manager.io"), ...api.all("gateways.gateway.networking.k8s.io")];
  const names = ({ secretName, listeners = [] }: Yaml) => [
    secretName,
    ...listeners.map(({ tls }: Yaml) => tls?.certificateRefs[0].name),
  ];
  return requests.some(({ metadata, spec }) => metadata.namespace === namespace && names(spec).includes(secret));
}

function assertAllowed(
  api: ClusterApi,
  { auth, remoteNamespace }: Yaml,
  own: string,
  verb: string,
  name: string,
): void {
  const account = { namespace: own, ...auth.serviceAccount };
  if (isAllowed(api, account, { verb, resource: "secrets", namespace: remoteNamespace, name })) return;
  throw new Error(`client is not allowed to ${verb} secrets`);
}

function filled(templates: Record<string, string>, values: unknown): Record<string, string> {
  return Object.fromEntries(
    Object.entries(templates).map(([key, text]) => [key, `${text} of ${JSON.stringify(values)}`]),
  );
}

/** `drift` computes these values too, from the source as a client reads it. */
function derived(templates: Record<string, string>, { data }: KubernetesObject): Record<string, string> {
  const value = Buffer.from(String(valueAt(data, ["value"])), "base64").toString();
  return Object.fromEntries(
    Object.entries(templates).flatMap(([key, text]) => {
      const [, prefix] = /printf "([^"]*)%s" \.value \| sha256sum/.exec(text) ?? [];
      return prefix === undefined ? [] : [[key, derivedMark + hash("sha256", prefix + value)]];
    }),
  );
}

function write(api: ClusterApi, metadata: KubernetesObject["metadata"], stringData: Record<string, string>): void {
  const secret = withoutSecrets({ apiVersion: "v1", kind: "Secret", metadata, stringData });
  const present = api.live(secret);
  const looks = ({ metadata: { labels, annotations }, data }: KubernetesObject) => [labels, annotations, data];
  if (!present || !isDeepStrictEqual(looks(present), looks(secret))) {
    api.apply({ apiVersion: "v1", kind: "Secret", metadata, stringData });
  }
}

/** The stack file can choose its namespace. */
function hasController(api: ClusterApi): boolean {
  return Object.keys(api.state.workloads).some((key) => controller.test(key) && api.runs(key));
}
