/** The checks with which `recover --rehearsal` stays away from production. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { aboutStack } from "../../config/hint-context.ts";
import type { StackFiles } from "../../config/load.ts";
import { noEtcdText } from "../../operations/backup/rehearsal.ts";
import { rehearsalProblem } from "../../stacks/checks/rehearsal.ts";
import { enterRehearsal, isRehearsalClone } from "../backend/rehearsal-backend.ts";
import { noSnapshot } from "../backup/commands.ts";
import { UsageError } from "../command-line/arguments.ts";
import { type Engine, EngineStack } from "../engine/engine.ts";
import { ClusterPicture } from "../picture/cluster-picture.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import type { OpenedFile } from "../recovery-file/open.ts";
import { revealedState } from "../recovery-file/saved-secrets.ts";
import { deployedOf } from "../state/deployed.ts";
import { lookAt, type Wishes } from "./look.ts";
import type { RecoverRequest } from "./session.ts";

/** @throws UsageError in a clone that is used for production */
export function beginRehearsal(request: RecoverRequest, { clusters }: StackFiles): void {
  if (request.etcd !== undefined && request.etcd !== noSnapshot) throw new UsageError(noEtcdText);
  const { root } = foldersOf(projectFolder(request), request.lab);
  const used = Object.keys(clusters).find((name) => existsSync(join(root, name)));
  if (used && !isRehearsalClone(request))
    throw new UsageError(`--rehearsal needs a new clone of the site, because this one is used for cluster ${used}`);
  enterRehearsal(request);
}

/**
 * Looks at all clusters, because later commands in this clone can name any of them. Returns the warning of the plan.
 * @param written stacks whose states the rehearsal does not have yet
 * @throws Error if it can reach production
 */
export async function checkRehearsal(
  engine: Engine,
  file: OpenedFile,
  files: StackFiles,
  written: readonly string[],
  wishes: Wishes,
): Promise<string> {
  for (const [name, saved] of Object.entries(file.stacks)) {
    if (!written.includes(name) || deployedOf(saved.state).clusterNames.length === 0) continue;
    const picture = new ClusterPicture(
      new EngineStack(engine, name, saved.state),
      await revealedState(saved.state, file),
    );
    const { step, findings } = await aboutStack({ name }, () =>
      lookAt(picture, files, { ...wishes, etcd: undefined }, saved),
    );
    if (picture.deployed.isBootstrapped && (step.action !== "rebuild" || step.etcd !== noSnapshot)) {
      const reason = step.action === "blocked" ? step.reason : "some of its machines exist";
      throw new Error(
        `cannot rehearse cluster ${name}: ${reason}; a rehearsal needs spare hosts in the stack files of its clone, ` +
          "and a network without a route to production",
      );
    }
    const problem = findings?.plan && rehearsalProblem(findings.plan);
    if (problem) throw new Error(`cluster ${name}: ${problem}`);
  }
  return (
    "this is a rehearsal: it has its own states, and takes no backups. Your own applications, alerts and backup jobs " +
    "run as in production, so keep them away from its NAS and other services"
  );
}
