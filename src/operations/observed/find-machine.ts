/**
 * Finds the machine of a node. A bare-metal machine can be at its `maintenanceAddress`, the address that DHCP gives it.
 * That happens if the machine has no configuration, or if its configuration matches none of its NICs.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/network/operator_config.go.
 */

import { stackFileCommand } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { observe } from "../../model/observation.ts";
import { newHardwareHint } from "../../talos/config/disk-key.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { MachineStatus, NodeAddress } from "../clients/talosctl.ts";
import { unfitProblem } from "./hardware-requirements.ts";
import { lifeOf, signsOfLife } from "./liveness/liveness.ts";
import { answerOf, isFaulty } from "./liveness/talos-probe.ts";

export interface Machine {
  at: NodeAddress;
  status: MachineStatus;
}

type Asking = Pick<Tools, "talosctl">;

type Sought = Pick<GateNode, "name" | "address" | "leasedAddress" | "maintenanceAddress" | "macAddresses">;

/** Asks a node at its address, and then at its `maintenanceAddress`. Returns undefined if it is at neither. */
export async function findMachine(node: Sought, tools: Asking): Promise<Machine | undefined> {
  const answer = await answerOf(node, tools.talosctl);
  if ("status" in answer) return { at: node, status: answer.status };
  // Don't look elsewhere if a machine answers with an error: it holds the node's address, so no other may get that.
  if (isFaulty(answer) || node.maintenanceAddress === undefined) return undefined;
  const found = await machineAt({ name: node.name, address: node.maintenanceAddress }, tools);
  // A machine that cannot be identified can be any other one, so no step may act on it.
  const isOwn = found && (await observe(() => isMachineOf(node, found, tools)));
  return isOwn?.isKnown && isOwn.value ? found : undefined;
}

/**
 * Returns whether the machine at `maintenanceAddress` is the node's, because DHCP can give that address to any machine.
 * An unconfigured machine must have one of the node's MAC addresses. A configured one must report the node's name.
 */
async function isMachineOf(node: Sought, { at, status }: Machine, tools: Asking): Promise<boolean> {
  const { talosctl } = tools;
  if (status.stage === "maintenance")
    return Boolean(node.macAddresses?.length) && hasMacOf(node, await talosctl.links(at));
  // Don't count a node that also has its own address, on a second NIC. Such a node hasn't moved, and has only failed to
  // answer the request to its own address.
  return !(await otherNodeProblem(at, tools)) && !(await talosctl.addresses(at)).includes(node.address);
}

/** Returns the `maintenanceAddress` of a node that runs there with its configuration, instead of at its own address. */
export async function displacedTo(node: Sought, tools: Asking): Promise<string | undefined> {
  const { name, address, maintenanceAddress = address } = node;
  if (maintenanceAddress === address) return undefined;
  const found = await findMachine({ name, address, maintenanceAddress }, tools);
  return found?.at.address === maintenanceAddress ? maintenanceAddress : undefined;
}

/**
 * Returns whether a bare-metal node has moved from `maintenanceAddress` to its own address during an unfinished
 * installation, so that Pulumi must send its configuration there.
 */
export async function hasLeftMaintenance(
  node: NodeAddress & Pick<GateNode, "role"> & { maintenanceAddress: string; isRecorded: boolean },
  { talosctl }: Asking,
): Promise<boolean> {
  const { name, address, maintenanceAddress, role, isRecorded } = node;
  const answer = await answerOf({ name, address }, talosctl);
  if (answer.kind === "running") {
    const { stage } = answer.status;
    // Return false while a node that the state already has is installing: its changed configuration must wait.
    return stage !== "resetting" && !(isRecorded && stage === "installing");
  }
  // A new worker's Talos API stays closed until the cluster has issued its certificate, which can be after this run's
  // bootstrap. So a closed port counts as this worker, if nothing answers at `maintenanceAddress` anymore.
  if (answer.kind !== "closed" || role !== "worker" || isRecorded) return false;
  return (await answerOf({ name, address: maintenanceAddress }, talosctl)).kind === "silent";
}

/** Describes a node that {@link displacedTo} has found. */
export function describeDisplaced({ name, address }: NodeAddress, foundAt: string): string {
  return (
    `${name} runs at ${foundAt} instead of ${address}, as it does after a change of its NIC; ` +
    "`up` moves it back with its data once `macAddress`, `interface` or `bond` selects the new port"
  );
}

/** Returns why the configured machine at an address is not the node. @throws Error if it does not report its name */
export async function otherNodeProblem(at: NodeAddress, { talosctl }: Asking): Promise<string | undefined> {
  const name = await talosctl.nodeName(at);
  return name === at.name ? undefined : `the machine at ${at.address} is the node ${name}`;
}

/** Returns why an empty machine must not take the place of a node: its old machine can still run. */
export async function oldMachineProblem(
  node: NodeAddress,
  cluster: RunningCluster,
  { talosctl, orStored }: Tools,
  isPreview = false,
): Promise<string | undefined> {
  const { kubectl } = orStored();
  const signs = signsOfLife(await lifeOf([node], cluster, { talosctl, kubectl }, isPreview));
  return (
    signs &&
    `the old machine can still be running: ${signs}; restore access to it, or back up its volumes and power it off`
  );
}

/**
 * Returns the machine at `maintenanceAddress`, if it has no configuration and a MAC address of the node.
 * @throws Error if a machine waits there, but does not report its MAC addresses
 */
export async function findWaiting(node: GateNode, tools: Asking): Promise<Machine | undefined> {
  const waiting = node.macAddresses?.length ? await anyWaiting(node, tools) : undefined;
  return waiting && (await isMachineOf(node, waiting, tools)) ? waiting : undefined;
}

export function hasMacOf({ macAddresses = [] }: Sought, links: string[][]): boolean {
  return macAddresses.some((address) => links.flat().includes(address.toLowerCase()));
}

async function machineAt(at: NodeAddress, { talosctl }: Asking): Promise<Machine | undefined> {
  const answer = await answerOf(at, talosctl);
  return "status" in answer ? { at, status: answer.status } : undefined;
}

async function anyWaiting(
  { name, maintenanceAddress: address }: GateNode,
  tools: Asking,
): Promise<Machine | undefined> {
  const found = address === undefined ? undefined : await machineAt({ name, address }, tools);
  return found?.status.stage === "maintenance" ? found : undefined;
}

/** Returns why Talos must not be installed on the unconfigured machine at a bare-metal node's address, if any. */
export async function unknownMachineProblem(node: GateNode, tools: Asking): Promise<string | undefined> {
  if (!node.macAddresses) return undefined;
  const own = await machineAt(node, tools);
  if (own && own.status.stage !== "maintenance") return undefined;
  // Without a MAC address, only the node's own address identifies its machine.
  if (own && node.macAddresses.length === 0) return unfitProblem(node, own.at, tools.talosctl);
  const { at } = own ?? (await anyWaiting(node, tools)) ?? {};
  if (!at) return undefined;
  const links = await tools.talosctl.links(at);
  if (hasMacOf(node, links)) return unfitProblem(node, at, tools.talosctl);
  return otherMachineProblem(node, at, links);
}

/** Describes an empty machine that has no MAC address of the node. */
export function otherMachineProblem(node: GateNode, at: NodeAddress, links: string[][]): string {
  const own = at.address === node.address;
  return (
    `the machine in maintenance mode at ${at.leasedAddress ?? at.address} is not known as ${node.name}; ` +
    `to erase and install it, set \`macAddress\` to that of its port (${links.map((link) => link.slice(0, 2).join(" ")).join(", ")}); ` +
    `otherwise ${own ? "power it off or give it another address" : "correct or remove `maintenanceAddress`"}`
  );
}

/** Describes a bare-metal node whose machine was not found, and the steps that replace it. */
export async function describeMissing(node: GateNode, { talosctl }: Asking): Promise<string> {
  const { name, address, maintenanceAddress } = node;
  const answer = await answerOf(node, talosctl);
  if (isFaulty(answer)) return `${name} answers with an error (${answer.reason}); check its console`;
  const second = maintenanceAddress ? `, and does not wait in maintenance mode at ${maintenanceAddress}` : "";
  return (
    `${name} does not answer at ${address}${second}; power it on, or boot an empty machine from the Talos image ` +
    "and set `macAddress` and `maintenanceAddress` to what its console shows; " +
    newHardwareHint(node.diskEncryption)
  );
}

/** Returns why a node cannot get the configuration of a new machine: its old one still runs. */
export async function secondMachineProblem(node: GateNode, tools: Asking): Promise<string | undefined> {
  const old = (await findWaiting(node, tools)) && (await machineAt(node, tools));
  if (!old || old.status.stage === "maintenance") return undefined;
  return (
    `its new machine waits at ${node.maintenanceAddress}, but the old one still runs at ${node.address}; ` +
    `${stackFileCommand(`replace ${hintedStack("<cluster>")} ${node.name}`)} drains and erases the old one, and installs the new one`
  );
}

/**
 * Returns why a node of an unfinished cluster cannot get the configuration that Pulumi's Talos provider sends to its
 * `maintenanceAddress`. Returns undefined if the machine is back at that address, as after a failed installation.
 */
export async function movedProblem(node: GateNode, tools: Asking): Promise<string | undefined> {
  const found = await findMachine(node, tools);
  if (found && found.at.address === node.maintenanceAddress) return undefined;
  const stage = found?.status.stage;
  if (stage === "installing") return "it is still installing Talos; wait until that has succeeded or failed";
  if (stage !== undefined) return `it has only just appeared at ${node.address}; wait until it has booted`;
  return (
    `it does not answer at ${node.address}; if it is installed, wait until it has booted; ` +
    `if it is in maintenance mode at ${node.maintenanceAddress}, set its \`macAddress\`, by which it is recognized there`
  );
}
