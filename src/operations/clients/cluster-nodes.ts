/** The nodes of a running cluster, as all operations see them. */
import type { NodePlan, Versions } from "../../model/facts.ts";
import type { NodeImage } from "../../model/node-image.ts";
import type { EtcdAlarm } from "./etcd-status.ts";
import type { NodeAddress } from "./talosctl.ts";

export type InstallDisk = NonNullable<NodePlan["metal"]>["installDisk"];

/** The system that a node must run after its first configuration. */
export interface SystemGoal extends Versions {
  installer: string;
  /** Extensions, kernel arguments and overlay of its image. @default unknown */
  content?: Pick<NodeImage, "extensions" | "kernelArguments" | "overlay">;
  /** Talos version whose format the cluster's machine configurations have. */
  form: string;
  /** Whether the cluster gets a new etcd. */
  isNewCluster: boolean;
  /**
   * Whether the running etcd will have exactly two members, so neither can reboot without losing quorum. @default false
   */
  hasEtcdPair?: boolean;
}

export interface GateNode extends NodeAddress {
  role: "controlplane" | "worker";
  /** Planned address, until the node has moved to it. @default `address` */
  nextAddress?: string;
  /** Address of the machine in Talos maintenance mode, before its installation, if it differs from `address`. */
  maintenanceAddress?: string;
  /** MAC addresses by which a bare-metal machine is recognized. @default it is a VM */
  macAddresses?: string[];
  /** System disk of a bare-metal machine. @default it is a VM */
  installDisk?: InstallDisk;
  /** User volumes of a bare-metal machine, for previews, which lack its machine configuration. @default none */
  userVolumes?: NodePlan["settings"]["userVolumes"];
  /** Disk encryption of a bare-metal machine. @default none */
  diskEncryption?: NodePlan["diskEncryption"];
  /** Whether the system of a bare-metal machine is signed for Secure Boot. @default unknown */
  secureBoot?: boolean;
  /** Names or MAC addresses of the ports of its bond. @default it has none */
  bondLinks?: string[];
  /**
   * True for imported bare metal that keeps its own configuration (`kept.nodes` in the stack file), including its
   * install disk and links. @default false
   */
  isKept?: true;
  /** Keys of its `sysctls` in the stack file. @default none */
  sysctlNames?: string[];
  /** The Talos system that it must run. Only known during an `up` or a preview. */
  system?: SystemGoal;
  /**
   * True if this run configures a machine whose disk may hold another Talos version or image than the planned one.
   * Becomes false once the run has installed the planned one.
   */
  keepsOtherSystem?: boolean;
}

export interface EtcdHealth {
  node: GateNode;
  /** False if its member doesn't answer, doesn't vote, or reports an alarm. */
  healthy: boolean;
  /** @default none are known */
  alarms?: EtcdAlarm[];
  /** A learner does not count for the quorum. @default false, or unknown */
  isLearner?: boolean;
}

export function controlPlanesOf<N extends { role: GateNode["role"] }>(nodes: N[]): N[] {
  return nodes.filter(({ role }) => role === "controlplane");
}

/** Returns the answer of the first control plane that is available, because some may be rebooting. */
export async function queryControlPlanes<N, T>(controlPlanes: N[], ask: (node: N) => Promise<T>): Promise<T> {
  let reason: unknown = new Error("the cluster has no control plane");
  for (const node of controlPlanes) {
    try {
      return await ask(node);
    } catch (error) {
      reason = error;
    }
  }
  throw reason;
}
