/** Refreshes and deploys a stack during a recovery, whether its stack file or a program defines it. */

import { runCli } from "../../../../cli/backend/cli.ts";
import { userAgent } from "../../../../cli/backend/cloud-locks.ts";
import type { EngineStack } from "../../../../cli/engine/engine.ts";
import { variablesOf } from "../../../../cli/engine/proxmox.ts";
import { runRequest } from "../../../../cli/run/run.ts";
import {
  type DeploymentResource,
  hasPendingOperations,
  resourcesOf,
  withResources,
  withValues,
} from "../../../../cli/state/format.ts";
import { asSecret } from "../../../../cli/state/secrets.ts";
import { completeFrozenInputs } from "../../../../cli/state-repair/frozen-inputs.ts";
import { breakStaleLocks } from "../../../../cli/state-repair/locks.ts";
import { settle } from "../../../../cli/state-repair/settle.ts";
import { orrery } from "../../../../config/command-name.ts";
import { hostGroups, type ProxmoxServer } from "../../../../config/host-groups.ts";
import { messageOf } from "../../../../model/message.ts";
import { types } from "../../../../model/resource-types.ts";
import { nameOf } from "../../../../model/urn.ts";
import { sharedStack } from "../../../../program/names.ts";
import { groupVariables } from "../../../../proxmox/credentials.ts";
import { nameGroups, storedGroups } from "../../../../proxmox/stored-groups.ts";
import { deleteRecord } from "../recovery-file/records.ts";
import { excludedBeforeRestore } from "./before-restore.ts";
import { type RecoveryStep, redeploy } from "./redeploy.ts";
import type { Session } from "./session.ts";

/** Returns the warnings of the run. */
export async function deployStack(session: Session, stack: string, recovery: RecoveryStep = {}): Promise<string[]> {
  const { request, terminal, files } = session;
  if (stack !== sharedStack && !files.clusters[stack]) return deployProgram(session, stack, recovery);
  const outcome = await runRequest(
    { ...request, verb: "up", stacks: [stack], only: true, refresh: true, parallel: 1 },
    { ...terminal.options, previewFirst: false, purpose: "rescue" },
    (run) => redeploy(run, recovery),
  );
  const { failure, warnings = [] } = outcome?.stacks[0] ?? {};
  if (outcome?.ok) return [...new Set(warnings)];
  const causes = failure?.causes.map(({ resource, message }) => (resource ? `${resource}: ${message}` : message));
  throw new Error(causes?.join("\n") || "the run was interrupted");
}

function deployProgram(
  { withEngine, terminal, files }: Session,
  name: string,
  recovery: RecoveryStep,
): Promise<string[]> {
  return withEngine(async (engine) => {
    const { folders, settings } = engine;
    const stack = await engine.openOrCreate(name);
    stack.noteChange();
    await settle(stack, { onEvent() {}, signal: terminal.options.stop.engine }, files.shared.proxmox);
    const pulumi = async (...args: string[]) => {
      terminal.log(`${name}: running pulumi ${args[0]}`);
      return runCli(
        [...args, "--yes", "--skip-preview", "--stack", name, "--exec-agent", userAgent],
        settings.lab ? folders.work : folders.project,
        {
          ...(await engine.connect()),
          ORRERY_RECOVERY: JSON.stringify(recovery),
          ORRERY_FILE_COPIES: folders.work,
          ...(settings.lab && { ORRERY_LAB_WORK: folders.work }),
        },
      );
    };
    await pulumi("refresh", ...(recovery.awaitsEtcd ? ["--target", "**$proxmoxve:**"] : []));
    await completeFrozenInputs(stack);
    const excluded = recovery.awaitsEtcd ? excludedBeforeRestore(await stack.state.read()) : [];
    await pulumi("up", ...excluded.flatMap((urn) => ["--exclude", urn])).catch((error: unknown) => {
      throw new Error(`${messageOf(error)}; for the cause, run ${orrery(`up ${name}`)}`);
    });
    if (!recovery.continues) deleteRecord(folders, name, "recovering");
    return [];
  });
}

/** A refresh uses the credentials that the state has from the stack's configuration, and new hosts reject those. */
export async function renewCredentials(stack: EngineStack, server: ProxmoxServer): Promise<void> {
  const hasCredentials = ({ type, inputs }: DeploymentResource) =>
    type === types.proxmoxProvider && Boolean(inputs?.apiToken || inputs?.password);
  // Pending operations are from a run that has stored the current credentials.
  if (!resourcesOf(stack.opened).some(hasCredentials) || hasPendingOperations(stack.opened)) return;
  await breakStaleLocks(stack);
  const variables = await variablesOf(stack.engine, stack.name, server);
  const groups = nameGroups(hostGroups(server), storedGroups(resourcesOf(stack.opened)));
  const renewed = (provider: DeploymentResource): DeploymentResource => {
    const group = hasCredentials(provider) && groups.find(({ name }) => name === nameOf(provider.urn));
    if (!group) return provider;
    const own = groupVariables(server, group, variables);
    const [apiToken, username, password] = ["API_TOKEN", "USERNAME", "PASSWORD"]
      .map((name) => own[`PROXMOX_VE_${name}`])
      .map((value) => value && asSecret(value));
    return withValues(provider, { apiToken, username, password });
  };
  await stack.state.edit((state) => withResources(state, resourcesOf(state).map(renewed)));
}
