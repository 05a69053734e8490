/** Reads the bucket between the steps of an `up`, which only run if their inputs have changed. */
import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { whenRegistered } from "../../../operations/hooks/hooks.ts";
import { readKubeconfig } from "../../../operations/managed/connect.ts";
import { keepGoodBackups } from "../operations/data/doubt.ts";
import { unreadableItems } from "../operations/data/hold-step.ts";
import { methodOf } from "../operations/data/methods.ts";
import { dataOwner, itemId } from "../operations/data/record.ts";
import type { StepRecord } from "../operations/data/step-record.ts";
import type { BackupItem, DataContext } from "../operations/data/types.ts";
import { type BackupHooksArgs, warningLog } from "./backup-hooks.ts";

type Args = BackupHooksArgs & { scheduled?: StepRecord };

interface Known {
  uid: string;
  kubeconfig: KubeconfigText;
  context: Omit<DataContext, "kubectl">;
}

/** Finds the restores that would fail. Makes no request for the items whose backups are already scheduled in this cluster. */
export async function failingRestores(
  cluster: string,
  args: Args,
  clusterUid: pulumi.Output<string>,
  hold: pulumi.Resource,
): Promise<BackupItem[]> {
  const known = await knownAfter(hold, cluster, args, clusterUid);
  if (!known) return [];
  const { backups, scheduled = { items: [] } } = args;
  const next = { items: backups.items, clusterUid: known.uid };
  return unreadableItems(next, scheduled, { ...known.context, kubectl: LiveCluster.at(known.kubeconfig).kubectl });
}

/** Keeps the last good backups of the emptied volumes among those that an earlier run has scheduled in this cluster. */
export async function keepScheduledBackups(
  cluster: string,
  args: Args,
  clusterUid: pulumi.Output<string>,
  hold: pulumi.Resource,
): Promise<void> {
  const { backups, downstream, scheduled } = args;
  const owner = downstream ? dataOwner(downstream.management, downstream.name) : cluster;
  const known = await knownAfter(hold, owner, args, clusterUid);
  if (!known || known.uid !== scheduled?.clusterUid) return;
  const kubectl = (): Promise<string> => Promise.reject(new Error("a list of backups must not need the cluster"));
  const items = backups.items.filter((item) => itemId(item) in (scheduled.present ?? {}) && !item.startEmpty);
  await keepGoodBackups(items, {
    stack: downstream ? `${pulumi.getStack()}/${downstream.name}` : pulumi.getStack(),
    pointsOf: (item) => methodOf(item).list(item, { ...known.context, kubectl }),
    reach: async () =>
      LiveCluster.at(downstream ? await readKubeconfig(known.kubeconfig, downstream.name) : known.kubeconfig),
    warn: warningLog(downstream),
  });
}

async function knownAfter(
  hold: pulumi.Resource,
  cluster: string,
  args: Args,
  clusterUid: pulumi.Output<string>,
): Promise<Known | undefined> {
  const { backups, earlierPasswords } = args;
  // The outputs stay unknown if the engine skips their resources, so this function must not wait for them.
  let known: Known | undefined;
  pulumi.all([clusterUid, args.kubeconfig, args.access, args.password]).apply(([uid, kubeconfig, access, password]) => {
    const context = { ...backups, cluster, access, password, earlierPasswords, progress() {} };
    if (uid) known = { uid, kubeconfig, context };
  });
  await whenRegistered([hold]);
  await setImmediate();
  return known;
}
