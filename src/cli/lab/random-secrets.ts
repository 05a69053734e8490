import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { stackFileName } from "../../config/load.ts";
import { parseStackYaml, stackYaml } from "../../config/stack-yaml.ts";
import { readText } from "../../config/text-file.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { expectedSecrets } from "../../program/plan/secrets.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { currentPassphrase } from "../backend/state-key.ts";
import { keysFromShared } from "../engine/stack-secrets.ts";
import type { Folders } from "../project/folders.ts";
import { derivedKey } from "../state/passphrase.ts";

/**
 * Sets the expected secrets of a stack in the lab. They are generated once and stored in the copy of the stack file.
 */
export async function setLabSecrets(stack: string, folders: Folders, plan: ClusterPlan): Promise<void> {
  const keys = new Set(expectedSecrets(plan).map(({ configKey }) => `orrery:${configKey}`));
  for (const key of keysFromShared(folders.work, plan)) keys.delete(`orrery:${key}`);
  const path = join(folders.work, stackFileName(stack));
  const text = readText(path);
  const file = parseStackYaml(text);
  const missing = [...keys].filter((key) => !(key in file.config));
  if (missing.length === 0) return;
  // Imported on demand, because runs on real hosts do not need it.
  const { encrypterWith, stackEncrypter } = await import("../../lab/vault/transit.ts");
  const passphrase = file.encryptionsalt ? currentPassphrase() : undefined;
  const encrypt =
    passphrase !== undefined
      ? encrypterWith(await derivedKey(passphrase, file.encryptionsalt))
      : stackEncrypter(folders.root, file.encryptedkey);
  // The value is also valid base64, which `data` of a Secret requires.
  for (const key of missing) file.config[key] = { secure: encrypt(randomBytes(16).toString("hex")) };
  writeAtomically(path, stackYaml(file, text), 0o600);
}
