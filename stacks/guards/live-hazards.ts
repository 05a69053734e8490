/** Changes whose harm depends on the running cluster. Each check only queries it if the plan can cause that harm. */
import { isNetworkObject } from "../../catalogue/plan/network-installers.ts";
import { renameHint } from "../../components/downstream-clusters/misnamed-control-planes.ts";
import { describe } from "../../config/index.ts";
import type { Deployed } from "../../model/facts.ts";
import { allowed, type Verdict } from "../../model/verdict.ts";
import { type LiveFacts, liveFacts } from "../../operations/guards/live-facts.ts";
import { releaseOf } from "../../operations/observed/storage/claimed-volumes.ts";
import { type Hazard, splitHazards } from "../plan/guards/hazards.ts";
import { possiblePlugins, runningChartProblem } from "../plan/guards/network/cni-change.ts";
import { schedulingWarnings } from "../plan/guards/settings/immutable-settings.ts";
import { settingsVerdict } from "../plan/guards/settings/settings-verdict.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { podFamilyHazards } from "./network/pod-ip-families.ts";

type Check = (plan: ClusterPlan, deployed: Deployed, live: LiveFacts) => Promise<Hazard[] | Error>;

const firstWorkerHazards: Check = async ({ config, facts }, deployed, live) => {
  if (facts.podsOnControlPlanes || schedulingWarnings(deployed, config, facts.nodes).length === 0) return [];
  const claims = await live.claimsOnControlPlanes();
  if (claims instanceof Error) return claims;
  const problem = {
    path: "machine.scheduleOnControlPlanes",
    message: `becomes false with the first workers, so the pods of ${claims.join(", ")} could not start again: their volumes are on control plane nodes`,
    hint: "set it to true, or to false to confirm the change",
  };
  return claims.length > 0 ? [{ problem, isNew: true }] : [];
};

const renameHazards: Check = async ({ config }, { downstreamAccess }, live) => {
  if (!downstreamAccess?.hasMachineNames || config.downstream?.proxmox?.controlPlaneNames !== "vm") return [];
  const machines = await live.misnamedMachines();
  if (machines instanceof Error) return machines;
  const message = `would make Cluster API remove ${machines.join(", ")} from etcd too early, because the provider reports other names`;
  const problem = { path: "downstream.proxmox.controlPlaneNames", message, hint: renameHint };
  return machines.length > 0 ? [{ problem, isNew: true }] : [];
};

const unknownPluginHazards: Check = async ({ config, addons }, deployed, live) => {
  const charts = possiblePlugins(deployed, config, addons);
  const workloads = charts.length > 0 ? await live.workloads() : [];
  if (workloads instanceof Error) return workloads;
  const plugins = workloads.filter((each) => isNetworkObject(each, false));
  return charts
    .filter(({ addon }) => plugins.some((each) => releaseOf(each) === addon))
    .map((chart) => ({ problem: runningChartProblem(chart), isNew: true }));
};

const checks: Record<string, Check> = {
  "whether a removed chart is the network plugin": unknownPluginHazards,
  "the pod ranges of the nodes before Cilium gets another address family": podFamilyHazards,
  "the volumes on control plane nodes before the first workers join": firstWorkerHazards,
  "the names of downstream control plane nodes before they are replaced": renameHazards,
};

/** Refuses a run that would do harm, and an `up` that cannot check that. A preview can run without access to the cluster. */
export async function checkLiveHazards(
  stack: string,
  plan: ClusterPlan,
  deployed: Deployed,
  isPreview: boolean,
  live: LiveFacts = liveFacts(plan.facts.name, deployed, isPreview ? 15 : 60),
): Promise<{ verdict: Verdict; warnings: string[] }> {
  if (!deployed.isBootstrapped) return { verdict: allowed, warnings: [] };
  const found = Object.entries(checks).map(async ([subject, check]): Promise<Hazard[]> => {
    const result = await check(plan, deployed, live);
    if (!(result instanceof Error)) return result;
    const hint = "make this change while the cluster is available";
    return [{ problem: { path: "", message: `cannot check ${subject}: ${result.message}`, hint }, isNew: !isPreview }];
  });
  const { refused, tolerated } = splitHazards((await Promise.all(found)).flat());
  return { verdict: settingsVerdict(stack, refused), warnings: tolerated.map(describe) };
}
