/** Reads from the state of a stack what is deployed. Pure functions. */

import { nodesIn } from "../../../components/talos-cluster/deployed-cluster.ts";
import { settingsIn } from "../../model/api-settings.ts";
import { deployedCanaries } from "../../model/canaries.ts";
import { endpointIn, withEndpoint } from "../../model/endpoint.ts";
import type { Deployed, DeployedNode, KubernetesObject, NodePlan } from "../../model/facts.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { isOfCluster } from "../../model/urn.ts";
import { newestVmRecords, type VmRecords } from "../../model/vm-record.ts";
import { validCredentials } from "../../operations/certificates/valid-credentials.ts";
import { repairedKey, revertsKey } from "../../operations/nodes/bootstrap-request.ts";
import { publicPassword } from "../../operations/snapshots/identity.ts";
import { clusterOutputsIn } from "./cluster-outputs.ts";
import { deployedAddons } from "./deployed-addons.ts";
import { readingOfFeatures } from "./reading.ts";

/** Returns whether a state contains only the stack itself, its providers, and the `Cluster` of a refused run. */
export function isEmpty(state: StoredResources): boolean {
  return [...state].every(({ type }) => isOfFamily(type, "pulumi") || type === types.cluster);
}

/** Returns the `create` script of each local command in a state, by resource name. */
export function scriptsIn(state: StoredResources): Record<string, string> {
  const commands = state.ofType(types.localCommand);
  return Object.fromEntries(commands.map(({ name, outputs }) => [name, String(outputs.create)]));
}

/** The parts of a state that describe its cluster. */
interface Records {
  state: StoredResources;
  /** Resources of the `TalosCluster`. */
  own: StoredResources;
  /** Outputs of the stack. They only change with a successful `up`. */
  stack: Record<string, unknown>;
  /** Outputs of the `TalosCluster`, which a failed `up` can also have changed. */
  cluster: Record<string, unknown> | undefined;
  /** Outputs of the resource with the cluster's Talos secrets. */
  keys: Record<string, unknown> | undefined;
}

export function deployedIn(state: StoredResources): Deployed {
  const own = state.where(isOfCluster);
  const [cluster, keys] = [own.outputsOf(types.talosCluster), own.outputsOf(types.secrets)];
  const records: Records = { state, own, stack: clusterOutputsIn(state), cluster, keys };
  const nodes = recordedNodes(records);
  const bootstrap = recordedBootstrap(records);
  // A cluster only counts as running its versions once it is bootstrapped, or a node has a configuration.
  const hasRelease = bootstrap.isBootstrapped ?? [...nodes.values()].some(({ address }) => address !== undefined);
  const unrecorded = Object.keys(cluster?.nodes ?? {}).filter((name) => !nodes.has(name));
  const ofFeatures: Partial<Deployed> = Object.assign(
    {},
    ...readingOfFeatures().map(({ deployed }) => deployed?.(state, records.stack)),
  );
  const optional: Partial<Deployed> = {
    ...ofFeatures,
    firstTalos: (keys?.talosVersion as string | undefined) ?? ofFeatures.firstTalos,
    unrecordedNodes: unrecorded.length > 0 ? unrecorded : undefined,
    ...bootstrap,
    ...recordedRelease(records, hasRelease),
    ...recordedAccess(records),
    vmRecords: recordedVms(records),
    ...deployedAddons(state, records.stack, ofFeatures.downstream),
    ciliumObjects: ciliumObjectsIn(state),
    outputs: "nodes" in records.stack ? () => records.stack : undefined,
  };
  return {
    ...Object.fromEntries(Object.entries(optional).filter(([, value]) => value !== undefined)),
    nodes,
    clusterNames: [...new Set(own.ofType(types.talosCluster).map(({ name }) => name))],
    hasSecrets: keys !== undefined,
    resources: state,
    urns: state.urns,
  };
}

type ListedNode = Pick<NodePlan, "name" | "role"> & { vmId?: number; host?: string; offline?: true };

/** The resources decide which nodes exist. The outputs of the stack, and then those of the cluster, add details. */
function recordedNodes({ own, stack, cluster }: Records): Map<string, DeployedNode> {
  const nodes = nodesIn(own);
  for (const listed of (stack.nodes ?? []) as ListedNode[]) {
    const node = nodes.get(listed.name);
    if (node) nodes.set(listed.name, withListed(node, listed));
  }
  for (const [name, record] of Object.entries((cluster?.nodes ?? {}) as Record<string, DeployedNode>)) {
    const node = nodes.get(name);
    if (node) nodes.set(name, { ...node, ...record });
  }
  return nodes;
}

function withListed(node: DeployedNode, { role, vmId, host, offline }: ListedNode): DeployedNode {
  const moved = host && node.host && host !== node.host ? { plannedHost: host } : {};
  const dropped = vmId && host && node.vmId === undefined ? { formerVm: { vmId, host } } : {};
  return { ...node, role, isMetal: vmId === undefined, ...moved, ...dropped, ...(offline && { wasOffline: offline }) };
}

function recordedVms({ state }: Records): VmRecords | undefined {
  const holders = [...state.ofType(types.talosCluster), ...state.ofType(types.deletionGuard)];
  return newestVmRecords(holders.map(({ outputs }) => outputs.vmRecords as VmRecords | undefined));
}

/**
 * Returns the progress of the bootstrap, how many interrupted upgrades the user has reverted, and when an
 * `up` last began to repair nodes. Most of this is stored in Pulumi command resources.
 */
function recordedBootstrap({ own, stack, cluster }: Records): Partial<Deployed> {
  const commands = own.ofType(types.localCommand).filter(({ outputs }) => !settingsIn(outputs));
  const variable = (key: string): string | undefined =>
    commands.map(({ outputs }) => (outputs.environment as Record<string, string> | undefined)?.[key]).find(Boolean);
  return {
    isBootstrapped: commands.some(({ name }) => !/-(repairs|upgrade)$/.test(name)) || undefined,
    isRebuilt: (Array.isArray(stack.addons) && !stack.release) || undefined,
    isCiliumFirst: cluster?.isCiliumFirst as true | undefined,
    reverts: Number(variable(revertsKey) ?? 0) || undefined,
    lastRepair: variable(repairedKey),
  };
}

/** The versions (a release of `Pulumi.shared.yaml`) that the last `up` has begun to deploy. */
type StartedRelease = NonNullable<Deployed["release"]> & { schematic?: string };

/** Returns the release that the nodes run, and the progress of an upgrade. */
function recordedRelease({ stack, cluster }: Records, hasRelease: boolean): Partial<Deployed> {
  const started = cluster?.release as StartedRelease | undefined;
  const release = hasRelease ? ((stack.release as Deployed["release"]) ?? started) : undefined;
  const canaries = deployedCanaries(cluster?.canaries as Deployed["canaries"], stack.canaries as Deployed["canaries"]);
  // If the upgrade of the canaries (the nodes that go first) is unfinished, count the cluster as upgrading, because a
  // node might run another Talos image than its configuration names.
  const unsettled = canaries?.isUnfinished && release && { talos: release.talos, kubernetes: release.kubernetes };
  return {
    release,
    upgradingTo: unfinishedUpgrade(release, started) ?? unsettled,
    canaries,
    isReleasePaused: stack.releasePaused === true || undefined,
    upgradeTimes: stack.upgradeTimes as Deployed["upgradeTimes"],
  };
}

function unfinishedUpgrade(release: Deployed["release"], started?: StartedRelease): Deployed["upgradingTo"] {
  if (!started || !release) return undefined;
  const { talos, kubernetes, schematic } = started;
  const hasOtherImage = schematic !== undefined && schematic !== (release.published?.schematic ?? schematic);
  const isUpgrading = talos !== release.talos || kubernetes !== release.kubernetes || hasOtherImage;
  return isUpgrading ? { talos, kubernetes, ...(schematic ? { schematic } : {}) } : undefined;
}

/** Returns the endpoint and the credentials. */
function recordedAccess({ own, stack, cluster, keys }: Records): Partial<Deployed> {
  const access = own.outputsOf(types.kubeconfig);
  const talosconfig = cluster?.talosconfig;
  // A failed first `up` leaves no stack output, so use the kubeconfig's endpoint. Pods might already have service
  // account tokens with that endpoint as their issuer.
  const endpoint = typeof stack.endpoint === "string" ? stack.endpoint : endpointIn(String(access?.kubeconfigRaw));
  const storedKubeconfig = (): string =>
    withEndpoint(String(access?.kubeconfigRaw), cluster?.tokenIssuer ? endpoint : undefined);
  return {
    endpoint,
    tokenIssuer: cluster?.tokenIssuer as string | undefined,
    talosconfig: typeof talosconfig === "string" ? () => validCredentials(talosconfig, "talos", keys) : undefined,
    kubeconfig: access && (() => validCredentials(storedKubeconfig(), "kubernetes", keys)),
    hasPublicSnapshots: stack.snapshotPassword === publicPassword || undefined,
  };
}

function ciliumObjectsIn(state: StoredResources): KubernetesObject[] | undefined {
  const platform = state.within(types.platformAddons);
  const release = platform.ofType(types.helmRelease).find(({ outputs }) => outputs.name === "cilium");
  if (!release) return undefined;
  return [...platform].flatMap(({ name, outputs }) => {
    const { apiVersion, kind, metadata } = outputs as Partial<KubernetesObject>;
    const isOwn = name === `${release.name}-${kind?.toLowerCase()}-${metadata?.name}`;
    // Skip objects from the user's `manifests`, which are deleted when that key is removed.
    return isOwn && apiVersion?.startsWith("cilium.io/") && kind && metadata
      ? [{ apiVersion, kind, metadata: { name: metadata.name } }]
      : [];
  });
}
