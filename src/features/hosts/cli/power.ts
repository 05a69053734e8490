/** `shutdown` and `power-on`. */

import { isBadInput } from "../../../cli/command-line/arguments.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { aboutStack } from "../../../config/hint-context.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { describePowerLoss } from "../../../operations/gate/stop-node.ts";
import { shutdownSeconds, type VmControl } from "../../../proxmox/vms/vm-control.ts";
import type { NodeFailure } from "../operations/hosted-cluster.ts";
import { type HostedCluster, inventoryFor, nodesOf } from "../operations/hosted-cluster.ts";
import { otherGuests } from "../operations/maintenance.ts";
import { PowerOn } from "../operations/power-on.ts";
import { type ShutdownOptions, shutDownClusters } from "../operations/shutdown.ts";
import { accountedVms, describeStray, findStrayVms, runningStrays, type StrayVm } from "../operations/stray-vms.ts";
import { type ClustersRequest, type FirstAnswer, withClusters } from "./hosted-clusters.ts";
import { describeGuests } from "./maintenance.ts";

type PowerRequest = Pick<ClustersRequest, "clusters" | "lab" | "folder">;

/** Time that `shutdown` waits for the states. Without power, a backend or a node can stay silent for many minutes. */
const backendSeconds = 30;

interface ShutdownRequest extends PowerRequest, Partial<ShutdownOptions> {
  /** @default the shutdown is accepted */
  confirm?: (clusters: string[]) => Promise<boolean>;
}

interface PowerOutcome {
  ok: boolean;
  /** Nodes that are off after `shutdown`, or healthy after `power-on`. */
  done: string[];
  failed: NodeFailure[];
  /** Nodes in `done` that have not shut down in time. They are no failure, because a script can stop the hosts. @default none */
  lostPower?: string[];
  error?: string;
}

/** @throws UsageError before anything is changed */
export function shutDown(request: ShutdownRequest, terminal: Terminal): Promise<PowerOutcome> {
  const stateSeconds = Math.min(request.timeoutSeconds ?? shutdownSeconds, backendSeconds);
  return outcomeOf(
    withClusters({ ...request, withoutState: true, stateSeconds }, terminal, (clusters, vms, first) =>
      shutDownFound(clusters, vms, first, request, terminal.log),
    ),
  );
}

/** Stops the clusters that the command has found, and then searches Proxmox VE for VMs that still run. */
export async function shutDownFound(
  clusters: readonly HostedCluster[],
  vms: VmControl,
  first: FirstAnswer,
  request: Omit<ShutdownRequest, "lab" | "folder">,
  log: Terminal["log"],
): Promise<Pick<PowerOutcome, "done" | "failed" | "lostPower">> {
  const { timeoutSeconds = shutdownSeconds, force = false, confirm } = request;
  const isAll = !request.clusters?.length;
  const names = clusters.map(({ cluster }) => cluster.name);
  const asks = confirm && names.length > 0;
  if (asks && !(await confirm(names))) throw new Error("the shutdown was not confirmed");
  if (first.problem) log(`continuing with Talos alone: ${first.problem}`);
  const reread = async () => {
    if (!first.inventory) return undefined;
    const seen = await observe(() => inventoryFor(clusters, vms));
    if (!seen.isKnown) log(`warning: cannot check whether VMs were created or changed meanwhile: ${seen.reason}`);
    return seen.isKnown ? seen.value : first.inventory;
  };
  const inventory = asks ? await reread() : first.inventory;
  const { off, lostPower, failures } = await shutDownClusters(clusters, inventory, { timeoutSeconds, force });
  if (lostPower.length > 0) log(describePowerLoss(lostPower, timeoutSeconds));
  const now = await reread();
  const handled = [...off, ...failures.map(({ node }) => node)];
  // Cluster API or another run can have created a VM in the meantime.
  const late = now ? accountedVms(clusters, now).filter(({ node }) => !handled.includes(node.name)) : [];
  const strays = now && isAll ? await runningStrays(clusters, now, vms) : [];
  const others = now && isAll ? otherGuests(clusters, now) : [];
  if (others.length > 0) log(`other guests keep running: ${describeGuests(others)}`);
  const failed = [
    ...failures,
    ...unknownNodes(clusters, first),
    ...late.map(({ node }) => ({ node: node.name, error: "was created meanwhile; run the command again" })),
    ...strays.map((stray) => strayFailure(stray, "stop it yourself")),
  ];
  return { done: off, failed, ...(lostPower.length > 0 ? { lostPower } : {}) };
}

/** @throws UsageError before anything is changed */
export function powerOn(request: PowerRequest, terminal: Terminal): Promise<PowerOutcome> {
  return outcomeOf(
    withClusters({ ...request, withoutState: true }, terminal, async (clusters, vms, first) => {
      // Hosts that still boot get time, but not wrong credentials.
      if (hasVms(clusters) && first.lacksAccess) throw new Error(first.problem);
      const results = await Promise.all(
        clusters.map((each) =>
          aboutStack(each.cluster, () => new PowerOn(each).run()).catch((error: unknown) => ({
            healthy: [] as string[],
            failures: nodesOf(each).map(({ name }) => ({ node: name, error: messageOf(error) })),
          })),
        ),
      );
      const isAsked = !request.clusters?.length && (first.inventory ?? first.problem) !== undefined;
      const now = isAsked ? await observe(() => inventoryFor(clusters, vms)) : undefined;
      if (now && !now.isKnown) terminal.log(`warning: cannot check whether other VMs of Orrery are off: ${now.reason}`);
      const strays = now?.isKnown ? await findStrayVms(clusters, now.value, vms) : [];
      const failed = [
        ...results.flatMap(({ failures }) => failures),
        ...unknownNodes(clusters, first),
        ...strays.flatMap((stray) =>
          stray.vm.isShutDown && stray.vm.status !== "running" ? strayFailure(stray, "start it yourself") : [],
        ),
      ];
      return { done: results.flatMap(({ healthy }) => healthy), failed };
    }),
  );
}

async function outcomeOf(work: Promise<Pick<PowerOutcome, "done" | "failed" | "lostPower">>): Promise<PowerOutcome> {
  try {
    const result = await work;
    const lines = [...Map.groupBy(result.failed, ({ error }) => error)].map(
      ([error, nodes]) => `${nodes.map(({ node }) => node).join(", ")}: ${error}`,
    );
    return lines.length === 0 ? { ok: true, ...result } : { ok: false, ...result, error: lines.join("\n") };
  } catch (error) {
    if (isBadInput(error)) throw error;
    return { ok: false, done: [], failed: [], error: messageOf(error) };
  }
}

/** Returns the clusters whose nodes neither a state, a stack file nor Proxmox VE has told. */
function unknownNodes(clusters: readonly HostedCluster[], { problem }: FirstAnswer): NodeFailure[] {
  if (problem === undefined) return [];
  const error = `cannot be found: ${problem}`;
  // Another backend can have the stacks.
  if (clusters.length === 0) return [{ node: "nodes without a state", error }];
  const unknown = clusters.filter((each) => nodesOf(each).length === 0);
  return unknown.map(({ cluster }) => ({ node: `nodes of ${cluster.name}`, error }));
}

function strayFailure(stray: StrayVm, way: string): NodeFailure {
  return { node: stray.vm.name ?? `VM ${stray.vm.vmId}`, error: `${describeStray(stray)}; ${way}` };
}

function hasVms(clusters: readonly HostedCluster[]): boolean {
  return clusters.flatMap(nodesOf).some(({ vmId }) => vmId !== undefined);
}
