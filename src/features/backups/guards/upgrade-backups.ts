/** Backs up the data of add-ons before an upgrade after which their earlier version may not read it. */
import * as pulumi from "@pulumi/pulumi";
import { settingsPlace } from "../../../config/command-name.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { describeAcceptance } from "../../../model/answers.ts";
import { requireCredential } from "../../../model/credentials.ts";
import type { Deployed } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { types } from "../../../model/resource-types.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { readKubeconfig } from "../../../operations/managed/connect.ts";
import { readDownstreamCluster } from "../../../operations/managed/downstream-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { type IdentitySecrets, identityIn } from "../../../operations/snapshots/identity.ts";
import { isRehearsal } from "../../../operations/snapshots/rehearsal.ts";
import type { StoreAccess } from "../../../operations/snapshots/store.ts";
import type { Objects } from "../../../program/charts/delivered-addons.ts";
import type { ChartsPlan } from "../../../program/charts/planned-charts.ts";
import { isRepair, type Mode } from "../../../program/mode.ts";
import type { Caller } from "../../../program/options.ts";
import { backUpItems } from "../operations/data/back-up-items.ts";
import { backupsIn, dataAccess, dataOwner, dataPasswords } from "../operations/data/record.ts";
import type { DataContext } from "../operations/data/types.ts";
import { earlierPasswordsIn } from "../operations/earlier-keys.ts";
import { downstreamPrefix } from "../plan/store-settings.ts";
import { dataName, upgradedData, upgradeRisk } from "./upgraded-data.ts";

interface UpgradeRun extends Pick<Caller, "upgradeBackups">, Pick<DataContext, "progress"> {
  /** @default the run isn't a repair */
  mode?: Mode;
  deployed: Deployed;
  warn(text: string): void;
  /** Receives the reason why the upgrade must not start. @default throws it */
  refuse?(text: string): void;
}

/**
 * After a failure, the user or the stack file must allow the upgrade, which can be the repair of the add-on or its bucket.
 * @param before of a state or of rendered files
 * @throws if neither does
 */
export async function backUpBeforeUpgrades(plan: ChartsPlan, before: Objects, run: UpgradeRun): Promise<void> {
  if ((run.mode && isRepair(run.mode)) || isRehearsal()) return;
  const { saved = new Set<string>(), confirm } = run.upgradeBackups ?? {};
  const failures: { risk: string; text: string }[] = [];
  for (const data of upgradedData(plan, before, run.deployed.outputs?.() ?? {})) {
    const name = dataName(data);
    if (saved.has(name)) continue;
    saved.add(name);
    run.progress(`backing up ${name}`);
    const problems: string[] = [];
    await backUp(plan, data, run, problems).catch((error: unknown) => problems.push(`${name}: ${messageOf(error)}`));
    const text = `no new backup before an upgrade that cannot be undone: ${problems.join("; ")}`;
    if (problems.length > 0) failures.push({ risk: upgradeRisk(data), text });
  }
  const open = failures.filter(({ risk }) => !plan.config.acceptRisks?.[risk]);
  if (open.length > 0 && !confirm) {
    const refusal = ({ risk, text }: (typeof open)[number]): string =>
      `${text}; fix that and try again, or ${describeAcceptance(risk)} in ${settingsPlace()} to upgrade without it`;
    const problem = open.map(refusal).join("\n");
    if (run.refuse) return run.refuse(problem);
    throw new pulumi.RunError(problem);
  }
  for (const { text } of failures) run.warn(text);
  if (open.length > 0) await confirm?.(open.map(({ text }) => text));
}

/** Uses the settings of the last successful `up`, like the scheduled backups. */
async function backUp(
  { facts: { name }, config: { acceptRisks } }: ChartsPlan,
  { cluster: child, items }: ReturnType<typeof upgradedData>[number],
  { deployed, progress, warn }: UpgradeRun,
  problems: string[],
): Promise<void> {
  const outputs = deployed.outputs?.();
  const backups = backupsIn(outputs, child);
  const store = outputs?.backupStore as StoreAccess | undefined;
  if (!backups || !store) throw new Error("the state has no access to the bucket");
  const keys = deployed.resources.within(types.talosCluster).outputsOf(types.secrets);
  const { password } = identityIn((keys?.machineSecrets ?? {}) as IdentitySecrets, "the state");
  const prefix = child ? downstreamPrefix(store.prefix, child) : store.prefix;
  const ownSecret = child && valueAt(outputs, ["downstreamBackupKeys", child]);
  const rest = {
    ...backups,
    ...dataPasswords(password, earlierPasswordsIn(deployed.resources), child),
    access: dataAccess({ ...store, prefix }, backups, ownSecret),
    cluster: dataOwner(name, child),
    progress,
    warn,
  };
  const [own, ownConfig] = [clusterInState(deployed, name), requireCredential(deployed.kubeconfig?.(), "kubeconfig")];
  const kubeconfig = child ? await readKubeconfig(ownConfig, child) : ownConfig;
  const cluster = child ? await readDownstreamCluster(new LiveCluster(own), child) : own;
  const rules = { acceptRisks, downstream: child ? { name: child } : undefined };
  await backUpItems(cluster, items, { ...rest, kubectl: LiveCluster.at(kubeconfig).kubectl }, problems, rules);
}
