/** `shutdown` and `power-on`. */
import { messageOf } from "../../facts/message.ts";
import { shutdownSeconds } from "../../machines/proxmox/vm-control.ts";
import { type HostedCluster, nodesOf } from "../../operations/hosts/hosted-cluster.ts";
import { otherGuests } from "../../operations/hosts/maintenance.ts";
import { PowerOn } from "../../operations/hosts/power-on.ts";
import { type NodeFailure, type ShutdownOptions, shutDownClusters } from "../../operations/hosts/shutdown.ts";
import { isBadInput } from "../command-line/arguments.ts";
import type { Terminal } from "../command-line/terminal.ts";
import { type ClustersRequest, withClusters } from "./hosted-clusters.ts";
import { describeGuests } from "./maintenance.ts";

type PowerRequest = Pick<ClustersRequest, "clusters" | "lab" | "folder">;

/** Time that `shutdown` waits for the states. Without power, a backend or a node can stay silent for many minutes. */
const backendSeconds = 30;

export interface ShutdownRequest extends PowerRequest, Partial<ShutdownOptions> {
  /** @default the shutdown is accepted */
  confirm?: (clusters: string[]) => Promise<boolean>;
}

export interface PowerOutcome {
  ok: boolean;
  /** Nodes that are off after `shutdown`, or healthy after `power-on`. */
  done: string[];
  failed: NodeFailure[];
  error?: string;
}

/** @throws UsageError or ConfigError before anything is changed */
export function shutDown(request: ShutdownRequest, terminal: Terminal): Promise<PowerOutcome> {
  const { timeoutSeconds = shutdownSeconds, force = false, confirm } = request;
  const { log } = terminal;
  const stateSeconds = Math.min(timeoutSeconds, backendSeconds);
  return outcomeOf(
    withClusters({ ...request, withoutState: true, stateSeconds }, terminal, async (clusters, vms) => {
      const names = clusters.map(({ cluster }) => cluster.name);
      if (confirm && names.length > 0 && !(await confirm(names))) throw new Error("the shutdown was not confirmed");
      const read = hasVms(clusters) ? vms.inventory() : Promise.resolve(undefined);
      const inventory = await read.catch((error) => void log(`continuing with Talos alone: ${messageOf(error)}`));
      const failed = await shutDownClusters(clusters, inventory, { timeoutSeconds, force });
      const others = inventory && !request.clusters?.length ? otherGuests(clusters, inventory) : [];
      if (others.length > 0) log(`other guests keep running: ${describeGuests(others)}`);
      return { done: namesWithout(clusters, failed), failed };
    }),
  );
}

/** @throws UsageError or ConfigError before anything is changed */
export function powerOn(request: PowerRequest, terminal: Terminal): Promise<PowerOutcome> {
  return outcomeOf(
    withClusters({ ...request, withoutState: true }, terminal, async (clusters, vms) => {
      // Hosts that still boot get time, but not wrong credentials.
      const problem = hasVms(clusters) ? await vms.inventory().then(() => "", messageOf) : "";
      if (/is not set|: 40[13] /.test(problem)) throw new Error(problem);
      const results = await Promise.all(
        clusters.map((each) =>
          new PowerOn(each).run().catch((error: unknown) => ({
            failures: nodesOf(each).map(({ name }) => ({ node: name, error: messageOf(error) })),
            skipped: [] as string[],
          })),
        ),
      );
      const failed = results.flatMap(({ failures }) => failures);
      const skipped = results.flatMap((result) => result.skipped);
      return { done: namesWithout(clusters, failed).filter((node) => !skipped.includes(node)), failed };
    }),
  );
}

async function outcomeOf(work: Promise<Pick<PowerOutcome, "done" | "failed">>): Promise<PowerOutcome> {
  try {
    const { done, failed } = await work;
    if (failed.length === 0) return { ok: true, done, failed };
    const lines = [...Map.groupBy(failed, ({ error }) => error)].map(
      ([error, nodes]) => `${nodes.map(({ node }) => node).join(", ")}: ${error}`,
    );
    return { ok: false, done, failed, error: lines.join("\n") };
  } catch (error) {
    if (isBadInput(error)) throw error;
    return { ok: false, done: [], failed: [], error: messageOf(error) };
  }
}

function hasVms(clusters: readonly HostedCluster[]): boolean {
  return clusters.flatMap(nodesOf).some(({ vmId }) => vmId !== undefined);
}

function namesWithout(clusters: readonly HostedCluster[], failed: readonly NodeFailure[]): string[] {
  return clusters.flatMap(nodesOf).flatMap(({ name }) => (failed.some(({ node }) => node === name) ? [] : name));
}
