/** Checks a machine before it gets its first configuration, with which Talos installs itself. */

import { minorOf } from "../../config/compatibility.ts";
import type { PlannedChange } from "../../model/effects.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import { tryUntil, type Unmet } from "../../util/wait.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { ClusterTools, type RunningCluster, type Tools } from "../clients/cluster-tools.ts";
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
/** Talos answers before it has found and read all disks. */
const discoverySeconds = 15;

/**
 * Returns what the first configuration will do to bare metal. Never throws, and does not wait for the machine.
 * @param options.isRecorded whether an earlier run has sent a configuration. @default false
 */
export async function previewInstallation(
  node: GateNode,
  cluster: RunningCluster,
  { isRecorded = false } = {},
): Promise<PlannedChange | undefined> {
  const inspect = async ({ talosctl }: Tools): Promise<Inspection | undefined> => {
    // After the installation, another machine can wait at `maintenanceAddress`.
    if (isRecorded && node.maintenanceAddress && !(await findWaiting(node, { talosctl }))) return {};
    const { at, isEmpty } = await recipientOf(node, talosctl);
    // The preview of a renaming reports the node that has the address.
    if (!isEmpty) return at.address === node.address ? {} : { problem: await occupiedProblem(node, at, talosctl) };
    // The disk of a kept node is in its configuration, which a preview may not know.
    const problem = await identityProblem(node, at, talosctl);
    return problem ? { problem } : node.isKept ? undefined : inspectMachine(node, at, talosctl);
  };
  const seen = await whileAnswering(() => observe(() => new ClusterTools(cluster).use(inspect)));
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
 * Waits for the machine to which the provider sends a configuration. The provider would install it without a check.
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
  // The program has chosen the endpoint before the machine has appeared.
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
 * Checks and configures a machine in maintenance mode. Its disks can have other names after each boot.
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
  // The state shows that the nodes of a new cluster are unfinished.
  const text = node.keepsOtherSystem && !node.system?.isNewCluster ? withReinstallMark(configuration) : configuration;
  await tools.talosctl.configure(at, await tools.write(`${node.name}.yaml`, text));
}

async function requireFit(node: GateNode, at: NodeAddress, configuration: string, tools: Tools): Promise<Inspection> {
  const { talosctl, write } = tools;
  let found: Inspection = {};
  const [problem] = await tryUntil(async () => {
    found = await inspectMachine(node, at, talosctl, configuration);
    return found.problem ? [found.problem] : [];
  }, discoverySeconds);
  if (problem) throw new Error(notInstalled(node, problem));
  const [{ kept }, { system }] = [found, node];
  if (!kept || !system) return found;
  if (minorOf(kept.talos) !== minorOf(system.talos)) {
    const reason = await talosctl.rejectionOf(at, await write(`${node.name}.yaml`, configuration));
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
 * Returns the machine that gets the first configuration in the state. It can already run at the node's address, if an
 * earlier configuration has arrived but its answer was lost.
 * @throws Error if none answers
 */
async function recipientOf(node: GateNode, talosctl: Talosctl): Promise<Recipient> {
  const { name, address } = node;
  const at = { name, address: node.maintenanceAddress ?? node.leasedAddress ?? address };
  const [answer, own] = await Promise.all([
    answerOf(at, talosctl),
    at.address === address ? undefined : findMachine({ name, address }, { talosctl }),
  ]);
  // A node that was removed a moment ago would forget its configuration.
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
