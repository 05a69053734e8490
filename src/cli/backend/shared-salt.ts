/**
 * Gives a new stack the salt of the site's other stacks. Pulumi derives one key for each salt, and every cluster also opens
 * the state of `shared`. The stacks already share their passphrase, and each secret has its own random nonce.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/secrets/passphrase/manager.go (`NewPromptingPassphraseSecretsManager`).
 */

import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { stackFileName, stackFilesIn } from "../../config/load.ts";
import { stackContent } from "../../config/stack-yaml.ts";
import { readText } from "../../config/text-file.ts";
import { observe } from "../../model/observation.ts";
import type { ExportedState } from "../state/format.ts";
import { saltOf } from "../state/passphrase.ts";
import { fitsSalt } from "./any-salt.ts";
import { backendUrl, canBeCloud } from "./login.ts";
import { currentPassphrase } from "./state-key.ts";

/** Top-level keys that the engine writes into a stack file. */
export const engineKeys: readonly string[] = ["encryptionsalt", "secretsprovider", "encryptedkey"];

interface NewStack {
  name: string;
  /** Working directory of the CLI. */
  folder: string;
  /** Returns the state of `shared`; undefined if that stack does not exist yet. */
  readShared: () => Promise<ExportedState | undefined>;
}

/** Creates a stack with the site's salt, if Pulumi would otherwise generate one for the same passphrase. */
export async function createWithSharedSalt(stack: NewStack, create: () => Promise<unknown>): Promise<void> {
  // A failure is harmless: Pulumi then generates its own salt, and reports any file that it cannot read.
  const undo = await observe(() => addSalt(stack));
  await create().catch((error: unknown) => {
    if (undo.isKnown) undo.value?.();
    throw error;
  });
}

/** Returns a function that removes the salt again; undefined if the file is unchanged. */
async function addSalt({ name, folder, readShared }: NewStack): Promise<(() => void) | undefined> {
  const passphrase = currentPassphrase();
  // In Pulumi Cloud, a salt would select the passphrase instead of the default provider.
  if (passphrase === undefined || canBeCloud(backendUrl(folder)) || process.env.PULUMI_OPTION_SECRETS_PROVIDER)
    return undefined;
  const shared = await readShared();
  const salt = shared ? saltOf(shared) : firstSaltIn(folder);
  if (!salt || !(await fitsSalt(passphrase, salt))) return undefined;

  const file = join(folder, stackFileName(name));
  const text = readText(file, { keepMark: true });
  const content = stackContent(text);
  if (engineKeys.some((key) => key in content)) return undefined;
  const line = `${text.endsWith("\n") ? "" : "\n"}encryptionsalt: ${salt}\n`;
  // Not every style of YAML allows another line at the end.
  if (!isDeepStrictEqual(stackContent(text + line), { ...content, encryptionsalt: salt })) return undefined;
  appendFileSync(file, line);
  return () => writeFileSync(file, text);
}

/** Setting a secret can create a cluster's stack before `shared`. */
function firstSaltIn(folder: string): string | undefined {
  return stackFilesIn(folder)
    .map((name) => stackContent(readText(join(folder, name)))?.encryptionsalt)
    .find(Boolean);
}
