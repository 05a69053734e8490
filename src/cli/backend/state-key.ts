/** Finds the key that encrypts the secrets in the states of a site. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Folders } from "../project/folders.ts";

/** The lab has a key for its simulated Vault instead of a passphrase. */
export function labKeyFile({ folders }: { folders: Folders }): string {
  return join(folders.root, "vault.key");
}

/** Returns the passphrase that the CLI would use. */
export function currentPassphrase(env: NodeJS.ProcessEnv = process.env): string | undefined {
  return env.PULUMI_CONFIG_PASSPHRASE ?? keyIn(env.PULUMI_CONFIG_PASSPHRASE_FILE);
}

/** Returns the key of the lab, or else the passphrase. */
export function currentKey(site: { folders: Folders }): string | undefined {
  return keyIn(labKeyFile(site)) ?? currentPassphrase();
}

function keyIn(file: string | undefined): string | undefined {
  return file && existsSync(file) ? readFileSync(file, "utf8").trim() : undefined;
}
