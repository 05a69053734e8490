/** Takes backups outside of their schedule. */
import { hintedStack } from "../../../../config/hint-context.ts";
import { messageOf } from "../../../../model/message.ts";
import type { RunningCluster } from "../../../../operations/clients/cluster-description.ts";
import { isErased } from "./erased-marks.ts";
import { lossOf, readLosses } from "./lost-causes.ts";
import { methodOf } from "./methods.ts";
import { itemId } from "./record.ts";
import { requireKeyAllowed, type TenantKeyRules } from "./tenant-key.ts";
import type { BackupItem, DataContext } from "./types.ts";
import { readClaim } from "./volsync/claims.ts";

interface BackupRules extends TenantKeyRules {
  /** Items whose current data replaces all that was backed up before, also by other clusters. @default none */
  accepted?: readonly BackupItem[];
}

/** Returns the items with a new backup, and adds the failures of the others to `errors`. */
export async function backUpItems(
  cluster: RunningCluster,
  items: readonly BackupItem[],
  context: DataContext,
  errors: string[],
  { accepted = [], ...rules }: BackupRules,
): Promise<string[]> {
  const done: string[] = [];
  const { warn = context.progress } = context;
  const lost = await readLosses(cluster, context.kubectl, { cluster: hintedStack(context.cluster), items });
  for (const item of items) {
    try {
      // The job of a backup would wait for a volume that it cannot mount.
      const loss = lossOf(item, lost);
      if (loss) throw new Error(`${loss.reason}; ${loss.next}`);
      await requireKeyAllowed(item, context, rules).catch(async (error: unknown) => {
        // The namespace of an item with backups has had the key before, and these never wait for a decision.
        if ((await methodOf(item).list(item, context)).length === 0) throw error;
        warn(messageOf(error));
      });
      const saved: BackupItem = accepted.includes(item) ? { ...item, startEmpty: true } : item;
      if (await methodOf(item).protect(saved, context)) {
        if ((await methodOf(item).backUp(saved, context)) !== "empty") done.push(itemId(item));
      } else warn(`${itemId(item)} has no new backup, because ${await harmlessAbsence(item, context)}`);
    } catch (error) {
      errors.push(`cannot back up ${itemId(item)}: ${messageOf(error)}`);
    }
  }
  return done;
}

/** Returns why an item that cannot be backed up has no data. @throws Error if it can have data, or should exist */
async function harmlessAbsence(item: BackupItem, { kubectl }: DataContext): Promise<string> {
  // An add-on creates its Secrets late, and its settings can disable them.
  if (item.kind === "secret" && item.addon) return "it does not exist";
  const claim = item.kind === "volume" ? await readClaim(item, kubectl) : undefined;
  if (claim && !claim.spec.volumeName) return "it has no volume yet";
  if (claim && isErased(claim)) throw new Error("its disk was replaced; `status` shows the next step");
  if (claim) throw new Error(`its PVC is ${claim.status?.phase ?? "not bound"}`);
  const hint = item.addon
    ? `check the add-on ${item.addon}`
    : `correct or remove its entry in backup.${item.kind}s, and run \`up\``;
  throw new Error(`it does not exist; ${hint}`);
}
