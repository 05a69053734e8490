/** Access to deployed clusters and to Proxmox VE. The Pulumi program does not run, and no state changes. */
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { orrery } from "../../config/command-name.ts";
import { type ClusterConfig, ConfigError } from "../../config/index.ts";
import { suggestion } from "../../config/suggest.ts";
import { messageOf } from "../../facts/message.ts";
import { podsOnControlPlanes } from "../../facts/scheduling.ts";
import { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { hasCredentials, stackVariables } from "../../machines/proxmox/credentials.ts";
import { VmControl } from "../../machines/proxmox/vm-control.ts";
import type { HostedCluster, HostedNode } from "../../operations/hosts/hosted-cluster.ts";
import type { Place } from "../backup/deployed-cluster.ts";
import { type FleetRequest, UsageError } from "../command-line/arguments.ts";
import { stackConfig } from "../doctor/examine.ts";
import { openLabSession } from "../lab/session.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import { runFleet } from "../run/run.ts";
import { type Selection, select } from "../run/stack-selection.ts";
import type { RunOptions } from "../run/work.ts";
import { clusterFiles } from "../summary/cluster-files.ts";
import type { ClusterSummary } from "../summary/stack-summary.ts";

export interface Surroundings {
  options: RunOptions;
  log: (line: string) => void;
}

export interface SessionRequest extends Place {
  /** @default all */
  clusters?: string[];
  /** Host that the command names. @default none */
  host?: string;
  /** Uses the stack file of a cluster whose state cannot be read, for example in a power failure. @default false */
  withoutState?: boolean;
  /** Time for reading the states, in seconds. The reading is abandoned and can keep the process alive. @default unlimited */
  stateSeconds?: number;
}

export interface Session {
  /** Those that are deployed, with their outputs if these were read. */
  clusters: (HostedCluster & { summary?: ClusterSummary })[];
  vms: VmControl;
}

/** @throws UsageError or ConfigError before `work` starts; Error if a stack cannot be read */
export async function withClusters<T>(
  request: SessionRequest,
  { options, log }: Surroundings,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const { lab, folder, host, clusters: named = [] } = request;
  const project = projectFolder(request);
  const status: FleetRequest = { verb: "status", stacks: named, lab, folder, json: false, yes: false, parallel: 4 };
  const selection = select(project, status);
  const { files } = selection;
  if (host !== undefined) requireKnown("host", host, Object.keys(files.shared.proxmox.hosts));
  for (const name of named) requireKnown("cluster", name, Object.keys(files.clusters));
  const stacks = named.length > 0 ? named : Object.keys(files.clusters);
  const summaries = await readSummaries({ ...status, stacks }, options, request, log);
  const missing = named.find((name) => !summaries.has(name));
  if (missing) throw new UsageError(`cluster "${missing}" is not deployed`);

  const folders = foldersOf(project, lab);
  const session = lab ? await openLabSession(folders, files, options) : undefined;
  try {
    const vms = new VmControl(connect(selection, project));
    const clusters = [...summaries].map(([name, summary]) => {
      const config = files.clusters[name] as ClusterConfig;
      const nodes = nodesOf(name, selection, summary);
      const talos = summary?.release.talos ?? selection.plans[name]?.facts.release.talos ?? "";
      const talosconfig = async () => readTalosconfig(clusterFiles(folders, name).talosconfig, name);
      return {
        ...{ ...config.rollout, summary, vms, log, progress: (message: string) => log(`  ${message}`) },
        cluster: { name, talos, nodes, talosconfig },
        tag: config.name ?? name,
        podsOnControlPlanes: podsOnControlPlanes(config.machine.scheduleOnControlPlanes, nodes),
      };
    });
    return await work({ clusters, vms });
  } finally {
    await session?.close();
  }
}

/** With `withoutState`, a stack that cannot be read has no summary. */
async function readSummaries(
  status: FleetRequest,
  options: RunOptions,
  { withoutState, stateSeconds }: SessionRequest,
  warn: Surroundings["log"],
): Promise<Map<string, ClusterSummary | undefined>> {
  const summaries = new Map<string, ClusterSummary | undefined>();
  const unread = (stack: string, reason: unknown) => {
    if (!withoutState) throw new Error(`cannot read stack ${stack}: ${reason}`);
    warn(`using the stack file of ${stack}, because its state cannot be read: ${reason}`);
    summaries.set(stack, undefined);
  };
  // The lab can only be opened once at a time.
  const outcome = await within(status.lab ? undefined : stateSeconds, runFleet(status, options)).catch(
    (error: unknown) => {
      if (!withoutState || isBadInput(error)) throw error;
      for (const stack of status.stacks) unread(stack, messageOf(error));
    },
  );
  for (const { stack, result, failure, skipped, summary } of outcome?.stacks ?? []) {
    if (result === "failed" || result === "skipped") {
      unread(stack, failure?.causes.map(({ message }) => message).join("; ") ?? skipped);
    } else if (summary?.kind === "cluster") summaries.set(stack, summary);
  }
  return summaries;
}

function within<T>(seconds: number | undefined, work: Promise<T>): Promise<T> {
  if (seconds === undefined) return work;
  const limit = sleep(seconds * 1000, undefined, { ref: false });
  return Promise.race([work, limit.then(() => Promise.reject(new Error(`no answer in ${seconds} seconds`)))]);
}

function readTalosconfig(file: string, stack: string): string {
  if (existsSync(file)) return readFileSync(file, "utf8");
  const command = orrery(`status ${stack}`);
  throw new Error(`${file} does not exist; run \`${command}\` on this machine while the backend is available`);
}

function nodesOf(stack: string, { files, plans }: Selection, summary?: ClusterSummary): HostedNode[] {
  const config = files.clusters[stack];
  const planned = plans[stack]?.facts.nodes ?? [];
  const nodes = summary?.nodes ?? planned.map((node) => ({ ...node, vmId: node.vm?.vmId }));
  return nodes.map(({ name, role, vmId, addresses: [address = ""] }) => {
    const { pool = "" } = planned.find((node) => node.name === name) ?? {};
    const { hosts = Object.keys(files.shared.proxmox.hosts) } =
      (role === "worker" ? config?.workers[pool] : config?.controlPlanes) ?? {};
    return { name, role: role === "worker" ? "worker" : "controlplane", address, vmId, hosts };
  });
}

/** Only reads the credentials for the first request, because some commands work without them. */
function connect(selection: Selection, project: string): Pick<ProxmoxApi, "call" | "run"> {
  const { proxmox } = selection.files.shared;
  let api: Promise<ProxmoxApi> | undefined;
  const open = () => {
    api ??= stackConfig(selection, project).then((config) => {
      const env = { ...process.env, ...stackVariables(process.env, config, proxmox.endpoint) };
      if (!hasCredentials(env)) throw new Error("PROXMOX_VE_API_TOKEN is not set");
      if (!env.PROXMOX_VE_ENDPOINT && !proxmox.endpoint) throw new Error("PROXMOX_VE_ENDPOINT is not set");
      return new ProxmoxApi(proxmox, env);
    });
    return api;
  };
  return {
    call: async (...args) => (await open()).call(...args),
    run: async (...args) => (await open()).run(...args),
  };
}

/** Returns whether an error ends a command with exit code 2, and without an outcome. */
export function isBadInput(error: unknown): boolean {
  return error instanceof UsageError || error instanceof ConfigError;
}

export function requireKnown(what: string, name: string, known: string[]): void {
  if (known.includes(name)) return;
  const hint = suggestion(name, known);
  throw new UsageError(`"${name}" is not a ${what}; available: ${known.join(", ")}${hint ? `; ${hint}` : ""}`);
}
