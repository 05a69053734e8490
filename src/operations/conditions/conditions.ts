/**
 * Derives a cluster's conditions, such as a shutdown or an unfinished upgrade, from what commands have recorded.
 * Several conditions can apply at the same time. Pure functions.
 */

import { orrery } from "../../config/command-name.ts";
import type { MaybeObserved, ObservedNode } from "../../model/observed.ts";
import { types } from "../../model/resource-types.ts";
import { shellWord } from "../../model/shell-word.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { apiNames, flagsOf, type RotationRecord } from "../certificates/rotation-record.ts";

/** A state of a cluster that restricts commands until it ends, such as a shutdown. `--json` prints it. */
export interface Condition {
  kind: "shutdown" | "maintenance" | "import" | "restore" | "rotation" | "upgrade";
  /** `host pve01 is in maintenance`. */
  text: string;
  /** Command line that ends the condition. */
  next: string;
  /** Host in maintenance. */
  host?: string;
  /** Whether that host does not answer. @default false */
  isHostOffline?: true;
  /** Nodes that are off on purpose. @default none */
  stopped?: string[];
  /** Nodes that still or already run on the host in maintenance, but are drained. @default none */
  drained?: string[];
  /** Nodes that run on other hosts during the maintenance. @default none */
  migrated?: string[];
}

/** The sources from which conditions are derived. */
interface Records {
  /** Resources in the state of the stack. */
  resources: StoredResources;
  /**
   * The cluster in that state. Maintenances and shutdowns are only found if its nodes have `live`, the VM as Proxmox VE
   * reports it now.
   */
  deployed: Pick<MaybeObserved, "nodes" | "upgradingTo" | "canaries" | "offlineHosts">;
  /** A restore that can continue. @default none */
  restore?: { startedAt: string; snapshot?: string };
}

type LiveNode = NonNullable<ObservedNode["live"]> & { name: string };

/** Returns the conditions in the order in which they must be ended. */
export function conditionsOf(stack: string, records: Records): Condition[] {
  const { resources, deployed, restore } = records;
  const nodes = [...deployed.nodes].flatMap(([name, { live, isOffline }]) =>
    live && !isOffline ? [{ name, ...live }] : [],
  );
  nodes.sort((a, b) => a.name.localeCompare(b.name));
  const [shutdown, maintenances] = [shutdownOf(stack, nodes), maintenancesOf(nodes, deployed)];
  const controlPlanes = nodes.filter(({ name }) => deployed.nodes.get(name)?.role !== "worker");
  // A shutdown normally ends first, but not if etcd needs the nodes on a host in maintenance for its quorum.
  const isHeld = hostsWithQuorum(controlPlanes).length > 0;
  const found = isHeld ? [...maintenances, ...shutdown] : [...shutdown, ...maintenances];
  if (resources.has(types.unfinishedImport)) {
    const text = `the import of stack ${stack} was interrupted, so its state is incomplete`;
    found.push({ kind: "import", text, next: orrery(`import ${stack}`) });
  }
  if (restore) {
    const text = `the restore of cluster ${stack} from ${restore.startedAt} has not finished`;
    const from = restore.snapshot === undefined ? "<snapshot>" : shellWord(restore.snapshot);
    found.push({ kind: "restore", text, next: orrery(`restore ${stack} --from ${from}`) });
  }
  const rotation = resources.outputsOf(types.rotation) as RotationRecord | undefined;
  if (rotation) {
    const text = `the rotation of the ${apiNames[rotation.api]} certificate authority of ${stack} has not finished`;
    found.push({ kind: "rotation", text, next: orrery(["rotate", stack, ...flagsOf(rotation.apis)].join(" ")) });
  }
  if (deployed.upgradingTo) {
    const { talos, kubernetes, schematic } = deployed.upgradingTo;
    const subject =
      deployed.canaries && schematic === undefined
        ? `the change of the canaries of cluster ${stack}`
        : `the upgrade of cluster ${stack} to Talos ${talos} and Kubernetes ${kubernetes}`;
    const text = `${subject} has not finished`;
    found.push({ kind: "upgrade", text, next: orrery(`up ${stack}`) });
  }
  return found;
}

/**
 * Returns the hosts in maintenance that etcd needs for its quorum: `power-on` does not start control plane nodes on
 * such hosts. Empty if the other control plane nodes are a majority.
 */
export function hostsWithQuorum(controlPlanes: readonly Partial<LiveNode>[]): string[] {
  const held = controlPlanes.flatMap(({ host, maintainedHost, isRunning }) =>
    host && host === maintainedHost && !isRunning ? host : [],
  );
  return 2 * held.length >= controlPlanes.length ? [...new Set(held)].sort() : [];
}

/**
 * Returns the shutdown condition, if any. Once one node runs again, it omits nodes that `power-on` can't start: those
 * on a host that is offline, which is an outage, or in maintenance.
 */
function shutdownOf(stack: string, nodes: LiveNode[]): Condition[] {
  const isOff = !nodes.some(({ isRunning }) => isRunning);
  const canStart = ({ host, isOffline, maintainedHost }: LiveNode) => !isOffline && host !== maintainedHost;
  const stopped = namesOf(nodes, (node) => node.isShutDown && (isOff || canStart(node)));
  if (stopped.length === 0) return [];
  const text = `cluster ${stack} is ${isOff ? "" : "partly "}shut down`;
  return [{ kind: "shutdown", text, next: orrery(`power-on ${stack}`), stopped }];
}

function maintenancesOf(nodes: LiveNode[], deployed: Records["deployed"]): Condition[] {
  const hosts = new Set(nodes.flatMap(({ maintainedHost }) => maintainedHost ?? []));
  return [...hosts].sort().map((host) => {
    const marked = nodes.filter(({ maintainedHost }) => maintainedHost === host);
    return {
      ...{ kind: "maintenance", text: `host ${host} is in maintenance`, next: orrery(`resume ${host}`), host },
      ...(deployed.offlineHosts?.includes(host) ? { isHostOffline: true } : {}),
      stopped: namesOf(marked, (node) => !node.isRunning),
      drained: namesOf(marked, (node) => node.isRunning && node.host === host),
      migrated: namesOf(marked, (node) => node.isRunning && node.host !== host),
    };
  });
}

/** Describes a condition with its nodes, and how to end it. */
export function describeCondition({ text, next, stopped = [], drained = [], migrated = [] }: Condition): string {
  const lists = Object.entries({ off: stopped, drained, migrated }).filter(([, names]) => names.length > 0);
  const nodes = lists.map(([state, names]) => `${state}: ${names.join(", ")}`).join("; ");
  return nodes ? `${text} (${nodes}); to end this, run \`${next}\`` : `${text}; to finish it, run \`${next}\``;
}

/** Returns "shut down" or "in maintenance" for a node that is unavailable on purpose; undefined for other nodes. */
export function plannedAbsence(conditions: readonly Condition[], node: string): string | undefined {
  const found = conditions.find(({ stopped = [], drained = [] }) => [...stopped, ...drained].includes(node));
  return found && (found.kind === "shutdown" ? "shut down" : "in maintenance");
}

function namesOf(nodes: LiveNode[], isWanted: (node: LiveNode) => boolean): string[] {
  return nodes.filter(isWanted).map(({ name }) => name);
}
