export interface Kind {
  group: string;
  kind: string;
  namespaced: boolean;
}

/** Built-in kinds by `<group>/<version>`; a star marks cluster-scoped kinds. */
const builtIn: Record<string, string> = {
  "/v1": `ConfigMap Endpoints Event LimitRange Namespace* Node* PersistentVolume* PersistentVolumeClaim Pod PodTemplate
    ReplicationController ResourceQuota Secret Service ServiceAccount`,
  "admissionregistration.k8s.io/v1": `MutatingWebhookConfiguration* ValidatingAdmissionPolicy*
    ValidatingAdmissionPolicyBinding* ValidatingWebhookConfiguration*`,
  "apiextensions.k8s.io/v1": "CustomResourceDefinition*",
  "apiregistration.k8s.io/v1": "APIService*",
  "apps/v1": "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet",
  "autoscaling/v2": "HorizontalPodAutoscaler",
  "batch/v1": "CronJob Job",
  "certificates.k8s.io/v1": "CertificateSigningRequest*",
  "coordination.k8s.io/v1": "Lease",
  "discovery.k8s.io/v1": "EndpointSlice",
  "flowcontrol.apiserver.k8s.io/v1": "FlowSchema* PriorityLevelConfiguration*",
  "networking.k8s.io/v1": "Ingress IngressClass* NetworkPolicy",
  "node.k8s.io/v1": "RuntimeClass*",
  "policy/v1": "PodDisruptionBudget",
  "rbac.authorization.k8s.io/v1": "ClusterRole* ClusterRoleBinding* Role RoleBinding",
  "scheduling.k8s.io/v1": "PriorityClass*",
  "storage.k8s.io/v1": "CSIDriver* CSINode* CSIStorageCapacity StorageClass* VolumeAttachment*",
  // From Talos. It only exists with `kubernetesTalosAPIAccess`, which the lab does not check.
  "talos.dev/v1alpha1": "ServiceAccount",
};

const builtInDefinitions = Object.entries(builtIn).flatMap(([groupVersion, names]) =>
  names.split(/\s+/).map((name) => [`${groupVersion}/${name.replace("*", "")}`, !name.endsWith("*")] as const),
);

export function groupVersionOf(apiVersion: string): { group: string; version: string } {
  const [first = "", second] = apiVersion.split("/");
  return second === undefined ? { group: "", version: first } : { group: first, version: second };
}

/** Kinds of a cluster's API. Results are cached, because controllers use them often. */
export class Kinds {
  private readonly byName: ReadonlyMap<string, Kind>;
  private readonly byResource = new Map<string, Kind | undefined>();

  /** @param definitions of custom kinds: `<group>/<version>/<Kind>` with true for namespaced kinds */
  constructor(definitions: Readonly<Record<string, boolean>>) {
    const kinds = [...builtInDefinitions, ...Object.entries(definitions)].map(([key, namespaced]) => {
      const [group = "", , kind = ""] = key.split("/");
      return [key, { group, kind, namespaced }] as const;
    });
    this.byName = new Map(kinds);
  }

  find(apiVersion: string, name: string): Kind | undefined {
    return this.byName.get(`${apiVersion.includes("/") ? "" : "/"}${apiVersion}/${name}`);
  }

  apiVersions(): string[] {
    return [...new Set(this.all().map(({ apiVersion }) => apiVersion))];
  }

  all(): (Kind & { apiVersion: string })[] {
    return [...this.byName].map(([key, kind]) => ({ ...kind, apiVersion: key.replace(/^\/|\/[^/]+$/g, "") }));
  }

  /** Finds a kind by kubectl's names: `nodes`, `node`, `Node`, `ciliumnodes.cilium.io`. */
  findResource(resource: string): Kind | undefined {
    if (!this.byResource.has(resource)) this.byResource.set(resource, this.search(resource));
    return this.byResource.get(resource);
  }

  private search(resource: string): Kind | undefined {
    const [name = "", ...group] = resource.toLowerCase().split(".");
    const wanted = shortNames[name] ?? name;
    return [...this.byName.values()].find(
      (kind) =>
        (pluralOf(kind.kind) === wanted || kind.kind.toLowerCase() === wanted) &&
        (group.length === 0 || kind.group === group.join(".")),
    );
  }
}

const known = new WeakMap<Readonly<Record<string, boolean>>, Kinds>();

/** Returns the kinds for these definitions, which must not be changed afterwards. */
export function kindsOf(definitions: Readonly<Record<string, boolean>>): Kinds {
  const found = known.get(definitions) ?? new Kinds(definitions);
  known.set(definitions, found);
  return found;
}

/** Returns a kind's plural name: `networkpolicies`. */
export function pluralOf(kind: string): string {
  const name = kind.toLowerCase();
  if (name.endsWith("endpoints")) return name;
  if (/[^aeiou]y$/.test(name)) return `${name.slice(0, -1)}ies`;
  return /(s|x|z|ch|sh)$/.test(name) ? `${name}es` : `${name}s`;
}

/** Returns a kind's plural name with its group: `networkpolicies.networking.k8s.io`. */
export function qualifiedPlural({ kind, group }: Kind): string {
  return group === "" ? pluralOf(kind) : `${pluralOf(kind)}.${group}`;
}

const shortNames: Record<string, string> = {
  cm: "configmaps",
  crd: "customresourcedefinitions",
  crds: "customresourcedefinitions",
  deploy: "deployments",
  ds: "daemonsets",
  no: "nodes",
  ns: "namespaces",
  po: "pods",
  pv: "persistentvolumes",
  pvc: "persistentvolumeclaims",
  sa: "serviceaccounts",
  sc: "storageclasses",
  sts: "statefulsets",
  svc: "services",
};
