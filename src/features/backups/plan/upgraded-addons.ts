import * as pulumi from "@pulumi/pulumi";
import { refusals } from "../../../model/findings.ts";
import { enforceOnPlan } from "../../../operations/guards/plan-verdicts.ts";
import { endsWithEngine } from "../../../operations/hooks/ends-with-engine.ts";
import { hookLog } from "../../../operations/hooks/hooks.ts";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import { deliveredIn } from "../../../program/read/delivered.ts";
import { backUpBeforeUpgrades } from "../guards/upgrade-backups.ts";

/** Must be called before the components exist, so that the backups precede the upgrade with every delivery. */
export async function backUpUpgradedAddons(plan: CheckedPlan): Promise<void> {
  if (pulumi.runtime.isDryRun() || plan.destroying || plan.mode.kind === "import") return;
  const { mode, deployed, caller } = plan;
  const problems: string[] = [];
  const refuse = (text: string): void => void problems.push(text);
  const run = {
    mode,
    deployed,
    upgradeBackups: caller.upgradeBackups,
    progress: hookLog("info"),
    warn: hookLog("warn"),
    refuse,
  };
  await endsWithEngine(backUpBeforeUpgrades)(plan, deliveredIn(deployed)(), run);
  // Plain `pulumi destroy` also gets here, and must pass.
  if (problems.length > 0) await enforceOnPlan(pulumi.getStack(), "chart-versions", refusals(problems.join("\n")));
}
