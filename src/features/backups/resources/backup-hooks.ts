/** Hooks of the steps in `backup-steps.ts`. */
import * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../../../addons/addon.ts";
import { orrery } from "../../../config/command-name.ts";
import { aboutStack } from "../../../config/hint-context.ts";
import type { WarningLog } from "../../../model/effects.ts";
import { messageOf } from "../../../model/message.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { changeLog, hookLog, progressLog, resourceHook, whenKnown } from "../../../operations/hooks/hooks.ts";
import { waitForApi } from "../../../operations/managed/connect.ts";
import { isRehearsal } from "../../../operations/snapshots/rehearsal.ts";
import type { StoreAccess } from "../../../operations/snapshots/store.ts";
import { release } from "../operations/data/hold.ts";
import { holdIfDue, holdIfLost, requireCurrentStartEmpty } from "../operations/data/hold-step.ts";
import { methodOf } from "../operations/data/methods.ts";
import { presentItems, waitForOperator } from "../operations/data/presence.ts";
import { type DataBackups, dataOwner, itemId, restoreNotice } from "../operations/data/record.ts";
import { type StepRecord, stepIn } from "../operations/data/step-record.ts";
import { requireKeyAllowed, type TenantKeyRules } from "../operations/data/tenant-key.ts";
import type { BackupItem, DataContext } from "../operations/data/types.ts";
import { deliveryAddons, neededFor } from "../plan/restore-order.ts";
import { downstreamSecretKey } from "../plan/store-settings.ts";

export interface BackupHooksArgs extends TenantKeyRules {
  backups: DataBackups;
  addons: readonly AddonPlan[];
  /** Of the stack's cluster, also for a downstream cluster. */
  kubeconfig: pulumi.Output<string>;
  /** The cluster that has the items. @default that of the stack */
  downstream?: { name: string; management: string };
  access: pulumi.Output<StoreAccess>;
  password: pulumi.Output<string>;
  /** Time whose data a lost item gets. @default its latest backup */
  until?: string;
  line?: DataContext["line"];
  /** Of the backups from before the cluster got new keys; secret. @default none */
  earlierPasswords?: readonly string[];
}

export type BackupHooks = Record<"hold" | "restore" | "schedule", pulumi.ResourceHookBinding>;

interface Step {
  /** Beginning of its errors. */
  purpose: string;
  /** Returns the lines of a preview. */
  describe(next: StepRecord, last: StepRecord): string[];
  run(next: StepRecord, last: StepRecord, context: DataContext): Promise<void>;
}

export function backupHooks(
  cluster: string,
  {
    backups,
    addons,
    kubeconfig,
    downstream,
    until,
    line,
    access,
    password,
    earlierPasswords,
    acceptRisks,
    isRepair,
  }: BackupHooksArgs,
  resourceOf: (name: string) => pulumi.Resource | undefined,
): BackupHooks {
  const [report, reportChange, warn] = [progressLog(), changeLog(), warningLog(downstream)];
  const isPreview = pulumi.runtime.isDryRun();
  const again = `run ${orrery(`up ${pulumi.getStack()}`)} again`;
  const binding = (name: string, { purpose, describe, run }: Step): pulumi.ResourceHookBinding => {
    const work = async ({ name: resource, urn, newInputs, oldOutputs }: pulumi.ResourceHookArgs): Promise<void> => {
      const [next, stored] = [stepIn(newInputs), stepIn(oldOutputs)];
      // A step has done nothing if its downstream cluster did not exist yet.
      const last = downstream && stored.clusterUid === "" ? { items: [] } : stored;
      const progress = (message: string): void => report(message, urn);
      if (isPreview) {
        const lines = describe(next, last);
        if (lines.length > 0) reportChange({ what: lines.join("\n"), impact: "none" }, resourceOf(resource));
        return;
      }
      const secrets = { access: await whenKnown(access), password: await whenKnown(password) };
      const rest = { ...backups, ...secrets, earlierPasswords, until, line, progress, warn };
      const own = await whenKnown(kubeconfig);
      const runWith = (config: string, owner: string): Promise<void> =>
        run(next, last, { ...rest, cluster: owner, kubectl: LiveCluster.at(config).kubectl });
      try {
        if (!downstream) return await runWith(own, cluster);
        const config = await waitForApi(own, downstream.name);
        const about = { name: `${pulumi.getStack()}/${downstream.name}` };
        if (config) await aboutStack(about, () => runWith(config, dataOwner(downstream.management, downstream.name)));
      } catch (error) {
        const text = `${purpose}: ${messageOf(error)}`;
        throw new Error(downstream ? downstreamFailure(downstream.name, backups, text) : text);
      }
    };
    const hooks = [resourceHook(`${cluster}-backups-${name}`, work, { onDryRun: true })];
    return { beforeCreate: hooks, beforeUpdate: hooks };
  };
  return {
    hold: binding("hold", holdStep(addons, again)),
    restore: binding("restore", restoreStep(addons, again)),
    schedule: binding("schedule", scheduleStep(again, { acceptRisks, isRepair, downstream })),
  };
}

/**
 * Explains a failed backup step of a downstream cluster, and names its access key if the bucket refuses that.
 * The management cluster reads the same bucket with another key, so the server's answer alone would mislead.
 */
export function downstreamFailure(
  name: string,
  { accessKeyId }: Pick<DataBackups, "accessKeyId">,
  text: string,
): string {
  if (!accessKeyId || !/\b(AccessDenied|InvalidAccessKeyId|SignatureDoesNotMatch)\b/.test(text))
    return `cluster ${name}: ${text}`;
  return (
    `cluster ${name}: the bucket refuses its own access key ${accessKeyId}; check backup.accessKeyId of this cluster, ` +
    `orrery:${downstreamSecretKey(name)} and the key's policy: docs/backups.md#an-access-key-for-one-cluster\n${text}`
  );
}

/** Creates a log function whose warnings name a downstream cluster. */
export function warningLog(downstream: BackupHooksArgs["downstream"]): WarningLog {
  const warn = hookLog("warn");
  return (text, meaning) => warn(downstream ? `cluster ${downstream.name}: ${text}` : text, meaning);
}

/** It is the first step, so it also ends the backups of removed items: one of them can still be held. */
function holdStep(addons: readonly AddonPlan[], again: string): Step {
  const hasGitDelivery = addons.some(({ name, fromGit }) => fromGit || deliveryAddons.includes(name));
  const removed = (next: StepRecord, last: StepRecord): BackupItem[] =>
    last.items.filter((item) => !next.items.map(itemId).includes(itemId(item)));
  return {
    purpose: "cannot check for lost data",
    describe: (next, last) =>
      removed(next, last).map((item) => `ends the backups of ${itemId(item)}; the bucket keeps the existing ones`),
    async run(next, last, context) {
      requireCurrentStartEmpty(next, last);
      await forEach(removed(next, last), again, (item) => methodOf(item).unprotect(item, context));
      await forEach(next.items, orEmpty(again), (item) => holdIfDue(item, next, last, context, hasGitDelivery));
    },
  };
}

function restoreStep(addons: readonly AddonPlan[], again: string): Step {
  const restore = async (item: BackupItem, last: StepRecord, context: DataContext): Promise<void> => {
    // An earlier run can have ended in the middle of the release.
    if (!(await holdIfLost(item, last, context))) return release(item, context);
    const needed = neededFor(item, addons);
    const deployments = addons
      .filter(({ name, fromGit }) => fromGit && needed.includes(name))
      .flatMap(({ workloads, namespace }) => workloads.map((each) => ({ namespace: namespace.name, ...each })))
      .filter(({ kind }) => kind === "Deployment");
    if (deployments.length > 0)
      context.progress(`waiting for Git to install ${deployments.map(({ name }) => name).join(", ")}`);
    await waitForOperator(item, deployments, context.kubectl);
    const point = await methodOf(item).recover(item, { ...context, addons });
    if (point) context.warn?.(restoreNotice(item, point.time));
  };
  return {
    purpose: "cannot restore lost data",
    describe: ({ items }) =>
      items.map((item) =>
        item.startEmpty
          ? `allows ${itemId(item)} to start without the data of its backups`
          : `restores ${itemId(item)} if it has backups and does not exist`,
      ),
    run: ({ items }, last, context) =>
      forEach(items, orEmpty(again), async (item) => {
        await restore(item, last, context);
        await methodOf(item).acceptExisting?.(item, context);
      }),
  };
}

function scheduleStep(again: string, rules: TenantKeyRules): Step {
  return {
    purpose: "cannot schedule backups",
    describe: ({ items, barmanPlugin }, { present = {}, ...last }) =>
      items.map((item) => {
        const isChanged = !(itemId(item) in present) || barmanPlugin !== last.barmanPlugin;
        const isRestarted = item.kind === "database" && isChanged;
        return `backs up ${itemId(item)}${isRestarted ? "; its pods restart once" : ""}`;
      }),
    async run({ items }, _, context) {
      const present = await presentItems(items, context.kubectl);
      await forEach(
        items.filter((item) => itemId(item) in present),
        again,
        async (item) => {
          if (!isRehearsal()) await requireKeyAllowed(item, context, rules);
          await methodOf(item).protect(item, context);
        },
      );
    },
  };
}

function orEmpty(again: string): string {
  return `${again}; to start without the data, add its name to backup.startEmpty`;
}

/** One item that fails does not stop the others. @throws Error with all problems */
async function forEach(
  items: readonly BackupItem[],
  hint: string,
  work: (item: BackupItem) => Promise<unknown>,
): Promise<void> {
  const failed = (item: BackupItem): Promise<string[]> =>
    work(item).then(
      () => [],
      (error: unknown) => [`${itemId(item)}: ${messageOf(error)}`],
    );
  const problems = (await Promise.all(items.map(failed))).flat();
  if (problems.length > 0) throw new Error(`${problems.join("\n")}\nfix the cause, and ${hint}`);
}
