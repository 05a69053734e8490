/** The steps of a plan for what runs in a cluster: its add-ons, and the clusters that it manages. */

import { type AddonPlan, planAddons } from "../../addons/plan/addon-plan.ts";
import { withCephSizes } from "../../addons/plan/ceph-sizes.ts";
import { dataProblems } from "../../addons/plan/fixed-settings.ts";
import { withHostSpread } from "../../addons/plan/host-spread.ts";
import { withSpegelMirrors } from "../../addons/plan/spegel-mirrors.ts";
import { withAlerts } from "../../catalogue/kube-prometheus-stack/cluster-alerts.ts";
import type { ClusterConfig } from "../../config/index.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { registryPatches } from "../../talos/config/patches/patches.ts";
import type { PatchContext } from "../../talos/config/types.ts";
import { finishedCharts } from "../charts/stored-charts.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import { withDeployedPrefix } from "./dns/annotation-prefix.compat.ts";
import type { Draft } from "./draft.ts";
import { datapathProblems } from "./guards/network/cilium-datapath.ts";
import { uninstalledPluginProblems } from "./guards/network/cni-change.ts";
import { oneGroupProblems } from "./guards/proxmox/standalone-hosts.ts";
import { cephDefaultDiskProblems } from "./guards/storage/ceph-default-disks.ts";
import { withAllowedNodes } from "./kept/allowed-nodes.ts";
import { withCiliumDefaults } from "./kept/cilium-defaults.ts";
import { withDeployedListeners } from "./kept/listeners.ts";
import { withDeployedLogin } from "./kept/spegel-login.ts";
import { withTrustedNamespaces } from "./kept/trusted-namespaces.ts";
import { withNetbootMachines } from "./netboot.ts";
import { type Chosen, planningSteps } from "./planning.ts";

/**
 * Selects the add-ons. The images and configurations of the nodes depend on them.
 * @returns the add-ons, and the data that features have planned with them
 */
export function planPlatform(draft: Draft, facts: ClusterFacts): Partial<ClusterPlan> & Pick<ClusterPlan, "addons"> {
  const { config, shared, guards, problems } = draft;
  const { deployed } = draft.existing;
  const { isComplete, forPlan, alerts, ...chosen } = chooseAddons(draft, facts);
  const alerted = withAlerts(chosen.addons, config.provided, alerts);
  const addons = withHostSpread(withCephSizes(alerted, config, facts, deployed), config, facts, deployed);
  const names = addons.map(({ name }) => name);
  problems.push(...chosen.problems);
  problems.push(...oneGroupProblems(config, shared.proxmox, facts.nodes, names));
  problems.push(...cephDefaultDiskProblems({ config, facts, addons }));
  if (deployed) problems.push(...guards.by("addon-data", dataProblems(deployed, addons)));
  if (deployed) problems.push(...guards.by("network-plugin", datapathProblems(deployed, config, addons)));
  if (deployed && isComplete)
    problems.push(...guards.by("network-plugin", uninstalledPluginProblems(deployed, config, addons)));
  return { ...forPlan, addons };
}

/**
 * Selects the add-ons. Each feature wraps the selection of the features before it, and can repeat it with other
 * settings.
 */
function chooseAddons(draft: Draft, facts: ClusterFacts): Chosen {
  const { deployed, target } = draft.existing;
  const own = (config: ClusterConfig): Chosen => {
    const { addons, problems } = planAddons(
      withDeployedLogin(config, draft.delivered, deployed),
      facts,
      undefined,
      target,
    );
    return { addons, problems, isComplete: problems.length === 0 };
  };
  const choose = planningSteps("addons").reduce(
    (earlier, step) => (config: ClusterConfig) => step({ ...draft, config }, facts, earlier),
    own,
  );
  return choose(draft.config);
}

/**
 * Adds the values that depend on the finished nodes or on what is deployed: the prefix of annotations for DNS, the
 * names of listeners, the defaults of Cilium, the mirrors of Spegel, and the machines that Tinkerbell boots.
 * @param planOther plans another stack, whose machines can boot from this cluster
 */
export function completeAddons(
  { stack, site, config, delivered, existing: { deployed } }: Draft,
  context: PatchContext,
  addons: AddonPlan[],
  planOther: Parameters<typeof withNetbootMachines>[3],
): AddonPlan[] {
  const { facts } = context;
  const prefixed = withDeployedPrefix(addons, config, delivered);
  const named = withDeployedListeners(prefixed, config, delivered, { cluster: facts.name });
  const trusting = withTrustedNamespaces(named, config, delivered, { cluster: facts.name });
  const allowing = withAllowedNodes(trusting, config, delivered, { cluster: facts.name });
  const kept = withCiliumDefaults(allowing, delivered, {
    finished: deployed && finishedCharts(deployed)({ addon: "cilium" }),
  });
  const mirrored = withSpegelMirrors(kept, facts, () => facts.nodes.map((node) => registryPatches(context, node)));
  return withNetbootMachines(stack, { ...context, addons: mirrored }, site.clusters, planOther);
}

/** Adds the clusters that this one manages, and then what the features derive from all clusters. */
export function completePlan(draft: Draft, own: ClusterPlan): ClusterPlan {
  const withManaged = planningSteps("managed").reduce((plan, add) => add(plan, draft), own);
  return planningSteps("amend").reduce((plan, amend) => amend(plan), withManaged);
}
