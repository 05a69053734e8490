/** Gives the lab two costs that it normally avoids, and that a default site has: a passphrase, and Pulumi's log files. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const passphrase = Buffer.alloc(32).toString("base64url");
export const passphraseEnv = { PULUMI_CONFIG_PASSPHRASE: passphrase };

export function useDefaultCosts(): void {
  process.env.ORRERY_LAB_DEFAULT_COSTS = "true";
}

/** The recovery files of a lab save its key as their passphrase, so both must be the same. */
export function writeLabKey(site: string): void {
  mkdirSync(join(site, ".orrery/lab"), { recursive: true });
  writeFileSync(join(site, ".orrery/lab/vault.key"), passphrase);
}

/** @throws Error unless the stacks of a deployed site have a passphrase, and Pulumi has written logs */
export function requireDefaultCosts(site: string): void {
  const find = (pattern: string): string[] => globSync(`.orrery/lab/${pattern}`, { cwd: site });
  const providers = find("state/.pulumi/stacks/*/*.json").map(
    (file) => JSON.parse(readFileSync(join(site, file), "utf8")).checkpoint.latest.secrets_providers.type,
  );
  if (providers.length === 0 || providers.some((type) => type !== "passphrase"))
    throw new Error(`the stacks in ${site} do not use a passphrase`);
  if (find("pulumi/logs/*").length === 0) throw new Error(`Pulumi has written no logs in ${site}`);
}
