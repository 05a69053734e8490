import { backupSecretKey } from "../../../addons/backup-store.ts";
import type { Planning } from "../../../program/plan/planning.ts";
import { productionKeyDecisions } from "../guards/backup-key.ts";
import { exampleKeyHazards } from "../guards/example-key.ts";
import { type DataBackups, withRcloneImage } from "../operations/data/record.ts";
import { alertsOf } from "./alerts.ts";
import { planBackups } from "./backups.ts";
import { planWithBarman } from "./barman-plugin.ts";
import { planItems } from "./items.ts";
import { withPing } from "./ping.ts";
import { usesSiteBucket, withBackupAddons } from "./settings.ts";

declare module "../../../program/plan/cluster-plan.ts" {
  interface ClusterPlan {
    /** @default only etcd can have backups */
    backups?: DataBackups;
  }
}

declare module "../../../program/plan/draft.ts" {
  interface Existing {
    /** Whether backups of databases must not bring the Barman Cloud plugin. @default false */
    keepsBuiltInBarman?: boolean;
  }
}

export default {
  settings: withBackupAddons,
  addons({ config, shared, existing }, facts, choose) {
    const chosen = planWithBarman(config, choose, (addons) =>
      existing.keepsBuiltInBarman ? undefined : planItems(config, shared, addons).backups,
    );
    const { backups: saved, addons, problems, dataAlerts } = planBackups(facts.name, config, shared, chosen.addons);
    const backups = saved && withRcloneImage(saved, facts);
    const isComplete = chosen.problems.length === 0;
    return {
      addons,
      alerts: alertsOf({ addons, backups, dataAlerts }, config),
      problems: isComplete ? problems : chosen.problems,
      isComplete,
      forPlan: { ...chosen.forPlan, ...(backups && { backups }) },
    };
  },
  amend(plan) {
    const { addons, config, facts, backups, managed } = plan;
    return { ...plan, addons: withPing(addons, config, { ...facts, backups }, managed) };
  },
  hazards: exampleKeyHazards,
  decisions: [(plan, _deployed, _guests, clusters) => productionKeyDecisions(plan, clusters)],
  inheritedKeys: (config, shared) => (usesSiteBucket(config, shared) ? [backupSecretKey] : []),
} satisfies Planning;
