import type { Delivery } from "../addons/delivery/delivery.ts";
import type { DeliveryGuards } from "../addons/delivery/delivery-hooks.ts";
import type { AddonAdditions } from "../addons/plan/addon-additions.ts";
import type { HelperChart } from "../addons/versions/helper-charts.ts";
import type { NetworkTexts } from "../cli/cluster-state/network-texts.ts";
import type { StackRecords } from "../cli/conditions/stack-records.ts";
import type { ClusterAccess } from "../cli/context/cluster-access.ts";
import type { CommandLines } from "../cli/dispatch/command-lines.ts";
import type { Doctor } from "../cli/doctor/doctor.ts";
import type { SiteStart } from "../cli/init/site-start.ts";
import type { DeploySteps } from "../cli/run/deploy-steps.ts";
import type { Status } from "../cli/run/status/feature-status.ts";
import type { LabSupport } from "../lab/lab-support.ts";
import type { ErasureSteps } from "../operations/nodes/erased-disks.ts";
import type { Samples } from "../program/charts/samples.ts";
import type { Checks } from "../program/guards/feature-checks.ts";
import type { GuardedObjects } from "../program/guards/guarded-objects.ts";
import type { Planning } from "../program/plan/planning.ts";
import type { Reading } from "../program/read/reading.ts";
import type { RunSteps } from "../program/run-steps.ts";
import type { Recovering } from "./backups/cli/recovering.ts";
import type { RenderSteps } from "./gitops/cli/render/render-steps.ts";
import type { FurtherFiles } from "./gitops/plan/further-files.ts";
import type { ManagedNames } from "./hosts/cli/managed-names.ts";
import type { ManagedMachines } from "./hosts/operations/managed-machines.ts";
import type { Importing } from "./import/operations/importing.ts";

/**
 * The default export of `feature.ts` in a feature's directory, which shows what the feature adds to a run. Each key loads
 * one part. The entry file itself only imports types, because every command loads it.
 */
export interface Feature {
  /** What it reads from a state, and from the running cluster. */
  reading?: () => Reading;
  /** What it adds to the plan of a cluster. */
  planning?: () => Planning;
  /** Its commands. They are in the entry file itself, because `--help` lists them. */
  commands?: () => CommandLines[];
  /** What it reads and reports about a cluster, in `status`, after `up`, and in `drift`, `report` and `support`. */
  status?: () => Status;
  /** Its steps in a run of the Pulumi program. */
  run?: () => RunSteps;
  /** Its warnings, and what the core's guards must know about it. */
  checks?: () => Checks;
  /** What it does before a node's disks are erased. */
  erasures?: () => ErasureSteps;
  /** What it adds to the objects of every add-on. */
  addonAdditions?: () => AddonAdditions;
  /** Its engines, which can install add-ons in place of Pulumi. */
  deliveries?: () => Delivery[];
  /** Hooks for the add-ons of all deliveries. Unlike the deliveries, they can load the Pulumi SDK. */
  deliveryGuards?: () => DeliveryGuards;
  /** Its Kubernetes objects, for the guards of owners and of references. */
  guardedObjects?: () => GuardedObjects;
  /** What it records about the stacks outside of their states. */
  stackRecords?: () => StackRecords;
  /** How commands reach a cluster and its snapshots. */
  clusterAccess?: () => ClusterAccess;
  /** Its steps around the commands that run the engine. */
  deploySteps?: () => DeploySteps;
  /** Its checks in `doctor`, and the privileges that it needs in Proxmox VE. */
  doctor?: () => Doctor;
  /** A further way for `init` to create a site. */
  siteStart?: () => SiteStart;
  /** Its parts of the command `network`. */
  networkTexts?: () => NetworkTexts;
  /** The charts that it installs without an add-on. Its add-ons need no key: they are the files in its folder `addons`. */
  charts?: () => readonly HelperChart[];
  /** What the lab needs to simulate it. */
  lab?: () => LabSupport;
  /** What it deploys, for the tools that check and document the catalogue. */
  samples?: () => Samples;

  // Features offer the following interfaces to those after them.
  /** What it adds to `restore` and `recover`. */
  recovering?: () => Recovering;
  /** Its files in a cluster's Git repository. */
  furtherFiles?: () => FurtherFiles;
  /** What it adds to `render` and `up --push`. */
  renderSteps?: () => RenderSteps;
  /** Its VMs on the hosts, which no state lists. */
  managedMachines?: () => ManagedMachines;
  /** Its clusters that `reboot` and `resume` take. */
  managedNames?: () => ManagedNames;
  /** What it adds to `import`. */
  importing?: () => Importing;
}
