/** The steps of `status` that read the backups of a stack's cluster. */
import { dependsOnGit } from "../../../cli/run/depends-on-git.ts";
import type { ExaminedCluster } from "../../../cli/run/status/feature-status.ts";
import { isAvailable } from "../../../cli/summary/stack-summary.ts";
import { settingsPlace } from "../../../config/command-name.ts";
import { clusterTimeMs } from "../../../model/cluster-time.ts";
import { readCoverage } from "../operations/data/coverage.ts";
import { ownJobAccount } from "../operations/kept-snapshots.ts";
import { backupStatus, backupWarning } from "./backup-status.ts";
import { dataStatus, listedItems, objectStatus } from "./data-status.ts";
import { gapsIn, missingText, nextEdit, optOutGaps, undeployedGaps } from "./uncovered.ts";

export async function reportSnapshots({ run, summary, store }: ExaminedCluster): Promise<void> {
  if (!store) return;
  const readAccount = () => ownJobAccount(summary.kubeconfig);
  summary.backup = await backupStatus(store, Date.now(), isAvailable(summary) ? readAccount : undefined);
  const warning = backupWarning(summary.backup, run.stack);
  if (warning) run.outcome.warnings.push(warning);
}

export async function reportDataBackups({
  run,
  clusterState,
  summary,
  store,
  answers,
}: ExaminedCluster): Promise<void> {
  const listed = store && listedItems(run.stack, clusterState, store);
  const coverage = isAvailable(summary) ? readCoverage(answers.kubectl) : undefined;
  const [data, saved] = await Promise.all([
    dataStatus(coverage, listed, clusterTimeMs()),
    isAvailable(summary) ? objectStatus(listed, summary.kubeconfig) : undefined,
  ]);
  summary.data = { ...data, ...saved };
  run.outcome.warnings.push(...data.items.flatMap(({ problem }) => problem ?? []), ...(saved?.objectProblems ?? []));
  const config = run.plan?.config ?? clusterState.settings;
  const setting = config?.backup;
  const hasBucket = Boolean(store ?? run.context.selection.files.shared.backup);
  const optedOut = config && optOutGaps(config, hasBucket, settingsPlace());
  // A failed first `up` has recorded no add-ons, and has its own warning.
  const undeployed = summary.addons.length > 0 ? undeployedGaps(run.plan?.addons ?? [], summary.addons) : undefined;
  run.outcome.warnings.push(...(undeployed?.failing ?? []), ...(optedOut?.failing ?? []));
  const gaps = optedOut ?? (store ? gapsIn(summary.data, { setting, deployed: listed?.items ?? [] }) : undeployed);
  if (gaps) summary.data.gaps = gaps;
  if (!gaps?.missing.length) return;
  const edit = nextEdit(run.stack, run.plan !== undefined && dependsOnGit(run.plan));
  run.outcome.warnings.push(missingText(gaps.missing, setting, ["backup"], edit));
}
