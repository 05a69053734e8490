import * as pulumi from "@pulumi/pulumi";
import { endsWithEngine } from "../../operations/hooks/ends-with-engine.ts";
import { hookLog } from "../../operations/hooks/hooks.ts";
import { backUpBeforeUpgrades } from "../guards/backups/upgrade-backups.ts";
import { deliveredIn } from "../read/delivered.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/** Must be called before the components exist, so that the backups precede the upgrade with every delivery. */
export async function backUpUpgradedAddons(plan: CheckedPlan): Promise<void> {
  if (pulumi.runtime.isDryRun() || plan.destroying || plan.importing) return;
  const run = { ...plan, progress: hookLog("info"), warn: hookLog("warn") };
  await endsWithEngine(backUpBeforeUpgrades)(plan, deliveredIn(plan.deployed)(), run);
}
