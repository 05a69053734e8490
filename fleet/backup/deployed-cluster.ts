/** Access to a deployed cluster and its snapshots. The Pulumi program does not run, and no state changes. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterConfig } from "../../config/index.ts";
import { ConfigError } from "../../config/problems.ts";
import { messageOf } from "../../facts/message.ts";
import type { BackupOptions } from "../../operations/backup/backup.ts";
import { type FleetRequest, UsageError } from "../arguments.ts";
import { exitCodes } from "../command.ts";
import type { RunOptions } from "../commands/context.ts";
import { foldersOf, projectFolder } from "../folders.ts";
import { openLabSession } from "../lab/session.ts";
import { runFleet } from "../run.ts";
import { select } from "../stack-selection.ts";
import { print, type Terminal } from "../terminal.ts";
import { storeOf } from "./backup-status.ts";

export interface Place {
  lab: boolean;
  folder?: string;
}

export interface DeployedCluster extends BackupOptions {
  config: ClusterConfig;
  /** Folder with the cluster's credentials. */
  files: string;
  /** Folder with the snapshots from before upgrades, which is another one in the lab. @default `folder` */
  upgradeFolder?: string;
}

/** Returns the clusters whose stack file enables scheduled snapshots. */
export function clustersWithStore(place: Place): string[] {
  const { plans } = select(projectFolder(place), statusOf([], place));
  return Object.keys(plans).filter((name) => plans[name]?.addons.some((addon) => addon.name === "talos-backup"));
}

/**
 * Runs `work` with a cluster from its stack's outputs.
 * @returns undefined if it is not deployed
 */
export async function withCluster<T>(
  name: string,
  place: Place,
  { options, log }: { options: RunOptions; log: (line: string) => void },
  work: (cluster: DeployedCluster) => Promise<T>,
): Promise<T | undefined> {
  const project = projectFolder(place);
  const request = statusOf([name], place);
  const { files } = select(project, request);
  const config = files.clusters[name];
  if (!config) throw new UsageError(`"${name}" is not a cluster; available: ${Object.keys(files.clusters).join(", ")}`);
  const { result, failure, skipped, summary } = (await runFleet(request, options))?.stacks[0] ?? {};
  if (result === "failed" || result === "skipped") {
    throw new Error(
      `cannot read stack ${name}: ${failure?.causes.map(({ message }) => message).join("; ") ?? skipped}`,
    );
  }
  if (summary?.kind !== "cluster") return undefined;
  const folders = foldersOf(project, place.lab);
  const nodes = summary.nodes.map(({ name, role, addresses: [address = ""] }) => ({
    name,
    role: role === "worker" ? ("worker" as const) : ("controlplane" as const),
    address,
  }));
  const talosconfig = async () => readFileSync(summary.talosconfig, "utf8");
  const session = place.lab ? await openLabSession(folders, files, options) : undefined;
  try {
    return await work({
      cluster: { name, talos: summary.release.talos, nodes, talosconfig },
      config,
      files: join(folders.root, name),
      folder: join(project, ".orrery", "snapshots"),
      upgradeFolder: join(folders.root, "snapshots"),
      store: storeOf(folders, name),
      log,
    });
  } finally {
    await session?.close();
  }
}

export function notDeployed(cluster: string): never {
  throw new UsageError(`cluster "${cluster}" is not deployed`);
}

/** Prints the result of a command, and returns its exit code. With `json`, a failure is also a document. */
export async function report<T extends object>(json: boolean, work: Promise<T>, text: (result: T) => string) {
  try {
    const result = await work;
    await print(`${json ? JSON.stringify({ ok: true, ...result }, undefined, 2) : text(result)}\n`);
    return exitCodes.ok;
  } catch (error) {
    if (!json || error instanceof UsageError || error instanceof ConfigError) throw error;
    await print(`${JSON.stringify({ ok: false, error: messageOf(error) }, undefined, 2)}\n`);
    return exitCodes.failed;
  }
}

function statusOf(stacks: string[], { lab, folder }: Place): FleetRequest {
  return { verb: "status", stacks, lab, folder, json: false, yes: false, parallel: 1 };
}

/** Ends the process at the first interrupt. These commands can stop at any point. */
export function interruptible(terminal: Terminal): Terminal {
  terminal.options.stop.run.addEventListener("abort", () => process.exit(130));
  return terminal;
}
