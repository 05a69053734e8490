/**
 * Secrets for downstream clusters. external-secrets in the management cluster collects values in the namespace of the
 * services, each as a Secret with the key `value`, and pushes Secrets with them into the clusters. No value is in Git or in
 * an object of Sveltos or Argo CD.
 * Source: github.com/external-secrets/external-secrets, v2.9.0: providers/v1/kubernetes/{client,metadata,validate}.go,
 * pkg/controllers/pushsecret/pushsecret_controller_template.go (a template adds keys to those of the source),
 * pkg/controllers/pushsecret/pushsecret_controller.go (`IfNotExists` keeps each key that exists),
 * apis/generators/v1alpha1/types_password.go.
 */
import { valueAt } from "../../../../config/schema-tree.ts";
import { servicesNamespace as namespace } from "../../../../model/downstream-names.ts";
import { type ExpectedSecret, type KubernetesObject, secretPlaceholder } from "../../../../model/facts.ts";
import { grant, serviceAccount } from "./objects.ts";

const apiVersion = "external-secrets.io/v1";
const account = { name: "downstream-secrets", namespace };
const refreshInterval = "5m0s";

/** A value in the namespace of the services, with what creates it. */
export interface Source {
  /** Name of its Secret. */
  name: string;
  objects: KubernetesObject[];
  /** Set if Pulumi creates the Secret. */
  secret?: ExpectedSecret;
}

export function secretsAccount(): KubernetesObject {
  return serviceAccount(account.name);
}

/** Returns the name of the Secret with the value of a secret key. */
export function sourceName(configKey: string): string {
  return configKey.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** A secret of the stack. */
export function stackSource(
  key: Pick<ExpectedSecret, "configKey" | "description" | "random" | "tokenId" | "encrypts">,
): Source {
  const name = sourceName(key.configKey);
  const secret = { ...key, name, namespace, keys: { value: secretPlaceholder } };
  return { name, objects: [], secret };
}

/** A key of another Secret. @param cluster the downstream cluster that has it; by default, the management cluster */
export function copiedSource(
  name: string,
  from: { namespace: string; name: string; key: string },
  cluster?: string,
): Source {
  const data = [{ secretKey: "value", remoteRef: { key: from.name, property: from.key } }];
  const store = cluster ? [remoteStore(name, cluster, from.namespace)] : localStore(name, from.namespace, [from.name]);
  return { name, objects: [...store, externalSecret(name, { data })] };
}

/** A password that is generated once. */
export function generatedSource(name: string): Source {
  const generator = { apiVersion: "generators.external-secrets.io/v1alpha1", kind: "Password" };
  const rewrite = [{ regexp: { source: "^password$", target: "value" } }];
  const dataFrom = [{ sourceRef: { generatorRef: { ...generator, name } }, rewrite }];
  const spec = { length: 32, digits: 8, symbols: 0, noUpper: false, allowRepeat: true };
  return {
    name,
    objects: [
      { ...generator, metadata: { name, namespace }, spec },
      {
        apiVersion,
        kind: "ExternalSecret",
        metadata: { name, namespace },
        spec: { refreshPolicy: "CreatedOnce", target: { name }, dataFrom },
      },
    ],
  };
}

/** Name of the Secret with the keys `kubeconfig` and `ca.crt` of a cluster. */
export function accessSecret(cluster: string): string {
  return `${cluster}-access`;
}

/** Copies the kubeconfig of a cluster as soon as Cluster API has created it. */
export function clusterAccess(cluster: string): KubernetesObject[] {
  const name = accessSecret(cluster);
  const key = `${cluster}-kubeconfig`;
  const authority = '{{ index (index (.value | fromYaml).clusters 0).cluster "certificate-authority-data" | b64dec }}';
  const data = [{ secretKey: "value", remoteRef: { key, property: "value" } }];
  const template = { kubeconfig: "{{ .value }}", "ca.crt": authority };
  return [...localStore(name, cluster, [key]), externalSecret(name, { data }, template)];
}

/** Creates a Secret in a downstream cluster, as soon as its namespace exists there. */
export function pushedInto(cluster: string, secret: Target, source: string): KubernetesObject[] {
  const store = `${cluster}.${secret.namespace}`;
  return [remoteStore(store, cluster, secret.namespace), pushSecret(`${store}.${secret.name}`, store, secret, source)];
}

const plainValue = "{{ .value }}";

/** Templates for the formats that a digest can have. The value comes last, so that no digest can be extended to another. */
const derivations: Partial<Record<NonNullable<ExpectedSecret["random"]>, (digest: string) => string>> = {
  hex32: (digest) => `{{ ${digest} | trunc 32 }}`,
  hex64: (digest) => `{{ ${digest} }}`,
  password: (digest) => `Zz9-{{ ${digest} | trunc 32 }}`,
};

export function canDerive({ random }: ExpectedSecret): boolean {
  return random !== undefined && random in derivations;
}

/**
 * Like {@link pushedInto}, but with a value that only this cluster has. It never replaces an existing one, which can be
 * the key to the cluster's data.
 */
export function derivedInto(cluster: string, secret: ExpectedSecret, source: string): KubernetesObject[] {
  const derive = secret.random && derivations[secret.random];
  if (!derive) throw new Error(`the value of ${secret.configKey} cannot be derived`);
  return pushedOnce(cluster, secret, source, derive(`printf "${cluster}:%s" .value | sha256sum`));
}

/** Like {@link pushedInto}, but keeps a value that the cluster already has. */
export function pushedOnce(cluster: string, secret: Target, source: string, value = plainValue): KubernetesObject[] {
  const store = `${cluster}.${secret.namespace}`;
  const push = pushSecret(`${store}.${secret.name}`, store, secret, source, value);
  const spec = { ...(push.spec as object), updatePolicy: "IfNotExists" };
  return [remoteStore(store, cluster, secret.namespace), { ...push, spec }];
}

/** Returns the object that pushes this Secret into a cluster. */
export function pushOf<T extends Partial<KubernetesObject>>(
  objects: readonly T[],
  cluster: string,
  secret: Target,
): T | undefined {
  const name = `${cluster}.${secret.namespace}.${secret.name}`;
  return objects.find(({ kind, metadata }) => kind === "PushSecret" && metadata?.name === name);
}

/** Returns whether a PushSecret overwrites its Secret with the unchanged value of the source, which the cluster thus has. */
export function hasPlainValue({ spec }: Partial<KubernetesObject> = {}): boolean {
  const isPlain = JSON.stringify(valueAt(spec, ["template", "data"]) ?? {}).includes(plainValue);
  return isPlain && valueAt(spec, ["updatePolicy"]) !== "IfNotExists";
}

/** Creates a Secret in another namespace of the management cluster. */
export function pushedLocally(secret: Target, source: string): KubernetesObject[] {
  const store = localStore(secret.name, secret.namespace, [secret.name], true);
  return [...store, pushSecret(secret.name, secret.name, secret, source)];
}

/**
 * Creates a Secret from several sources.
 * @param template text by key; each value is available under the name of its source
 */
export function combined(name: string, sources: readonly string[], template: Record<string, string>) {
  const data = sources.map((key) => ({ secretKey: key, remoteRef: { key, property: "value" } }));
  return [...localStore(name, namespace, sources), externalSecret(name, { data }, template)];
}

type Target = Pick<ExpectedSecret, "name" | "namespace" | "keys" | "labels">;

/** Without a deletion policy, the Secret outlives this object: machines can only be deleted with their credentials. */
function pushSecret(name: string, store: string, secret: Target, source: string, value = plainValue): KubernetesObject {
  const { keys, labels = {} } = secret;
  const asTemplate = (text: string) => text.replaceAll("{{", '{{ "{{" }}').split(secretPlaceholder);
  const texts = Object.entries(keys).map(([key, text]) => [key, asTemplate(text).join(value)]);
  const metadata = {
    apiVersion: "kubernetes.external-secrets.io/v1alpha1",
    kind: "PushSecretMetadata",
    spec: { sourceMergePolicy: "Replace", labels },
  };
  const match = (key: string) => ({ secretKey: key, remoteRef: { remoteKey: secret.name, property: key } });
  return {
    apiVersion: "external-secrets.io/v1alpha1",
    kind: "PushSecret",
    metadata: { name, namespace },
    spec: {
      refreshInterval,
      secretStoreRefs: [{ kind: "SecretStore", name: store }],
      selector: { secret: { name: source } },
      template: { engineVersion: "v2", data: Object.fromEntries(texts) },
      data: Object.keys(keys).map((key) => ({ match: match(key), metadata })),
    },
  };
}

function externalSecret(name: string, spec: object, data?: Record<string, string>): KubernetesObject {
  const target = { name, ...(data ? { template: { engineVersion: "v2", data } } : {}) };
  return {
    apiVersion,
    kind: "ExternalSecret",
    metadata: { name, namespace },
    spec: { refreshInterval, secretStoreRef: { kind: "SecretStore", name }, target, ...spec },
  };
}

/** Returns a store for some Secrets of a namespace in the management cluster, with the permissions for only these. */
function localStore(name: string, remote: string, secrets: readonly string[], canWrite = false): KubernetesObject[] {
  const rule = { apiGroups: [""], resources: ["secrets"] };
  const rules = [
    { ...rule, resourceNames: secrets, verbs: canWrite ? ["get", "update"] : ["get"] },
    // Kubernetes cannot restrict this verb to names.
    ...(canWrite ? [{ ...rule, verbs: ["create"] }] : []),
  ];
  const server = { caProvider: { type: "ConfigMap", name: "kube-root-ca.crt", key: "ca.crt" } };
  return [
    ...grant({ name: `downstream-${name}`, namespace: remote }, account, rules),
    secretStore(name, { remoteNamespace: remote, server, auth: { serviceAccount: { name: account.name } } }),
  ];
}

function remoteStore(name: string, cluster: string, remoteNamespace: string): KubernetesObject {
  return secretStore(name, { remoteNamespace, authRef: { name: accessSecret(cluster), key: "kubeconfig" } });
}

function secretStore(name: string, kubernetes: object): KubernetesObject {
  return { apiVersion, kind: "SecretStore", metadata: { name, namespace }, spec: { provider: { kubernetes } } };
}
