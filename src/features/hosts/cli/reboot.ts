/** Reboots nodes of deployed clusters through the gate. The Pulumi program does not run, and no state changes. */

import { select } from "../../../cli/cluster-state/stack-selection.ts";
import { isBadInput, type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import { requireCurrent } from "../../../cli/conditions/checkout.ts";
import { requireAllowed } from "../../../cli/conditions/condition-reader.ts";
import { confirmCommand } from "../../../cli/confirmations/before-command.ts";
import { requireLastDeployed } from "../../../cli/context/last-deployment.ts";
import type { RunOptions } from "../../../cli/progress/run-options.ts";
import { projectFolder } from "../../../cli/project/folders.ts";
import { orrery } from "../../../config/command-name.ts";
import { aboutStack } from "../../../config/hint-context.ts";
import { messageOf } from "../../../model/message.ts";
import { offlineNames, onlineNodes } from "../../../model/offline.ts";
import type { StoredNode } from "../../../operations/observed/stored-state.ts";
import type { VmControl } from "../../../proxmox/vms/vm-control.ts";
import type { IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";
import { type HostedNode, inventoryFor, nodesOf, vmOfNode } from "../operations/hosted-cluster.ts";
import { Reboot } from "../operations/reboot.ts";
import { type FoundCluster, requireKnown, withClusters } from "./hosted-clusters.ts";
import { findManaged, type RebootSteps } from "./hosting.ts";

interface RebootRequest extends ProjectRequest {
  /** @default all clusters */
  cluster?: string;
  nodes: string[];
  /** Selects the nodes instead of their names. @default none */
  host?: string;
  /** Restarts VMs, which applies their pending changes, and boots bare metal through its firmware. @default false */
  powerCycle?: boolean;
  /** Skips the question. @default false */
  yes?: boolean;
}

interface RebootOutcome {
  ok: boolean;
  rebooted: string[];
  /** Nodes that were not rebooted, or are not healthy again. */
  remaining: string[];
  error?: string;
}

/** @throws UsageError or ConfigError before anything is started */
export async function rebootNodes(
  request: RebootRequest,
  options: RunOptions,
  log: (line: string) => void,
): Promise<RebootOutcome> {
  const { cluster, host, powerCycle } = request;
  const rebooted: string[] = [];
  let chosen = request.nodes;
  const managed =
    cluster === undefined ? undefined : findManaged((names) => names.toReboot(projectFolder(request), cluster));
  // Nothing is urgent here, and the gate needs the health checks of the stack files.
  select(projectFolder(request), {
    verb: "status",
    stacks: cluster ? [managed?.stack ?? cluster] : [],
    lab: request.lab,
    readsStates: true,
    purpose: cluster ? "read" : undefined,
  });
  const wanted = { ...request, clusters: cluster ? [cluster] : [], needsSettings: cluster !== undefined };
  const stepsIn = (name: string): RebootSteps => ({
    before(node) {
      options.stop.run.throwIfAborted();
      log(`rebooting ${node} of cluster ${name}`);
    },
    after: (node) => void rebooted.push(node),
  });
  try {
    if (managed) {
      await managed.reboot(request, { options, log }, stepsIn(managed.cluster));
      return { ok: true, rebooted, remaining: [] };
    }
    await withClusters(wanted, { options, log }, async (clusters, vms) => {
      const hasVm = clusters.flatMap(nodesOf).some(({ name, vmId }) => vmId !== undefined && chosen.includes(name));
      const needsVms = host !== undefined || (powerCycle && hasVm);
      const inventory = needsVms ? await locateVms(clusters, vms, request, log) : undefined;
      // The nodes of a cluster are unknown during its import.
      for (const each of cluster ? clusters : []) requireAllowed("reboot", await each.conditions());
      if (cluster && clusters.flatMap(runningNodes).length === 0) {
        const command = orrery(`up ${cluster}`);
        throw new UsageError(`the first \`up\` of cluster ${cluster} has not finished; run \`${command}\``);
      }
      const targets = clusters.map((each) => ({ each, names: namesIn(each, request, inventory) }));
      chosen = targets.flatMap(({ names }) => names);
      if (chosen.length === 0) throw new UsageError(`host ${host} has no node of ${cluster ?? "a deployed cluster"}`);
      const affected = targets.filter(({ names }) => names.length > 0);
      for (const { each } of cluster ? [] : affected) requireAllowed("reboot", await each.conditions());
      for (const { each } of affected) await requireCurrent(each.clusterState?.stack);
      for (const { each } of affected) await requireLastDeployed(each.clusterState?.stack);
      if (host !== undefined) {
        const lists = affected.map(({ each, names }) => `  ${each.cluster.name}: ${names.join(", ")}`);
        await confirmCommand(request, options, [
          `This drains and reboots the nodes on ${host}, one at a time:`,
          ...lists,
        ]);
      }
      for (const { each, names } of affected) {
        const vmOf = (name: string) => {
          const node = nodesOf(each).find((candidate) => candidate.name === name);
          return node && inventory && vmOfNode(inventory, node);
        };
        const restarts = powerCycle ? { vms, vmOf } : undefined;
        await aboutStack(each.cluster, () =>
          Reboot.onRequest(
            { ...each, endpoint: each.clusterState?.deployed.endpoint ?? "", restarts },
            names,
            stepsIn(each.cluster.name),
          ),
        );
      }
    });
    return { ok: true, rebooted, remaining: [] };
  } catch (error) {
    if (isBadInput(error)) throw error;
    const remaining = chosen.filter((name) => !rebooted.includes(name));
    return { ok: false, rebooted, remaining, error: messageOf(error) };
  }
}

/** Returns undefined if Proxmox VE does not answer, and the reboots do not need it. */
function locateVms(
  clusters: readonly FoundCluster[],
  vms: VmControl,
  { powerCycle }: RebootRequest,
  log: (line: string) => void,
) {
  return inventoryFor(clusters, vms).catch((error: unknown) => {
    if (powerCycle) throw error;
    log(`warning: using the hosts of the last \`up\`, which misses VMs that have moved: ${messageOf(error)}`);
    return undefined;
  });
}

/** A node that a failed `up` has created runs once it has a configuration, and its cluster is bootstrapped. */
function runningNodes({ clusterState }: FoundCluster): StoredNode[] {
  const nodes = onlineNodes(clusterState?.stored?.nodes ?? []);
  return nodes.filter(
    ({ isUnfinished, address }) => !isUnfinished || (address && clusterState?.deployed.isBootstrapped),
  );
}

function namesIn(hosted: FoundCluster, { host, nodes }: RebootRequest, inventory?: IdentifiedVms): string[] {
  const deployed = runningNodes(hosted);
  const known = deployed.map(({ name }) => name);
  const offline = offlineNames(hosted.cluster).find((name) => nodes.includes(name));
  if (offline)
    throw new UsageError(`cannot reboot ${offline}: it is offline; remove its \`offline\` and run \`up\` first`);
  for (const node of nodes) requireKnown(`node of cluster ${hosted.cluster.name}`, node, known);
  if (host === undefined) return known.filter((name) => nodes.includes(name));
  const hostOf = (node: HostedNode) => ((inventory && vmOfNode(inventory, node)) ?? node).host;
  return known.filter((name) => nodesOf(hosted).some((node) => node.name === name && hostOf(node) === host));
}
