/** Reads what the nodes of a cluster run, and derives what an upgrade still has to do. */

import { compareVersions, minorOf } from "../../config/compatibility.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Canaries } from "../../facts/canaries.ts";
import type { Versions } from "../../facts/facts.ts";
import { waitUntil } from "../../machines/wait.ts";
import type { OperationOptions, Tools } from "../clients/cluster-tools.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import { mainDocumentOf } from "../configuration/configuration-diff.ts";
import { controlPlanesOf, type GateNode } from "../health/health.ts";
import { reporting } from "../health/progress.ts";
import { holderLast, vipHolder } from "../health/vip.ts";
import { type RunningVersions, runsSystem, versionsIn } from "./node-versions.ts";
import { type UpgradeStep, upgradeOrder } from "./upgrade-order.ts";

export interface UpgradeNode {
  node: GateNode;
  running: RunningVersions;
  next: RunningVersions;
  /**
   * Whether it can get the previous minor version of Talos: a worker, while all configurations are still for that one.
   * Source: github.com/siderolabs/talos, v1.14.1: pkg/machinery/compatibility (`MaximumHostDowngradeVersion`).
   */
  canReturn: boolean;
  /** Its state in Kubernetes, including a system that an earlier run has written. @default unknown */
  seen?: KubernetesNode;
}

export interface Survey {
  /** Versions of the release. */
  to: Versions;
  /** Nodes that answer. */
  nodes: UpgradeNode[];
  /** One for each node that does not. */
  problems: string[];
  /** Nodes that need another system, grouped by those that reboot together, in their order. */
  waves: UpgradeNode[][];
  /** Kubernetes versions of nodes that differ from the release: newer ones if an upgrade was reverted. */
  otherKubernetes: string[];
  endpoint: string;
}

export interface SurveyOptions extends Pick<OperationOptions, "cluster" | "machineConfiguration" | "progress"> {
  release: { kubernetes: string };
  /** Nodes that get the Talos system of another release. @default none */
  canaries?: Canaries;
  /** Whether an earlier run had canaries. @default false */
  hadCanaries?: boolean;
  isNew: (node: string) => boolean;
  /** Names of the nodes, grouped by those that are upgraded together. */
  waves: readonly (readonly string[])[];
}

export function existingNodes({ cluster, isNew }: SurveyOptions): GateNode[] {
  return cluster.nodes.filter(({ name }) => !isNew(name));
}

/** @param patienceSeconds timeout for a node to respond: an interrupted run can have left it rebooting */
export async function survey(options: SurveyOptions, tools: Tools, patienceSeconds: number): Promise<Survey> {
  const { cluster, release, machineConfiguration, progress, hadCanaries = false } = options;
  const existing = existingNodes(options);
  const controlPlanes = controlPlanesOf(existing);
  const configuration = controlPlanes[0] ? await machineConfiguration(controlPlanes[0].name) : "";
  const endpoint = String(valueAt(mainDocumentOf(configuration), ["cluster", "controlPlane", "endpoint"]) ?? "");
  const read = async (node: GateNode) => {
    let running: RunningVersions | undefined;
    const poll = reporting(`waiting for ${node.name}`, patienceSeconds > 0 ? progress : undefined, async () => {
      running = await versionsOf(node, tools);
      return [];
    });
    const reasons = await waitUntil(poll, patienceSeconds);
    return {
      node,
      running,
      reasons,
      next: { ...versionsIn(await machineConfiguration(node.name)), talos: talosOf(node, options) },
    };
  };
  const answers = await Promise.all(existing.map(read));
  // Only nodes that answer are queried, and only those from Talos 1.13 on can have a system for their next boot.
  const answering = answers.flatMap(({ node, running, next }) =>
    running ? [{ node, running, next, canReturn: hadCanaries && node.role === "worker" }] : [],
  );
  const [holder, seen] = await Promise.all([
    vipHolder(controlPlanesOf(answering.map(({ node }) => node)), endpoint, tools.talosctl),
    answering.some(writesWhileRunning) ? readNodes(tools) : [],
  ]);
  const nodes = answering.map((each) => ({ ...each, seen: seen.find(({ name }) => name === each.node.name) }));
  const outdated = nodes.filter(
    ({ running, next, seen }) => !runsSystem(running, next.talos, next) || seen?.pending?.system,
  );
  const waveOf = (names: readonly string[]) => outdated.filter(({ node }) => names.includes(node.name));
  const first = holderLast(controlPlanes, holder).map(({ name }) => [name]);
  const others = options.waves.filter((wave) => !controlPlanes.some(({ name }) => wave.includes(name)));
  const versions = new Set(nodes.flatMap(({ running }) => [running.kubernetes, running.kubelet]));
  return {
    to: { talos: cluster.talos, kubernetes: release.kubernetes },
    nodes,
    problems: answers.flatMap(({ node, running, reasons }) =>
      running ? [] : [`${node.name} does not answer: ${reasons.join("; ")}`],
    ),
    waves: [...first, ...others].map(waveOf).filter((wave) => wave.length > 0),
    otherKubernetes: [...versions].filter((version) => version !== release.kubernetes).sort(compareVersions),
    endpoint,
  };
}

export function talosOf(
  { name }: GateNode,
  { cluster, canaries }: Pick<SurveyOptions, "cluster" | "canaries">,
): string {
  return canaries?.nodes.includes(name) ? canaries.release.talos : cluster.talos;
}

export async function versionsOf(node: GateNode, { talosctl }: Tools): Promise<RunningVersions> {
  const [talos, schematic, configuration] = await Promise.all([
    talosctl.version(node),
    talosctl.schematic(node),
    talosctl.machineConfiguration(node),
  ]);
  return { ...versionsIn(configuration), schematic, talos };
}

/** Returns whether a node can write another system without a reboot. */
export function writesWhileRunning({ running }: UpgradeNode): boolean {
  return compareVersions(minorOf(running.talos), "1.13") >= 0;
}

/** Returns the lowest versions that any node runs. */
export function lowestVersions({ nodes }: Survey): Versions {
  const lowest = (versions: string[]) => versions.toSorted(compareVersions)[0] ?? "";
  return {
    talos: lowest(nodes.map(({ running }) => running.talos)),
    kubernetes: lowest(nodes.flatMap(({ running }) => [running.kubernetes, running.kubelet])),
  };
}

/** @throws Error if a node runs a newer minor version, for example after a reverted upgrade */
export function stepsOf(found: Survey): UpgradeStep[] {
  const { nodes, to } = found;
  if (nodes.length === 0) return [];
  for (const { node, running, next, canReturn } of nodes) {
    const newer = [
      ...(canReturn ? [] : [[`Talos ${running.talos}`, running.talos, next.talos]]),
      [`Kubernetes ${running.kubernetes}`, running.kubernetes, to.kubernetes],
    ].find(([, current = "", wanted = ""]) => compareVersions(minorOf(wanted), minorOf(current)) < 0);
    if (newer) {
      throw new Error(
        `${node.name} runs ${newer[0]}, which cannot be downgraded; set the release to one with this version and finish its upgrade`,
      );
    }
  }
  const from = lowestVersions(found);
  const order = upgradeOrder(from, to);
  if (order) return order;
  throw new Error(
    `Talos ${to.talos} does not support Kubernetes ${from.kubernetes}, and Talos ${from.talos} does not support Kubernetes ${to.kubernetes}`,
  );
}

/** The gate reports a Kubernetes API that is not available. */
function readNodes({ kubectl }: Tools): Promise<KubernetesNode[]> {
  return kubectl()
    .then((api) => api.nodes())
    .catch(() => []);
}
