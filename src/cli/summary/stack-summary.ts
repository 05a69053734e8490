/** Builds the summary that commands print for a stack, from its outputs and the live state of its nodes. */

import { existsSync } from "node:fs";
import { z } from "zod";
import type { Versions } from "../../model/facts.ts";
import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import type { BackupStatus, DataStatus, PauseCause } from "../../model/reported-status.ts";
import type { SharedAnswers } from "../../operations/clients/shared-answers.ts";
import type { EtcdSummary } from "../../operations/etcd/summary.ts";
import { factsOfState, type NodeState, readNodeStates } from "../../operations/health/node-states.ts";
import { readDownstreamMachines, stateOf } from "../../operations/managed/machine-states.ts";
import type { Machine } from "../../operations/managed/machines.ts";
import type { PlatformHealth, Progress } from "../../operations/observed/platform/types.ts";
import type { Remaining } from "../../operations/pending-settings/finding.ts";
import { sharedStack } from "../../program/names.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import type { StackOutputs } from "../engine/engine.ts";
import type { Folders } from "../project/folders.ts";

const node = z.object({
  name: z.string(),
  role: z.string(),
  host: z.string().optional(),
  vmId: z.number().optional(),
  addresses: z.array(z.string()).default([]),
  offline: z.boolean().optional(),
});

const clusterOutputs = z.object({
  purpose: z.string().default(""),
  owner: z.string().default(""),
  contacts: z.array(z.string()).default([]),
  endpoint: z.string(),
  // Other settings, such as extensions, also distinguish releases.
  release: z.looseObject({
    name: z.string(),
    talos: z.string(),
    kubernetes: z.string(),
    cilium: z.string().optional(),
    since: z.string().optional(),
  }),
  nodes: z.array(node),
  addons: z.array(z.object({ name: z.string(), version: z.string(), delivery: z.string() })).default([]),
  downstream: z.object({ clusters: z.array(z.string()) }).default({ clusters: [] }),
});

export interface ClusterSummary extends Omit<z.output<typeof clusterOutputs>, "nodes" | "downstream"> {
  kind: "cluster";
  upgradingTo?: Versions;
  /** Only from `status`, while an upgrade pauses: the new version, its nodes, and those that are still to come. */
  canaries?: { talos: string; nodes: string[]; remaining: string[] };
  /** Only from `status`, for a cluster with the add-on talos-backup. */
  backup?: BackupStatus;
  /** Only from `status`. */
  data?: DataStatus;
  /** Only from `status`, if a member answers. */
  etcd?: EtcdSummary;
  /** Observed health of the add-ons; only from `up` and `status`. `addons` lists those that the last `up` requested. */
  platform?: PlatformHealth;
  /** Settings that are deployed, but not in effect; only from `up` and `status`. Absent if there are none. */
  remaining?: Remaining[];
  downstream: {
    name: string;
    /** State of the machines: `3 of 3 machines ready`. */
    state: string;
    /** Absent if the management cluster does not answer. `kept` counts those whose deletion waits for their volumes. */
    machines?: { ready: number; total: number; kept?: number };
    /** Absent if the management cluster does not answer. */
    addons?: ({ name: string } & Progress)[] | undefined;
    /** Only from `status`, like all that follows. */
    nodes?: { name: string; state: NodeState; versions?: Partial<Versions> }[];
    etcd?: EtcdSummary;
    /** Only if the management cluster has a bucket. */
    backup?: BackupStatus;
    /** Only if the command names the cluster, or its data has or lacks backups. */
    data?: DataStatus;
    /** Why Cluster API is paused. @default it is not */
    paused?: PauseCause;
    platform?: PlatformHealth;
    problems?: string[];
  }[];
  nodes: (z.output<typeof node> & {
    state: NodeState;
    /** Only from `status`: the versions that the node runs, as far as they are known. */
    versions?: Partial<Versions>;
  })[];
  kubeconfig: KubeconfigPath;
  talosconfig: string;
}

const sharedOutputs = z.object({
  releases: z.record(z.string(), z.object({ talos: z.string(), kubernetes: z.string() })),
  images: z.record(z.string(), z.object({ fileIds: z.record(z.string(), z.string()) })).default({}),
  sdn: z.object({ zone: z.string(), mtu: z.number() }).optional(),
});

export interface SharedSummary extends z.output<typeof sharedOutputs> {
  kind: "shared";
}

/**
 * Creates the summary from the outputs of a cluster stack.
 * @param states state of each node by name; undefined if the cluster did not answer
 * @returns undefined for a stack that was never deployed
 */
export function clusterSummary(
  outputs: Record<string, unknown>,
  states: Map<string, NodeState> | undefined,
  files: { kubeconfig: KubeconfigPath; talosconfig: string },
  downstreamMachines?: Map<string, Machine[]>,
): ClusterSummary | undefined {
  const read = clusterOutputs.safeParse(outputs);
  if (!read.success) return undefined;
  const nodes = read.data.nodes.map((entry): ClusterSummary["nodes"][number] => {
    const state = states ? (states.get(entry.name) ?? "not joined") : "unknown";
    if (!entry.offline) return { ...entry, state };
    return { ...entry, state: factsOfState(state).isReady ? "offline, but running" : "offline" };
  });
  const downstream = read.data.downstream.clusters.map((name) => {
    const machines = downstreamMachines?.get(name);
    if (!machines) return { name, state: "unknown" };
    const ready = machines.filter((machine) => machine.ready).length;
    const kept = machines.filter(({ isKept }) => isKept).length;
    return { name, state: stateOf(machines), machines: { ready, total: machines.length, ...(kept > 0 && { kept }) } };
  });
  return { kind: "cluster", ...read.data, nodes, downstream, ...files };
}

export function sharedSummary(outputs: Record<string, unknown>): SharedSummary | undefined {
  const read = sharedOutputs.safeParse(outputs);
  return read.success ? { kind: "shared", ...read.data } : undefined;
}

/**
 * Returns the summary of a stack; undefined if it was never deployed.
 * @param answers keeps the list of nodes for later checks. @default it is not kept
 */
export async function summaryOf(
  folders: Folders,
  stack: string,
  outputs: StackOutputs,
  answers?: SharedAnswers,
): Promise<ClusterSummary | SharedSummary | undefined> {
  if (stack === sharedStack) return sharedSummary(outputs);
  const files = clusterFiles(folders, stack);
  if (!existsSync(files.kubeconfig)) return clusterSummary(outputs, undefined, files);
  const { clusters: downstream = [] } = (outputs.downstream ?? {}) as { clusters?: string[] };
  const [states, downstreamMachines] = await Promise.all([
    readNodeStates(files.kubeconfig, answers),
    downstream.length > 0 ? readDownstreamMachines(files.kubeconfig, downstream) : undefined,
  ]);
  return clusterSummary(outputs, states, files, downstreamMachines);
}

/** Returns whether Kubernetes has answered. */
export function isAvailable({ nodes }: ClusterSummary): boolean {
  return nodes.some(({ state, offline }) => !offline && state !== "unknown");
}
