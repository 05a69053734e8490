/** Checks a machine before it gets its first configuration, with which Talos installs itself. */

import { minorOf } from "../../config/compatibility.ts";
import type { PlannedChange } from "../../model/effects.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import { tryUntil, type Unmet } from "../../util/wait.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { LiveCluster, type Tools } from "../clients/live-cluster.ts";
import { type Progress, reporting } from "../clients/progress.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { findMachine, findWaiting, hasMacOf, otherMachineProblem, otherNodeProblem } from "../observed/find-machine.ts";
import { type Inspection, inspectMachine } from "../observed/hardware-requirements.ts";
import { keptTalosProblem } from "../observed/kept-system.ts";
import { answerOf } from "../observed/liveness/talos-probe.ts";
import { linkProblem } from "./configuration-problem.ts";
import { withReinstallMark } from "./reinstall-mark.ts";

/** Time for a user to power a machine on, and for its boot from the network. */
const bootSeconds = 600;
/** Time for Talos to find and read all disks. Its API already answers before that. */
const discoverySeconds = 15;

/**
 * Describes, for a preview, how Talos will be installed on bare metal. Never throws, and doesn't wait for the machine.
 * @param options.isRecorded whether an earlier run has sent a configuration. @default false
 */
export async function previewInstallation(
  node: GateNode,
  cluster: RunningCluster,
  { isRecorded = false } = {},
): Promise<PlannedChange | undefined> {
  const inspect = async ({ talosctl }: Tools): Promise<Inspection | undefined> => {
    // Report nothing unless this node's machine waits at its `maintenanceAddress`: after the installation, an unrelated
    // machine can have that address.
    if (isRecorded && node.maintenanceAddress && !(await findWaiting(node, { talosctl }))) return {};
    const { at, isEmpty } = await recipientOf(node, talosctl);
    // A configured machine at the node's own address is being renamed, which `nodes/renaming.ts` reports instead.
    if (!isEmpty) return at.address === node.address ? {} : { problem: await occupiedProblem(node, at, talosctl) };
    // Skip the disk check for an imported node that keeps its own configuration (`kept`). Only its machine
    // configuration names its disk, and a preview may not know that configuration.
    const problem = await identityProblem(node, at, talosctl);
    return problem ? { problem } : node.isKept ? undefined : inspectMachine(node, at, talosctl);
  };
  const seen = await whileAnswering(() => observe(() => new LiveCluster(cluster).connect().then(inspect)));
  const found = seen?.isKnown && seen.value;
  if (!found)
    return {
      what: "its disk is not known yet; `up` waits for the machine, and only installs on an empty disk",
      impact: "none",
    };
  const { disk, kept } = found;
  const problem = (isRecorded ? undefined : found.misplaced) ?? found.problem;
  if (!problem) return disk === undefined ? undefined : { what: disk, impact: kept ? "reboot" : "none" };
  return {
    what: "its installation",
    impact: "refusal",
    detail: problem,
    refusal: { error: notInstalled(node, problem) },
  };
}

/**
 * Waits for the machine to which Pulumi's Talos provider will send the first configuration, and checks it. The provider
 * would install Talos without any check.
 * @param endpoint to which the provider sends it
 * @throws Error unless that machine can be installed, or already is this node
 */
export async function requireInstallable(
  node: GateNode,
  endpoint: string,
  configuration: string,
  tools: Tools,
  progress?: Progress,
): Promise<void> {
  const { talosctl } = tools;
  let found: (Recipient & { occupied?: string }) | undefined;
  const poll = async (): Promise<Unmet[]> => {
    try {
      const { at, isEmpty } = await recipientOf(node, talosctl);
      found = { at, isEmpty, occupied: isEmpty ? undefined : await occupiedProblem(node, at, talosctl) };
      return [];
    } catch (error) {
      return [{ text: messageOf(error), phase: `${node.name} does not answer yet` }];
    }
  };
  const [silence] = await tryUntil(reporting("waiting for a new machine", progress, poll), bootSeconds);
  if (!found) {
    const hint = "boot it from the Talos image, check `maintenanceAddress`, then run `up` again";
    throw new Error(notInstalled(node, `its machine does not wait in maintenance mode (${silence}); ${hint}`));
  }
  const { at, isEmpty, occupied } = found;
  if (occupied) throw new Error(notInstalled(node, occupied));
  // The provider's endpoint was chosen before the machine appeared, so stop if the machine answers elsewhere.
  if (at.address !== endpoint && at.address !== node.leasedAddress)
    throw new Error(
      `${node.name} now answers at ${at.address} instead of ${endpoint}; run \`up\` again to continue there`,
    );
  if (!isEmpty) return;
  const problem = (await linkProblem(node, "", configuration, talosctl)) ?? (await identityProblem(node, at, talosctl));
  if (problem) throw new Error(notInstalled(node, problem));
  const { misplaced } = await requireFit(node, at, configuration, tools);
  if (misplaced) throw new Error(notInstalled(node, misplaced));
}

/**
 * Checks and configures a machine in maintenance mode. The check runs right before, because disks can have other names
 * after each boot.
 * @param afterCheck runs once the machine is certain to get its configuration
 */
export async function install(
  node: GateNode,
  at: NodeAddress,
  configuration: string,
  tools: Tools,
  afterCheck?: (at: NodeAddress) => Promise<void>,
): Promise<void> {
  await requireFit(node, at, configuration, tools);
  await afterCheck?.(at);
  // Annotate a machine that boots the old Talos on its disk, so that a later run still upgrades it. A new cluster needs
  // no annotation, because the Pulumi state shows that its nodes are unfinished.
  const text = node.keepsOtherSystem && !node.system?.isNewCluster ? withReinstallMark(configuration) : configuration;
  await tools.talosctl.configure(at, text);
}

async function requireFit(node: GateNode, at: NodeAddress, configuration: string, tools: Tools): Promise<Inspection> {
  const { talosctl } = tools;
  let found: Inspection = {};
  const [problem] = await tryUntil(async () => {
    found = await inspectMachine(node, at, talosctl, configuration);
    return found.problem ? [found.problem] : [];
  }, discoverySeconds);
  if (problem) throw new Error(notInstalled(node, problem));
  const [{ kept }, { system }] = [found, node];
  if (!kept || !system) return found;
  if (minorOf(kept.talos) !== minorOf(system.talos)) {
    const reason = await talosctl.rejectionOf(at, configuration);
    const obstacle = `it rejects the configuration: ${reason}`;
    if (reason) throw new Error(notInstalled(node, keptTalosProblem(kept.talos, obstacle, system)));
  }
  node.keepsOtherSystem = true;
  return found;
}

interface Recipient {
  at: NodeAddress;
  /** False if it has a configuration of the cluster. */
  isEmpty: boolean;
}

/**
 * Finds the machine for a node whose configuration is not in the Pulumi state yet. The machine can already run at the
 * node's address, if an earlier configuration has arrived but the response was lost.
 * @throws Error if none answers
 */
async function recipientOf(node: GateNode, talosctl: Talosctl): Promise<Recipient> {
  const { name, address } = node;
  const at = { name, address: node.maintenanceAddress ?? node.leasedAddress ?? address };
  const [answer, own] = await Promise.all([
    answerOf(at, talosctl),
    at.address === address ? undefined : findMachine({ name, address }, { talosctl }),
  ]);
  // A machine that is still being reset after its removal would erase the new configuration, so the caller must wait.
  if ([own, answer].some((each) => each && "status" in each && each.status.stage === "resetting"))
    throw new Error("it is still being reset");
  if (own && own.status.stage !== "maintenance") return { at: own.at, isEmpty: false };
  if ("reason" in answer) throw new Error(answer.reason);
  return { at, isEmpty: answer.kind === "empty" };
}

/** Returns why the provider must not send the node's configuration to a machine that already has one. */
async function occupiedProblem(node: GateNode, at: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  const other = await otherNodeProblem(at, { talosctl });
  return other && `${other}; ${at.address === node.address ? "choose a free address" : "correct `maintenanceAddress`"}`;
}

async function identityProblem(node: GateNode, at: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  if (!node.macAddresses?.length) return undefined;
  const links = await talosctl.links(at);
  return hasMacOf(node, links) ? undefined : otherMachineProblem(node, at, links);
}

function notInstalled({ name }: GateNode, problem: string): string {
  return `${name} was not installed: ${problem}`;
}
