/** Local records about a stack for the recovery file, next to the stack's credentials. */
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import type { Folders } from "../../../../cli/project/folders.ts";
import { stackFileName } from "../../../../config/load.ts";
import { writeAtomically } from "../../../../util/write-atomically.ts";

/** The PVCs and databases of a cluster at one time. */
export const dataListSchema = z.object({
  time: z.string(),
  items: z.array(
    z.object({
      kind: z.enum(["volume", "database"]),
      namespace: z.string(),
      name: z.string(),
      /** Whether VolSync or CloudNativePG has reported a backup. */
      hasBackup: z.boolean(),
      /** Nodes with its copies. Empty if it is on another server, or if they are unknown. */
      nodes: z.array(z.string()),
      /** Whether it has no volume yet. @default false */
      hasNoData: z.boolean().optional(),
    }),
  ),
});
export type DataList = z.infer<typeof dataListSchema>;

/**
 * What has become of an item. `absent`: the cluster does not have it, so `up` restores it. `erased`: its volumes were only
 * on disks that are gone. `doubtful`: they were only on lost nodes, which can still have the disks.
 */
const fateSchema = z.enum(["kept", "absent", "erased", "doubtful"]);
export type Fate = z.infer<typeof fateSchema>;

/** Findings of `recover` from before it changed a cluster. It cannot observe them again after an interruption. */
export const journalSchema = z.object({
  /** Value for `restore --from`. Absent if etcd has survived. */
  etcd: z.string().optional(),
  /** Whether etcd has run since. */
  hasEtcd: z.boolean(),
  lostNodes: z.array(z.string()),
  /** Lost nodes of which no disk with data is left. */
  wipedNodes: z.array(z.string()).optional(),
  /** Value of `--at` in ISO 8601. */
  until: z.string().optional(),
  /** Value of `--line`. */
  line: z.enum(["earlier", "later"]).optional(),
  /** Time of the backup that each item gets if it is lost, by its ID. */
  backups: z.record(z.string(), z.string()),
  /** Those backups; null for an item without one. */
  points: z
    .record(z.string(), z.object({ folder: z.string(), id: z.string(), time: z.string() }).nullable())
    .optional(),
  /** IDs of the items that had scheduled backups. */
  scheduled: z.array(z.string()).optional(),
  /** As the cluster has shown them when it had etcd again, with the result of `presentItems`. */
  fates: z.record(z.string(), fateSchema).optional(),
  identities: z.record(z.string(), z.string()).optional(),
});
export type Journal = z.infer<typeof journalSchema>;

/** The data that a recovery restores, and what does not come back. It is kept until `recover` has seen that data. */
const dataReportSchema = z.object({
  restored: z.array(z.object({ item: z.string(), time: z.string() })),
  /** Items that keep the data that they have. */
  kept: z.array(z.object({ item: z.string() })).optional(),
  missing: z.array(
    z.object({
      item: z.string(),
      reason: z.string(),
      /** Whether the recovery is incomplete without it. */
      isFailure: z.boolean().optional(),
      /** Whether it has left the setting `backup`. That is a failure if it exists without its data. */
      isUnlisted: z.boolean().optional(),
    }),
  ),
  /** The objects whose data was on lost nodes, as in the journal. While an item is that object, it is not restored. */
  identities: z.record(z.string(), z.string()).optional(),
  /** As in the journal. */
  etcd: z.string().optional(),
});
export type DataReport = z.infer<typeof dataReportSchema>;

const schemas = {
  recovered: dataReportSchema,
  data: dataListSchema,
  recovering: journalSchema,
  /** Stack file of the last successful `up` on this machine. */
  deployed: z.object({ text: z.string(), timeMs: z.number() }),
};
type Records = { [Name in keyof typeof schemas]: z.infer<(typeof schemas)[Name]> };

export function recordFile({ root }: Folders, stack: string, name: keyof Records): string {
  return join(root, stack, `${name}.json`);
}

export function readRecord<N extends keyof Records>(folders: Folders, stack: string, name: N): Records[N] | undefined {
  return parseJson<unknown>(schemas[name], textIfAny(recordFile(folders, stack, name))) as Records[N] | undefined;
}

/** @param value undefined deletes the record */
export function writeRecord<N extends keyof Records>(
  folders: Folders,
  stack: string,
  name: N,
  value: Records[N] | undefined,
): void {
  if (value) writePrivate(recordFile(folders, stack, name), JSON.stringify(value));
  else deleteRecord(folders, stack, name);
}

export function deleteRecord(folders: Folders, stack: string, name: keyof Records): void {
  rmSync(recordFile(folders, stack, name), { force: true });
}

/** Notes the stack file that `up` has deployed, because the user can edit it before the next recovery file is saved. */
export function recordDeployedFile(folders: Folders, stack: string): void {
  const text = readFileSync(join(folders.work, stackFileName(stack)), "utf8");
  writeRecord(folders, stack, "deployed", { text, timeMs: Date.now() });
}

/** Returns undefined for a text that is missing or invalid. */
export function parseJson<T>(schema: z.ZodType<T>, text: string | undefined): T | undefined {
  try {
    return schema.parse(JSON.parse(text ?? ""));
  } catch {
    return undefined;
  }
}

export function textIfAny(file: string): string | undefined {
  return existsSync(file) ? readFileSync(file, "utf8") : undefined;
}

export function writePrivate(file: string, content: string): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  writeAtomically(file, content, 0o600);
}
