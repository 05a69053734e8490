/** Local records about a stack for the recovery file, next to the stack's credentials. */
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { stackFileName } from "../../config/load.ts";
import { writeAtomically } from "../../machines/tools/write-atomically.ts";
import type { Folders } from "../project/folders.ts";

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
    }),
  ),
});
export type DataList = z.infer<typeof dataListSchema>;

/** Findings of `recover` from before it changed a cluster. It cannot observe them again after an interruption. */
export const journalSchema = z.object({
  /** Value for `restore --from`. Absent if etcd has survived. */
  etcd: z.string().optional(),
  /** Whether etcd has run since. */
  hasEtcd: z.boolean(),
  lostNodes: z.array(z.string()),
  /** Time of the newest backup of each item, by its ID. */
  backups: z.record(z.string(), z.string()),
});
export type Journal = z.infer<typeof journalSchema>;

/** The data that a recovery restores, and what does not come back. It is kept until `recover` has printed it. */
const dataReportSchema = z.object({
  restored: z.array(z.object({ item: z.string(), time: z.string() })),
  missing: z.array(z.object({ item: z.string(), reason: z.string() })),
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

export function readRecord<N extends keyof Records>({ root }: Folders, stack: string, name: N): Records[N] | undefined {
  return parseJson<unknown>(schemas[name], textIfAny(join(root, stack, `${name}.json`))) as Records[N] | undefined;
}

/** @param value undefined deletes the record */
export function writeRecord<N extends keyof Records>(
  { root }: Folders,
  stack: string,
  name: N,
  value?: Records[N],
): void {
  const file = join(root, stack, `${name}.json`);
  if (value) writePrivate(file, JSON.stringify(value));
  else rmSync(file, { force: true });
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
