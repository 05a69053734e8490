import { backupAddon } from "../../../addons/backup-store.ts";
import { dataRules } from "../../../catalogue/kube-prometheus-stack/data-alerts.ts";
import type { Samples } from "../../../program/charts/samples.ts";
import { backupAlerts } from "../addons/kube-prometheus-stack/backup-alerts.ts";
import { missingRule } from "../addons/talos-backup/snapshot-job.ts";
import talosBackup from "../addons/talos-backup/talos-backup.ts";
import type { BackupItem } from "../operations/data/types.ts";
import { backupSettings } from "./store-settings.ts";

export default {
  alerts() {
    const items = (["volume", "openbao"] as const).map(
      (kind): BackupItem => ({ kind, namespace: "<namespace>", name: "<name>" }),
    );
    return [
      missingRule(backupAddon, backupSettings.parse(talosBackup.example)),
      ...dataRules(backupAlerts("luna", { items, schedule: "", keepDays: 0, keepAtLeast: 0, maxAgeHours: 49 })),
    ];
  },
} satisfies Samples;
