/** Keeps a rehearsal of a recovery away from production. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { RunError } from "@pulumi/pulumi";
import { backupAddon } from "../../../addons/backup-store.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { isRehearsal, rehearsalFolder } from "../../../operations/snapshots/rehearsal.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { entryOf } from "../plan/settings.ts";

/** @throws RunError if plain Pulumi would apply a rehearsal's stack files to production's states, or write to its bucket */
export function requireRehearsalBackend(site: string): void {
  if (isRehearsal() || process.env.ORRERY_LAB || !existsSync(join(site, ".orrery", rehearsalFolder))) return;
  throw new RunError(
    "this clone is a rehearsal with its own states; use the commands of Orrery, or its command exec for Pulumi",
  );
}

/** Returns why add-ons of a rehearsal would disturb production; undefined if they would not, or without a rehearsal. */
export function rehearsalProblem({ addons, managed = [], config }: ClusterPlan): string | undefined {
  if (!isRehearsal()) return undefined;
  const effects = [addons, ...managed.map((each) => each.addons)].flat().flatMap(({ name, values }) => {
    const effect = catalogue()
      .find((addon) => addon.name === name)
      ?.actsOutside?.(values);
    return effect ? `${name} ${effect}` : [];
  });
  // A rehearsal can only withhold the bucket's key if it creates the Secret itself.
  if (addons.some(({ name }) => name === backupAddon) && entryOf(config).existingSecrets)
    effects.push(`${backupAddon} gets the bucket's key from another tool`);
  if (effects.length === 0) return undefined;
  return `a rehearsal would disturb production: ${[...new Set(effects)].join(", and ")}; disable these add-ons in the stack files of this clone`;
}
