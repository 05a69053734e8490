/**
 * Finds harmful settings ("hazards"). A run that would introduce one is refused. If the cluster already has one, the
 * user must fix it or accept it in the stack file.
 */

import type { ClusterFacts } from "../../../addons/addon.ts";
import { discoveryPath } from "../../../addons/login.ts";
import { describe, type Problem, problemIf } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Decision } from "../../../model/decisions.ts";
import type { Hazard } from "../../../model/hazard.ts";
import type { MaybeObserved } from "../../../model/observed.ts";
import { types } from "../../../model/resource-types.ts";
import { stackingEntries } from "../../../talos/config/checks/link-selectors.ts";
import { systemMountEntries } from "../../../talos/config/checks/system-mounts.ts";
import { stackPatches } from "../../../talos/config/patches/stack-patches.ts";
import { repeatedExtensions } from "../../../talos/nodes/node-extensions.ts";
import type { ClusterPlan } from "../cluster-plan.ts";
import { planningSteps } from "../planning.ts";
import { unlessAccepted } from "./accepted-risks.ts";
import { isNewValue } from "./addons/hazards.ts";
import { balancerEdgeHazards } from "./network/load-balancer-ranges.ts";
import { volumeOwnerHazards } from "./storage/csi-vm-id.ts";

type Tolerated = Problem & Pick<Hazard, "onlyWarns">;

export function splitHazards(hazards: readonly Hazard[]): { refused: Problem[]; tolerated: Tolerated[] } {
  return {
    refused: hazards.flatMap(({ problem, isNew }) => (isNew ? problem : [])),
    tolerated: hazards.flatMap(({ problem, isNew, onlyWarns }) =>
      isNew ? [] : { ...problem, ...(onlyWarns && { onlyWarns }) },
    ),
  };
}

type WithHazards = Pick<ClusterPlan, "config" | "tolerated">;

/** Returns the key in `acceptRisks` that accepts a harmful setting: the setting's path, joined with dashes. */
const riskName = ({ path }: Problem): string => path.match(/[\w-]+/g)?.join("-") ?? "";

/** Returns the harmful settings that a deployed cluster must fix or accept. */
export function unacceptedHazards({ config, tolerated = [] }: WithHazards): Problem[] {
  return tolerated.filter((problem) => !problem.onlyWarns && !config.acceptRisks?.[riskName(problem)]);
}

export function hazardDecisions(plan: WithHazards, deployed: MaybeObserved | undefined): Decision[] {
  if (!deployed) return [];
  return unacceptedHazards(plan).flatMap(({ hint, ...problem }) => {
    const fix = hint?.replace(/^or /, "change it, or ") ?? "change this setting";
    return unlessAccepted(plan.config, riskName(problem), describe(problem), fix);
  });
}

/**
 * Lists the harmful settings of a plan, and whether this run would cause the harm.
 * @param ofNewCluster problems that only a new cluster is refused for
 */
export function hazardsOf(plan: ClusterPlan, stored: MaybeObserved | undefined, ofNewCluster: Problem[]): Hazard[] {
  // Treat a state that was rebuilt for a lost cluster as unknown, because it doesn't show the earlier settings.
  const deployed = stored?.isRebuilt ? undefined : stored;
  const isNew = deployed?.nodes.size === 0;
  return [
    ...[...ofNewCluster, ...conditionProblems(plan), ...issuerProblems(plan)].map((problem) => ({ problem, isNew })),
    ...repeatedExtensions(plan.config).map((problem): Hazard => ({ problem, isNew, onlyWarns: true })),
    ...plan.addons.flatMap((addon) =>
      (addon.hazards ?? []).map((problem) => ({ problem, isNew: isNewValue(addon, problem.value, deployed) })),
    ),
    ...balancerEdgeHazards(plan.facts, deployed),
    ...threadHazards(plan, stored),
    ...patchHazards(plan, deployed),
    ...volumeOwnerHazards(plan, deployed),
    ...planningSteps("hazards").flatMap((find) => find(plan, deployed)),
  ];
}

function conditionProblems({ config }: ClusterPlan): Problem[] {
  return config.rollout.healthChecks.flatMap(({ condition = "" }, index) => {
    if (!/[=\s]/.test(condition)) return [];
    const path = `rollout.healthChecks[${index}].condition`;
    const allowed = "only the type of a condition, such as Available";
    return { path, value: condition, message: "is not the type of a condition", allowed };
  });
}

function issuerProblems({ config }: ClusterPlan): Problem[] {
  const value = config.machine.oidc?.issuerUrl;
  const [found] = value?.match(discoveryPath) ?? [];
  const message = "is the URL of the issuer's discovery document";
  return problemIf(found, { path: "machine.oidc.issuerUrl", value, message, hint: `remove ${found}` });
}

/**
 * Finds harmful patches that only new nodes get. Patches of running nodes are checked during the rollout, which
 * compares them with the configuration that each node runs.
 */
function patchHazards({ facts, config }: ClusterPlan, deployed?: MaybeObserved): Hazard[] {
  if (!deployed) return [];
  const harmful = (node: ClusterFacts["nodes"][number]): Problem[] => {
    const patches = stackPatches(config, node);
    return [...stackingEntries(patches), ...systemMountEntries(patches, node.role)];
  };
  const entriesOf = (nodes: ClusterFacts["nodes"]) => new Map(nodes.flatMap(harmful).map((each) => [each.path, each]));
  const known = entriesOf(facts.nodes.filter(({ name, isKept }) => isKept || deployed.nodes.get(name)?.address));
  return [...entriesOf(facts.nodes)].flatMap(([path, problem]) => (known.has(path) ? [] : { problem, isNew: true }));
}

/**
 * Finds VMs with more cores than their host has threads. If the VM already has that many cores there, the hazard isn't
 * new: the stack file's thread count may be wrong.
 */
function threadHazards({ facts, shared }: ClusterPlan, deployed?: MaybeObserved): Hazard[] {
  return facts.nodes.flatMap(({ name, vm }) => {
    const { threads } = shared.proxmox.hosts[vm?.host ?? ""] ?? {};
    if (!vm || threads === undefined || vm.cores <= threads) return [];
    const { outputs } = deployed?.resources.ofType(types.vm).find((each) => each.name === name) ?? {};
    const hosts = [outputs?.nodeName, deployed?.nodes.get(name)?.live?.host];
    const hasThem = hosts.includes(vm.host) && Number(valueAt(outputs, ["cpu", "cores"])) >= vm.cores;
    const problem = {
      path: "",
      message: `${name} has ${vm.cores} cores, and its host ${vm.host} has ${threads} threads, so Proxmox VE cannot start it`,
      hint: `lower its cores, or correct proxmox.hosts.${vm.host}.threads in orrery:shared`,
    };
    return { problem, isNew: deployed !== undefined && !hasThem, onlyWarns: true as const };
  });
}
