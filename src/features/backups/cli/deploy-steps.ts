import { join } from "node:path";
import type { DeploySteps } from "../../../cli/run/deploy-steps.ts";
import { erasuresIn, forgetErasures } from "../operations/data/erasures.ts";
import { deployedSteps, missingItems } from "../operations/data/step-record.ts";
import { abandonRestore, restoreRecordIn } from "../operations/restore/restore-record.ts";
import { deleteRecord, recordDeployedFile } from "./recovery-file/records.ts";
import { withUpgradeBackups } from "./up/upgrade-backups.ts";

export default {
  async awaitsObjects({ deployed }) {
    return deployedSteps(deployed).some((step) => step.present && missingItems(step).length > 0);
  },
  aroundApply: withUpgradeBackups,
  /** Records the deployed stack file, and ends an interrupted recovery. */
  afterDeployment({ context: { engine, request }, stack, touched }) {
    recordDeployedFile(engine.folders, stack);
    if (request.refresh || touched) deleteRecord(engine.folders, stack, "recovering");
  },
  afterDestroy({ context, stack }) {
    const files = join(context.engine.folders.root, stack);
    abandonRestore(restoreRecordIn(files));
    forgetErasures(erasuresIn(files));
  },
  async afterRun(outcome, engine) {
    if (!outcome.stacks.some(({ result, summary }) => result === "shown" && summary?.kind === "cluster")) return;
    outcome.recoveryFile = await (await import("./recovery-file/status.ts")).recoveryStatus(engine);
  },
} satisfies DeploySteps;
