/** The names of the add-on talos-backup and of its secret, for code outside of that add-on. */

export { exampleKey } from "../config/backup.ts";

export const backupAddon = "talos-backup";
export const backupSecretKey = "backupSecretKey";
export const backupSecretDescription = "secret of the access key for the bucket with backups";
