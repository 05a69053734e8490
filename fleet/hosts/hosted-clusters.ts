/** Access to deployed clusters and to Proxmox VE. The Pulumi program does not run, and no state changes. */
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { orrery } from "../../config/command-name.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { suggestion } from "../../config/suggest.ts";
import { messageOf } from "../../facts/message.ts";
import { podsOnControlPlanes } from "../../facts/scheduling.ts";
import { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { hasCredentials, stackVariables } from "../../machines/proxmox/credentials.ts";
import { VmControl } from "../../machines/proxmox/vm-control.ts";
import type { Condition } from "../../operations/conditions/conditions.ts";
import type { HostedCluster, HostedNode } from "../../operations/hosts/hosted-cluster.ts";
import { readClusters } from "../access/read-cluster.ts";
import { isBadInput, type ProjectRequest, UsageError } from "../command-line/arguments.ts";
import type { Terminal } from "../command-line/terminal.ts";
import { readConditions } from "../conditions/condition-reader.ts";
import { stackConfig } from "../doctor/examine.ts";
import type { Engine } from "../engine/engine.ts";
import { withEngine } from "../engine/with-engine.ts";
import { projectFolder } from "../project/folders.ts";
import { type Selection, select } from "../run/stack-selection.ts";
import { clusterFiles } from "../summary/cluster-files.ts";
import type { ClusterSummary } from "../summary/stack-summary.ts";

export interface ClustersRequest extends ProjectRequest {
  /** @default all */
  clusters?: string[];
  /** Host that the command names. @default none */
  host?: string;
  /** Uses the stack file of a cluster whose state cannot be read, for example in a power failure. @default false */
  withoutState?: boolean;
  /** Time for reading the states, in seconds. The reading is abandoned and can keep the process alive. @default unlimited */
  stateSeconds?: number;
}

/** A deployed cluster. It has no summary if its state was not read. */
export type FoundCluster = HostedCluster & { summary?: ClusterSummary; conditions: () => Promise<Condition[]> };

/** @throws UsageError or ConfigError before `work` starts; Error if a stack cannot be read */
export async function withClusters<T>(
  request: ClustersRequest,
  { options, log }: Terminal,
  work: (clusters: FoundCluster[], vms: VmControl) => Promise<T>,
): Promise<T> {
  const { lab, host, clusters: named = [] } = request;
  const project = projectFolder(request);
  const selection = select(project, { verb: "status", stacks: named, lab });
  const { files } = selection;
  if (host !== undefined) requireKnown("host", host, Object.keys(files.shared.proxmox.hosts));
  for (const name of named) requireKnown("cluster", name, Object.keys(files.clusters));

  return withEngine(request, { ...options, files }, async (engine) => {
    const summaries = await readSummaries(engine, named.length > 0 ? named : Object.keys(files.clusters), request, log);
    const missing = named.find((name) => !summaries.has(name));
    if (missing) throw new UsageError(`cluster "${missing}" is not deployed`);
    const vms = new VmControl(connect(selection, project));
    const clusters = [...summaries].map(([name, summary]) => {
      const config = files.clusters[name] as ClusterConfig;
      const nodes = nodesOf(name, selection, summary);
      const talos = summary?.release.talos ?? selection.plans[name]?.facts.release.talos ?? "";
      const talosconfig = async () => readTalosconfig(clusterFiles(engine.folders, name).talosconfig, name);
      return {
        ...{ ...config.rollout, summary, vms, log, progress: (message: string) => log(`  ${message}`) },
        cluster: { name, talos, nodes, talosconfig },
        tag: config.name ?? name,
        conditions: () => readConditions(engine, name, request, vms, log),
        podsOnControlPlanes: podsOnControlPlanes(config.machine.scheduleOnControlPlanes, nodes),
      };
    });
    return work(clusters, vms);
  });
}

/** With `withoutState`, a stack that cannot be read has no summary. */
async function readSummaries(
  engine: Engine,
  stacks: string[],
  { lab, withoutState, stateSeconds }: ClustersRequest,
  warn: Terminal["log"],
): Promise<Map<string, ClusterSummary | undefined>> {
  // The lab must not be closed while a state is read.
  const limit = lab || stateSeconds === undefined ? undefined : timeLimit(stateSeconds);
  const summaries = new Map<string, ClusterSummary | undefined>();
  for (const [stack, { summary, error }] of await readClusters(engine, [...new Set(stacks)], limit)) {
    if (isBadInput(error)) throw error;
    if (error && !withoutState) throw new Error(`cannot read stack ${stack}: ${messageOf(error)}`);
    if (error) warn(`using the stack file of ${stack}, because its state cannot be read: ${messageOf(error)}`);
    if (summary || error) summaries.set(stack, summary);
  }
  return summaries;
}

async function timeLimit(seconds: number): Promise<never> {
  await sleep(seconds * 1000, undefined, { ref: false });
  throw new Error(`no answer in ${seconds} seconds`);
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

export function requireKnown(what: string, name: string, known: string[]): void {
  if (known.includes(name)) return;
  const hint = suggestion(name, known);
  throw new UsageError(`"${name}" is not a ${what}; available: ${known.join(", ")}${hint ? `; ${hint}` : ""}`);
}
