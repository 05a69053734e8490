import * as pulumi from "@pulumi/pulumi";
import type { TalosCluster } from "../../../../components/talos-cluster.ts";
import type { StoreAccess } from "../../../operations/snapshots/store.ts";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import { isRepair } from "../../../program/mode.ts";
import { dataAccess, dataPassword } from "../operations/data/record.ts";
import { deployedSteps } from "../operations/data/step-record.ts";
import { earlierPasswordsIn } from "../operations/earlier-keys.ts";
import type { BackupStepsArgs } from "../resources/backup-steps.ts";
import { backupStoreOf, downstreamBackupKeys } from "./backup-store.ts";

export interface DataStepsArgs extends BackupStepsArgs {
  /** UID of the cluster at the last `up`; empty if it did not exist. */
  lastUid: string;
}

/** A cluster whose data this stack backs up, although it is not the stack's own. */
interface ManagedData extends Pick<BackupStepsArgs, "addons" | "hasGitApps"> {
  name: string;
  /** @default nothing has backups */
  backups?: BackupStepsArgs["backups"];
  /** True if it is off. @default false */
  isParked?: boolean;
}

/**
 * Returns the arguments of the steps that restore and back up data; undefined if no data has ever had backups. The first
 * step stays after the last item is removed, because its deletion would come too late to release an add-on that is held.
 * @param child a downstream cluster. @default the cluster of the stack
 */
export function backupArgs(plan: CheckedPlan, talos: TalosCluster, child?: ManagedData): DataStepsArgs | undefined {
  const { facts, deployed, deployedStack, mode, caller } = plan;
  // The first `up` after an import creates the steps.
  if (mode.kind === "import") return undefined;
  const steps = deployedSteps(deployed).filter(({ downstream }) => downstream === child?.name);
  const scheduled = steps.find(({ present }) => present);
  const { backups: wanted } = child ?? plan;
  // The steps of a new item would wait for a cluster that is off.
  const backups = wanted && child?.isParked ? { ...wanted, items: scheduled?.items ?? [] } : wanted;
  if (!backups?.items.length && steps.length === 0) return undefined;
  const store = backupStoreOf(plan) ?? pulumi.output({} as StoreAccess);
  const secret = child && downstreamBackupKeys(plan)[child.name];
  return {
    // Ending the backups of the last items needs neither a schedule nor the bucket.
    backups: backups ?? { items: [], schedule: "", keepDays: 0, keepAtLeast: 0, maxAgeHours: 0 },
    access: backups?.accessKeyId
      ? store.apply((access) => pulumi.output(secret).apply((own) => dataAccess(access, backups, own)))
      : store,
    password: talos.snapshotPassword.apply((password) => dataPassword(password, child?.name)),
    earlierPasswords: earlierPasswordsIn(deployed.resources).map((each) => dataPassword(each, child?.name)),
    kubeconfig: talos.kubeconfig,
    ...(child && { downstream: { name: child.name, management: facts.name } }),
    addons: (child ?? plan).addons,
    hasGitApps: child?.hasGitApps,
    deployed: deployedStack,
    scheduled,
    lastUid: steps[0]?.clusterUid ?? "",
    isRefreshed: caller.isRefreshed ?? false,
    comparesData: caller.comparesData,
    acceptRisks: plan.config.acceptRisks,
    isRepair: isRepair(mode),
    ...(mode.kind === "recover" && { until: mode.until, line: mode.line }),
  };
}
