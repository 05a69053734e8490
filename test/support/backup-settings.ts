import { generateX25519Identity, identityToRecipient } from "age-encryption";
import talosBackup from "../../src/features/backups/addons/talos-backup/talos-backup.ts";

export const ownBackupKey: string = await generateX25519Identity();

/** Settings of talos-backup that `up` accepts. */
export const ownBackupSettings = {
  ...(talosBackup.example as object),
  publicKey: await identityToRecipient(ownBackupKey),
};
