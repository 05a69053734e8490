/** Runs a command on one cluster. The state has everything, so errors in stack files must not prevent a backup. */

import { join } from "node:path";
import { backupAddon } from "../../addons/backup-store.ts";
import { checkFile } from "../../config/check-file.ts";
import { orrery } from "../../config/command-name.ts";
import { aboutStack } from "../../config/hint-context.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { checkStackFiles, clusterStacksIn, renameHint, stackFileName } from "../../config/load.ts";
import { ConfigError } from "../../config/problems.ts";
import { downstreamRollout } from "../../config/rollout.ts";
import { suggestion } from "../../config/suggest.ts";
import { messageOf } from "../../model/message.ts";
import { controlPlanesOf } from "../../operations/clients/cluster-nodes.ts";
import type { Action } from "../../operations/conditions/table.ts";
import { identityIn } from "../../operations/snapshots/identity.ts";
import { sharedStack } from "../../program/names.ts";
import { NotDeployed } from "../backend/missing-stack.ts";
import type { ClusterCommand } from "../cluster-state/cluster-command.ts";
import { storeOf } from "../cluster-state/cluster-files.ts";
import { readClusterStates } from "../cluster-state/many-stacks.ts";
import { emptyFileHint, withoutSettings } from "../cluster-state/program-clusters.ts";
import { type ProjectRequest, UsageError } from "../command-line/arguments.ts";
import { requireCurrent } from "../conditions/checkout.ts";
import { ConditionReader, requireAllowed } from "../conditions/condition-reader.ts";
import type { Engine, EngineStack } from "../engine/engine.ts";
import type { Terminal } from "../progress/terminal.ts";
import { type DownstreamName, findAnyDownstream, fullName } from "../project/downstream-names.ts";
import { projectFolder } from "../project/folders.ts";
import { refuseOtherName } from "../project/other-names.ts";
import { filesWith, ignoredWarnings } from "../project/own-files.ts";
import { authorityIn, machineSecretsIn } from "../state/key-edits.ts";
import { contextOfFeatures } from "./feature-context.ts";
import { requireLastDeployed } from "./last-deployment.ts";
import { withEngine } from "./with-engine.ts";

export type { ClusterCommand };

interface ClusterRequest extends ProjectRequest {
  /**
   * The action to check against the cluster's conditions, or a function that chooses it. The check assumes that the
   * action needs the control plane nodes.
   * @default allowed
   */
  action?: Action | ((stack: EngineStack) => Action);
}

/**
 * Like {@link withStoredCluster}, with the settings of the cluster's stack file, or those that its program has stored.
 * A downstream cluster has those of its management cluster, except for `rollout`.
 * @throws ConfigError if that file has errors
 */
export async function withCluster<T>(
  name: string,
  request: ClusterRequest,
  terminal: Terminal,
  work: (cluster: ClusterCommand & { config: ClusterConfig }) => Promise<T>,
): Promise<T | undefined> {
  const project = projectFolder(request);
  const stack = requireAnyCluster(project, name);
  const { cluster, missingCluster, problems } = checkFile(join(project, stackFileName(stack)), stackFileName(stack));
  if (problems.length > 0) throw new ConfigError(problems);
  return withStoredCluster(name, request, terminal, async (found) => {
    const config = cluster ?? found.clusterState.settings;
    if (!config) throw new ConfigError(missingCluster ? [withoutSettings(missingCluster, stack)] : []);
    return work({
      ...found,
      config: found.downstream ? { ...config, rollout: downstreamRollout(config, found.downstream.cluster) } : config,
    });
  });
}

/**
 * Runs `work` with the cluster in a stack's state, or with a downstream cluster: `media` or `sol/media`.
 * @returns undefined if it is not deployed
 * @throws RefusedError if its conditions do not allow the action
 */
export async function withStoredCluster<T>(
  name: string,
  request: ClusterRequest,
  terminal: Terminal,
  work: (cluster: ClusterCommand) => Promise<T>,
): Promise<T | undefined> {
  const downstream = findAnyDownstream(projectFolder(request), name);
  return downstream ? withDownstream(downstream, request, terminal, work) : withStack(name, request, terminal, work);
}

/** An older checkout or state can still make a backup, and issue credentials. */
async function requireCurrentFor(action: ClusterRequest["action"], stack: EngineStack): Promise<void> {
  if (!action || action === "backup" || action === "credentials") return;
  await requireCurrent(stack, action === "restore");
  await requireLastDeployed(stack);
}

function withDownstream<T>(
  name: DownstreamName,
  { action, ...request }: ClusterRequest,
  terminal: Terminal,
  work: (cluster: ClusterCommand) => Promise<T>,
): Promise<T | undefined> {
  // Like a backup, each action needs Kubernetes in the management cluster, but no particular node.
  return withStack(name.stack, { ...request, action: action && "backup" }, terminal, async (parent) => {
    await requireCurrentFor(action, parent.clusterState.stack);
    const access = contextOfFeatures().find(({ openManaged }) => openManaged);
    const found = await access?.openManaged?.(
      parent,
      name,
      typeof action === "function" ? action(parent.clusterState.stack) : action,
    );
    return found && aboutStack({ name: fullName(name), hasArguments: false }, () => work(found));
  });
}

async function withStack<T>(
  name: string,
  request: ClusterRequest,
  { options, log }: Terminal,
  work: (cluster: ClusterCommand) => Promise<T>,
): Promise<T | undefined> {
  const project = projectFolder(request);
  requireCluster(project, name);
  const { shared, clusters, problems } = checkStackFiles(project);
  // The lab builds its data center from this file.
  if (request.lab && !shared) throw new ConfigError(problems);
  const invalid = filesWith(problems);
  for (const warning of ignoredWarnings(problems)) log(`warning: ${warning}`);
  const files = shared && { shared, clusters };
  const run = async (engine: Engine): Promise<T | undefined> => {
    const { clusterState, error } = (await readClusterStates(engine, [name])).get(name) ?? {};
    if (error) throw new Error(`cannot read stack ${name}: ${messageOf(error)}`);
    const cluster = clusterState?.isDeployed ? await clusterState.running() : undefined;
    const { action } = request;
    // A stack has no cluster at the start of its import.
    const opened = action && (clusterState?.stack ?? (await engine.open(name)));
    if (action && opened) {
      await requireCurrentFor(action, opened);
      const reader = new ConditionReader(engine, shared?.proxmox);
      const conditions = await reader.read(opened, (text) => log(`warning: ${text}`));
      const controlPlanes = controlPlanesOf(cluster?.nodes ?? []).map((node) => node.name);
      requireAllowed(typeof action === "string" ? action : action(opened), conditions, controlPlanes);
    }
    if (!clusterState || !cluster) return undefined;
    if (!clusterState.stored?.hasOutputs && !clusterState.deployed.isBootstrapped) {
      if (action) throw unfinishedUp(name);
      return undefined;
    }
    const { folders } = engine;
    const addons = (clusterState.outputs.addons ?? []) as { name: string }[];
    const config = clusters[name] ?? clusterState.settings;
    return work({
      clusterState,
      cluster,
      files: join(folders.root, name),
      folder: join(folders.root, "snapshots"),
      earlierFolder: join(project, ".orrery", "snapshots"),
      store: contextOfFeatures().reduce(
        (store, access) => access.amendStore?.(store, shared, config) ?? store,
        storeOf(folders, name),
      ),
      hasJob: addons.some((addon) => addon.name === backupAddon),
      identity: async () => identityIn(machineSecretsIn(clusterState.deployed.resources), `the state of stack ${name}`),
      authority: async (api) => authorityIn(clusterState.deployed.resources, api),
      kubeconfig: () => clusterState.kubeconfig(),
      log,
    });
  };
  return aboutStack({ name }, () => withEngine(request, { ...options, files, skipped: invalid }, run));
}

/** Returns the stack of a cluster, which can be a downstream cluster. @throws UsageError if it is unknown */
export function requireAnyCluster(project: string, name: string): string {
  const stack = findAnyDownstream(project, name)?.stack ?? name;
  requireCluster(project, stack);
  return stack;
}

/** @throws UsageError if a cluster has no stack file */
export function requireCluster(project: string, name: string): void {
  const known = clusterStacksIn(project);
  if (known.includes(name)) return;
  refuseOtherName(project, name);
  const problem =
    name === sharedStack
      ? `"${name}" is not a cluster`
      : `unknown stack "${name}": ${stackFileName(name)} does not exist`;
  const hint =
    renameHint(project, name) ?? suggestion(name, known) ?? (name === sharedStack ? undefined : emptyFileHint);
  throw new UsageError(`${problem}; available: ${known.join(", ")}${hint ? `; ${hint}` : ""}`);
}

export function unfinishedUp(cluster: string): UsageError {
  const command = orrery(`up ${cluster}`);
  return new UsageError(`the first \`up\` of cluster ${cluster} has not finished; run \`${command}\``);
}

export function notDeployed(cluster: string): never {
  throw new NotDeployed(`cluster "${cluster}" is not deployed`);
}
