/** Earlier versions resolved the backend in `.orrery/work`. A state there stays in use until the user moves it. */
import { existsSync, realpathSync } from "node:fs";
import { join } from "node:path";
import type { FileBackend } from "./cli.ts";
import { stacksInBackend } from "./deployed-stacks.ts";

const manual = "docs/reference/migration.md#a-state-in-a-relative-folder";

/** @throws Error if both places have deployed stacks */
export function chooseBackend(own: FileBackend, earlier: FileBackend, warn: (text: string) => void): FileBackend {
  if (isSame(own.folder, earlier.folder)) return own;
  const [hidden, visible] = [earlier, own].map(({ folder }) => stacksInBackend(folder)) as [string[], string[]];
  const [from, to] = [earlier, own].map(({ folder }) => join(folder, ".pulumi"));
  if (hidden.length > 0 && visible.length > 0) {
    throw new Error(
      `the backend has two states: pulumi has deployed ${visible.join(", ")} in ${to}, and an earlier version of ` +
        `Orrery ${hidden.join(", ")} in ${from}; do not delete either before you have merged them: ${manual}`,
    );
  }
  if (hidden.length > 0) {
    warn(
      `the state of ${hidden.join(", ")} is in ${from}, where plain pulumi does not find it; ` +
        `do not delete that folder, but move it to ${to}: ${manual}`,
    );
  }
  return hidden.length > 0 ? earlier : own;
}

export function warnOfLeftState(used: FileBackend | undefined, work: string, warn: (text: string) => void): void {
  // The user can have left `file://.` for another backend.
  const left = used && isSame(used.folder, work) ? [] : stacksInBackend(work);
  if (left.length > 0) warn(`${join(work, ".pulumi")} has another state of ${left.join(", ")}; see ${manual}`);
}

function isSame(one: string, other: string): boolean {
  return one === other || (existsSync(one) && existsSync(other) && realpathSync(one) === realpathSync(other));
}
