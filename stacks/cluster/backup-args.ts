import * as pulumi from "@pulumi/pulumi";
import type { BackupStepsArgs } from "../../components/platform-addons/backup-steps.ts";
import type { TalosCluster } from "../../components/talos-cluster.ts";
import { dataPassword } from "../../operations/backup/data/record.ts";
import { deployedSchedule, stepIn } from "../../operations/backup/data/step-record.ts";
import type { StoreAccess } from "../../operations/backup/store.ts";
import { backupStoreOf } from "./backup-store.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/**
 * Returns undefined if no data has ever had backups. The first step stays after the last item is removed, because its
 * deletion would come too late to release an add-on that is held.
 */
export function backupArgs(plan: CheckedPlan, talos: TalosCluster): BackupStepsArgs | undefined {
  const { backups, addons, deployed, deployedStack, isRefreshed = false } = plan;
  // The first `up` after an import creates the steps.
  if (plan.importing) return undefined;
  const hadItems = deployed.resources?.().some(({ outputs }) => stepIn(outputs).clusterUid !== undefined);
  if (!backups?.items.length && !hadItems) return undefined;
  return {
    // Ending the backups of the last items needs neither a schedule nor the bucket.
    backups: backups ?? { items: [], schedule: "", keepDays: 0, keepAtLeast: 0, maxAgeHours: 0 },
    access: backupStoreOf(plan) ?? pulumi.output({} as StoreAccess),
    password: talos.snapshotPassword.apply(dataPassword),
    kubeconfig: talos.kubeconfig,
    addons,
    deployed: deployedStack,
    scheduled: deployedSchedule(deployed),
    isRefreshed,
  };
}
