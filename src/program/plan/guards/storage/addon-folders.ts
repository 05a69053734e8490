/**
 * Finds add-ons that would store data on the system disks, although the nodes have another disk for it. Before a first
 * installation, the user must fix or accept this risk. Later, it is only a warning. Pure functions.
 */
import type { AddonPlan, NodePlan } from "../../../../addons/addon.ts";
import { mergeAddons } from "../../../../addons/merge.ts";
import { entryOf } from "../../../../addons/versions/upgrade-rules.ts";
import { type ClusterConfig, type DownstreamClusterConfig, describe } from "../../../../config/index.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import { describeAcceptance } from "../../../../model/answers.ts";
import { type Decision, describeFix } from "../../../../model/decisions.ts";
import { inUse, poolsOf } from "../../../../model/machine-groups.ts";
import type { Plain } from "../../../../talos/config/patches/stack-patches.ts";
import { volumeSources } from "../../../../talos/config/planned-volumes.ts";
import { settingsLayers } from "../../../../talos/nodes/node-settings.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import type { Draft } from "../../draft.ts";
import { unlessAccepted } from "../accepted-risks.ts";
import { isFirstInstallation } from "../addons/installed.ts";
import { type FolderCluster, misplacedFolder } from "./misplaced-folders.ts";

interface Checked {
  folderDecisions: Decision[];
  /** For add-ons that can already have data, which only a reinstallation moves. */
  folderWarnings: string[];
}

export function checkAddonFolders(draft: Pick<Draft, "known" | "delivered" | "existing">, plan: ClusterPlan): Checked {
  const checked: Checked = { folderDecisions: [], folderWarnings: [] };
  const { known } = draft;
  const isNewNode = (name: string): boolean =>
    known?.isBootstrapped === true && !known.isRebuilt && !known.nodes.has(name);
  for (const [child, cluster] of [[undefined, ownCluster(plan)] as const, ...managedClusters(plan)]) {
    for (const addon of cluster.addons) {
      const found = misplacedFolder(cluster, addon);
      const name = `${addon.name}-on-system-disk${child ? `-in-${child}` : ""}`;
      if (!found || plan.config.acceptRisks?.[name]) continue;
      const risk = child ? `cluster ${child}: ${found.risk}` : found.risk;
      const concernsNewNodes = !child && !found.movesFolder && found.nodes.every(isNewNode);
      if (isFirstInstallation(draft, plan, addon, child) || concernsNewNodes) {
        checked.folderDecisions.push(...unlessAccepted(plan.config, name, risk, found.fix));
        continue;
      }
      const keep = describeAcceptance(name);
      const fix = found.movesFolder
        ? `to fix it, ${describeFix(found.fix)}; if it is already installed, copy its data and remove it first`
        : `if it has no data there yet, ${describeFix(found.fix)}`;
      const [path, hint] = [`${addonsPath(child)}.${addon.name}`, `${fix}; to keep the system disk, ${keep}`];
      checked.folderWarnings.push(describe({ path, message: found.risk, hint }));
    }
  }
  return checked;
}

const addonsPath = (child?: string): string => (child ? `downstream.clusters.${child}.addons` : "addons");

/**
 * Returns a lookup for the path that sets an add-on's folder. A chart value in the stack file takes precedence over the
 * add-on's setting.
 */
function settingIn(addons: ClusterConfig["addons"], child?: string): FolderCluster["settingOf"] {
  return (addon, setting, value) => {
    const isOverridden = valueAt(addons, [addon, "values", ...value]) !== undefined;
    return [addonsPath(child), addon, ...(isOverridden ? ["values", ...value] : ["settings", setting])].join(".");
  };
}

function ownCluster(plan: ClusterPlan): FolderCluster {
  const { facts, config, addons } = plan;
  return {
    facts,
    addons,
    usesEmptyDisks: addons.some(canUseEmptyDisks) || config.provided.some((each) => each.includes("storage-class")),
    patchesOf: (node) => volumeSources(plan, node),
    // Use the most specific layer with data disks, or else the pool's (index 1). Layer 0 applies to other pools too.
    placeOf: (node) =>
      settingsLayers(config, node).findLast(({ settings }, index) => index === 1 || settings.dataDisksGiB)?.path,
    settingOf: settingIn(config.addons),
  };
}

export function canUseEmptyDisks({ name, values, provides }: AddonPlan): boolean {
  if (name.startsWith("rook-ceph") || valueAt(values, ["defaultSettings", "v2DataEngine"])) return true;
  return !entryOf(name) && provides.includes("storage-class");
}

/** Describes each downstream cluster with one sample node per pool. The volumes of these nodes come from patches. */
function managedClusters({ managed = [], config: { downstream } }: ClusterPlan): [string, FolderCluster][] {
  return managed.flatMap(({ name: child, addons, facts: { clusterApi: _, ...facts } }) => {
    const config = downstream?.clusters[child] as DownstreamClusterConfig;
    const nodes = inUse(poolsOf(config)).map(({ role, pool, settings }) => {
      const name = role === "controlplane" ? "the control plane nodes" : `pool ${pool}`;
      return { ...facts.nodes[0], name, role, pool, settings } as NodePlan;
    });
    const cluster: FolderCluster = {
      facts: { ...facts, nodes },
      addons,
      usesEmptyDisks: false,
      patchesOf: ({ settings }) => [...config.patches, ...(settings.patches ?? [])].flat() as Plain[],
      placeOf: () => undefined,
      settingOf: settingIn(mergeAddons(downstream?.addons ?? {}, config.addons), child),
    };
    return [[child, cluster]];
  });
}
