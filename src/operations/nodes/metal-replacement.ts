/**
 * Resets a bare-metal node to maintenance mode for `replace`; `Rejoin` installs it afterwards. Each step follows from
 * what the machines report, so the same command continues after an interruption.
 * Source: github.com/siderolabs/talos, v1.14.1: cmd/talosctl/cmd/talos/reset.go (without `--reboot`, a machine shuts
 * down).
 */

import { cli } from "../../config/command-name.ts";
import { namesCanChange } from "../../model/disk-names.ts";
import type { NodePlan } from "../../model/facts.ts";
import { waitUntil } from "../../util/wait.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation } from "../clients/operation.ts";
import type { NodeAddress } from "../clients/talosctl.ts";
import { ClusterLock } from "../guards/cluster-lock.ts";
import {
  describeMissing,
  findMachine,
  findWaiting,
  hasMacOf,
  oldMachineProblem,
  otherNodeProblem,
  unknownMachineProblem,
} from "../observed/find-machine.ts";
import { keptProblem, unfitProblem } from "../observed/hardware-requirements.ts";
import { otherSystemDisk } from "../observed/install-disk.ts";
import { keptTalosObstacle } from "../observed/kept-system.ts";
import { stableInstallDisk } from "../observed/stable-selectors.ts";
import { listDisks, mayBeSwapped, readDisks } from "../observed/storage/disk-contents.ts";
import { Removal, type RemovalOptions } from "./removal.ts";

interface MetalReplacementOptions extends Omit<RemovalOptions, "lock"> {
  plan: NodePlan;
  /** Whether the stack file sets the address that the machine has without a configuration. */
  hasBootAddress: boolean;
  /** Whether the new machine only boots in the next `up`, which registers it with Tinkerbell for its network boot. */
  isBootedLater: boolean;
  /** Receives the description of each step after the checks, and can reject it. */
  beforeStep: (step: string) => void;
}

export class MetalReplacement extends Operation<MetalReplacementOptions> {
  /**
   * Removes the node from its cluster, and resets its machine. Skips both if the machine is already empty.
   * @throws Error unless an empty machine waits for the node afterwards, or is being installed
   */
  async empty(): Promise<void> {
    const { cluster, plan, isBootedLater } = this.options;
    const node = cluster.nodes.find(({ name }) => name === plan.name) as GateNode;
    const lock = new ClusterLock({ cluster, command: "replace" });
    const tools = await this.live.connect();
    this.refuse(await unknownMachineProblem(node, tools));
    const found = await findMachine(node, tools);
    const stage = found?.status.stage;
    // This check also waits until Kubernetes has noticed that the old machine is gone. Until then, `up` would skip
    // the node.
    if (!found || stage === "maintenance") this.refuse(await oldMachineProblem(node, cluster, tools));
    if (!found) return this.refuse(isBootedLater ? undefined : await describeMissing(node, tools));
    if (stage === "installing") return;
    await lock.use(async () => {
      if (stage === "maintenance") return this.refuse(await this.diskProblem(node, found.at, tools));
      if (stage !== "resetting") await this.reset({ ...node, address: found.at.address }, lock, tools);
      await this.waitUntilEmpty(node, tools);
    });
  }

  /**
   * Returns why Talos would stay on another disk than `installDisk`.
   * @param waiting the machine in maintenance mode. @default the running node is checked
   */
  private async diskProblem(
    node: GateNode,
    waiting: NodeAddress | undefined,
    { talosctl }: Tools,
  ): Promise<string | undefined> {
    const disk =
      !node.isKept && (await otherSystemDisk(waiting ?? node, this.options.plan.metal?.installDisk, talosctl));
    if (!disk) return undefined;
    const disks = await readDisks(waiting ?? node, talosctl);
    const system = disks.find(({ dev_path }) => dev_path === disk);
    const stable = system && stableInstallDisk(system, disks);
    const stay = `Talos would stay on ${disk}, which \`installDisk\` does not select`;
    const keep = `to keep it there, set \`installDisk: ${stable ?? disk}\``;
    if (system && mayBeSwapped(this.options.plan.metal?.installDisk, system, disks))
      return `${stay}, and ${namesCanChange}; ${keep}; to move it, select another disk:${listDisks(disks)}`;
    // Talos accepts no reset in maintenance mode, so the user must erase the disk of a waiting machine in another way.
    const erase = waiting ? "take that disk out or erase it" : eraseHint(node);
    return `${stay}; ${keep}; to move it, ${erase}, boot the machine from the Talos image, then run \`replace\` again`;
  }

  /** Returns why the installed Talos, which a reset keeps, could not be replaced afterwards. */
  private async versionProblem(node: GateNode, { talosctl }: Tools): Promise<string | undefined> {
    const [running, { talos }] = [await talosctl.version(node), this.options.cluster];
    const obstacle = node.system && keptTalosObstacle(running, node.role, node.system);
    if (!obstacle) return undefined;
    return (
      `a reset keeps Talos ${running} on its system disk, and ${obstacle}; ` +
      `${eraseHint(node)}, boot the machine from the image of Talos ${talos}, then run \`replace\` again`
    );
  }

  private async reset(node: GateNode, lock: ClusterLock, tools: Tools): Promise<void> {
    const { cluster, plan, beforeStep } = this.options;
    const others = cluster.nodes.filter(({ name }) => name !== node.name);
    if (controlPlanesOf(others).length === 0 && !cluster.isNew) {
      this.refuse(
        "it is the only control plane; add two more first, or restore a snapshot on an empty machine: docs/recovery.md",
      );
    }
    this.refuse(node.isKept && keptProblem(node.name));
    // The same machine is reused if it has one of the node's MAC addresses and no new machine waits. The address alone
    // doesn't tell, because the stack file can list MAC addresses of both the old and the new machine.
    const isSame =
      !node.macAddresses?.length ||
      (hasMacOf(node, await tools.talosctl.links(node)) && !(await findWaiting(node, tools)));
    const check = async () => {
      this.refuse(await nameProblem(node, tools));
      const waiting = await findWaiting(node, tools);
      this.refuse(waiting && (await unfitProblem(node, waiting.at, tools.talosctl)));
      this.refuse(isSame ? returnProblem(node, this.options.hasBootAddress) : await successorProblem(node, tools));
    };
    await check();
    const removal = new Removal({ ...this.options, lock, cluster: { ...cluster, nodes: others } });
    const leaving = {
      ...node,
      keepsRunning: false,
      isReplaced: true,
      keepsDataDisks: isSame ? plan : undefined,
    } as const;
    const problem =
      (await this.diskProblem(node, (await findWaiting(node, tools))?.at, tools)) ??
      (isSame ? await this.versionProblem(node, tools) : undefined);
    // The problem's hint tells the user to erase the disk, which skips all checks, so check for data loss first.
    if (problem && !cluster.isNew) await removal.refuseLoss(leaving, tools);
    this.refuse(problem);
    beforeStep(`removing ${node.name} from its cluster`);
    await removal.leave(leaving);
    // Check again, because the drain can take minutes.
    await check();
    beforeStep(`resetting the machine of ${node.name}`);
    // Only a reused machine reboots. A retired machine powers off, because in maintenance mode it could get the node's
    // address from DHCP.
    await tools.talosctl.reset(node, isSame);
  }

  private async waitUntilEmpty(node: GateNode, tools: Tools): Promise<void> {
    const { beforeStep, healthTimeoutSeconds } = this.options;
    const goal = `in maintenance mode at ${node.maintenanceAddress ?? node.leasedAddress ?? node.address}`;
    beforeStep(`waiting for ${node.name} ${goal}`);
    const poll = async () => ((await findMachine(node, tools))?.status.stage === "maintenance" ? [] : [goal]);
    if ((await waitUntil(poll, healthTimeoutSeconds)).length === 0) return;
    throw new Error(
      `${node.name} was reset, but is not ${goal} after ${healthTimeoutSeconds} seconds; ` +
        "set `macAddress` and `maintenanceAddress` to what its console shows, then run `replace` again",
    );
  }

  private refuse(problem: string | undefined): void {
    if (problem) throw new Error(`cannot replace ${this.options.plan.name}: ${problem}`);
  }
}

/** Returns why the machine could not be found after its reset. */
export function returnProblem(
  { address, maintenanceAddress, macAddresses = [] }: GateNode,
  hasBootAddress: boolean,
): string | undefined {
  if (!hasBootAddress) {
    return `a reset deletes its static address; set \`maintenanceAddress\` to the address that it gets from DHCP, even if that is ${address}`;
  }
  if (maintenanceAddress === undefined || macAddresses.length > 0) return undefined;
  return `set \`macAddress\`, by which its machine is recognized at ${maintenanceAddress}`;
}

function eraseHint({ address }: GateNode): string {
  return `erase that disk and all volumes on it with \`${cli("talosctl")} -n ${address} -e ${address} reset --wipe-mode system-disk --reboot --wait=false\``;
}

async function nameProblem(node: GateNode, tools: Tools): Promise<string | undefined> {
  const other = await otherNodeProblem(node, tools);
  return other && `${other}; give that node its own address first`;
}

/** Returns why another machine cannot take the place of the running one, which keeps all its disks. */
async function successorProblem(node: GateNode, tools: Tools): Promise<string | undefined> {
  if (!(await findWaiting(node, tools))) {
    return (
      `the machine at ${node.address} does not have the MAC address ${node.macAddresses?.join(" or ")}, and no machine with it waits at \`maintenanceAddress\`; ` +
      "boot the new machine from the Talos image and set that key, or power the old one off if the new one needs its address"
    );
  }
  return undefined;
}
