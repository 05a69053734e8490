/**
 * Access to deployed clusters and to Proxmox VE. The Pulumi program does not run, and no state changes. The states and
 * Proxmox VE tell which nodes exist. The stack files only add settings, so their problems are warnings.
 */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { NotDeployed } from "../../../cli/backend/missing-stack.ts";
import { clusterFiles } from "../../../cli/cluster-state/cluster-files.ts";
import type { ClusterState } from "../../../cli/cluster-state/cluster-state.ts";
import { listStacks, readClusterStates, timeLimit } from "../../../cli/cluster-state/many-stacks.ts";
import { missingCluster, withoutSettings } from "../../../cli/cluster-state/program-clusters.ts";
import { isBadInput, type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import { readConditions } from "../../../cli/conditions/condition-reader.ts";
import { withEngine } from "../../../cli/context/with-engine.ts";
import { stackConfig } from "../../../cli/doctor/examine.ts";
import type { Engine } from "../../../cli/engine/engine.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { type Folders, foldersOf, projectFolder } from "../../../cli/project/folders.ts";
import { refuseOtherName } from "../../../cli/project/other-names.ts";
import { type UsableFiles, usableFiles } from "../../../cli/project/usable-files.ts";
import { clusterSchema } from "../../../config/cluster.ts";
import { orrery } from "../../../config/command-name.ts";
import { migrationObstacle, type ProxmoxServer } from "../../../config/host-groups.ts";
import { stackFileName } from "../../../config/load.ts";
import { ConfigError, describe } from "../../../config/problems.ts";
import { downstreamRollout } from "../../../config/rollout.ts";
import { suggestion } from "../../../config/suggest.ts";
import { readText } from "../../../config/text-file.ts";
import { messageOf } from "../../../model/message.ts";
import { splitOffline } from "../../../model/offline.ts";
import { podsOnControlPlanes } from "../../../model/scheduling.ts";
import type { Condition } from "../../../operations/conditions/conditions.ts";
import type { StoredNode } from "../../../operations/observed/stored-state.ts";
import { claimOf, wantedVms } from "../../../operations/observed/vm-claims.ts";
import { sharedStack } from "../../../program/names.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { ProxmoxApi } from "../../../proxmox/api.ts";
import { lacksAccess } from "../../../proxmox/connection.ts";
import { stackVariables, type Variables } from "../../../proxmox/credentials.ts";
import { VmControl } from "../../../proxmox/vms/vm-control.ts";
import type { Inventory } from "../../../proxmox/vms/vm-inventory.ts";
import type { IdentifiedVms, VmClaim } from "../../../proxmox/vms/vm-ownership.ts";
import { withPatchedScheduling } from "../../../talos/config/patches/patched-scheduling.ts";
import type { HostedCluster, HostedNode } from "../operations/hosted-cluster.ts";
import { inventoryFor } from "../operations/hosted-cluster.ts";
import { adoptedNodes, findStrayVms, withoutCopies } from "../operations/stray-vms.ts";

export interface ClustersRequest extends ProjectRequest {
  /** @default all */
  clusters?: string[];
  /** Host that the command names. @default none */
  host?: string;
  /** Uses the stack file of a cluster whose state cannot be read, for example in a power failure. @default false */
  withoutState?: boolean;
  /** Time for reading the states, in seconds. The reading is abandoned and can keep the process alive. @default unlimited */
  stateSeconds?: number;
  /** Refuses a cluster of a program that has stored no arguments, instead of using defaults. @default false */
  needsSettings?: boolean;
}

/** A deployed cluster. `clusterState` is undefined if the state was not read. */
export type FoundCluster = HostedCluster & { clusterState?: ClusterState; conditions: () => Promise<Condition[]> };

/** The first answer of Proxmox VE. It has no field if no host is used. */
export interface FirstAnswer {
  inventory?: IdentifiedVms;
  problem?: string;
  /** Whether the credentials are missing or rejected. */
  lacksAccess?: boolean;
}

/** @throws UsageError before `work` starts; Error if a stack cannot be read */
export async function withClusters<T>(
  request: ClustersRequest,
  { options, log }: Terminal,
  work: (clusters: FoundCluster[], vms: VmControl, first: FirstAnswer) => Promise<T>,
): Promise<T> {
  const { lab, host } = request;
  const folders = foldersOf(projectFolder(request), lab);
  const files = usableFiles(folders);
  const { shared, skipped, problems } = files;
  // The lab builds its data center from this file, and a folder without any is no project.
  if (!shared && (lab || (files.stacks.length === 0 && !existsSync(folders.work)))) throw new ConfigError(problems);
  const hosts = Object.keys(shared?.proxmox.hosts ?? {});
  const isSharedValid = !problems.some(({ file }) => file === stackFileName(sharedStack));
  if (host !== undefined && isSharedValid) requireKnown("host", host, hosts);

  const settings = { ...options, skipped, files: shared && { shared, clusters: files.clusters } };
  return withEngine(request, settings, async (engine) => {
    const stored = await readDeployed(engine, request, files, log);
    for (const [stack, clusterState] of stored) {
      const config = clusterState?.settings;
      if (config) files.clusters[stack] ??= config;
      const missing = request.needsSettings && !config && missingCluster(folders.project, stack);
      if (missing) throw new ConfigError([withoutSettings(missing, stack)]);
    }
    const plans = new Map([...stored.keys()].map((stack) => [stack, files.planOf(stack)]));
    for (const problem of new Set(problems.map(describe))) log(`warning: ${problem}`);
    const server = shared?.proxmox ?? [...stored.values()].find((each) => each?.proxmox.endpoint)?.proxmox;
    const vms = new VmControl(connect(server ?? { insecure: false }, [...stored.keys()], files, folders));
    const hasVms = [...stored.values()].some((each) => each?.stored?.nodes.some(({ vmId }) => vmId !== undefined));
    const first: FirstAnswer = {};
    let listed: Inventory | undefined;
    if (hasVms || hosts.length > 0 || !shared) {
      listed = await vms.inventory().catch((error: unknown) => {
        first.problem = messageOf(error);
        first.lacksAccess = lacksAccess(error);
        return undefined;
      });
    }
    for (const { name, problem } of listed?.hosts ?? []) {
      if (problem) log(`warning: host ${name} cannot be read: ${problem}`);
    }
    const known = shared ? hosts : (listed?.hosts.map(({ name }) => name) ?? []);
    const found = [...stored].map(([stack, clusterState]) => {
      const sources = { stack, clusterState, plan: plans.get(stack), hosts: known };
      const conditions = () => readConditions(engine, stack, vms, log);
      const hosted = { ...clusterOf(sources, files, folders, vms, log), conditions };
      return { id: clusterState?.stored?.id ?? files.configOf(stack)?.id, hosted, sources };
    });
    const clusters = found.map(({ hosted }) => hosted);
    first.inventory = listed && (await inventoryFor(clusters, vms, listed));
    const strays = first.inventory ? await findStrayVms(clusters, first.inventory, vms) : [];
    for (const { vm, problem } of strays) {
      if (problem) log(`warning: cannot check whether VM ${vm.vmId} is a node that no state lists: ${problem}`);
    }
    for (const { id, hosted, sources } of found) {
      const candidates = hosted.clusterState ? await withoutCopies(strays, hosted, vms) : strays;
      const adopted = adoptedNodes(candidates, hosted.tag, id, (vm) => claimFor(sources, files, vm));
      hosted.cluster.nodes.push(...adopted.map((node) => ({ ...node, hosts: known, isUnfinished: true })));
    }
    if (listed && strays.length > 0) first.inventory = await inventoryFor(clusters, vms, listed);
    return work(clusters, vms, first);
  });
}

/** Returns the deployed clusters by their stacks. With `withoutState`, one that cannot be read is undefined. */
async function readDeployed(
  engine: Engine,
  { lab, clusters: named = [], withoutState, stateSeconds }: ClustersRequest,
  files: UsableFiles,
  warn: Terminal["log"],
): Promise<Map<string, ClusterState | undefined>> {
  // The lab must not be closed while a state is read.
  const limit = timeLimit(lab ? undefined : stateSeconds);
  const withoutSecrets = (stack: string, error: unknown) =>
    warn(`warning: using the credentials of ${stack} on this machine: ${messageOf(error)}`);
  const read = (stacks: string[]) => readClusterStates(engine, [...new Set(stacks)], { limit, withoutSecrets });
  const needsList = named.length === 0 || named.some((name) => !files.stacks.includes(name));
  const [withFiles, listed] = await Promise.all([
    read(files.stacks.filter((stack) => named.length === 0 || named.includes(stack))),
    needsList ? listStacks(engine, limit) : ([] as string[]),
  ]);
  const others = listed.filter((stack) => !files.stacks.includes(stack));
  const known = [...files.stacks, ...others];
  for (const name of named) {
    if (!known.includes(name)) refuseOtherName(engine.folders.project, name);
    requireKnown("cluster", name, known);
  }
  const withoutFiles = await read(others.filter((stack) => named.length === 0 || named.includes(stack)));
  const deployed = new Map<string, ClusterState | undefined>();
  for (const [stack, { clusterState, error }] of [...withFiles, ...withoutFiles]) {
    if (isBadInput(error)) throw error;
    if (error && !withoutState) throw new Error(`cannot read stack ${stack}: ${messageOf(error)}`);
    if (error) warn(`using the stack file of ${stack}, because its state cannot be read: ${messageOf(error)}`);
    if (clusterState && clusterState.deployed.clusterNames.length > 1) {
      warn(`warning: skipping stack ${stack}, because it has several clusters`);
      continue;
    }
    if (clusterState && withoutFiles.has(stack))
      warn(`warning: ${stackFileName(stack)} does not exist, but its stack is deployed`);
    if (clusterState || error) deployed.set(stack, clusterState);
  }
  const missing = named.find((name) => !deployed.has(name));
  if (missing) throw new NotDeployed(`cluster "${missing}" is not deployed`);
  return deployed;
}

interface Sources {
  stack: string;
  clusterState?: ClusterState;
  plan?: ClusterPlan;
  hosts: string[];
}

function clusterOf(
  sources: Sources,
  files: UsableFiles,
  folders: Folders,
  vms: VmControl,
  log: Terminal["log"],
): Omit<FoundCluster, "conditions"> {
  const { stack: name, clusterState, plan, hosts: all } = sources;
  const state = clusterState?.stored;
  const config = files.configOf(name);
  const planned = plan?.facts.nodes ?? [];
  const listed: StoredNode[] =
    state?.nodes ??
    planned.map(({ name, vm, isOffline }) => ({ name, isOffline, vmId: vm?.vmId, addresses: [], isUnfinished: false }));
  const nodes = listed.map((node): HostedNode => {
    const wanted = planned.find((each) => each.name === node.name);
    const role = node.role ?? wanted?.role ?? "worker";
    const { hosts: ofPool = all } =
      (role === "worker" ? config?.workers[wanted?.pool ?? ""] : config?.controlPlanes) ?? {};
    const { shared } = files;
    const hosts = ofPool
      .filter((host) => !shared?.proxmox.hosts[host]?.offline)
      .filter((host) => !shared || !migrationObstacle(shared.proxmox, [node.host ?? host, host]));
    const address = node.address ?? (node.isUnfinished ? undefined : node.addresses[0]) ?? wanted?.addresses[0] ?? "";
    // A program that only uses the components never has the outputs that tell a finished `up`.
    const isUnfinished = node.isUnfinished && (config !== undefined || state?.hasOutputs);
    const { name, vmId, host, isOffline } = node;
    const claim = vmId === undefined ? undefined : claimFor(sources, files, { name, vmId, host });
    return { name, vmId, host, claim, role, hosts, address, isUnfinished, isOffline };
  });
  const talos = state?.release?.talos ?? plan?.facts.release.talos ?? "";
  const talosconfig = async () => readTalosconfig(clusterFiles(folders, name).talosconfig, name);
  const id = state?.id ?? config?.id;
  const rolloutOf = (cluster: string) => downstreamRollout(config, cluster);
  const isManagement = id !== undefined && (state?.hasDownstream ?? config?.downstream !== undefined);
  return {
    ...(config?.rollout ?? clusterSchema.shape.rollout.parse(undefined)),
    ...{ clusterState, vms, log, progress: (message: string) => log(`  ${message}`) },
    ...(isManagement ? { management: { id, rolloutOf, hosts: config?.downstream?.proxmox?.hosts ?? all } } : {}),
    cluster: { name, talos, ...splitOffline(nodes), talosconfig },
    tag: state?.name ?? config?.name ?? name,
    podsOnControlPlanes: podsOnControlPlanes(
      config && withPatchedScheduling(config, name).machine.scheduleOnControlPlanes,
      nodes,
    ),
  };
}

function claimFor(
  { stack, clusterState }: Sources,
  files: UsableFiles,
  vm: { name: string; vmId: number; host?: string },
): VmClaim {
  const deployed = clusterState?.deployed;
  const wanted = wantedVms(files.configOf(stack), stack, deployed).find(({ name }) => name === vm.name);
  return claimOf(deployed, vm, wanted?.macAddress);
}

function readTalosconfig(file: string, stack: string): string {
  if (existsSync(file)) return readFileSync(file, "utf8");
  const command = orrery(`status ${stack}`);
  throw new Error(`${file} does not exist; run \`${command}\` on this machine while the backend is available`);
}

/** Only reads the credentials for the first request, because some commands work without them. */
function connect(
  proxmox: ProxmoxServer,
  stacks: string[],
  { skipped }: UsableFiles,
  { project, work }: Folders,
): ProxmoxApi {
  const folder = skipped.length > 0 ? work : project;
  const texts = [sharedStack, ...stacks].flatMap((stack) => {
    const path = join(folder, stackFileName(stack));
    return existsSync(path) ? [[stack, readText(path)]] : [];
  });
  let config: Promise<Variables> | undefined;
  return new ProxmoxApi(proxmox, async () => {
    config ??= stackConfig({ texts: Object.fromEntries(texts), files: { shared: { proxmox } } }, folder);
    return { ...process.env, ...stackVariables(process.env, await config, proxmox.endpoint) };
  });
}

export function requireKnown(what: string, name: string, known: string[]): void {
  if (known.includes(name)) return;
  const hint = suggestion(name, known);
  throw new UsageError(`"${name}" is not a ${what}; available: ${known.join(", ")}${hint ? `; ${hint}` : ""}`);
}
