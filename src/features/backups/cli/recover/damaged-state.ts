/** A damaged state counts as lost, unless the backend has a copy of it that is newer than the recovery file. */
import { copyFileSync, renameSync } from "node:fs";
import { dirname } from "node:path";
import { type Damage, DamagedState, manualSteps } from "../../../../cli/backend/damaged-states.ts";
import type { ExportedState } from "../../../../cli/state/format.ts";
import type { RecoveryFile, SavedStack } from "../recovery-file/archive.ts";
import type { States } from "../recovery-file/backend-states.ts";
import { versionOf } from "../recovery-file/versions.ts";

/** After a rotation, only that copy can have the keys of the cluster. */
function newerCopy({ copy }: Damage, saved: SavedStack | undefined): Damage["copy"] {
  return saved && copy && copy.timeMs > versionOf(saved.state).timeMs ? copy : undefined;
}

/** Returns the states that {@link clearDamage} puts back. */
export function newerCopies(damages: readonly Damage[], { stacks }: RecoveryFile): States {
  const entries = damages.flatMap((damage) => {
    const copy = newerCopy(damage, stacks[damage.stack]);
    return copy ? [[damage.stack, { deployment: copy.deployment } as ExportedState] as const] : [];
  });
  return Object.fromEntries(entries);
}

export function damageWarning(damage: Damage, { stacks }: RecoveryFile): string {
  const { message } = new DamagedState(damage);
  return stacks[damage.stack]
    ? `${message}; recover keeps that file in ${dirname(damage.keptAs)}`
    : `${message}; the recovery file lacks this stack, so ${manualSteps(damage)}`;
}

/** Moves the damaged file away, and puts a newer copy in its place. */
export function clearDamage(damage: Damage, saved: SavedStack): void {
  const copy = newerCopy(damage, saved);
  if (!copy) {
    renameSync(damage.file, damage.keptAs);
    return;
  }
  // The state must exist at all times, or a repeated run would restore the older one.
  copyFileSync(damage.file, damage.keptAs);
  copyFileSync(copy.file, damage.file);
}
