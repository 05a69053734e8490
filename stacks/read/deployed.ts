import { releaseIn } from "../../catalogue/delivery/release-inputs.ts";
import { deployedNamespaces } from "../../catalogue/plan/addon-namespaces.ts";
import { deployedDownstream } from "../../components/downstream-clusters/deployed.ts";
import { isOfCluster, nodesIn, resourcesIn } from "../../components/talos-cluster/deployed-cluster.ts";
import { deployedCanaries } from "../../facts/canaries.ts";
import { endpointIn, withEndpoint } from "../../facts/endpoint.ts";
import type { Deployed, DeployedNode, KubernetesObject, NodePlan } from "../../facts/facts.ts";
import { isOfFamily, types } from "../../facts/resource-types.ts";
import { isPartOf, nameOf } from "../../facts/urn.ts";
import { deployedAccess } from "../../machines/proxmox/cluster-api-access.compat.ts";
import { earlierKeysIn } from "../../operations/backup/earlier-keys.ts";
import { publicPassword } from "../../operations/backup/identity.ts";
import type { State } from "../../operations/hooks/read-state.ts";
import { repairedKey, revertsKey } from "../../operations/nodes/bootstrap-request.ts";
import { validCredentials } from "../../operations/rotation/valid-credentials.ts";
import { clusterOutputsIn } from "./cluster-outputs.ts";

export type { State };

/** Returns whether a state contains only the stack itself, its providers, and the `Cluster` of a refused run. */
export function isEmpty(state: State): boolean {
  return Object.values(state).every(({ type }) => isOfFamily(type, "pulumi") || type === types.cluster);
}

export function scriptsIn(state: State): Record<string, string> {
  const commands = Object.entries(state).filter(([, { type }]) => type === types.localCommand);
  return Object.fromEntries(commands.map(([urn, { outputs }]) => [nameOf(urn), String(outputs.create)]));
}

export function deployedIn(state: State): Deployed {
  const all = resourcesIn(state);
  const own = all.filter(isOfCluster);
  const ofType = (wanted: string) => own.filter(({ type }) => type === wanted);
  const lastOutputs = (type: string) => ofType(type).at(-1)?.outputs;
  const stack = clusterOutputsIn(state);
  const cluster = lastOutputs(types.talosCluster);
  const keys = lastOutputs(types.secrets);
  const commands = ofType(types.localCommand).map(({ outputs }) => outputs);
  const variable = (key: string) =>
    commands.map(({ environment }) => (environment as Record<string, string> | undefined)?.[key]).find(Boolean);
  const bootstrap = ofType(types.localCommand).find(({ name }) => !name.endsWith("-repairs"));
  const access = lastOutputs(types.kubeconfig);

  const nodes = nodesIn(own);
  const planned = (stack.nodes ?? []) as (Pick<NodePlan, "name" | "role"> & {
    vmId?: number;
    host?: string;
    offline?: true;
  })[];
  for (const { name, role, vmId, host, offline } of planned) {
    const node = nodes.get(name);
    const moved = host && node?.host && host !== node.host ? { plannedHost: host } : {};
    const dropped = vmId && host && node?.vmId === undefined ? { formerVm: { vmId, host } } : {};
    if (node)
      nodes.set(name, {
        ...node,
        role,
        isMetal: vmId === undefined,
        ...moved,
        ...dropped,
        ...(offline && { wasOffline: offline }),
      });
  }

  for (const [name, record] of Object.entries((cluster?.nodes ?? {}) as Record<string, DeployedNode>)) {
    const node = nodes.get(name);
    if (node) nodes.set(name, { ...node, ...record });
  }

  const { release: started, talosconfig } = (cluster ?? {}) as {
    release?: NonNullable<Deployed["release"]> & { schematic?: string };
    talosconfig?: unknown;
  };
  // Nodes without a configuration do not run a release yet. The outputs of the stack only change with a successful `up`.
  const hasRelease = bootstrap !== undefined || [...nodes.values()].some(({ address }) => address !== undefined);
  const release = hasRelease ? ((stack.release as Deployed["release"]) ?? started) : undefined;
  const { schematic } = started ?? {};
  const isUpgrading =
    started?.talos !== release?.talos ||
    started?.kubernetes !== release?.kubernetes ||
    (schematic !== undefined && schematic !== (release?.published?.schematic ?? schematic));
  const canaries = deployedCanaries(cluster?.canaries as Deployed["canaries"], stack.canaries as Deployed["canaries"]);
  // As after a reverted upgrade, nodes can run another system than their configurations name.
  const unsettled = canaries?.isUnfinished && release && { talos: release.talos, kubernetes: release.kubernetes };
  const downstream = deployedDownstream(all.map(({ outputs }) => outputs));
  const platform = all.filter(({ urn }) => isPartOf(urn, types.platformAddons)).map(({ outputs }) => outputs);
  const charts = platform.map(releaseIn);
  const reverts = Number(variable(revertsKey) ?? 0);
  // Pods can have tokens although the first `up` has failed.
  const endpoint = typeof stack.endpoint === "string" ? stack.endpoint : endpointIn(String(access?.kubeconfigRaw));
  const storedKubeconfig = (): string =>
    withEndpoint(String(access?.kubeconfigRaw), cluster?.tokenIssuer ? endpoint : undefined);
  const optional: Partial<Deployed> = {
    firstTalos: (keys?.talosVersion as string | undefined) ?? earlierKeysIn(all)?.firstTalos,
    isBootstrapped: bootstrap && true,
    isRebuilt: (Array.isArray(stack.addons) && !stack.release) || undefined,
    isCiliumFirst: cluster?.isCiliumFirst as true | undefined,
    hasPublicSnapshots: stack.snapshotPassword === publicPassword || undefined,
    hasOtherCni: (Array.isArray(stack.addons) && !stack.addons.some(({ name }) => name === "cilium")) || undefined,
    cniAddon: Array.isArray(stack.addons) ? stack.addons.find(({ isCni }) => isCni)?.name : undefined,
    ciliumObjects: ciliumObjectsIn(state),
    reverts: reverts || undefined,
    lastRepair: variable(repairedKey),
    release,
    endpoint,
    tokenIssuer: cluster?.tokenIssuer as string | undefined,
    downstream: downstream.size > 0 ? downstream : undefined,
    downstreamAccess: deployedAccess(all.map(({ outputs }) => outputs)),
    upgradingTo:
      started && release && isUpgrading
        ? { talos: started.talos, kubernetes: started.kubernetes, ...(schematic ? { schematic } : {}) }
        : unsettled,
    canaries,
    isReleasePaused: stack.releasePaused === true || undefined,
    upgradeTimes: stack.upgradeTimes as Deployed["upgradeTimes"],
    chartOf: charts.length > 0 ? (addon) => chartIn(charts, addon) : undefined,
    resources: all.length > 0 ? () => all : undefined,
    outputs: "nodes" in stack ? () => stack : undefined,
    namespaceOf: platform.length > 0 ? (addon) => deployedNamespaces(platform).get(addon) : undefined,
    talosconfig: typeof talosconfig === "string" ? () => validCredentials(talosconfig, "talos", keys) : undefined,
    kubeconfig: access && (() => validCredentials(storedKubeconfig(), "kubernetes", keys)),
  };
  const clusterNames = [...new Set(ofType(types.talosCluster).map(({ name }) => name))];
  const known = Object.entries(optional).filter(([, value]) => value !== undefined);
  return {
    ...Object.fromEntries(known),
    nodes,
    clusterNames,
    hasSecrets: keys !== undefined,
    urns: Object.keys(state),
  };
}

/** An import that could not read a release has stored it with empty values. They are unknown, and not absent. */
function chartIn(charts: ReturnType<typeof releaseIn>[], addon: string): ReturnType<typeof releaseIn> | undefined {
  const chart = charts.find((each) => each.name === addon && each.values);
  return chart && Object.keys(chart.values ?? {}).length === 0 ? { ...chart, values: undefined } : chart;
}

function ciliumObjectsIn(state: State): KubernetesObject[] | undefined {
  const platform = Object.entries(state).filter(([urn]) => isPartOf(urn, types.platformAddons));
  const [release] =
    platform.find(([, { type, outputs }]) => type === types.helmRelease && outputs.name === "cilium") ?? [];
  if (release === undefined) return undefined;
  return platform.flatMap(([urn, { outputs }]) => {
    const { apiVersion, kind, metadata } = outputs as Partial<KubernetesObject>;
    const isOwn = nameOf(urn) === `${nameOf(release)}-${kind?.toLowerCase()}-${metadata?.name}`;
    // Other objects are from `manifests`, and are deleted with that key.
    return isOwn && apiVersion?.startsWith("cilium.io/") && kind && metadata
      ? [{ apiVersion, kind, metadata: { name: metadata.name } }]
      : [];
  });
}
