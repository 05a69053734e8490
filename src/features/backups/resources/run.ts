import type { AroundAddons } from "../../../../components/platform-addons/addon-steps.ts";
import { backupAddon } from "../../../addons/backup-store.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { finding, refusals } from "../../../model/findings.ts";
import { hookLog } from "../../../operations/hooks/hooks.ts";
import type { PlanGuards } from "../../../program/guards/guard-context.ts";
import { awaitsEtcd, isRepair } from "../../../program/mode.ts";
import { clusterOutputsIn } from "../../../program/read/cluster-outputs.ts";
import type { RunSteps } from "../../../program/run-steps.ts";
import { keepEarlierKeys } from "../guards/earlier-keys.ts";
import { guardEmptyData } from "../guards/empty-data.ts";
import { rehearsalProblem, requireRehearsalBackend } from "../guards/rehearsal-isolation.ts";
import { checkRetiredKeys } from "../guards/retired-keys.ts";
import { tenantDecisions } from "../guards/tenant-keys.ts";
import { erasureSteps } from "../operations/data/erasure-steps.ts";
import { readLostCausesWith } from "../operations/data/lost-causes.ts";
import { RecoveryFileSaver } from "../operations/recovery-file.ts";
import { historyIn } from "../operations/retired-keys.ts";
import { tenantReader } from "../operations/tenant-namespaces.ts";
import { backupArgs } from "../plan/backup-args.ts";
import { backupStoreOf, secretsOfAddons } from "../plan/backup-store.ts";
import { whyNoPlugin } from "../plan/built-in-barman.ts";
import { bucketOf } from "../plan/settings.ts";
import { backUpUpgradedAddons } from "../plan/upgraded-addons.ts";
import { BackupSteps, type BackupStepsArgs } from "./backup-steps.ts";
import { keyOutputs } from "./key-outputs.ts";
import { backupOutputs } from "./outputs.ts";

declare module "../../../program/options.ts" {
  interface Begun {
    /** @default this run saves no recovery file */
    recoveryFile?: RecoveryFileSaver;
  }
}

const planGuards = {
  rehearsal: ({ plan }) => refusals(rehearsalProblem(plan)),
} satisfies PlanGuards;

export default {
  checkSite: requireRehearsalBackend,
  async begin(stack, files, options) {
    const recoveryFile = await RecoveryFileSaver.open(stack, files, options);
    return recoveryFile ? { recoveryFile, isUncompared: recoveryFile.isUncompared } : {};
  },
  keep: keepEarlierKeys,

  async replan(first, deployed) {
    const reason = await whyNoPlugin(first, deployed);
    if (!reason) return undefined;
    hookLog("warn")(reason);
    return { keepsBuiltInBarman: true };
  },

  guards: planGuards,
  importGuards: ["rehearsal"],
  async decisions({ plan, run, deployed, isPreview }, report) {
    if (!deployed.isBootstrapped || isRepair(run.mode)) return [];
    const ask = tenantReader(plan.facts.name, deployed, isPreview ? 15 : 60);
    // A downstream cluster that is down must not block its repair. Its backup step checks again before it writes the key.
    return tenantDecisions(plan, ask, (text, child) => report(child ? finding.warning(text) : finding.unknown(text)));
  },
  async amend(plan, { stack, run, kind, reference }) {
    if (kind === "destroy") return plan;
    const history = historyIn(clusterOutputsIn(run.apiContext.state));
    return { ...plan, retiredKeys: await checkRetiredKeys(stack, history, bucketOf(plan.config), reference) };
  },

  async beforeBuild(plan) {
    plan.recoveryFile?.begin(backupStoreOf(plan) !== undefined && !plan.deployed.outputs?.().backupStore);
    await backUpUpgradedAddons(plan);
  },
  clusterArgs: (plan) => ({ backupStore: backupStoreOf(plan) }),
  platformArgs(args, plan, talos) {
    const secrets = secretsOfAddons(plan);
    if (awaitsEtcd(plan.mode)) return { ...args, secrets };
    guardEmptyData(plan, talos.kubeconfig);
    const data = backupArgs(plan, talos);
    return { ...args, secrets, around: [...(args.around ?? []), ...(data ? [dataSteps(data)] : [])] };
  },

  applying({ recoveryFile, deployed }, { talos }) {
    if (!deployed.hasSecrets) recoveryFile?.saveWith(talos.snapshotPassword);
  },
  outputs: backupOutputs,
  volumeCauses({ facts, deployed, mode, backups }, cluster) {
    // A recovery restores data after its last `up`.
    const kubeconfig = mode.kind === "recover" ? undefined : deployed.kubeconfig?.();
    const saved = { cluster: hintedStack(facts.name), items: backups?.items };
    return kubeconfig ? readLostCausesWith(cluster, kubeconfig, saved) : [];
  },

  sharedChecked: ({ recoveryFile }) => recoveryFile?.begin(false),
  sharedOutputs: keyOutputs,
  ...erasureSteps,
} satisfies RunSteps;

/** Data is restored before its add-on starts, and its backups are scheduled afterwards. */
function dataSteps(args: BackupStepsArgs): AroundAddons {
  return (name, { uidOf, ...place }) => new BackupSteps(name, args, { ...place, clusterUid: uidOf(backupAddon) });
}
