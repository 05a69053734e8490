/** The checks with which `recover --rehearsal` stays away from production. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { enterRehearsal, isRehearsalClone } from "../../../../cli/backend/rehearsal-backend.ts";
import { ClusterState } from "../../../../cli/cluster-state/cluster-state.ts";
import { UsageError } from "../../../../cli/command-line/arguments.ts";
import { type Engine, EngineStack } from "../../../../cli/engine/engine.ts";
import { foldersOf, projectFolder } from "../../../../cli/project/folders.ts";
import { deployedOf } from "../../../../cli/state/deployed.ts";
import { type ExportedState, resourcesOf } from "../../../../cli/state/format.ts";
import { aboutStack } from "../../../../config/hint-context.ts";
import { hostGroups, type ProxmoxServer } from "../../../../config/host-groups.ts";
import { clusterStacksIn, type StackFiles } from "../../../../config/load.ts";
import { decided, reasonsIn } from "../../../../model/guards.ts";
import { allowed, enforce, refused, refusedIf, type Verdict } from "../../../../model/verdict.ts";
import { noEtcdText } from "../../../../operations/snapshots/rehearsal.ts";
import { sharedStack } from "../../../../program/names.ts";
import { ProxmoxApi } from "../../../../proxmox/api.ts";
import type { Variables } from "../../../../proxmox/credentials.ts";
import { checkEndpoints } from "../../../../proxmox/group-access.ts";
import { nameGroups, storedGroups } from "../../../../proxmox/stored-groups.ts";
import { rehearsalProblem } from "../../guards/rehearsal-isolation.ts";
import { noSnapshot } from "../commands.ts";
import type { OpenedFile } from "../recovery-file/open.ts";
import { revealedState } from "../recovery-file/saved-secrets.ts";
import { assess, type RecoveryTarget } from "./assess.ts";
import type { ClusterStep } from "./decide.ts";
import type { ClusterRecovery } from "./outcome.ts";
import type { RecoverRequest } from "./session.ts";

/** @throws UsageError in a clone that is used for production */
export function beginRehearsal(request: RecoverRequest): void {
  if (request.etcd !== undefined && request.etcd !== noSnapshot) throw new UsageError(noEtcdText);
  const { project, root } = foldersOf(projectFolder(request), request.lab);
  const used = clusterStacksIn(project).find((name) => existsSync(join(root, name)));
  if (used && !isRehearsalClone(request))
    throw new UsageError(`--rehearsal needs a new clone of the site, because this one is used for cluster ${used}`);
  enterRehearsal(request);
}

/** Leaves out what would keep opening production: the tokens of its hosts, and the clusters that get no new keys. */
export function forRehearsal(file: OpenedFile, clusters: readonly string[]): OpenedFile {
  const isUsed = ([name]: [string, unknown]): boolean =>
    clusters.length === 0 || name === sharedStack || clusters.includes(name);
  return { ...file, tokens: undefined, stacks: Object.fromEntries(Object.entries(file.stacks).filter(isUsed)) };
}

/**
 * Returns the warning of the plan.
 * @param unchanged stacks that still get or have production's states
 * @throws Error if it can reach production
 */
export async function checkRehearsal(
  engine: Engine,
  file: OpenedFile,
  files: StackFiles,
  unchanged: readonly string[],
  target: RecoveryTarget,
): Promise<string> {
  for (const [name, saved] of Object.entries(file.stacks)) {
    if (!unchanged.includes(name)) continue;
    requireAll([secretsVerdict(name, saved.state), await hostsVerdict(saved.state, files.shared.proxmox)]);
    if (deployedOf(saved.state).clusterNames.length === 0) continue;
    const clusterState = new ClusterState(
      new EngineStack(engine, name, saved.state),
      await revealedState(saved.state, file),
    );
    const { step, findings } = await aboutStack({ name }, () =>
      assess(clusterState, files, { ...target, etcd: undefined, startsEmpty: true }, saved),
    );
    const problem = findings?.plan && rehearsalProblem(findings.plan);
    requireAll([
      clusterState.deployed.isBootstrapped ? machinesVerdict(name, step) : allowed,
      decided("rehearsal", refusedIf(problem && `cluster ${name}: ${problem}`)),
    ]);
  }
  return (
    "this is a rehearsal: it has its own states, and takes no backups. Your own applications, alerts and backup jobs " +
    "run as in production, so keep them away from its NAS and other services"
  );
}

function requireAll(verdicts: Verdict[]): void {
  enforce(refusedIf(reasonsIn(verdicts)));
}

/** Refuses a cluster that is not lost completely, because its machines can be those of production. */
export function machinesVerdict(cluster: string, step: ClusterStep): Verdict {
  const reason = step.action === "blocked" ? step.reason : "some of its machines exist";
  const problem =
    `cannot rehearse cluster ${cluster}: ${reason}; a rehearsal needs spare hosts in the stack files of its clone, ` +
    "and a network without a route to production";
  return decided(
    "rehearsal-machines",
    step.action === "rebuild" && step.etcd === noSnapshot ? allowed : refused(problem),
  );
}

/** A cluster only gets new keys if it is rebuilt and all its nodes are lost. An offline node never counts as lost. */
export function keptKeysWarnings(
  { stacks }: OpenedFile,
  unchanged: readonly string[],
  planned: readonly ClusterRecovery[],
): string[] {
  return unchanged
    .filter((name) => deployedOf(stacks[name]?.state ?? {}).clusterNames.length > 0)
    .filter((name) => !planned.some(({ cluster, newKeys }) => cluster === name && newKeys === "drop"))
    .map(
      (name) =>
        `cluster ${name} keeps production's keys, so commands in this clone can change or erase production's nodes; ` +
        "only use the clone in a network without a route to production",
    );
}

/** Refuses a stack whose secrets only Pulumi Cloud can decrypt. */
export function secretsVerdict(stack: string, { deployment }: ExportedState): Verdict {
  const isInCloud = (deployment?.secrets_providers as { type?: string } | undefined)?.type === "service";
  const problem =
    `Pulumi Cloud encrypts the secrets of stack ${stack}, so the backend of a rehearsal cannot open them; ` +
    "first give production's stacks a passphrase: docs/state.md#change-the-passphrase";
  return decided("rehearsal-secrets", isInCloud ? refused(problem) : allowed);
}

/** `up` deletes the images and the firewall of hosts that have left the stack file, at their endpoints in the state. */
export async function hostsVerdict(
  state: ExportedState,
  server: ProxmoxServer,
  env: Variables = process.env,
): Promise<Verdict> {
  const problems: string[] = [];
  const stored = storedGroups(resourcesOf(state));
  const kept = nameGroups(hostGroups(server), stored).map(({ name }) => name);
  for (const old of stored.filter(({ name, endpoint }) => endpoint && !kept.includes(name))) {
    const { members } = await checkEndpoints(new ProxmoxApi({ insecure: old.insecure }, env, [old]));
    if (![...members.values()].flat().some((host) => old.hosts.includes(host))) continue;
    problems.push(
      `a rehearsal would change ${old.hosts.join(", ")}, because ${old.endpoint} answers; ` +
        "run it in a network without a route to production",
    );
  }
  return decided("rehearsal-hosts", refusedIf(problems.join("\n")));
}
