/**
 * A deployed cluster with the answers of running systems, which no state contains. Each step of the observation adds a
 * required field, so that the compiler rejects a cluster that has not passed that step.
 */
import type { Deployed, DeployedNode, DeployedRelease, Versions } from "./facts.ts";

export interface ObservedNode extends DeployedNode {
  /** The VM as Proxmox VE reports it now. @default unknown */
  live?: {
    host: string;
    isOffline: boolean;
    isRunning: boolean;
    /** Host from which the command `maintain` has evacuated the VM. @default none */
    maintainedHost?: string;
    /** Whether `shutdown` has stopped it. */
    isShutDown: boolean;
    /** Whether the VM runs, but still has the tag that the command `shutdown` sets. @default false */
    hasOldMark?: true;
  };
  /** Whether a bare-metal machine outside the planned subnets no longer runs at its address. @default false */
  isReset?: true;
  /** Whether it runs at `nextAddress`, although the state still has the old one. @default false */
  hasMoved?: true;
  /** The node's `maintenanceAddress`, if it is already configured but still runs there. @default it does not */
  foundAt?: string;
}

/** The cluster after Proxmox VE was asked for its hosts and VMs. */
export interface Observed extends Deployed {
  nodes: ReadonlyMap<string, ObservedNode>;
  /** Hosts that must get no VMs now, with the reason: "is offline". */
  unavailableHosts: ReadonlyMap<string, string>;
  offlineHosts: string[];
}

/** The cluster after bare-metal machines were also asked where they run. */
export interface Located extends Observed {
  isLocated: true;
  /** Nodes that have left their `maintenanceAddress`, although the state has no finished installation. @default none */
  arrived?: ReadonlySet<string>;
}

/** A release with the versions that the nodes report. */
export interface RunningRelease extends DeployedRelease {
  /** Nodes that are more than one minor version behind another node. @default none are known */
  farBehind?: Record<keyof Versions, string[]>;
}

/**
 * The cluster after the nodes were also asked for their versions and for Secure Boot. The answers replace the stored
 * values.
 */
export interface Confirmed extends Located {
  release?: RunningRelease;
  isConfirmed: true;
}

/**
 * A cluster that may not have been observed. It is for code that also runs without asking any system, such as the plans
 * of commands.
 */
export interface MaybeObserved extends Deployed, Partial<Omit<Located, keyof Deployed>> {
  nodes: ReadonlyMap<string, ObservedNode>;
  release?: RunningRelease;
}
