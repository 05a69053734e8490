/**
 * Access to a deployed cluster and its snapshots. The Pulumi program does not run, and no state changes. The state has
 * everything, so errors in stack files must not prevent a backup.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { backupAddon } from "../../catalogue/addons/talos-backup/backup-store.ts";
import { checkFile } from "../../config/check-file.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { checkStackFiles, clusterStacksIn, renameHint, stackFileName } from "../../config/load.ts";
import { ConfigError } from "../../config/problems.ts";
import { suggestion } from "../../config/suggest.ts";
import { messageOf } from "../../facts/message.ts";
import type { BackupOptions } from "../../operations/backup/backup.ts";
import { type ClusterIdentity, identityIn } from "../../operations/backup/identity.ts";
import type { Action } from "../../operations/conditions/table.ts";
import { runsAt } from "../../operations/nodes/address-moves.ts";
import { sharedStack } from "../../stacks/names.ts";
import { readCluster } from "../access/read-cluster.ts";
import { type ProjectRequest, UsageError } from "../command-line/arguments.ts";
import type { Terminal } from "../command-line/terminal.ts";
import { ConditionReader, requireAllowed } from "../conditions/condition-reader.ts";
import type { EngineStack } from "../engine/engine.ts";
import { withEngine } from "../engine/with-engine.ts";
import { projectFolder } from "../project/folders.ts";
import { emptyFileHint, readSettings, withHintsFor, withoutSettings } from "../project/program-clusters.ts";
import { machineSecretsIn } from "../rotation/state-edits.ts";
import { select } from "../run/stack-selection.ts";
import { resourcesOf } from "../state/format.ts";
import { storeOf } from "./backup-status.ts";

/** A cluster as its state describes it. */
export interface StoredCluster extends BackupOptions {
  stack: EngineStack;
  /** Folder with the cluster's credentials. */
  files: string;
  /** Folder in which earlier versions saved the snapshots of the lab. @default `folder` */
  earlierFolder?: string;
  /** Reads it from the state, so it needs no node. */
  identity: () => Promise<ClusterIdentity>;
}

export interface DeployedCluster extends StoredCluster {
  config: ClusterConfig;
}

interface ClusterRequest extends ProjectRequest {
  /** Row in the table of conditions, or a function that chooses it. It needs the control planes. @default allowed */
  action?: Action | ((stack: EngineStack) => Action);
}

/** Returns the clusters whose stack file enables scheduled snapshots. States decide for programs and for invalid files. */
export async function clustersWithStore(request: ProjectRequest, { options }: Terminal): Promise<string[]> {
  const project = projectFolder(request);
  const found: string[] = [];
  let undecided = clusterStacksIn(project);
  try {
    const { plans, withoutCluster } = select(project, { ...request, verb: "status", stacks: [] });
    found.push(...Object.keys(plans).filter((name) => plans[name]?.addons.some((addon) => addon.name === backupAddon)));
    undecided = [...withoutCluster.keys()];
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
  }
  for (const name of undecided) {
    const hasJob = withStoredCluster(name, request, { options, log() {} }, async ({ hasJob }) => hasJob);
    // The caller reports a stack that cannot be read.
    if (await hasJob.catch(() => true)) found.push(name);
  }
  return found;
}

/**
 * Like {@link withStoredCluster}, with the settings of the cluster's stack file, or those that its program has stored.
 * @throws ConfigError if that file has errors
 */
export async function withCluster<T>(
  name: string,
  request: ClusterRequest,
  terminal: Terminal,
  work: (cluster: DeployedCluster) => Promise<T>,
): Promise<T | undefined> {
  const project = projectFolder(request);
  requireCluster(project, name);
  const { cluster, missingCluster, problems } = checkFile(join(project, stackFileName(name)), stackFileName(name));
  if (problems.length > 0) throw new ConfigError(problems);
  return withStoredCluster(name, request, terminal, async (found) => {
    const config = cluster ?? (await readSettings(found.stack));
    if (!config) throw new ConfigError(missingCluster ? [withoutSettings(missingCluster, name)] : []);
    return work({ ...found, config });
  });
}

/**
 * Runs `work` with a cluster from its stack's outputs.
 * @returns undefined if it is not deployed
 * @throws RefusedError if its conditions do not allow the action
 */
export async function withStoredCluster<T>(
  name: string,
  request: ClusterRequest,
  { options, log }: Terminal,
  work: (cluster: StoredCluster) => Promise<T>,
): Promise<T | undefined> {
  const project = projectFolder(request);
  requireCluster(project, name);
  const { shared, clusters, problems } = checkStackFiles(project);
  // The lab builds its data center from this file.
  if (request.lab && !shared) throw new ConfigError(problems);
  const invalid = [...new Set(problems.flatMap(({ file }) => file ?? []))];
  if (invalid.length > 0) log(`warning: ignoring errors in ${invalid.join(", ")}; a preview lists them`);
  const files = shared && { shared, clusters };
  return withEngine(request, { ...options, files, skipped: invalid }, async (engine) => {
    const found = await readCluster(engine, name).catch((error: unknown) => {
      throw new Error(`cannot read stack ${name}: ${messageOf(error)}`);
    });
    const { action } = request;
    // A stack has no outputs during most of its import.
    const opened = action && (found?.stack ?? (await engine.open(name)));
    if (action && opened) {
      const reader = new ConditionReader(engine, request, shared?.proxmox);
      const conditions = await reader.read(opened, (text) => log(`warning: ${text}`));
      const controlPlanes = found?.summary.nodes.flatMap(({ name, role }) => (role === "worker" ? [] : name));
      requireAllowed(typeof action === "string" ? action : action(opened), conditions, controlPlanes);
    }
    if (!found) return undefined;
    const { stack, summary } = found;
    const { folders } = engine;
    const nodes = summary.nodes.map(({ name, role, addresses: [address = ""] }) => ({
      name,
      role: role === "worker" ? ("worker" as const) : ("controlplane" as const),
      address,
    }));
    const talosconfig = async () => readFileSync(summary.talosconfig, "utf8");
    // The outputs only get new addresses with a successful `up`, which can need a restore first.
    for (const node of nodes) {
      const { address = node.address, nextAddress = address } = stack.deployed.nodes.get(node.name) ?? {};
      const isBehind = nextAddress !== address && (await runsAt(address, summary.release.talos, await talosconfig()));
      node.address = isBehind ? address : nextAddress;
    }
    return work({
      stack,
      cluster: { name, talos: summary.release.talos, nodes, talosconfig },
      files: join(folders.root, name),
      folder: join(folders.root, "snapshots"),
      earlierFolder: join(project, ".orrery", "snapshots"),
      store: storeOf(folders, name),
      hasJob: summary.addons.some((addon) => addon.name === backupAddon),
      identity: () => identityOf(stack),
      log,
    });
  }).catch((error: unknown) => {
    const message = withHintsFor(project, name, messageOf(error));
    if (error instanceof Error && message !== messageOf(error)) error.message = message;
    throw error;
  });
}

async function identityOf(stack: EngineStack): Promise<ClusterIdentity> {
  const resources = resourcesOf(await stack.state.read({ showSecrets: true }));
  return identityIn(machineSecretsIn(resources), `the state of stack ${stack.name}`);
}

/** @throws UsageError if a cluster has no stack file */
export function requireCluster(project: string, name: string): void {
  const known = clusterStacksIn(project);
  if (known.includes(name)) return;
  const problem =
    name === sharedStack
      ? `"${name}" is not a cluster`
      : `unknown stack "${name}": ${stackFileName(name)} does not exist`;
  const hint =
    renameHint(project, name) ?? suggestion(name, known) ?? (name === sharedStack ? undefined : emptyFileHint);
  throw new UsageError(`${problem}; available: ${known.join(", ")}${hint ? `; ${hint}` : ""}`);
}

export function notDeployed(cluster: string): never {
  throw new UsageError(`cluster "${cluster}" is not deployed`);
}
