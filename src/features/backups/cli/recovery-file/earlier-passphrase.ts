/** Opens a recovery file from before a change of the site's passphrase. */

import { fittingSalt } from "../../../../cli/backend/any-salt.ts";
import { saltOf } from "../../../../cli/state/passphrase.ts";
import { observe } from "../../../../model/observation.ts";
import { gitInSite } from "../../../../util/git.ts";
import type { RecoveryFile, SavedStack } from "./archive.ts";
import { decryptedState } from "./saved-secrets.ts";

/** Returns whether the file's passphrase fits a salt that the stack files have had in Git. */
export async function hasEarlierPassphrase({ passphrase, stacks }: RecoveryFile, project: string): Promise<boolean> {
  // An attribute can mark the stack files as binary.
  const args = ["log", "--format=", "--patch", "--text", "-G", "encryptionsalt", "--", "Pulumi.*.yaml"];
  const history = await observe(() => gitInSite(project, args));
  // Without the history, nothing proves that the file belongs to this site.
  if (!history.isKnown) return false;
  const salts = Object.values(stacks).flatMap(({ state }) => saltOf(state) ?? []);
  const committed = salts.filter((salt) => history.value.stdout.includes(salt));
  return (await fittingSalt(passphrase, committed)) !== undefined;
}

/**
 * Returns the file as if it had been saved with the current passphrase. An import encrypts its secrets again.
 * @param saltFor returns the current salt of a stack
 */
export async function withPassphrase<File extends RecoveryFile>(
  file: File,
  passphrase: string,
  saltFor: (stack: string) => string,
): Promise<File> {
  const stacks = Object.entries(file.stacks).map(async ([name, saved]): Promise<[string, SavedStack]> => {
    const [old, salt] = [saltOf(saved.state), saltFor(name)];
    if (old === undefined) return [name, saved];
    const state = await decryptedState(saved.state, file);
    const deployment = { ...state.deployment, secrets_providers: { type: "passphrase", state: { salt } } };
    return [name, { ...saved, state: { ...state, deployment }, stackFile: saved.stackFile?.replace(old, salt) }];
  });
  // These can have been revoked together with the passphrase.
  return { ...file, passphrase, stacks: Object.fromEntries(await Promise.all(stacks)), tokens: undefined };
}
