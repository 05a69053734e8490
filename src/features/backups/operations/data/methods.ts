import { isRehearsal } from "../../../../operations/snapshots/rehearsal.ts";
import { databaseMethod } from "./database.ts";
import { openbaoMethod } from "./openbao/method.ts";
import { secretMethod } from "./secret.ts";
import type { BackupItem, BackupMethod } from "./types.ts";
import { volumeMethod } from "./volume.ts";

const methods: Readonly<Record<BackupItem["kind"], BackupMethod>> = {
  volume: volumeMethod,
  database: databaseMethod,
  openbao: openbaoMethod,
  secret: secretMethod,
};

/** A rehearsal schedules no backups. */
export function methodOf({ kind }: Pick<BackupItem, "kind">): BackupMethod {
  return isRehearsal() ? { ...methods[kind], protect: async () => true } : methods[kind];
}
