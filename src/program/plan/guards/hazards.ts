/** Settings that do harm. A run that would introduce one is refused, and a cluster that already has it must fix or accept it. */

import type { AddonPlan, ClusterFacts } from "../../../addons/addon.ts";
import { discoveryPath } from "../../../addons/login.ts";
import { coreProvider } from "../../../addons/versions/providers.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { backupAddon, exampleKey, exampleKeyProblem } from "../../../catalogue/talos-backup/backup-store.ts";
import type { ClusterConfig, SharedConfig } from "../../../config/index.ts";
import { leavesOf } from "../../../config/leaf-values.ts";
import { describe, type Problem, pathOf, problemIf, uniqueByPath } from "../../../config/problems.ts";
import { keysIn } from "../../../config/public-keys.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { tokenIdProblems } from "../../../config/token-id.ts";
import { usesSiteBucket } from "../../../features/backups/plan/settings.ts";
import { clusterApiProblems } from "../../../features/downstream/guards/cluster-api-versions.ts";
import { newDownstreamMounts } from "../../../features/downstream/guards/system-mounts.ts";
import { addonPaths } from "../../../features/downstream/plan/addons.ts";
import type { Decision } from "../../../model/decisions.ts";
import type { Hazard } from "../../../model/hazard.ts";
import type { MaybeObserved } from "../../../model/observed.ts";
import { types } from "../../../model/resource-types.ts";
import { stackingEntries } from "../../../talos/config/checks/link-selectors.ts";
import { systemMountEntries } from "../../../talos/config/checks/system-mounts.ts";
import { stackPatches } from "../../../talos/config/patches/stack-patches.ts";
import { repeatedExtensions } from "../../../talos/nodes/node-extensions.ts";
import { storedCharts } from "../../charts/stored-charts.ts";
import type { ClusterPlan } from "../cluster-plan.ts";
import { unlessAccepted } from "./accepted-risks.ts";
import { isNewValue } from "./addons/hazards.ts";
import { balancerEdgeHazards } from "./network/load-balancer-ranges.ts";
import { volumeOwnerHazards } from "./storage/csi-vm-id.ts";

interface Planned {
  facts: ClusterFacts;
  addons: readonly AddonPlan[];
  config: ClusterConfig;
  shared: SharedConfig;
  downstream?: { addons: Record<string, readonly AddonPlan[]>; delivery?: string };
}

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

/** `acceptRisks` accepts a setting by its path. */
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
export function hazardsOf(plan: Planned, stored: MaybeObserved | undefined, ofNewCluster: Problem[]): Hazard[] {
  // The state no longer shows which settings a lost cluster had.
  const deployed = stored?.isRebuilt ? undefined : stored;
  const isNew = deployed?.nodes.size === 0;
  return [
    ...[
      ...ofNewCluster,
      ...conditionProblems(plan),
      ...issuerProblems(plan),
      ...tokenIdProblems("downstream.proxmox.tokenId", plan.config.downstream?.proxmox?.tokenId),
      ...downstreamKeyProblems(plan),
      ...downstreamAddonProblems(plan),
    ].map((problem) => ({
      problem,
      isNew,
    })),
    ...repeatedExtensions(plan.config).map((problem): Hazard => ({ problem, isNew, onlyWarns: true })),
    // A cluster that has lost all nodes needs the Kubernetes of its snapshots.
    ...clusterApiProblems(plan, plan.config, plan.shared).map(
      (problem): Hazard => ({
        problem,
        onlyWarns: true,
        isNew: (isNew && !deployed.hasSecrets) || losesSupport(plan, deployed, problem),
      }),
    ),
    ...plan.addons.flatMap((addon) =>
      (addon.hazards ?? []).map((problem) => ({ problem, isNew: isNewValue(addon, problem.value, deployed) })),
    ),
    ...backupKeyHazards(plan, deployed),
    ...balancerEdgeHazards(plan.facts, deployed),
    ...threadHazards(plan, stored),
    ...patchHazards(plan, deployed),
    ...downstreamMountHazards(plan, deployed),
    ...volumeOwnerHazards(plan, deployed),
  ];
}

/** Returns whether a new version of Cluster API causes a problem. That upgrade cannot be undone. */
function losesSupport(plan: Planned, deployed: MaybeObserved | undefined, { path }: Problem): boolean {
  const running = deployed && storedCharts(deployed)({ addon: coreProvider });
  return (
    Boolean(running) && !clusterApiProblems(plan, plan.config, plan.shared, running).some((each) => each.path === path)
  );
}

function conditionProblems({ config }: Planned): Problem[] {
  return config.rollout.healthChecks.flatMap(({ condition = "" }, index) => {
    if (!/[=\s]/.test(condition)) return [];
    const path = `rollout.healthChecks[${index}].condition`;
    const allowed = "only the type of a condition, such as Available";
    return { path, value: condition, message: "is not the type of a condition", allowed };
  });
}

function issuerProblems({ config }: Planned): Problem[] {
  const value = config.machine.oidc?.issuerUrl;
  const [found] = value?.match(discoveryPath) ?? [];
  const message = "is the URL of the issuer's discovery document";
  return problemIf(found, { path: "machine.oidc.issuerUrl", value, message, hint: `remove ${found}` });
}

function downstreamAddonProblems({ config, downstream }: Planned): Problem[] {
  if (!config.downstream || !downstream) return [];
  const places = addonPaths(config.downstream, catalogue());
  return uniqueByPath(
    Object.entries(downstream.addons).flatMap(([name, addons]) =>
      addons.flatMap(({ hazards = [] }) => hazards.map(places(name).relocate)),
    ),
  );
}

/** The state does not show what Git delivers to downstream clusters. */
function downstreamKeyProblems({ config }: Planned): Problem[] {
  return leavesOf(config.downstream ?? {}, ["downstream"]).flatMap(({ path, leaf }) =>
    leaf === exampleKey && path.includes(backupAddon) ? { path: pathOf(path), ...exampleKeyProblem } : [],
  );
}

function ownKeyProblems({ addons, config, shared }: Planned): Problem[] {
  // The schema checks the site's key.
  if (keysIn(shared.backup?.publicKey).includes(exampleKey) && usesSiteBucket(config, shared)) return [];
  const path = ["addons", backupAddon, "settings", "publicKey"];
  const isUsed = [valueAt(config, path)].flat().includes(exampleKey) && addons.some(({ name }) => name === backupAddon);
  return problemIf(isUsed, { path: pathOf(path), ...exampleKeyProblem });
}

/** Returns the places in a cluster's stack file that send backups with the example's key. */
export function exampleKeyProblems(plan: Planned): Problem[] {
  return [...ownKeyProblems(plan), ...downstreamKeyProblems(plan)];
}

function backupKeyHazards(plan: Planned, deployed?: MaybeObserved): Hazard[] {
  return ownKeyProblems(plan).map((problem) => ({
    problem,
    isNew: deployed !== undefined && !canHaveExampleKey(deployed),
  }));
}

/** If Git applies the job, the state only has its namespace. */
function canHaveExampleKey({ resources }: MaybeObserved): boolean {
  const objects = (resources?.() ?? []).map(({ outputs }) => outputs);
  const find = (kind: string) =>
    objects.find((object) => object.kind === kind && valueAt(object, ["metadata", "name"]) === backupAddon);
  const job = find("CronJob");
  return job ? JSON.stringify(job.spec).includes(exampleKey) : find("Namespace") !== undefined;
}

/** Only for patches of new nodes. The gate compares the others with what their nodes run. */
function patchHazards({ facts, config }: Planned, deployed?: MaybeObserved): Hazard[] {
  if (!deployed) return [];
  const harmful = (node: ClusterFacts["nodes"][number]): Problem[] => {
    const patches = stackPatches(config, node);
    return [...stackingEntries(patches), ...systemMountEntries(patches, node.role)];
  };
  const entriesOf = (nodes: ClusterFacts["nodes"]) => new Map(nodes.flatMap(harmful).map((each) => [each.path, each]));
  const known = entriesOf(facts.nodes.filter(({ name, isKept }) => isKept || deployed.nodes.get(name)?.address));
  return [...entriesOf(facts.nodes)].flatMap(([path, problem]) => (known.has(path) ? [] : { problem, isNew: true }));
}

function downstreamMountHazards({ config, downstream }: Planned, deployed?: MaybeObserved): Hazard[] {
  if (!deployed || downstream?.delivery === "git") return [];
  return newDownstreamMounts(config, deployed).map((problem) => ({ problem, isNew: true }));
}

/** A VM that already has its cores shows that the number of threads in the stack file can be wrong. */
function threadHazards({ facts, shared }: Planned, deployed?: MaybeObserved): Hazard[] {
  return facts.nodes.flatMap(({ name, vm }) => {
    const { threads } = shared.proxmox.hosts[vm?.host ?? ""] ?? {};
    if (!vm || threads === undefined || vm.cores <= threads) return [];
    const { outputs } = deployed?.resources?.().find((each) => each.type === types.vm && each.name === name) ?? {};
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
