import { stacksInBackend } from "../backend/deployed-stacks.ts";
import { hasLogin } from "../backend/login.ts";
import { foldersOf } from "../project/folders.ts";

/**
 * Returns a hint for a user who may have forgotten `--lab`; undefined if the lab has no stacks.
 * @param inLab the same command with `--lab`
 * @throws Error with the hint if the lab has the only state on this machine
 */
export function forgottenLabHint(project: string, inLab: string): string | undefined {
  if (stacksInBackend(foldersOf(project, true).state).length === 0) return undefined;
  const hint = `to see the stacks in the lab, run ${inLab}`;
  if (!hasLogin(project)) throw new Error(`this machine has no state of real clusters; ${hint}`);
  return hint;
}
