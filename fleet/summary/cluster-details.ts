/** Facts about a cluster for `status --json` that its outputs do not have. Pure functions. */
import { X509Certificate } from "node:crypto";
import { parse } from "yaml";
import type { AddressPlan, Deployed } from "../../facts/facts.ts";
import { vmIdRange } from "../../machines/proxmox/cluster-api.ts";
import { isSameRelease, waitingFor } from "../../stacks/checks/staging.ts";
import { planDownstreamAddresses } from "../../stacks/plan/network/downstream.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import type { ClusterSummary } from "./stack-summary.ts";

export interface Network {
  id: number;
  bridge: string;
  vlanId?: number;
  /** Address of the Kubernetes API. */
  vip: string;
  gateways: string[];
  /** Ranges are in CIDR notation, or `first-last`. */
  nodes: string[];
  pods: string[];
  services: string[];
  loadBalancers: string[];
  loopbacks: string[];
}

export interface ClusterDetails {
  /** The cluster as its stack file describes it. */
  planned: {
    purpose: string;
    release: { name: string; talos: string; kubernetes: string };
    nodes: { name: string; role: string; addresses: string[]; vmId?: number; cores?: number; memoryMiB?: number }[];
    network: Network;
    /** `vmIds` has the first and the last ID, for machines on Proxmox VE. */
    downstream: { name: string; network: Network; vmIds?: [number, number] }[];
  };
  /** Differences from the stack file in the release, nodes, add-ons and downstream clusters. */
  pending: string[];
  /** Only with `after`. `waiting` is the reason why a new release is not due yet. */
  soak?: { after: string; duration: string; waiting?: string };
  certificates: { name: string; expires: string }[];
}

export interface Running {
  summary?: ClusterSummary;
  release?: Deployed["release"];
  /** Release of the cluster in `after`. */
  predecessor?: Deployed["release"];
  kubeconfig?: unknown;
  talosconfig?: unknown;
}

export function clusterDetails(plan: ClusterPlan, running: Running, nowMs: number): ClusterDetails {
  const { facts, config } = plan;
  const { talos, kubernetes } = facts.release;
  const hasNewRelease = running.release !== undefined && !isSameRelease(running.release, facts.release);
  const { after, soak: duration } = config;
  const waiting =
    after && hasNewRelease ? waitingFor(after, duration, facts.release, running.predecessor, nowMs) : undefined;
  return {
    planned: {
      purpose: facts.purpose,
      release: { name: facts.releaseName, talos, kubernetes },
      nodes: facts.nodes.map(({ name, role, addresses, vm }) => ({
        ...{ name, role, addresses },
        ...(vm ? { vmId: vm.vmId, cores: vm.cores, memoryMiB: vm.memoryMiB } : {}),
      })),
      network: networkOf(facts.addresses),
      downstream: downstreamOf(plan),
    },
    pending: running.summary ? pendingChanges(plan, running.summary, hasNewRelease) : [],
    ...(after ? { soak: { after, duration, ...(waiting ? { waiting } : {}) } } : {}),
    certificates: certificatesOf(running),
  };
}

function networkOf(plan: AddressPlan): Network {
  const subnets = [...plan.nodeSubnets, ...(plan.otherSubnets ?? [])];
  return {
    ...{ id: plan.clusterId, bridge: plan.bridge, vlanId: plan.vlanId, vip: plan.vip },
    gateways: subnets.map(({ gateway }) => gateway),
    nodes: [...subnets.map(({ cidr }) => cidr), ...plan.globalSubnets],
    pods: plan.podSubnets,
    services: plan.serviceSubnets,
    loadBalancers: plan.loadBalancerRanges,
    loopbacks: plan.bgp ? plan.loopbackRanges : [],
  };
}

function downstreamOf({ config: { id, downstream } }: ClusterPlan): ClusterDetails["planned"]["downstream"] {
  if (!downstream) return [];
  return Object.entries(planDownstreamAddresses(downstream).plans).map(([name, plan]) => {
    const network = { ...networkOf(plan), nodes: [`${plan.nodeRange.first}-${plan.nodeRange.last}`] };
    const cluster = downstream.clusters[name];
    if (cluster?.infrastructure !== "proxmox") return { name, network };
    const { start, end } = vmIdRange(id, cluster.id);
    return { name, network, vmIds: [start, end] };
  });
}

function pendingChanges(plan: ClusterPlan, summary: ClusterSummary, hasNewRelease: boolean): string[] {
  const { release, nodes } = plan.facts;
  const versions = [
    ...changed("Talos", summary.release.talos, release.talos),
    ...changed("Kubernetes", summary.release.kubernetes, release.kubernetes),
  ];
  const addons = summary.addons.flatMap(({ name, version, delivery }) => {
    const next = plan.addons.find((addon) => addon.name === name);
    if (!next) return [];
    return [...changed(name, version, next.version), ...changed(`the delivery of ${name}`, delivery, next.delivery)];
  });
  const isOtherChange = hasNewRelease && versions.length === 0 && summary.release.cilium === release.cilium;
  return [
    ...(summary.upgradingTo ? ["finish the interrupted upgrade"] : []),
    ...versions,
    ...(isOtherChange ? [`apply the other settings of release ${plan.facts.releaseName}`] : []),
    ...addedAndRemoved("node", summary.nodes, nodes),
    ...addedAndRemoved("add-on", summary.addons, plan.addons),
    ...addons,
    ...addedAndRemoved("downstream cluster", summary.downstream, plan.downstream?.clusters ?? []),
  ];
}

function changed(what: string, before: string, after: string): string[] {
  return before === after ? [] : [`change ${what} from ${before} to ${after}`];
}

type Named = readonly { name: string }[];

function addedAndRemoved(kind: string, before: Named, after: Named): string[] {
  const only = (these: Named, others: Named) => these.filter(({ name }) => !others.some((each) => each.name === name));
  return [
    ...only(after, before).map(({ name }) => `add ${kind} ${name}`),
    ...only(before, after).map(({ name }) => `remove ${kind} ${name}`),
  ];
}

function certificatesOf({ kubeconfig, talosconfig }: Running): ClusterDetails["certificates"] {
  const [kube, talos] = [kubeconfig, talosconfig].map((text) => attempt(() => parse(String(text ?? ""))));
  const context = talos?.contexts?.[talos.context];
  const found = {
    kubeconfig: kube?.users?.[0]?.user?.["client-certificate-data"],
    talosconfig: context?.crt,
    "Kubernetes CA": kube?.clusters?.[0]?.cluster?.["certificate-authority-data"],
    "Talos CA": context?.ca,
  };
  return Object.entries(found).flatMap(([name, base64]) => {
    const expires = attempt(() => new Date(new X509Certificate(Buffer.from(base64, "base64")).validTo).toISOString());
    return expires ? [{ name, expires }] : [];
  });
}

/** Discards the error, because that of a parser can quote a key. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
