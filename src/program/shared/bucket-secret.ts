/** Publishes the secret key of the backup bucket, which is the only secret output of the stack `shared`. */
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { backupSecretKey } from "../../addons/backup-store.ts";
import type { SharedConfig } from "../../config/index.ts";
import type { Outputs } from "../options.ts";

/** Registers the secret, and returns its output. */
export function publishBucketSecret(config: SharedConfig): Outputs {
  // Clusters read the secret from this stack's outputs, so that the user only sets it once.
  const secret = config.backup && new pulumi.Config("orrery").getSecret(backupSecretKey);
  // Also pass it to a resource, because a preview shows a changed resource, but not a changed secret output.
  if (secret) new Command("backup-secret", { environment: { ORRERY_SECRET: secret }, addPreviousOutputInEnv: false });
  return secret ? { [backupSecretKey]: secret } : {};
}

/** Marks the secret again, because values from a state are no longer secret. */
export function withSecretMarked({ [backupSecretKey]: secret, ...plain }: Record<string, unknown>): Outputs {
  return { ...plain, ...(secret !== undefined && { [backupSecretKey]: pulumi.secret(secret) }) };
}
