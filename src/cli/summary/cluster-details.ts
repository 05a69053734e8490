/** Facts about a cluster for `status --json` that its outputs do not have. Pure functions. */
import { X509Certificate } from "node:crypto";
import { parse } from "yaml";
import type { AddressPlan, Deployed } from "../../model/facts.ts";
import type { StoredCluster } from "../../operations/observed/stored-state.ts";
import { waitingCharts } from "../../program/charts/staged-charts.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { isSameRelease } from "../../program/staging/release-record.ts";
import { waitingFor } from "../../program/staging/soak-time.ts";
import { textOfFeatures } from "./feature-text.ts";
import { pendingChanges } from "./pending-changes.ts";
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
  /** Differences from the stack file in the release, nodes and their sizes, add-ons and downstream clusters. */
  pending: string[];
  /** Only with `after`. `waiting` is the reason why a new release or chart is not due yet. */
  soak?: { after: string; duration: string; waiting?: string };
  certificates: { name: string; expires: string }[];
}

interface Running {
  summary?: ClusterSummary;
  stored?: StoredCluster;
  release?: Deployed["release"];
  /** Release of the cluster in `after`. */
  predecessor?: Deployed["release"];
  deployed?: Deployed;
  /** State of the cluster in `after`. */
  earlier?: Deployed;
  kubeconfig?: unknown;
  talosconfig?: unknown;
}

export function clusterDetails(plan: ClusterPlan, running: Running, nowMs: number): ClusterDetails {
  const { facts, config } = plan;
  const { talos, kubernetes } = facts.release;
  const hasNewRelease = running.release !== undefined && !isSameRelease(running.release, facts.release);
  const { after, soak: duration } = config;
  const charts =
    running.deployed && running.earlier ? waitingCharts(plan, running.deployed, running.earlier, nowMs) : [];
  const ofRelease =
    after && hasNewRelease ? waitingFor(after, duration, facts.release, running.predecessor, nowMs) : undefined;
  const [waiting] = ofRelease
    ? [ofRelease]
    : charts.flatMap(({ change, reason }) => (reason ? `${change}: ${reason}` : []));
  return {
    planned: {
      purpose: facts.purpose,
      release: { name: facts.releaseName, talos, kubernetes },
      nodes: facts.nodes.map(({ name, role, addresses, vm }) => ({
        ...{ name, role, addresses },
        ...(vm ? { vmId: vm.vmId, cores: vm.cores, memoryMiB: vm.memoryMiB } : {}),
      })),
      network: networkOf(facts.addresses),
      downstream: managedClustersOf(plan),
    },
    pending: running.summary ? pendingChanges(plan, running.summary, running) : [],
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

function managedClustersOf(plan: ClusterPlan): ClusterDetails["planned"]["downstream"] {
  return textOfFeatures()
    .flatMap((part) => part.plannedClusters?.(plan) ?? [])
    .map(({ name, addresses, nodeRange: { first, last }, vmIds }) => ({
      name,
      network: { ...networkOf(addresses), nodes: [`${first}-${last}`] },
      ...(vmIds && { vmIds }),
    }));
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

/** Returns undefined if parsing fails. The error is dropped, because it can quote a private key. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
