/** The inputs that all steps of a plan share, and the problems that the steps have found. */

import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import type { Problem } from "../../config/problems.ts";
import type { ClusterFacts, SharedFacts } from "../../model/facts.ts";
import type { MaybeObserved } from "../../model/observed.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf } from "../../model/urn.ts";
import type { WithGroups } from "../../proxmox/group-providers.ts";
import type { KeptDefaults } from "../charts/kept-defaults.ts";
import { type Delivered, deliveredIn } from "../read/delivered.ts";
import type { Guest } from "./guards/proxmox/vm-id-conflicts.ts";
import { SettingsGuards } from "./guards/settings/settings-verdict.ts";
import type { Site } from "./site.ts";

/** Facts that a plan is compared with, in addition to the stack files. Missing ones are not compared. */
export interface Existing extends WithGroups {
  /** Outputs of the stack `shared`. Their releases override those of the file, because images exist for them. */
  published?: SharedFacts;
  /** Whether `published` has the cluster's deployed versions, because its upgrade has to wait. @default false */
  isHeld?: boolean;
  heldCharts?: ClusterFacts["heldCharts"];
  /**
   * Default chart and image versions to keep if the release doesn't set `defaults`. @default those in `deployed`, or
   * else in `published`
   */
  kept?: KeptDefaults;
  /** VMs and containers on the hosts. Without them, the hosts of nodes are unknown. */
  guests?: Guest[];
  /** A destroy creates no VM, so other guests can have the IDs of VMs that it has already deleted. @default false */
  destroying?: boolean;
  deployed?: MaybeObserved;
  /** The objects in the repository, for a plan without a state. @default those in `deployed` */
  delivered?: Delivered;
  /** What the plan is for: the stack, or the Git repository that Argo CD or Flux reads. @default cluster */
  target?: "cluster" | "repository";
}

export interface Draft {
  stack: string;
  site: Site;
  existing: Existing;
  /** The stack file, with the settings that follow from its other settings. */
  config: ClusterConfig;
  /** The settings of the stack `shared` as deployed. `site.shared` has those in the file. */
  shared: SharedConfig;
  /**
   * The same as `existing.deployed`, but undefined during an import, when the state does not show yet which settings
   * the cluster has.
   */
  known: MaybeObserved | undefined;
  /** The objects that are deployed, or in the repository. */
  delivered: ReturnType<typeof deliveredIn>;
  /** The problems that the steps have found so far, in the order in which the user sees them. */
  problems: Problem[];
  guards: SettingsGuards;
}

export function draftOf(stack: string, config: ClusterConfig, site: Site, existing: Existing): Draft {
  const { published, deployed, delivered = deliveredIn(deployed) } = existing;
  const isImporting = deployed?.urns?.some((urn) => fullTypeOf(urn) === types.unfinishedImport);
  return {
    stack,
    site,
    existing,
    config,
    shared: published ? withPublished(site.shared, published) : site.shared,
    known: isImporting ? undefined : deployed,
    delivered,
    problems: [],
    guards: new SettingsGuards(stack),
  };
}

/**
 * Returns the shared settings with the deployed releases and SDN MTU. The MTU in the file may not be deployed yet, and
 * Proxmox VE rejects network devices with a larger MTU than their bridge.
 */
function withPublished(shared: SharedConfig, { releases, sdn }: SharedFacts): SharedConfig {
  return { ...shared, releases, ...(shared.sdn && sdn ? { sdn: { ...shared.sdn, mtu: sdn.mtu } } : {}) };
}
