/**
 * Gives the lab two costs that it normally avoids, and that a default site has: a passphrase, and Pulumi's log files.
 * Released versions have no switch for this, so the benchmark edits the lab in its own installation of each package.
 */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const passphrase = Buffer.alloc(32).toString("base64url");
export const passphraseEnv = { PULUMI_CONFIG_PASSPHRASE: passphrase };

/** @param folder in which the package is installed */
export function useDefaultCosts(folder: string): void {
  const lab = join(folder, "node_modules/orrery/dist/lab");
  replaceIn(join(lab, "vault/transit.js"), /(?<=const secretsProvider = ).*;/, '"passphrase";');
  replaceIn(join(lab, "pulumi-home.js"), /writeFileSync\(join\(home, "logs"\), ""\);/, "");
  // The lab itself encrypts the secrets that it generates for add-ons.
  replaceIn(join(lab, "../fleet/lab/random-secrets.js"), /file\.encryptedkey/, "file.encryptionsalt");
  replaceIn(join(lab, "vault/transit.js"), /(?<=const dataKey = ).*;/, `derivedKey("${passphrase}", encryptedKey);`);
  replaceIn(
    join(lab, "vault/transit.js"),
    /^/,
    'import { derivedKey } from "../../fleet/recovery-file/passphrase.js";\n',
  );
}

/** The recovery files of a lab save its key as their passphrase, so both must be the same. */
export function writeLabKey(site: string): void {
  mkdirSync(join(site, ".orrery/lab"), { recursive: true });
  writeFileSync(join(site, ".orrery/lab/vault.key"), passphrase);
}

/** Runs `work`, which opens the site with the repository's lab. That lab puts a file in the place of the logs. */
export async function withUneditedLab<T>(site: string, work: () => Promise<T>): Promise<T> {
  const removeLogs = (): void => rmSync(join(site, ".orrery/lab/pulumi/logs"), { recursive: true, force: true });
  removeLogs();
  return work().finally(removeLogs);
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

function replaceIn(file: string, pattern: RegExp, replacement: string): void {
  const text = readFileSync(file, "utf8");
  if (!pattern.test(text)) throw new Error(`${file} does not contain ${pattern}`);
  writeFileSync(file, text.replace(pattern, replacement));
}
