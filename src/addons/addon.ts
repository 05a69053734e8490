/**
 * Defines what an add-on declares (`Addon`), and what planning makes of it for one cluster (`AddonPlan`). Add-ons
 * depend on each other through capabilities: names such as `cni` that one provides and others need. A delivery is the
 * tool that installs a chart: Pulumi (`direct`), Argo CD, Flux or Sveltos.
 */
import { z } from "zod";
import type { Defaults } from "../config/defaults.ts";
import type { Problem } from "../config/problems.ts";
import type { Decision } from "../model/decisions.ts";
import { applyRule, type VersionRule } from "../model/defaults/version-rule.ts";
import type { ClusterFacts, ExpectedSecret, KubernetesObject, MachineRequirement, NodePlan } from "../model/facts.ts";
import type { StartCheck } from "../operations/addons/start-check.ts";
import type { StorageLayout } from "../operations/guards/storage-fit.ts";
import type { AddonCheck } from "../operations/pending-settings/cluster-view.ts";
import type { Chart } from "./charts/archive.ts";
import type { ClaimFacts, OutsideClaim } from "./outside-claims.ts";
import type { PodRequests } from "./requests.ts";

export type { Problem } from "../config/problems.ts";
export type { ClusterFacts, ExpectedSecret, KubernetesObject, MachineRequirement, NodePlan } from "../model/facts.ts";
export { secretPlaceholder } from "../model/facts.ts";
export type { AddonCheck, AddonView, ClusterView } from "../operations/pending-settings/cluster-view.ts";
export type { Finding } from "../operations/pending-settings/finding.ts";
export type { Chart } from "./charts/archive.ts";

export type DeliveryName = "direct" | "argocd" | "flux" | "sveltos";

/** Level of the Pod Security Standards that a namespace enforces. */
export type PodSecurity = "privileged" | "baseline" | "restricted";

/** Chart values, and any other plain structure that ends up as YAML. */
export type Values = Record<string, unknown>;

/** A workload that must run before the add-on is ready. */
export interface Workload {
  kind: "Deployment" | "DaemonSet" | "StatefulSet";
  name: string;
  /** @default the add-on's */
  namespace?: string;
  /** True for pods on the host network, which can start without a CNI. @default false */
  hostNetwork?: boolean;
}

/** A capability that must exist before an add-on is applied. */
export interface Need {
  /**
   * Name of the capability, such as `cni` or `crd:gateway.networking.k8s.io`. If a setting refers to an object, it ends
   * with that object's name: `cluster-issuer:acme`.
   */
  capability: string;
  /** Alternative to enabling an add-on that provides it: `or set addons.cilium.settings.gatewayApi to false`. */
  otherwise?: string;
  /**
   * Names of the nodes that lack the capability, if each node needs it.
   * @default the capability belongs to the cluster
   */
  nodes?: string[];
  /** Setting that names the object, below `addons.<name>.settings`: `gateway.issuer`. @default none */
  namedBy?: string;
  /** True if the capability can also appear later, because controllers wait for it. @default false */
  anytime?: true;
}

/** Something that users' objects refer to by its name. A `DeviceResource` is the domain of resources such as `nvidia.com/gpu`. */
export interface ProvidedClass {
  kind:
    | "APIService"
    | "DeviceResource"
    | "GatewayClass"
    | "IngressClass"
    | "PriorityClass"
    | "RuntimeClass"
    | "StorageClass"
    | "VolumeSnapshotClass";
  name: string;
  /** True for an IngressClass whose controller also serves Ingresses without a class. @default false */
  isDefault?: boolean;
  /** The value that the controller of an IngressClass accepts in the annotation `kubernetes.io/ingress.class`. @default `name` */
  legacyName?: string;
}

/** Facts about all add-ons of a cluster (its platform), for an add-on whose objects depend on the others. */
export interface Platform {
  /** Settings of the enabled add-ons, by name. */
  settings: Readonly<Record<string, unknown>>;
  /** Namespaces of the add-ons and of the downstream clusters, sorted. */
  namespaces: readonly string[];
  /** The entries of `namespaces` that contain only custom add-ons, other than the network plugin. @default none */
  customNamespaces?: readonly string[];
}

/** Minor versions of Kubernetes, such as `1.35`. */
export interface KubernetesRange {
  from: string;
  /** @default the chart's upstream project names no newest version */
  to?: string;
}

/** All add-ons of one cluster. */
export type PlannedAddons = readonly (Pick<
  AddonPlan,
  "name" | "chart" | "values" | "objects" | "warnings" | "usesBuiltInBarman"
> &
  Partial<Pick<AddonPlan, "delivery">>)[];

/** Versions of a chart that do not work with what Orrery deploys. */
export interface BreakingVersions {
  /** Range of versions of the chart: `>=1.20`. */
  versions: string;
  /** The failure, without full stop: `pods cannot mount volumes`. */
  effect: string;
  /** Steps that avoid it. */
  hint: string;
  /** Returns whether a cluster is affected. @default every cluster is */
  when?: (addons: PlannedAddons, release: Pick<ClusterFacts["release"], "talos">) => boolean;
  /**
   * Name of an object that the add-on can deploy to prevent the failure. If an edit would delete that object from a
   * cluster, Orrery refuses such a version even though the cluster already runs it. @default none
   */
  preventedBy?: string;
  /**
   * The first of Orrery's defaults (its numbered sets of chart and image versions) that prevents the failure. Hints
   * then recommend those defaults instead of a chart version.
   * @default none
   */
  preventedSince?: Defaults;
}

/** The folder on the nodes in which an add-on stores data. */
interface DataFolder {
  /** Path of the chart value. */
  value: readonly string[];
  /**
   * Setting that chooses the folder, below `addons.<name>.settings`.
   * @default none: the folder is small, and needs no disk of its own
   */
  setting?: string;
  /** Returns whether a node in `runsOn` stores data there. @default all do */
  isUsedOn?: (node: NodePlan, values: Values) => boolean;
}

/** The largest steps from the running version of a chart that its project supports. */
export interface UpgradePath {
  up: "minor" | "any";
  down: "none" | "patch" | "minor";
}

/**
 * An entry of the catalogue. Each file in `src/catalogue` has one as its default export, created with {@link
 * defineAddon}.
 */
export interface Addon<Settings extends z.ZodType = z.ZodType> {
  /** Name of the file, and of the Helm release. */
  name: string;
  /** One sentence without full stop. */
  description: string;
  /**
   * How far it has been tested: it has run as `pods`, its main program has run as a `process` outside a pod, or only its
   * `objects` were checked, which marks it as experimental. Required in Orrery's own catalogue. @default unknown
   */
  tested?: "pods" | "process" | "objects";
  /** References for the facts in the entry, with versions. */
  sources: readonly string[];
  /**
   * The Helm chart, with an exact version that stack files can override. The version can depend on the release (the
   * cluster's versions of Talos, Kubernetes and Cilium), see `chartVersionFor`.
   * @default no chart: the entry only has objects and machine requirements
   */
  chart?: Omit<Chart, "version"> & { version: string | ((facts: ClusterFacts) => string) };
  /** Returns whether the entry is tested with a version of its chart. @default only with the version in `chart` */
  isTested?: (version: string) => boolean;
  /**
   * Supported Kubernetes versions by range of versions of the chart: `{ "1.19": { from: "1.30", to: "1.35" } }`. The preview
   * and `render` warn about other combinations, and `outdated` does not propose them. @default only `kubeVersion` of the chart
   */
  kubernetes?: Readonly<Record<string, KubernetesRange>>;
  /**
   * `up` and `render` refuse these versions, and `outdated` does not propose them. A cluster that already has one gets a
   * warning. @default none
   */
  breakingVersions?: readonly BreakingVersions[];
  /** `up` and `render` refuse larger version changes than these. @default every step is allowed */
  upgradePath?: UpgradePath;
  /** Returns a warning about a step from the deployed version of the chart. @default none */
  stepWarning?: (from: string, to: string) => string | undefined;
  /**
   * Another add-on whose chart version and upgrade path this add-on shares. A stack file can name the version for
   * either.
   * @default none
   */
  sameVersionAs?: string;
  /** Top-level values of the chart; other values are refused. @default the list that `npm run charts -- --write` has written */
  valueKeys?: readonly string[];
  /** The add-on's namespace. Omit `podSecurity` if Kubernetes or another add-on creates it. */
  namespace: { name: string; podSecurity?: PodSecurity };
  /**
   * True if the stack file can choose the namespace. Objects, Secrets and names such as `x.<namespace>.svc` move with
   * it; in chart values, only such names and the namespace below `metadata` change.
   * @default false
   */
  movable?: true;
  /**
   * Why the add-on is not `movable`: "its objects have no namespace".
   * @default its chart or other add-ons expect it there
   */
  namespaceReason?: string;
  /**
   * Describes what the add-on changes outside the cluster with these values. A rehearsal of a recovery refuses such
   * changes.
   * @default nothing
   */
  actsOutside?: (values: Values) => string | undefined;
  /**
   * Returns what the add-on owns outside the cluster, such as DNS records, so that conflicts between the site's
   * clusters are found. `overrides` has the values of the stack file.
   * @default nothing, or only things that are named after the cluster
   */
  owns?: (facts: ClaimFacts, settings: z.output<Settings>, overrides: Values) => OutsideClaim[];
  /** Why the software gets no more fixes, and what to use instead. Previews show it as a warning. @default it is maintained */
  retired?: string;
  /**
   * Returns warnings about settings that are valid, but probably do not work. `planned` includes the values and manifests
   * of the stack file. @default none
   */
  warnings?: (
    facts: ClusterFacts,
    settings: z.output<Settings>,
    platform?: Platform,
    planned?: Pick<AddonTemplate, "values" | "objects">,
  ) => string[];
  /**
   * Like `check`, but for invalid settings that a deployed cluster may already use. The stack file of such a cluster
   * can accept the risk instead of changing them. Orrery recognizes such a cluster by finding the problem's `value` in
   * its chart values.
   * @default none
   */
  hazards?: (facts: ClusterFacts, settings: z.output<Settings>) => Problem[];
  /** Schema of `addons.<name>.settings` in the stack file. */
  settings: Settings;
  /** Settings for the documentation and the tests, for entries with required settings. @default none */
  example?: unknown;
  /**
   * Returns problems that the schema cannot detect, with paths below `addons.<name>.settings`. `others` contains the
   * settings of all enabled add-ons by name; `existingSecrets` is true if another tool creates the add-on's Secrets.
   * @default nothing
   */
  check?: (
    facts: ClusterFacts,
    settings: z.output<Settings>,
    others?: Readonly<Record<string, unknown>>,
    existingSecrets?: boolean,
  ) => Problem[];
  /**
   * Chart values, computed from the cluster and the settings without side effects. `overrides` has the values of the
   * stack file, so that a default can be omitted if it does not fit them. The values must not contain secrets.
   * @default none
   */
  values?: (facts: ClusterFacts, settings: z.output<Settings>, overrides?: Values) => Values;
  /** Top-level lists in its chart values that a stack file extends, instead of replacing them. @default none */
  extendedLists?: readonly string[];
  /** Paths of chart values, such as `ipam.mode`, that the stack file cannot change, because the cluster would lose its network. @default none */
  fixedValues?: readonly string[];
  /**
   * Chart values for other add-ons, by name. Ignored for add-ons that are not enabled. Values in the stack file take
   * precedence. @default none
   */
  valuesOfOthers?: (facts: ClusterFacts, settings: z.output<Settings>) => Readonly<Record<string, Values>>;
  /** Objects that are applied before the chart, of kinds that other add-ons define. @default none */
  objectsBefore?: (facts: ClusterFacts, settings: z.output<Settings>) => KubernetesObject[];
  /** Objects that are applied after the chart. @default none */
  objects?: (facts: ClusterFacts, settings: z.output<Settings>, platform?: Platform) => KubernetesObject[];
  /**
   * Returns the classes that its chart or controller creates with these values, such as an IngressClass. `up` refuses
   * to remove one that is in use. There is no need to list the classes in `objects`, or the storage classes in
   * `reclaimPolicies`. @default none
   */
  classes?: (values: Values) => ProvidedClass[];
  /** True for add-ons that work without the network; all others need it. @default false */
  beforeNetwork?: boolean;
  /** Like `after`, but skips a providing add-on that itself waits for this add-on. @default none */
  afterIfPossible?: readonly string[];
  /**
   * Returns true if these values of the stack file keep the Helm release from becoming ready until the cluster has DNS.
   * The add-on that provides DNS is then installed at the same time, not afterwards.
   * @default false
   */
  waitsForDns?: (values: Values) => boolean;
  /**
   * Returns the capabilities that the add-on needs besides the network. `values` has the chart values of the stack
   * file.
   * @default none
   */
  needs?: (facts: ClusterFacts, settings: z.output<Settings>, values?: Values) => Need[];
  /**
   * Returns the nodes on which the add-on uses host folders. Only these nodes need their Talos user volumes to be ready
   * for it.
   * @default all
   */
  runsOn?: (facts: ClusterFacts, values: Values) => NodePlan[];
  /**
   * The add-on's data folder, which is checked against the nodes' disks before the first installation.
   * @default only the kubelet's mounts in `machine` are checked
   */
  dataFolder?: DataFolder;
  /** Capabilities to wait for if an enabled add-on provides them. @default the cluster's DNS */
  after?: readonly string[];
  /** Capabilities that the add-on provides. @default nothing */
  provides?: (facts: ClusterFacts, settings: z.output<Settings>) => string[];
  /** Optional capabilities, each with the setting below `addons.<name>.settings` that enables it. @default nothing */
  providesWith?: Readonly<Record<string, string>>;
  /** Kinds of custom resources that the add-on defines, by API version: `cert-manager.io/v1`. @default none */
  definitions?: Readonly<Record<string, { namespaced?: readonly string[]; clusterWide?: readonly string[] }>>;
  /** Workload that registers the custom resources when it starts. @default the chart contains them */
  definitionsFrom?: string;
  /** Names of its CSI drivers. Volumes of these drivers are unusable without the add-on. @default none */
  volumeDrivers?: readonly string[];
  /**
   * Returns the reclaim policies in chart values, by storage class. A change to `Retain` also applies to the existing
   * volumes of `volumeDrivers`.
   * @default read from every map in the values that has `name` and `reclaimPolicy`
   */
  reclaimPolicies?: (values: Values) => Record<string, unknown>;
  /**
   * For replicated storage: returns the replica counts and tolerations that decide which nodes it needs.
   * @default nothing
   */
  layout?: (values: Values) => StorageLayout;
  /**
   * True if the values list Ceph pools like Rook's cluster chart. A pool that has volumes cannot be removed.
   * @default false
   */
  poolPerClass?: true;
  /**
   * Paths of chart values that configure the volume claims of StatefulSets and therefore cannot change:
   * `persistence.size`.
   * @default none
   */
  claimValues?: readonly string[];
  /**
   * Chart value with the number of servers that elect a leader, and the command that removes one of them, which must run
   * before the StatefulSet becomes smaller. @default none
   */
  voters?: { value: string; removal: string };
  /**
   * Settings that cannot change while the add-on exists, each with the path of its chart value and the reason. @default
   * none
   */
  fixedSettings?: Readonly<Record<string, { value: readonly string[]; reason: string }>>;
  /**
   * Resource types with user data that is lost with the add-on, because its chart deletes their definitions:
   * `volumesnapshots.snapshot.storage.k8s.io`. @default none
   */
  dataTypes?: readonly string[];
  /** Workloads that the chart creates with these values. @default a Deployment with the name of the add-on */
  workloads?: (values: Values) => Workload[];
  /**
   * The object that shows whether another tool has installed the software, if its workloads do not show that.
   * @default none
   */
  mainObject?: KubernetesObject;
  /**
   * A check that `up` waits for after the installation, for a chart that is ready long before its operator has started
   * the software.
   * @default nothing to wait for
   */
  start?: StartCheck;
  /**
   * Checks for settings that the running software has accepted, but not applied. `up`, `status`, `drift` and the report
   * list their findings. @default none
   */
  remaining?: readonly AddonCheck[];
  /** Requests of its pods with these values, for the warning that add-ons do not fit. @default the `resources` in the values */
  requests?: (facts: ClusterFacts, values: Values) => PodRequests[];
  /** Secrets that the add-on reads and its chart does not create. @default none */
  secrets?: (facts: ClusterFacts, settings: z.output<Settings>) => ExpectedSecret[];
  /**
   * Returns the patches that the add-on needs in the nodes' Talos machine configuration.
   * @default none
   */
  machine?: (facts: ClusterFacts, settings: z.output<Settings>) => MachineRequirement[];
  /** Sets of cluster labels. The add-on is enabled if all labels of one set match. @default its name with the value `true` */
  selectedBy?: readonly Readonly<Record<string, string>>[];
  /** True for add-ons that every cluster gets unless its stack file disables them. @default false */
  byDefault?: boolean;
  /** Reason why only Pulumi can apply the add-on. @default every delivery works */
  directOnly?: string;
  /**
   * Returns why Argo CD, Flux and Sveltos cannot install the add-on with the cluster's versions; undefined if they can.
   * @default they always can
   */
  undeliverable?: (facts: ClusterFacts) => string | undefined;
  /**
   * Owner of the add-on's objects after it is disabled. If set, the objects are kept.
   * @default the objects are deleted with the add-on
   */
  keptBy?: string;
  /** False for add-ons that need manual steps to become ready: nothing waits for them. @default true */
  awaited?: boolean;
  /** Helm's timeout for the release to become ready, in seconds. @default 600 */
  timeoutSeconds?: number;
}

/**
 * An add-on as Sveltos delivers it to all clusters with certain labels. Values that differ between the clusters are
 * placeholders.
 */
export interface AddonTemplate {
  selector: Record<string, string>;
  /**
   * True if the cluster has downstream clusters, which get their add-ons from other Sveltos ClusterProfiles.
   * @default false
   */
  skipsDownstream?: true;
  /**
   * True for a custom add-on of a downstream cluster, which is selected by the cluster's name instead of labels.
   * @default false
   */
  isPrivate?: true;
  /** True if the stack file adds objects to an add-on of the catalogue. @default false */
  hasManifests?: true;
  values: Values;
  objectsBefore: KubernetesObject[];
  objects: KubernetesObject[];
}

/** Plan of one add-on in one cluster. Contains plain values and no secrets. */
export interface AddonPlan extends Omit<AddonTemplate, "selector" | "skipsDownstream" | "isPrivate" | "hasManifests"> {
  name: string;
  description: string;
  /** Chart version; empty without a chart. */
  version: string;
  delivery: DeliveryName;
  chart?: Chart;
  namespace: { name: string; podSecurity?: PodSecurity };
  /** True if the stack uses the namespace without owning it. @default false */
  keepNamespace?: true;
  /** Set if Sveltos delivers the add-on. */
  template?: AddonTemplate;
  /** True if Git alone manages the add-on: Pulumi manages only its namespace and Secrets. @default false */
  fromGit?: true;
  /**
   * True if Argo CD or Flux must apply the add-on before the user's objects in Git, because it restores their data.
   * @default false
   */
  beforeApplications?: true;
  secrets: ExpectedSecret[];
  /** Names of the add-ons that must be applied first, sorted, without indirect dependencies. */
  after: string[];
  provides: string[];
  machine: MachineRequirement[];
  workloads: Workload[];
  /** @default none */
  warnings?: string[];
  /** Risks of the deployed add-on that the user must fix or accept in the stack file. @default none */
  decisions?: Decision[];
  /** True if backups of databases depend on the Barman that is built into CloudNativePG. @default false */
  usesBuiltInBarman?: true;
  /**
   * The entries of `warnings` that compare the plan with the deployed add-on. `render` prints them too.
   * @default none
   */
  keptWarnings?: string[];
  /** The results of `Addon.hazards`, with paths below `orrery:cluster`. @default none */
  hazards?: Problem[];
  /** Whether dependent add-ons wait until it is ready. */
  awaited: boolean;
  timeoutSeconds: number;
}

const defined = new WeakSet<object>();

export function deployments(...names: string[]): Workload[] {
  return names.map((name) => ({ kind: "Deployment", name }));
}

/** Creates a catalogue entry and infers the type of its settings. */
export function defineAddon<Settings extends z.ZodType>(
  addon: Omit<Addon<Settings>, "name">,
): Omit<Addon<Settings>, "name"> {
  defined.add(addon);
  return addon;
}

export function isAddon(value: unknown): value is Omit<Addon, "name"> {
  return typeof value === "object" && value !== null && defined.has(value);
}

/** Annotations of objects that Helm and Argo CD keep when their chart no longer contains them. */
export const keptAnnotations = {
  "helm.sh/resource-policy": "keep",
  "argocd.argoproj.io/sync-options": "Prune=false",
};

export type Versioned = Pick<Addon, "name" | "chart">;

/**
 * A function that selects a chart version. It exposes its rule, so that the rule can be frozen when a numbered set of
 * default versions is published.
 */
type VersionByRule = ((facts: ClusterFacts) => string) & { rule: VersionRule };

/**
 * Returns a function that selects a chart version by the cluster's Kubernetes or Cilium. Each key of `versions` is the
 * first minor version of that part which gets the chart version, in ascending order.
 */
export function chartVersionFor(
  part: "kubernetes" | "cilium",
  versions: Readonly<Record<string, string>>,
): VersionByRule {
  return chartVersionBy({ [part]: versions });
}

/**
 * Like `chartVersionFor`, for a rule with several inputs.
 * @param gatewayApiOf returns the cluster's Gateway API version, if the rule depends on it
 */
export function chartVersionBy(rule: VersionRule, gatewayApiOf?: (facts: ClusterFacts) => string): VersionByRule {
  const select = (facts: ClusterFacts): string =>
    applyRule(rule, (input) => {
      if (input === "gatewayApi") return gatewayApiOf?.(facts);
      return input === "downstreamKubernetes" ? facts.downstreamKubernetes : facts.release[input];
    });
  return Object.assign(select, { rule });
}

/** For add-ons without settings. */
export const noSettings = z.strictObject({});
