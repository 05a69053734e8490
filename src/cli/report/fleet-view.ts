/** Combines the stacks of `status --json` to clusters and hosts. Pure functions. */

import { counted } from "../../model/counted.ts";
import { noticeDays, renewalDays } from "../../model/credential-renewal.ts";
import { type Condition, plannedAbsence } from "../../operations/conditions/conditions.ts";
import { factsOfState } from "../../operations/health/node-states.ts";
import { causeLine, stateOf } from "../../operations/observed/platform/causes.ts";
import { sharedStack } from "../../program/names.ts";
import type { ClusterDetails } from "../summary/cluster-details.ts";
import type { GuestStatus, HostStatus } from "../summary/data-center.ts";
import type { RunOutcome, StackOutcome } from "../summary/outcome.ts";
import { causesOf, shownCauses } from "../summary/platform-text.ts";
import type { ClusterSummary } from "../summary/stack-summary.ts";
import { type Level, span } from "./html.ts";

export interface NodeView {
  name: string;
  role: string;
  state: string;
  addresses: string[];
  host?: string;
  vmId?: number;
  cores?: number;
  memoryMiB?: number;
  /** Whether the node is known not to work. */
  isDown: boolean;
  /** Why it is not available on purpose: `in maintenance` or `shut down`. @default it should work */
  absence?: string;
  /** Set if it is marked as offline. */
  offline?: boolean;
}

export interface Note {
  level: Level;
  text: string;
}

export interface ClusterView {
  name: string;
  health: Note;
  /** Deployed nodes, then those that are only in the stack file. */
  nodes: NodeView[];
  summary?: ClusterSummary;
  details?: ClusterDetails;
  /** Warnings, and the reasons why the stack was not read. */
  notes: Note[];
  conditions: Condition[];
}

export interface FleetView {
  nowMs: number;
  clusters: ClusterView[];
  /** Machines of downstream clusters, as far as Proxmox VE lists them. */
  downstream: { name: string; parent: string; nodes: NodeView[] }[];
  hosts: HostStatus[];
  /** Guests that are not nodes. */
  others: GuestStatus[];
  /** Notes about the stack `shared`, Proxmox VE and the recovery file. */
  notes: Note[];
}

const planned = "planned";
export const isControlPlane = ({ role }: NodeView): boolean => role === "controlplane";
export const isDeployed = ({ state }: NodeView): boolean => state !== planned;

export function viewOf(
  { stacks, recoveryFile }: Pick<RunOutcome, "stacks" | "recoveryFile">,
  nowMs: number,
): FleetView {
  const shared = stacks.find(({ stack }) => stack === sharedStack);
  const { hosts = [], guests = [], problem } = shared?.dataCenter ?? {};
  const isOff = ({ host, isOff }: { host?: string; isOff?: true }) =>
    isOff === true || hosts.some(({ name, state }) => name === host && state === "offline");
  const clusters = stacks
    .filter((stack) => stack !== shared)
    .map((stack) =>
      clusterOf(
        stack,
        Map.groupBy(guests, ({ vmId }) => vmId),
        isOff,
      ),
    )
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  const downstream = clusters.flatMap(({ name: parent, details }) =>
    (details?.planned.downstream ?? []).map(({ name, vmIds: [first, last] = [0, 0] }) => {
      const nodes = guests
        .filter(({ vmId }) => first <= vmId && vmId <= last)
        .map((guest) => {
          const role = guest.name.startsWith(`${name}-workers-`) ? "worker" : "controlplane";
          return { ...guest, role, state: "unknown", addresses: [], isDown: isOff(guest) };
        });
      return { name, parent, nodes };
    }),
  );
  const nodes = [...clusters, ...downstream].flatMap((cluster) => cluster.nodes.filter(isDeployed));
  const places = new Set(nodes.map(({ vmId, host }) => `${host} ${vmId}`));
  // A VM can be migrated to a host that is not in the stack file.
  const unlisted = new Set(nodes.flatMap(({ host }) => (hosts.some(({ name }) => name === host) ? [] : (host ?? []))));
  const notes = shared ? notesOf(shared) : [];
  if (problem) notes.push({ level: "warn", text: `the state and capacity of the hosts were not read: ${problem}` });
  for (const { message, fix } of [recoveryFile?.problem ?? [], recoveryFile?.exposures ?? []].flat())
    notes.push({ level: "warn", text: `${message}; ${fix}` });
  return {
    ...{ nowMs, clusters, downstream, notes },
    hosts: [...hosts, ...[...unlisted].sort().map((name) => ({ name, state: "unknown" as const, addresses: [] }))],
    others: guests.filter(({ vmId, host }) => !places.has(`${host} ${vmId}`)),
  };
}

/** Returns whether a host is off, and all its nodes are marked as offline. Without nodes, its own mark decides. */
export function waitsForRepair({ name, state, offline }: HostStatus, { clusters }: FleetView): boolean {
  const nodes = clusters.flatMap((cluster) => cluster.nodes.filter((node) => isDeployed(node) && node.host === name));
  return state === "offline" && (nodes.length > 0 ? nodes.every((node) => node.offline) : offline === true);
}

function clusterOf(
  stack: StackOutcome,
  guests: Map<number | undefined, GuestStatus[]>,
  isOff: (guest: { host?: string; isOff?: true }) => boolean,
): ClusterView {
  const { details, conditions = [] } = stack;
  const summary = stack.summary?.kind === "cluster" ? stack.summary : undefined;
  const inFile = new Map(details?.planned.nodes.map((node) => [node.name, node]));
  const deployed = (summary?.nodes ?? []).map((node): NodeView => {
    // Hosts with different endpoints can use the same ID.
    const withId = guests.get(node.vmId) ?? [];
    const [guest, plan] = [withId.find(({ host }) => host === node.host) ?? withId[0], inFile.get(node.name)];
    inFile.delete(node.name);
    const absence = node.offline ? node.state : plannedAbsence(conditions, node.name);
    return {
      ...node,
      host: guest?.host ?? node.host,
      cores: guest?.cores ?? plan?.cores,
      memoryMiB: guest?.memoryMiB ?? plan?.memoryMiB,
      isDown: factsOfState(node.state).isDown || isOff(guest ?? node),
      ...(absence ? { absence } : {}),
    };
  });
  const added = [...inFile.values()].map((node) => ({ ...node, state: planned, isDown: false }));
  const health = healthOf(stack, deployed);
  const nodes = [...deployed, ...added];
  return { name: stack.stack, health, nodes, summary, details, notes: notesOf(stack), conditions };
}

const conditionTitles: Record<Condition["kind"], string> = {
  shutdown: "Shut down",
  maintenance: "In maintenance",
  import: "Importing",
  restore: "Restoring",
  rotation: "Rotating",
  upgrade: "Half upgraded",
};

/** Returns the nodes that should work. */
export function expectedNodes(nodes: NodeView[]): NodeView[] {
  return nodes.filter((node) => isDeployed(node) && !node.absence);
}

function healthOf({ result, summary, health, conditions: [condition] = [] }: StackOutcome, all: NodeView[]): Note {
  if (result === "failed" || result === "skipped") return { level: "bad", text: "Not read" };
  const [alarm] = (summary?.kind === "cluster" && summary.etcd?.alarms) || [];
  if (alarm) return { level: "bad", text: `etcd: ${alarm}` };
  const known: Note | undefined = condition && {
    level: condition.stopped ? "info" : "warn",
    text: conditionTitles[condition.kind],
  };
  if (known && condition?.kind === "shutdown") return known;
  const nodes = expectedNodes(all);
  if (nodes.length === 0) return known ?? { level: "none", text: "Not deployed" };
  if (nodes.every(({ state }) => state === "unknown")) return { level: "bad", text: "No answer" };
  const down = nodes.filter(({ isDown }) => isDown).length;
  if (down > 0) return { level: down === nodes.length ? "bad" : "warn", text: `${down} not ready` };
  if (known) return known;
  const platform = summary?.kind === "cluster" ? stateOf(causesOf(summary)) : "healthy";
  if (platform !== "healthy") return { level: "warn", text: platform === "degraded" ? "Degraded" : "Unknown" };
  const cordoned = nodes.filter(({ state }) => factsOfState(state).isCordoned).length;
  if (cordoned > 0) return { level: "warn", text: `${cordoned} cordoned` };
  return health?.overall === "degraded" ? { level: "warn", text: "Degraded" } : { level: "ok", text: "Healthy" };
}

function notesOf({ failure, skipped, warnings, summary, health }: StackOutcome): Note[] {
  const seen = summary?.kind === "cluster" ? shownCauses(summary, health?.state) : [];
  const causes = skipped ? [`skipped, ${skipped}`] : (failure?.causes.map(({ message }) => message) ?? []);
  return [
    ...causes.map((text): Note => ({ level: "bad", text })),
    ...seen.map(
      (cause): Note => ({
        level: cause.state === "failed" ? "bad" : "warn",
        text: `${causeLine(cause)}; ${cause.next}`,
      }),
    ),
    ...warnings.map((text): Note => ({ level: "warn", text })),
  ];
}

export function levelOf({ isDown, state, absence }: NodeView): Level {
  if (absence) return "none";
  if (isDown) return "bad";
  if (state === "ready") return "ok";
  return factsOfState(state).isReady ? "warn" : "none";
}

/** Describes the time until a certificate expires. `up` renews client certificates in their last 30 days. */
export function expiryOf(expires: string, nowMs: number): Note {
  const leftMs = Date.parse(expires) - nowMs;
  if (leftMs <= 0) return { level: "bad", text: "expired" };
  const days = leftMs / 86_400_000;
  const text = `${days > 730 ? counted(Math.floor(days / 365), "year") : span(leftMs)} left`;
  return { level: days <= renewalDays ? "bad" : days <= noticeDays ? "warn" : "ok", text };
}
