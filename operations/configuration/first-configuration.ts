/** Checks a machine before it gets its first configuration, with which Talos installs itself. */

import { whileAnswering } from "../../machines/tools/idle-timeout.ts";
import { tryUntil, type Unmet } from "../../machines/wait.ts";
import type { PlannedChange } from "../../model/effects.ts";
import { messageOf } from "../../model/message.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { ClusterTools, type RunningCluster, type Tools } from "../clients/cluster-tools.ts";
import { type Progress, reporting } from "../clients/progress.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { findWaiting, hasMacOf, otherMachineProblem } from "../observed/find-machine.ts";
import { type Inspection, inspectMachine } from "../observed/hardware-requirements.ts";
import { answerOf } from "../observed/liveness/talos-probe.ts";
import { linkProblem } from "./configuration-problem.ts";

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
    const at = await waitingAt(node, talosctl);
    if (!at) return {};
    // The disk of a kept node is in its configuration, which a preview may not know.
    const problem = await identityProblem(node, at, talosctl);
    return problem ? { problem } : node.isKept ? undefined : inspectMachine(node, at, talosctl);
  };
  const found = await whileAnswering(() => new ClusterTools(cluster).use(inspect).catch(() => undefined));
  if (!found)
    return {
      what: "its disk is not known yet; `up` waits for the machine, and only installs on an empty disk",
      impact: "none",
    };
  const { problem, disk } = found;
  if (!problem) return disk === undefined ? undefined : { what: disk, impact: "none" };
  return {
    what: "its installation",
    impact: "refusal",
    detail: problem,
    refusal: { error: notInstalled(node, problem) },
  };
}

/**
 * Waits for the machine to which the provider sends a configuration. The provider would install it without a check.
 * @throws Error unless it can be installed, or already has a configuration of the cluster
 */
export async function requireInstallable(
  node: GateNode,
  configuration: string,
  talosctl: Talosctl,
  progress?: Progress,
): Promise<void> {
  let at: NodeAddress | undefined;
  const poll = async (): Promise<Unmet[]> => {
    try {
      at = await waitingAt(node, talosctl);
      return [];
    } catch (error) {
      return [{ text: messageOf(error), phase: `${node.name} does not answer yet` }];
    }
  };
  const [silence] = await tryUntil(reporting("waiting for a new machine", progress, poll), bootSeconds);
  if (silence) {
    const hint = "boot it from the Talos image, check `maintenanceAddress`, then run `up` again";
    throw new Error(notInstalled(node, `its machine does not wait in maintenance mode (${silence}); ${hint}`));
  }
  if (!at) return;
  const problem = (await linkProblem(node, "", configuration, talosctl)) ?? (await identityProblem(node, at, talosctl));
  if (problem) throw new Error(notInstalled(node, problem));
  await requireFit(node, at, configuration, talosctl);
}

/**
 * Checks and configures a machine in maintenance mode. Its disks can have other names after each boot.
 * @param afterCheck runs once the machine is certain to get its configuration
 */
export async function install(
  node: GateNode,
  at: NodeAddress,
  configuration: string,
  { talosctl, write }: Tools,
  afterCheck?: (at: NodeAddress) => Promise<void>,
): Promise<void> {
  await requireFit(node, at, configuration, talosctl);
  await afterCheck?.(at);
  await talosctl.configure(at, await write(`${node.name}.yaml`, configuration));
}

async function requireFit(node: GateNode, at: NodeAddress, configuration: string, talosctl: Talosctl): Promise<void> {
  const [problem] = await tryUntil(async () => {
    const found = await inspectMachine(node, at, talosctl, configuration);
    return found.problem ? [found.problem] : [];
  }, discoverySeconds);
  if (problem) throw new Error(notInstalled(node, problem));
}

/** Returns undefined if the machine has a configuration of the cluster. @throws Error if it does not answer */
async function waitingAt(node: GateNode, talosctl: Talosctl): Promise<NodeAddress | undefined> {
  const at = { name: node.name, address: node.maintenanceAddress ?? node.leasedAddress ?? node.address };
  const answer = await answerOf(at, talosctl);
  if ("reason" in answer) throw new Error(answer.reason);
  return answer.kind === "empty" ? at : undefined;
}

async function identityProblem(node: GateNode, at: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  if (!node.macAddresses?.length) return undefined;
  const links = await talosctl.links(at);
  return hasMacOf(node, links) ? undefined : otherMachineProblem(node, at, links);
}

function notInstalled({ name }: GateNode, problem: string): string {
  return `${name} was not installed: ${problem}`;
}
