/**
 * Rules for objects that other objects refer to only by name: classes, issuers, secret stores and network attachments.
 * Pure functions.
 * Source: cert-manager/cert-manager, pkg/controller/certificate-shim/sync.go; external-secrets/external-secrets, apis/;
 * backube/volsync, api/; cloudnative-pg/cloudnative-pg, api/v1/cluster_types.go; k8snetworkplumbingwg/multus-cni,
 * pkg/k8sclient/k8sclient.go; kubernetes/ingress-nginx, charts/ingress-nginx/templates/_params.tpl.
 */
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import { gatewayGroup } from "./routes.ts";
import type { Rule } from "./rule.ts";

/**
 * Returns the names that an object (the "user") refers to, with `<namespace>/` if namespaced. Callers ignore entries
 * that are not names.
 */
type Names = (user: KubernetesObject) => unknown[];

export const defaultClassAnnotation = "ingressclass.kubernetes.io/is-default-class";
export const legacyClassAnnotation = "kubernetes.io/ingress.class";

const [ingresses, gateways] = ["ingresses.networking.k8s.io", `gateways.${gatewayGroup}`];
const workloads = [
  "pods",
  "cronjobs.batch",
  "rollouts.argoproj.io",
  ...["daemonsets", "deployments", "replicasets", "statefulsets"].map((each) => `${each}.apps`),
];
const replications = ["replicationsources.volsync.backube", "replicationdestinations.volsync.backube"];
const databases = "clusters.postgresql.cnpg.io";
const secrets = ["external", "clusterexternal", "push", "clusterpush"].map(
  (each) => `${each}secrets.external-secrets.io`,
);
const certificates = ["certificates.cert-manager.io", ingresses, gateways, `listenersets.${gatewayGroup}`];

export const namedRules: Record<string, Rule> = {
  APIService: byName("apiregistration.k8s.io", "metrics", ["horizontalpodautoscalers.autoscaling"], (scaler) => {
    const types = at(scaler, "spec.metrics.type");
    const needsMetrics = types.length === 0 || types.some((type) => String(type).endsWith("Resource"));
    return needsMetrics ? ["v1beta1.metrics.k8s.io"] : [];
  }),
  ClusterIssuer: byName("cert-manager.io", "issuer", certificates, (user) => issuersOf(user, "ClusterIssuer")),
  ClusterSecretStore: byName("external-secrets.io", "store", secrets, (user) => storesOf(user, "ClusterSecretStore")),
  DeviceResource: byName(undefined, "devices", workloads, (user) =>
    at(podOf(user), "spec.containers.resources.limits", "spec.initContainers.resources.limits")
      .flatMap((limits) => Object.keys(Object(limits)))
      .map((resource) => resource.split("/")[0]),
  ),
  GatewayClass: byName(gatewayGroup, "controller", [gateways], (user) => at(user, "spec.gatewayClassName")),
  IngressClass: {
    ...byName("networking.k8s.io", "controller", [ingresses], () => []),
    narrows: (before, after) =>
      (isDefault(before) && !isDefault(after)) || legacyNameOf(before) !== legacyNameOf(after),
    lossOf(ingress, provider, { providers }) {
      const [name] = at(ingress, "spec.ingressClassName");
      const legacyName = ingress.metadata.annotations?.[legacyClassAnnotation];
      const serves = (each: KubernetesObject): boolean => {
        if (name) return each.metadata.name === name;
        return legacyName ? legacyNameOf(each) === legacyName : isDefault(each);
      };
      return ingress.kind === "Ingress" && serves(provider) && !providers.some(serves) ? {} : undefined;
    },
  },
  Issuer: byName("cert-manager.io", "issuer", certificates, (user) => local(user, issuersOf(user, "Issuer"))),
  NetworkAttachmentDefinition: byName("k8s.cni.cncf.io", "network", workloads, networksOf),
  PriorityClass: byName("scheduling.k8s.io", "class", workloads, (user) => at(podOf(user), "spec.priorityClassName")),
  RuntimeClass: byName("node.k8s.io", "runtime", workloads, (user) => at(podOf(user), "spec.runtimeClassName")),
  SecretStore: byName("external-secrets.io", "store", secrets, (user) => local(user, storesOf(user, "SecretStore"))),
  // A bound PVC keeps its volume without the class, so only objects that will still request a volume count.
  StorageClass: byName(
    "storage.k8s.io",
    "class",
    ["persistentvolumeclaims", ...workloads, ...replications, databases],
    (user) => [
      ...(at(user, "spec.volumeName").length > 0 ? [] : at(user, "spec.storageClassName")),
      ...at(user, "spec.volumeClaimTemplates.spec.storageClassName"),
      ...at(user, "spec.storage", "spec.walStorage", "spec.tablespaces.storage").flatMap((storage) =>
        at(storage, "storageClass", "pvcTemplate.storageClassName").slice(0, 1),
      ),
      ...at(user, "spec.ephemeralVolumeSource.volumeClaimTemplate.spec.storageClassName"),
      ...at(user, "spec.*.storageClassName", "spec.*.cacheStorageClassName", "spec.*.configStorageClassName"),
      ...at(podOf(user), "spec.volumes.ephemeral.volumeClaimTemplate.spec.storageClassName"),
    ],
  ),
  VolumeSnapshotClass: byName("snapshot.storage.k8s.io", "class", [...replications, databases], (user) => [
    ...at(user, "spec.*.volumeSnapshotClassName"),
    ...at(at(user, "spec.backup.volumeSnapshot")[0], "className", "walClassName", "tablespaceClassName.*"),
  ]),
};

function byName(group: string | undefined, loses: string, types: readonly string[], namesIn: Names): Rule {
  return {
    group,
    loses,
    remedy: "change or delete these objects",
    typesFor: () => types,
    narrows: () => false,
    lossOf(user, { metadata: { name, namespace } }) {
      return namesIn(user).includes(namespace ? `${namespace}/${name}` : name) ? {} : undefined;
    },
  };
}

/** Returns the values at some paths, in all entries of the lists on the way. `*` matches each key. */
function at(root: unknown, ...paths: string[]): unknown[] {
  const step = (values: unknown[], key: string): unknown[] =>
    values.flatMap((value) => (key === "*" ? Object.values(Object(value)) : (valueAt(value, [key]) ?? [])));
  return paths.flatMap((path) => path.split(".").reduce(step, [root]));
}

function local({ metadata }: KubernetesObject, names: unknown[]): string[] {
  return names.map((name) => `${metadata.namespace}/${name}`);
}

/**
 * Returns a pod, or a workload's pod template; undefined for an ended pod or an empty ReplicaSet, which need nothing.
 */
function podOf(user: KubernetesObject): unknown {
  if (user.kind === "ReplicaSet" && valueAt(user.spec, ["replicas"]) === 0) return undefined;
  if (user.kind !== "Pod") return at(user, "spec.template", "spec.jobTemplate.spec.template")[0];
  return /Succeeded|Failed/.test(at(user, "status.phase").join()) ? undefined : user;
}

function isDefault({ metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[defaultClassAnnotation] === "true";
}

function legacyNameOf({ metadata }: KubernetesObject): string {
  return metadata.annotations?.[legacyClassAnnotation] ?? metadata.name;
}

/**
 * Returns the names of the issuers of the kind `wanted` that an object uses: in `issuerRef`, or in the annotations from
 * which cert-manager creates the Certificates of an Ingress, a Gateway or a ListenerSet.
 */
function issuersOf({ metadata: { annotations = {} }, spec }: KubernetesObject, wanted: string): unknown[] {
  const annotated = (key: string): string | undefined => annotations[`cert-manager.io/${key}`];
  const references = [
    valueAt(spec, ["issuerRef"]),
    { name: annotated("cluster-issuer"), kind: "ClusterIssuer" },
    { name: annotated("issuer"), kind: annotated("issuer-kind"), group: annotated("issuer-group") },
  ];
  return references
    .map((each) => Object(each))
    .filter(({ name, kind, group }) => name && (kind || "Issuer") === wanted && (!group || group === "cert-manager.io"))
    .map(({ name }) => name);
}

function storesOf(user: KubernetesObject, wanted: string): unknown[] {
  const fields = ["secretStoreRef", "secretStoreRefs", "data.sourceRef.storeRef", "dataFrom.sourceRef.storeRef"];
  return at(user, "spec", "spec.externalSecretSpec", "spec.pushSecretSpec")
    .flatMap((spec) => at(spec, ...fields))
    .map((each) => Object(each))
    .filter(({ kind }) => (kind || "SecretStore") === wanted)
    .map(({ name }) => name);
}

/** Returns the Multus networks of a pod. Their annotation is JSON, or `<namespace>/<name>@<interface>` with commas. */
function networksOf(user: KubernetesObject): string[] {
  const text = String(valueAt(podOf(user), ["metadata", "annotations", "k8s.v1.cni.cncf.io/networks"]) ?? "");
  const own = user.metadata.namespace;
  try {
    const entries: { name: string; namespace?: string }[] = JSON.parse(text);
    return entries.map(({ name, namespace }) => `${namespace || own}/${name}`);
  } catch {
    const names = text.split(",").map((each) => each.trim().replace(/@.*/, ""));
    return names.map((name) => (name.includes("/") ? name : `${own}/${name}`));
  }
}
