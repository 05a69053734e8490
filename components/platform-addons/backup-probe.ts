/**
 * Finds the restores that would fail because their backups cannot be read from the bucket, before their steps start.
 */
import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { withClusterAccess } from "../../operations/backup/data/context.ts";
import { unreadableItems } from "../../operations/backup/data/hold-step.ts";
import type { StepRecord } from "../../operations/backup/data/step-record.ts";
import type { BackupItem } from "../../operations/backup/data/types.ts";
import { whenRegistered } from "../../operations/hooks/hooks.ts";
import type { BackupHooksArgs } from "./backup-hooks.ts";

/** Makes no request for the items whose backups are already scheduled in this cluster. */
export async function failingRestores(
  cluster: string,
  args: BackupHooksArgs & { scheduled?: StepRecord },
  clusterUid: pulumi.Output<string>,
  hold: pulumi.Resource,
): Promise<BackupItem[]> {
  const { backups, earlierPasswords, scheduled = { items: [] } } = args;
  // The outputs stay unknown if the engine skips their resources, so this function must not wait for them.
  let probe = async (): Promise<BackupItem[]> => [];
  pulumi.all([clusterUid, args.kubeconfig, args.access, args.password]).apply(([uid, kubeconfig, access, password]) => {
    const rest = { ...backups, cluster, access, password, earlierPasswords, progress() {} };
    const next = { items: backups.items, clusterUid: uid };
    if (uid) probe = () => withClusterAccess(kubeconfig, rest, (context) => unreadableItems(next, scheduled, context));
  });
  await whenRegistered([hold]);
  await setImmediate();
  return probe();
}
