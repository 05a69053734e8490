import type * as pulumi from "@pulumi/pulumi";
import type { PlatformAddons } from "../../components/platform-addons.ts";
import type { StackPlan } from "../../components/stack-plan.ts";
import type { TalosCluster } from "../../components/talos-cluster.ts";
import type { ResourceTransform } from "../../components/transforms.ts";
import type { StackFiles } from "../config/load.ts";
import type { CheckMemory } from "./guards/charts/check-memory.ts";
import type { Mode } from "./mode.ts";
import type { GitHistory } from "./read/git-history.ts";

export type Outputs = Record<string, pulumi.Input<unknown>>;

/** Creates `TalosImage`, `Network`, `TalosCluster` and `PlatformAddons`, and can return further outputs of the stack. */
// biome-ignore lint/suspicious/noConfusingVoidType: a function without `return` has the type `void`
export type Compose = (plan: StackPlan) => Outputs | void;

export interface SiteOptions {
  /** Folder with `Pulumi.yaml`, the stack files and `addons`. @default the working directory, which Pulumi sets */
  folder?: string;
  /**
   * Functions that change resources before Pulumi registers them, for settings that stack files do not have. Each is
   * called for every resource of every stack. The four components take the same option for their own resources.
   * @default none
   */
  transforms?: readonly ResourceTransform[];
  /**
   * Creates the four components of a cluster from its checked plan, and your own resources. It can return further
   * outputs, must not be async, and is not called for the stack `shared`. @default the four components, and nothing else
   */
  compose?: Compose;
}

/** What the command that starts the program does before and after it. All fields are unset under the Pulumi CLI. */
export interface Caller {
  /**
   * Whether the stack `shared` is deployed first, so that a preview must use its file instead of its outputs. @default
   * false
   */
  afterShared?: boolean;
  /** Whether this is a preview with a refresh, whose results are not in the stored state. @default false */
  afterRefresh?: boolean;
  /** Whether a refresh precedes the run. No provider reads the nodes, so the program asks them. @default false */
  isRefreshed?: boolean;
  /** Whether the caller corrects the state before it deploys. Plain Pulumi does not. @default false */
  correctsState?: boolean;
  /** Whether the caller could not compare the state with the latest recovery file. @default false */
  isUncompared?: boolean;
  /** Whether the caller reports the settings that are not in effect after an update. @default the program does */
  reportsRemaining?: boolean;
  /** Whether the caller checks that a new repository, branch or folder has the files of the old one. @default false */
  checksRepository?: boolean;
  /** Whether the caller reports the volumes and databases that were replaced or resized. @default false */
  comparesData?: boolean;
  /** Whether a protected cluster can be destroyed anyway. @default false */
  unprotected?: boolean;
  /** Checks of charts from a preview of the same command. @default each chart is fully checked */
  chartChecks?: CheckMemory;
  /** Shares with the caller which add-ons were backed up before their upgrade. @default the run takes all backups */
  upgradeBackups?: {
    /** Add-ons whose backup the same command has started. */
    saved: Set<string>;
    /** Asks the user after a backup has failed, and throws to end the run. @default the failure ends it */
    confirm?: ((warnings: string[]) => Promise<void>) | undefined;
  };
}

/** Values that optional features have found or opened at the start of a run. Each feature adds its own fields. */
export interface Begun {
  /** Whether a copy of the state exists elsewhere, and could not be compared with it. @default false */
  isUncompared?: boolean;
}

/** Connects a run with a `Cluster` in the user's own program. */
export interface OwnProgram {
  /** Parent of the cluster's components. */
  component: pulumi.Resource;
  /** Whether the component has the option `protect`. */
  protect: boolean;
  /** Arguments of the cluster, once its inputs have resolved. @default those in the stack file */
  cluster?: Promise<unknown>;
  /** Is called as soon as the components exist. */
  onComponents(components: { talos: TalosCluster; platform: PlatformAddons }): void;
  /** Is called when the engine has got all resources. */
  onRegistered(): void;
}

export interface ProgramOptions {
  mode: Mode;
  caller: Caller;
  /** Folder with `Pulumi.yaml` and the stack files. */
  folder: string;
  /** Folder from which the stack files and their patches are read. @default `folder` */
  source?: string;
  /** Checked stack files. @default read from the folder */
  files?: StackFiles;
  /**
   * Folder with earlier copies of the stack files, which replace the invalid files of other stacks. @default all files
   * must be valid
   */
  copies?: string;
  /** The checkout when `files` were read. @default as it is now */
  git?: GitHistory;
  /** Environment with the credentials for Proxmox VE. @default not checked here */
  env?: Record<string, string | undefined>;
  /** Set if the run belongs to a `Cluster` in the user's own program. @default none */
  own?: OwnProgram;
  /** @default the four components, and nothing else */
  compose?: Compose;
  /** Fails if a Kubernetes object so far has no provider. @default they are not checked */
  checkProviders?: () => Promise<unknown>;
  /** Is aborted if the cluster must not be deployed. @default never */
  signal?: AbortSignal;
}
