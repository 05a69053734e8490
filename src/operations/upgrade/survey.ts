/**
 * Reads what the nodes of a cluster run, and derives what an upgrade still has to do. A "system" is a Talos image: a
 * version with its extensions. The release is the set of versions that the stack file selects.
 */

import { compareVersions, minorNumber, minorOf } from "../../config/compatibility.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { talosHas } from "../../config/talos-versions.ts";
import type { Canaries } from "../../model/canaries.ts";
import type { Versions } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { waitUntil } from "../../util/wait.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { reporting } from "../clients/progress.ts";
import { holderLast, vipHolder } from "../health/vip.ts";
import { isSameInstaller, type RunningVersions, runsSystem, versionsIn } from "../observed/configured-versions.ts";
import { surplusOf } from "../observed/running-differences.ts";
import { observeRunning, type RunningSystem } from "../observed/running-system.ts";
import type { PlannedSystems } from "./catch-up.ts";
import { readKinds, withFirstAlone } from "./machine-kinds.ts";
import { type UpgradeStep, upgradeOrder } from "./upgrade-order.ts";

export interface UpgradeNode {
  node: GateNode;
  running: RunningSystem;
  next: RunningVersions;
  /**
   * Whether the node may be downgraded to the previous minor version of Talos. That applies to a reused machine, and to
   * a worker after a run with canaries, when all configurations are still written for the previous version.
   * Source: github.com/siderolabs/talos, v1.14.1: pkg/machinery/compatibility (`MaximumHostDowngradeVersion`).
   */
  canReturn: boolean;
  /** Its state in Kubernetes, including a system that an earlier run has written. @default unknown */
  seen?: KubernetesNode;
  /** A key that is equal for machines that boot the next system in the same way. @default one kind for all nodes */
  kind?: string;
}

export interface Survey {
  /** Versions of the release. */
  to: Versions;
  /** Nodes that answer. */
  nodes: UpgradeNode[];
  /** A message for each node that does not answer. */
  problems: string[];
  /** The error, if Kubernetes can't tell which nodes have a system staged for their next boot. @default it is known */
  unknownWrites?: string;
  /** Nodes that need another system, grouped by those that reboot together, in their order. */
  waves: UpgradeNode[][];
  /** Kubernetes versions of nodes that differ from the release: newer ones if an upgrade was reverted. */
  otherKubernetes: string[];
  endpoint: string;
}

export interface SurveyOptions extends Pick<OperationOptions, "cluster" | "machineConfiguration" | "progress"> {
  release: { kubernetes: string };
  /** Nodes that run the Talos version of another release before the rest of the cluster. @default none */
  canaries?: Canaries;
  /** Whether an earlier run had canaries. @default false */
  hadCanaries?: boolean;
  /**
   * Nodes that have just joined with the Talos that was on their disks. They can get an older version. @default none
   */
  reused?: readonly string[];
  /** @default the content of the next systems is unknown */
  systems?: PlannedSystems;
  isNew: (node: string) => boolean;
  /** Names of the nodes, grouped by those that are upgraded together. */
  waves: readonly (readonly string[])[];
}

export function existingNodes({ cluster, isNew }: SurveyOptions): GateNode[] {
  return cluster.nodes.filter(({ name }) => !isNew(name));
}

/**
 * Reads the versions that each node runs, and groups the nodes that need another system into waves.
 * @param timeoutSeconds time to wait for a node, because an interrupted run may have left it rebooting
 */
export async function survey(options: SurveyOptions, tools: Tools, timeoutSeconds: number): Promise<Survey> {
  const { cluster, release, machineConfiguration, progress, hadCanaries = false, reused = [] } = options;
  const existing = existingNodes(options);
  const controlPlanes = controlPlanesOf(existing);
  const configuration = controlPlanes[0] ? await machineConfiguration(controlPlanes[0].name) : "";
  const endpoint = String(valueAt(mainDocumentOf(configuration), ["cluster", "controlPlane", "endpoint"]) ?? "");
  const systems = new Map<string, RunningSystem>();
  const poll = async () => {
    const waiting = existing.filter(({ name }) => !systems.has(name));
    return [...(await observeRunning(waiting, tools.talosctl))].flatMap(([name, answer]) => {
      const summary = `${name} does not answer`;
      if (!answer.isKnown)
        return { text: `${summary}: ${answer.reason}`, node: name, phase: "not answering yet", summary };
      systems.set(name, answer.value);
      return [];
    });
  };
  const problems = await waitUntil(
    reporting("waiting for the nodes", timeoutSeconds > 0 ? progress : undefined, poll),
    timeoutSeconds,
  );
  const answers = await Promise.all(
    existing.map(async (node) => ({
      node,
      running: systems.get(node.name),
      next: { ...versionsIn(await machineConfiguration(node.name)), talos: talosOf(node, options) },
    })),
  );
  // Kubernetes is only asked about systems written for the next boot if a node can have one: it must answer, and run
  // Talos 1.13 or later.
  const answering = answers.flatMap(({ node, running, next }) =>
    running
      ? [{ node, running, next, canReturn: reused.includes(node.name) || (hadCanaries && node.role === "worker") }]
      : [],
  );
  const [holder, listed] = await Promise.all([
    vipHolder(controlPlanesOf(answering.map(({ node }) => node)), endpoint, tools.talosctl),
    observe(async () => (answering.some(writesWhileRunning) ? tools.kubernetes.nodes() : [])),
  ]);
  const seen = listed.isKnown ? listed.value : [];
  const nodes = answering.map((each) => ({ ...each, seen: seen.find(({ name }) => name === each.node.name) }));
  const outdated: UpgradeNode[] = nodes.filter((each) => reused.includes(each.node.name) || needsSystem(each));
  // The kinds only matter for workers, because control plane nodes are always upgraded one at a time.
  if (outdated.length > 1 && outdated.some(({ node }) => node.role === "worker")) {
    const installers = outdated.map(({ node, next }) => ({ node, installer: next.installer }));
    const kinds = await readKinds(installers, tools.talosctl);
    for (const each of outdated) each.kind = kinds.get(each.node.name);
  }
  const waveOf = (names: readonly string[]) => outdated.filter(({ node }) => names.includes(node.name));
  const first = holderLast(controlPlanes, holder).map(({ name }) => [name]);
  const others = options.waves.filter((wave) => !controlPlanes.some(({ name }) => wave.includes(name)));
  const versions = new Set(nodes.flatMap(({ running }) => [running.kubernetes, running.kubelet]));
  return {
    to: { talos: cluster.talos, kubernetes: release.kubernetes },
    nodes,
    problems,
    unknownWrites: listed.isKnown ? undefined : listed.reason,
    waves: withFirstAlone([...first, ...others].map(waveOf), ({ kind }) => kind),
    otherKubernetes: [...versions].filter((version) => version !== release.kubernetes).sort(compareVersions),
    endpoint,
  };
}

/** Returns whether a node runs another system than the next one, or can start another one after a reboot. */
function needsSystem({ running, next, seen }: UpgradeNode): boolean {
  if (!runsSystem(running, next.talos, next) || seen?.pending?.system) return true;
  // A node can run the right system only because someone has selected it in the boot menu, which lasts for one boot. So
  // a different system that was written earlier still counts.
  const written = seen?.unconfirmedSystem;
  return written !== undefined && !isSameInstaller(written, next.installer);
}

export function talosOf(
  { name }: GateNode,
  { cluster, canaries }: Pick<SurveyOptions, "cluster" | "canaries">,
): string {
  return canaries?.nodes.includes(name) ? canaries.release.talos : cluster.talos;
}

/** Lists the extensions and other parts that the upgrade removes. Nodes that lose the same parts share a line. */
export function lossesOf({ waves }: Survey, { systems }: SurveyOptions): string[] {
  const lost = Map.groupBy(waves.flat(), ({ node, running }) => {
    const planned = systems?.nodes.get(node.name);
    return planned ? surplusOf(running.image, planned).join(", ") : "";
  });
  lost.delete("");
  return [...lost].map(([parts, nodes]) => `${parts} from ${nodes.map(({ node }) => node.name).join(", ")}`);
}

/** Returns whether a node can write another system without a reboot. */
export function writesWhileRunning({ running }: UpgradeNode): boolean {
  return talosHas(running.talos, "writesWhileRunning");
}

/** Returns the lowest versions that any node runs. */
export function lowestVersions({ nodes }: Survey): Versions {
  const lowest = (versions: string[]) => versions.toSorted(compareVersions)[0] ?? "";
  return {
    talos: lowest(nodes.map(({ running }) => running.talos)),
    kubernetes: lowest(nodes.flatMap(({ running }) => [running.kubernetes, running.kubelet])),
  };
}

/**
 * Returns the order in which Talos and Kubernetes are upgraded.
 * @throws Error if a node would skip a minor version or go back to an older one, as after a reverted upgrade
 */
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
    if (minorNumber(next.talos) - minorNumber(running.talos) > 1) {
      throw new Error(
        `${node.name} runs Talos ${running.talos}, which is upgraded one minor version at a time; upgrade it with talosctl first, or replace it`,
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
