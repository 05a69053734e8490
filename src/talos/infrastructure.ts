/** The interface that Proxmox VE and bare metal implement to provide the machines of a cluster's stack. */

import type { Release } from "../config/index.ts";
import type { NodePlan, PublishedImage } from "../model/facts.ts";
import type { RuleKeeper } from "../proxmox/firewall/rule-keeper.ts";
import type { WithGroups } from "../proxmox/group-providers.ts";
import type { PatchContext } from "./config/types.ts";

/**
 * Machines of a cluster whose nodes this program plans. Another hypervisor needs more than this interface, because the node
 * plan, the images, the network and the VM hooks are specific to Proxmox VE.
 */
export interface OwnMachines {
  describe: (node: NodePlan, release: Release) => MachineDescription;
}

/** Properties of a machine that its configuration needs. */
export interface MachineDescription {
  /** Disk that Talos is installed on: a path or a selector. */
  installDisk: string | Record<string, string>;
  /** Selector for the same disk, if its name can change between boots. @default none */
  systemDisk?: Record<string, string>;
  networkInterface: string;
  /** Links that Orrery configures, as far as their names are known. */
  linkNames: string[];
  labels: Record<string, string>;
}

/** Everything that machines are created from, except for the node. */
export interface MachineContext extends Omit<PatchContext, "requirements">, WithGroups {
  image: PublishedImage;
  /** Security group of the machines; undefined while the firewall is disabled. */
  securityGroup?: string;
  /** Keeps firewall rules that administrators have added. @default Pulumi's Proxmox provider deletes them */
  ruleLists?: RuleKeeper;
  /** Node whose machine loses its system disk, but keeps its data disks. @default none */
  emptiedNode?: string;
}
