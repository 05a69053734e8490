/** The guards of the plan of the stack `shared`, in their order. */
import type { ApiContext } from "../../components/network/api-resources.ts";
import type { StackFiles } from "../../config/index.ts";
import { PlanVerdicts } from "../../operations/guards/plan-verdicts.ts";
import { watchRefusals } from "../../operations/hooks/strict-preview.ts";
import { sharedStack } from "../names.ts";
import type { Purpose } from "../options.ts";
import type { ProxmoxGroups } from "../proxmox-groups.ts";
import { isEmpty } from "../read/deployed.ts";
import { foreignVmsVerdict, lostResourcesVerdict, type Proxmox, usedGroupsVerdict } from "./dependent-clusters.ts";
import { foreignControllerVerdict } from "./foreign-controller.ts";

/** @param stacks all cluster stacks with a file */
export async function checkSharedPlan(
  files: StackFiles,
  stacks: readonly string[],
  proxmox: ProxmoxGroups & Proxmox,
  context: ApiContext,
  { destroying, importing, correctsState }: Purpose,
): Promise<void> {
  if (!correctsState && !importing) watchRefusals();
  const { state } = context;
  const verdicts = new PlanVerdicts(sharedStack);
  if (isEmpty(state)) await verdicts.ask("foreign-vms", () => foreignVmsVerdict(files.clusters, stacks, proxmox));
  // Stop here if the state is the wrong one. The other guards would report Orrery's own objects as foreign.
  await verdicts.enforce();
  if (destroying) return;
  await verdicts.ask("used-hosts", () => usedGroupsVerdict(files, proxmox, stacks));
  await verdicts.ask("used-resources", () => lostResourcesVerdict(state, files, proxmox, stacks));
  if (!importing) await verdicts.ask("foreign-controller", () => foreignControllerVerdict(files.shared, context));
  await verdicts.enforce();
}
