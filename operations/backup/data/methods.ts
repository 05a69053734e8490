import { databaseMethod } from "./database.ts";
import type { BackupItem, BackupMethod } from "./types.ts";

const methods: Partial<Record<BackupItem["kind"], BackupMethod>> = { database: databaseMethod };

export function methodOf({ kind }: Pick<BackupItem, "kind">): BackupMethod {
  const method = methods[kind];
  if (!method) throw new Error(`backups of the kind ${kind} are not supported`);
  return method;
}
