/** Collects all open decisions, so that a refusal also lists those that only the hosts or a preview reveal. */
import { aboutStack } from "../../../config/hint-context.ts";
import type { Decision } from "../../../model/decisions.ts";
import type { Deployed } from "../../../model/facts.ts";
import { bestEffort, observe } from "../../../model/observation.ts";
import { hostDecisions } from "../../../program/guards/proxmox/host-decisions.ts";
import { sharedStack } from "../../../program/names.ts";
import { hasPodVolumes, volumeOwnerDecisions } from "../../../program/plan/guards/storage/csi-vm-id.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { verdictsIn } from "../../../program/summary/reports.ts";
import { clientOf } from "../../../proxmox/group-access.ts";
import { readGuests } from "../../doctor/vm-ids.ts";
import { proxmoxOf } from "../../engine/proxmox.ts";
import { setLabSecrets } from "../../lab/random-secrets.ts";
import { previewStack } from "../preview.ts";
import { type RunContext, StackRun } from "../stack-run.ts";

/**
 * Returns the decisions of a plan, and those that the hosts reveal. A new cluster has no preview before `shared` is
 * deployed. If the hosts do not answer, the program reports that.
 */
export async function withLiveDecisions(
  { engine, selection }: RunContext,
  plan: ClusterPlan | undefined,
  deployed: Deployed,
): Promise<Pick<ClusterPlan, "decisions">> {
  if (!plan) return {};
  const askHosts = async (): Promise<Decision[]> => {
    const api = await proxmoxOf(engine, sharedStack, plan.shared.proxmox);
    const ofHosts = await hostDecisions(api, plan, () => {});
    if (!hasPodVolumes(plan)) return ofHosts;
    const group = clientOf(api, plan.facts.nodes.find(({ vm }) => vm)?.vm?.host);
    const guests = await readGuests(selection, (path) => group.call("GET", path));
    return [...volumeOwnerDecisions(plan, deployed, guests), ...ofHosts];
  };
  const usesHosts = hasPodVolumes(plan) || plan.config.downstream?.proxmox || plan.facts.nodes.some(({ vm }) => vm);
  const seen = usesHosts ? await observe(askHosts) : undefined;
  const live = seen?.isKnown ? seen.value : [];
  const { decisions = [] } = plan;
  return { decisions: [...decisions, ...live.filter(({ risk }) => !decisions.some((each) => each.risk === risk))] };
}

/** Returns the open decisions that a preview of a deployed cluster lists; undefined if it lists none, or fails before. */
export function previewedDecisions(
  name: string,
  context: RunContext,
  afterShared: boolean,
): Promise<string | undefined> {
  return aboutStack({ name }, async () => {
    const run = new StackRun(name, context);
    const stack = await context.engine.open(name);
    if (!run.plan || !stack?.deployed.hasSecrets) return undefined;
    if (context.request.lab) await setLabSecrets(name, context.engine.folders, run.plan);
    // The cluster's own run repeats the preview, and reports a failure.
    await bestEffort(previewStack(run, stack, afterShared, false));
    run.begin("waiting");
    return verdictsIn(run.tracker.reported).find(({ guard, kind }) => guard === "open-decisions" && kind === "refused")
      ?.text;
  });
}
