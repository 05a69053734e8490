/** Documents of `status --json`, created from plans without an engine. */

import { clusterDetails } from "../../src/cli/summary/cluster-details.ts";
import type { DataCenter } from "../../src/cli/summary/data-center.ts";
import { emptyOutcome, type StackOutcome } from "../../src/cli/summary/outcome.ts";
import { type ClusterSummary, clusterSummary } from "../../src/cli/summary/stack-summary.ts";
import { readStackFiles, type StackFiles } from "../../src/config/load.ts";
import { type ClusterPlan, planCluster } from "../../src/program/plan/plan.ts";
import { fleet } from "./fleet.ts";
import { testCluster } from "./site.ts";

export const now = Date.parse("2026-12-01T09:30:00Z");
export const daysFromNow = (days: number) => new Date(now + days * 86_400_000).toISOString();

export interface Status {
  lab: boolean;
  stacks: StackOutcome[];
}

const sites = ["berlin", "lisbon", "oslo", "prague", "vienna", "warsaw", "zurich", "dublin", "madrid"];

/** Returns the stack files of the example with `luna` alone, with all three clusters, or with up to 27 more. */
export function filesOf(size: number): StackFiles {
  const files = readStackFiles(fleet);
  const names = ["luna", "sol", "terra"].slice(0, size);
  const clusters = Object.fromEntries(Object.entries(files.clusters).filter(([name]) => names.includes(name)));
  for (let index = 0; index < size - 3; index++) {
    const purpose = ["shop", "batch", "observability"][index % 3];
    const name = `${sites[Math.floor(index / 3)]}-${purpose}`;
    const nodes = {
      controlPlanes: { count: index % 9 === 4 ? 1 : 3 },
      workers: { wk: { count: 2 + ((index * 5) % 11) } },
    };
    const addons = { coredns: true, "kubelet-csr-approver": true, "cert-manager": true, "external-secrets": true };
    clusters[name] = testCluster({ id: 110 + index, purpose, network: { mode: "vlan" }, addons, ...nodes }, name);
  }
  return { ...files, clusters };
}

/** Returns the summary of a cluster that runs as planned. */
export function summaryOf({ facts, addons, downstream }: ClusterPlan, days = 12): ClusterSummary {
  const names = downstream?.clusters.map(({ name }) => name) ?? [];
  const outputs = {
    ...facts,
    endpoint: facts.addresses.endpoint,
    release: { ...facts.release, name: facts.releaseName, since: daysFromNow(-days) },
    nodes: facts.nodes.map((node) => ({ ...node, ...node.vm })),
    addons,
    downstream: { clusters: names },
  };
  const states = new Map(facts.nodes.map(({ name }) => [name, "ready"]));
  const machines = new Map(names.map((name) => [name, Array(3).fill({ ready: true })]));
  return clusterSummary(outputs, states, { kubeconfig: "k", talosconfig: "t" }, machines) as ClusterSummary;
}

const known = new Map<number, string>();

/** Returns a healthy fleet, which the caller can change. */
export function statusOf(size: number): Status {
  if (!known.has(size)) known.set(size, JSON.stringify({ lab: false, stacks: stacksOf(filesOf(size)) }));
  return JSON.parse(known.get(size) ?? "");
}

function stacksOf(files: StackFiles): StackOutcome[] {
  const clusters = Object.keys(files.clusters).map((stack, index): StackOutcome => {
    const plan = planCluster(stack, files);
    const summary = summaryOf(plan, 2 + ((index * 17) % 40));
    const certificates = [
      ...["kubeconfig", "talosconfig"].map((name) => ({ name, expires: daysFromNow(340 - ((index * 37) % 250)) })),
      ...["Kubernetes CA", "Talos CA"].map((name) => ({ name, expires: daysFromNow(3500) })),
    ];
    const details = { ...clusterDetails(plan, { summary }, now), certificates };
    return { ...emptyOutcome(stack), result: "shown", summary, details };
  });
  const capacity = clusters.length > 3 ? { threads: 256, memoryMiB: 1024 ** 2 } : { threads: 32, memoryMiB: 65_536 };
  const dataCenter: DataCenter = {
    hosts: Object.keys(files.shared.proxmox.hosts).map((name) => ({
      name,
      state: "online",
      addresses: [],
      ...capacity,
    })),
    guests: [],
  };
  return [{ ...emptyOutcome("shared"), result: "shown", dataCenter }, ...clusters];
}

/** Returns a cluster of a document, for changes. */
export function clusterIn({ stacks }: Status, name: string) {
  return stacks.find(({ stack }) => stack === name) as Required<StackOutcome> & { summary: ClusterSummary };
}
