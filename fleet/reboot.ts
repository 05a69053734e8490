/** Reboots nodes of deployed clusters through the gate. The Pulumi program does not run, and no state changes. */
import { readFileSync } from "node:fs";
import type { ClusterConfig } from "../config/index.ts";
import { suggestion } from "../config/suggest.ts";
import { messageOf } from "../facts/message.ts";
import { Reboot } from "../operations/nodes/reboot.ts";
import { type FleetRequest, UsageError } from "./arguments.ts";
import type { RunOptions } from "./commands/context.ts";
import { foldersOf, projectFolder } from "./folders.ts";
import { openLabSession } from "./lab/session.ts";
import { runFleet } from "./run.ts";
import { select } from "./stack-selection.ts";
import type { ClusterSummary } from "./summary/stack-summary.ts";

export interface RebootRequest {
  /** @default all clusters */
  cluster?: string;
  nodes: string[];
  /** Selects the nodes instead of their names. @default none */
  host?: string;
  lab: boolean;
  folder?: string;
}

export interface RebootOutcome {
  ok: boolean;
  rebooted: string[];
  /** Nodes that were not rebooted, or are not healthy again. */
  remaining: string[];
  error?: string;
}

interface Target {
  cluster: string;
  summary: ClusterSummary;
  names: string[];
}

/** @throws UsageError or ConfigError before anything is started */
export async function rebootNodes(
  request: RebootRequest,
  options: RunOptions,
  log: (line: string) => void,
): Promise<RebootOutcome> {
  const { cluster, host, lab, folder } = request;
  const project = projectFolder(request);
  const status: FleetRequest = {
    verb: "status",
    stacks: cluster ? [cluster] : [],
    lab,
    folder,
    json: false,
    yes: false,
    parallel: 2,
  };
  const { files } = select(project, status);
  if (host !== undefined) requireKnown("host", host, Object.keys(files.shared.proxmox.hosts));
  if (cluster !== undefined) requireKnown("cluster", cluster, Object.keys(files.clusters));
  const { stacks = [] } =
    (await runFleet({ ...status, stacks: cluster ? [cluster] : Object.keys(files.clusters) }, options)) ?? {};
  const unread = stacks.find(({ result }) => result === "failed" || result === "skipped");
  if (unread) {
    const reason = unread.failure?.causes.map(({ message }) => message).join("; ") ?? unread.skipped;
    return { ok: false, rebooted: [], remaining: request.nodes, error: `cannot read stack ${unread.stack}: ${reason}` };
  }
  const targets = stacks.flatMap(({ stack, summary }) =>
    summary?.kind === "cluster" ? targetOf(stack, summary, request) : [],
  );
  if (targets.length === 0) {
    const isDeployed = stacks.some(({ summary }) => summary?.kind === "cluster");
    throw new UsageError(
      cluster && !isDeployed
        ? `cluster "${cluster}" is not deployed`
        : `host ${host} has no node of ${cluster ?? "a deployed cluster"}`,
    );
  }

  const rebooted: string[] = [];
  const remaining = () => targets.flatMap(({ names }) => names).filter((name) => !rebooted.includes(name));
  const session = lab ? await openLabSession(foldersOf(project, lab), files, options) : undefined;
  try {
    for (const { cluster: name, summary, names } of targets) {
      const given = {
        ...(files.clusters[name] as ClusterConfig).rollout,
        cluster: {
          name,
          talos: summary.release.talos,
          nodes: summary.nodes.map(({ name, role, addresses: [address = ""] }) => ({
            name,
            role: role === "worker" ? ("worker" as const) : ("controlplane" as const),
            address,
          })),
          talosconfig: async () => readFileSync(summary.talosconfig, "utf8"),
        },
        endpoint: summary.endpoint,
        log,
        progress: (message: string) => log(`  ${message}`),
      };
      await Reboot.onRequest(given, names, {
        before(node) {
          options.stop.run.throwIfAborted();
          log(`rebooting ${node} of cluster ${name}`);
        },
        after: (node) => void rebooted.push(node),
      });
    }
    return { ok: true, rebooted, remaining: [] };
  } catch (error) {
    return { ok: false, rebooted, remaining: remaining(), error: messageOf(error) };
  } finally {
    await session?.close();
  }
}

function targetOf(cluster: string, summary: ClusterSummary, { host, nodes }: RebootRequest): Target[] {
  for (const node of nodes)
    requireKnown(
      `node of cluster ${cluster}`,
      node,
      summary.nodes.map(({ name }) => name),
    );
  const chosen = summary.nodes.filter((node) => (host === undefined ? nodes.includes(node.name) : node.host === host));
  return chosen.length > 0 ? [{ cluster, summary, names: chosen.map(({ name }) => name) }] : [];
}

function requireKnown(what: string, name: string, known: string[]): void {
  if (known.includes(name)) return;
  const hint = suggestion(name, known);
  throw new UsageError(`"${name}" is not a ${what}; available: ${known.join(", ")}${hint ? `; ${hint}` : ""}`);
}
