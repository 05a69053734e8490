/** Up to 1.6, the lab has no switch for the costs of a default site, so the benchmark edits its own installation. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const labIn = (folder: string): string => join(folder, "node_modules/orrery/dist/lab");

/** Such a lab also lacks the clock for upgrades. @param folder in which the package is installed */
export function hasOldLab(folder: string): boolean {
  const has = (file: string): boolean => existsSync(join(labIn(folder), file));
  return has("world/clock.js") && !has("world/activity.js");
}

export function editOldLab(folder: string, passphrase: string): void {
  const lab = labIn(folder);
  replaceIn(join(lab, "vault/transit.js"), /(?<=const secretsProvider = ).*;/, '"passphrase";');
  replaceIn(join(lab, "pulumi-home.js"), /writeFileSync\(join\(home, "logs"\), ""\);/, "");
  // The lab itself encrypts the secrets that it generates for add-ons.
  replaceIn(join(lab, "../fleet/lab/random-secrets.js"), /file\.encryptedkey/, "file.encryptionsalt");
  replaceIn(join(lab, "vault/transit.js"), /(?<=const dataKey = ).*;/, `derivedKey("${passphrase}", encryptedKey);`);
  replaceIn(
    join(lab, "vault/transit.js"),
    /^/,
    'import { derivedKey } from "../../../fleet/recovery-file/passphrase.js";\n',
  );
}

function replaceIn(file: string, pattern: RegExp, replacement: string): void {
  const text = readFileSync(file, "utf8");
  if (!pattern.test(text)) throw new Error(`${file} does not contain ${pattern}`);
  writeFileSync(file, text.replace(pattern, replacement));
}
