/** The guards of the plan of the stack `shared`, in their order. */

import * as pulumi from "@pulumi/pulumi";
import type { ApiContext } from "../../../components/network/api-resources.ts";
import { type SharedConfig, type StackFiles, sharedKey, stackFileName } from "../../config/index.ts";
import { ConfigError, describe, locate, type Problem } from "../../config/problems.ts";
import { refusals } from "../../model/findings.ts";
import { enforceOnPlan, PlanVerdicts } from "../../operations/guards/plan-verdicts.ts";
import { watchRefusals } from "../../operations/hooks/strict-preview.ts";
import { sharedStack } from "../names.ts";
import type { ProgramOptions } from "../options.ts";
import { splitHazards } from "../plan/guards/hazards.ts";
import type { ProxmoxGroups } from "../proxmox-groups.ts";
import { isEmpty } from "../read/deployed.ts";
import { checkForeignVms, checkLostResources, checkUsedGroups, type Proxmox } from "./shared/dependent-clusters.ts";
import { checkForeignController } from "./shared/foreign-controller.ts";
import { sdnRemovalProblem } from "./shared/foreign-users.ts";
import { extensionHazards, repeatedDevices } from "./shared/repeated-entries.ts";

/** Runs the guards, and fails the run if one refuses. @param stacks all cluster stacks with a file */
export async function checkSharedPlan(
  files: StackFiles,
  stacks: readonly string[],
  proxmox: ProxmoxGroups & Proxmox,
  context: ApiContext,
  { mode, caller }: Pick<ProgramOptions, "mode" | "caller">,
): Promise<void> {
  if (!caller.correctsState) watchRefusals();
  const { state } = context;
  const verdicts = new PlanVerdicts(sharedStack);
  if (isEmpty(state)) await verdicts.ask("foreign-vms", () => checkForeignVms(files.clusters, stacks, proxmox));
  // Stop here if the state is the wrong one. The other guards would report Orrery's own objects as foreign.
  await verdicts.enforce();
  if (mode.kind === "destroy") return;
  await verdicts.ask("used-hosts", () => checkUsedGroups(files, proxmox, stacks));
  await verdicts.ask("used-resources", async () => {
    const ofClusters = await checkLostResources(state, files, proxmox, stacks);
    return ofClusters.length === 0 ? refusals(await sdnRemovalProblem(files.shared, context)) : ofClusters;
  });
  if (mode.kind !== "import")
    await verdicts.ask("foreign-controller", () => checkForeignController(files.shared, context));
  await verdicts.enforce();
}

/**
 * Refuses new mistakes in the Talos extensions of releases. Warns of mistakes that are already deployed, and of
 * repeated devices.
 * @param published the releases of the last `up`
 */
export async function checkRepeatedEntries(
  config: SharedConfig,
  published: SharedConfig["releases"] = {},
): Promise<void> {
  const located = (problems: Problem[]) => locate(problems, stackFileName(sharedStack), sharedKey);
  const { refused, tolerated } = splitHazards(extensionHazards(config.releases, published));
  for (const problem of located([...tolerated, ...repeatedDevices(config)])) pulumi.log.warn(describe(problem));
  const problem = refused.length > 0 ? new ConfigError(located(refused)).message : undefined;
  await enforceOnPlan(sharedStack, "extensions", refusals(problem));
}
