import { orrery } from "../../config/command-name.ts";
import { stacksInBackend } from "../backend/deployed-stacks.ts";
import { hasLogin } from "../backend/login.ts";
import { foldersOf } from "../project/folders.ts";

/**
 * Returns a hint for a user who may have forgotten `--lab`; undefined if the lab has no stacks.
 * @param words the command, without `--lab`
 * @throws Error with the hint if the lab has the only state on this machine
 */
export function forgottenLabHint(project: string, words: string): string | undefined {
  if (stacksInBackend(foldersOf(project, true).state).length === 0) return undefined;
  const hint = `to see the stacks in the lab, run ${orrery(words, { lab: true })}`;
  if (!hasLogin(project)) throw new Error(`this machine has no state of real clusters; ${hint}`);
  return hint;
}
