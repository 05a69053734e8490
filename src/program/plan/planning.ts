/**
 * The steps that an optional feature, such as backups, adds to the plan of a cluster. They are pure functions, and must
 * not load the Pulumi SDK.
 */
import type { AddonPlan } from "../../addons/addon.ts";
import type { FeatureAlerts } from "../../catalogue/kube-prometheus-stack/cluster-alerts.ts";
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import { featureParts } from "../../features.ts";
import type { Decision } from "../../model/decisions.ts";
import type { AddressPlan, ClusterFacts } from "../../model/facts.ts";
import type { Hazard } from "../../model/hazard.ts";
import type { MaybeObserved } from "../../model/observed.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import type { Lookup } from "./dns/lookup.ts";
import type { Draft } from "./draft.ts";
import type { Expected } from "./expected-secret.ts";
import type { Guest } from "./guards/proxmox/vm-id-conflicts.ts";
import type { Side } from "./site.ts";

/** The members are listed in the order in which they run. Paths of problems are relative to `orrery:cluster`. */
export interface Planning {
  /** Adds the settings that follow from other settings. */
  settings?: (config: ClusterConfig, shared: SharedConfig) => ClusterConfig;
  /** Returns the problems of the feature's own settings. */
  problems?: (draft: Draft, addresses: AddressPlan) => Problem[];
  /** Returns the conflicts of a stack with another one, or with itself and the hosts if both sides are the same. */
  collisions?: (own: Side, other: Side, shared: SharedConfig) => Problem[];
  /** Plans the add-ons with `choose`, and amends them before the nodes get their images. */
  addons?: (draft: Draft, facts: ClusterFacts, choose: (config: ClusterConfig) => Chosen) => Chosen;
  /** Adds the clusters that this one manages to the plan, and their problems to the draft. */
  managed?: (plan: ClusterPlan, draft: Draft) => ClusterPlan;
  /** Amends the plan once all clusters are known, and before it is checked. */
  amend?: (plan: ClusterPlan) => ClusterPlan;
  /** Returns further host names that must resolve. */
  lookups?: (plan: ClusterPlan) => Lookup[];
  /** Returns the problems that only a new cluster is refused for. */
  newClusterProblems?: (draft: Draft) => Problem[];
  /** Returns harmful settings; `deployed` is undefined if the state doesn't show which ones the cluster has. */
  hazards?: (plan: ClusterPlan, deployed: MaybeObserved | undefined) => Hazard[];
  /** Returns the changes that the feature's guards refuse. */
  guards?: (plan: ClusterPlan, draft: Draft) => Problem[];
  /** Functions that find the risks that the stack file must fix or accept. */
  decisions?: readonly Finder[];
  /** Returns the feature's secrets. Messages list them before or after the add-ons' secrets. */
  secrets?: (plan: ClusterPlan) => { beforeAddons?: Expected[]; afterAddons?: Expected[] };
  /** Returns the keys of secrets that the cluster takes from the stack `shared`, unless it has its own. */
  inheritedKeys?: (config: ClusterConfig, shared: SharedConfig) => string[];
  /** Returns configuration for other devices, such as routers, keyed by the name of its part in `orrery network`. */
  networkTexts?: (plan: ClusterPlan, shared: SharedConfig) => Record<string, string>;
}

export interface Chosen {
  /** In the order of their installation. Invalid add-ons are missing. */
  addons: AddonPlan[];
  problems: Problem[];
  /** Whether no add-on is missing. */
  isComplete: boolean;
  /** The data that features have planned with the add-ons. @default none */
  forPlan?: Partial<ClusterPlan>;
  /** The features' Prometheus alerts, which are added together with Orrery's built-in ones. @default none */
  alerts?: FeatureAlerts;
}

/**
 * Finds risks that the user must fix or accept in the stack file. It returns nothing if the cluster is not affected.
 * While a risk is neither fixed nor accepted, the plan must keep what is deployed, because a recovery deploys the plan
 * without waiting for the user's choice.
 * @param deployed without nodes for a new cluster; undefined if the state is unknown
 * @param clusters of the site, by stack
 */
export type Finder = (
  plan: ClusterPlan,
  deployed: MaybeObserved | undefined,
  guests: readonly Guest[],
  clusters: Record<string, ClusterConfig>,
) => Decision[];

/** Returns one step of each feature that has it, in the order of the features. */
export function planningSteps<Step extends keyof Planning>(step: Step): NonNullable<Planning[Step]>[] {
  return featureParts<Planning>("planning")
    .map((part) => part[step])
    .filter((each) => each !== undefined);
}
