import type { Status } from "../../../cli/run/status/feature-status.ts";
import { readLostCauses } from "../operations/data/lost-causes.ts";
import { backupsIn } from "../operations/data/record.ts";
import { backupText } from "./backup-status.ts";
import { dataDrift, restoreStepOf } from "./data-drift.ts";
import { itemText } from "./data-status.ts";
import { reportDataBackups, reportSnapshots } from "./report-backups.ts";
import { isJustRestored } from "./restore-mark.ts";
import { keepGoodBackupsOf } from "./up/good-backups.ts";
import { markLostVolumes, reportAbandonedRestore } from "./up/records.ts";

export default {
  losses({ stack, plan }, deployed, cluster, { kubectl }) {
    const items = plan?.backups?.items ?? backupsIn(deployed.outputs?.())?.items;
    return readLostCauses(cluster, kubectl, { cluster: stack, items });
  },
  afterHealth: reportSnapshots,
  afterMachines: reportDataBackups,
  async settleUp(run, stack) {
    reportAbandonedRestore(run);
    await markLostVolumes(run);
    await keepGoodBackupsOf(run, stack);
  },
  chartCheck: ({ stack }, plan) => ({
    restoreStep: (data, cluster) => (cluster ? undefined : restoreStepOf(data, stack, plan.backups?.items)),
  }),
  drift: ({ stack, chartDrift }, { deployed }, kubeconfig) =>
    dataDrift(stack, deployed, kubeconfig, chartDrift?.findings.map(({ text }) => text) ?? []),
  isRestored: isJustRestored,
  describe: ({ backup, data }) => ({
    snapshot: backupText(backup),
    data: (data?.items ?? []).map((item) => ({
      name: `${item.namespace}/${item.name}`,
      kind: item.kind,
      text: itemText(item),
      isOk: item.backup === "found" && !item.problem,
    })),
  }),
  checkSecrets: async (planned, access) => (await import("./doctor/bucket-keys.ts")).checkBucketKeys(planned, access),
  checkDeployed: async (request) => (await import("./doctor/recovery-file.ts")).checkRecoveryFile(request),
} satisfies Status;
