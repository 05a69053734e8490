import type * as pulumi from "@pulumi/pulumi";
import type { KubernetesObject } from "../../src/addons/addon.ts";
import type { DeliveryHooksArgs } from "../../src/addons/delivery/delivery-hooks.ts";
import type { ReleaseOptions } from "../../src/addons/delivery/release-options.ts";
import type { RecordOutputs } from "../../src/model/addon-records.ts";
import type { ClusterRelease } from "../../src/model/facts.ts";
import type { SecretKeys } from "../secrets/secret-references.ts";
import type { AroundAddons } from "./addon-steps.ts";
import type { AddonWait } from "./addon-wait.ts";

/** The complete arguments of `PlatformAddons`, from the plan and the cluster. */
export interface PlatformAddonsArgs extends Omit<DeliveryHooksArgs, "movedFrom"> {
  /** Values of the add-ons' secrets, by configuration key. */
  secrets: SecretKeys;
  /**
   * Machine configurations that are applied after Cilium. Add-ons that follow Cilium wait for them too.
   * @default none
   */
  nodes?: pulumi.Resource[];
  /** Configurations of all nodes, which Spegel waits for. */
  configurations: pulumi.Resource[];
  /** Conditions for the installation of add-ons. @default none */
  waits?: readonly AddonWait[];
  /** Cilium's deployed address pools and BGP settings, which stay if the add-on is disabled. @default none */
  ciliumObjects?: readonly KubernetesObject[];
  /** New versions of charts, by add-on, which the state records before they are installed. @default none */
  startedCharts?: Readonly<Record<string, string>>;
  /**
   * The new `defaults` (a numbered set of chart and image versions) and `imageTags`, which the state records before
   * they are deployed.
   * @default none
   */
  startedDefaults?: Pick<ClusterRelease, "defaults" | "imageTags">;
  /** Returns the version of a chart in the last successful `up`. */
  finishedCharts: (chart: { addon: string }) => string | undefined;
  /** Options of the deployed Helm releases, by add-on. @default none */
  releases?: ReadonlyMap<string, ReleaseOptions>;
  /** Inputs of the deployed Kubernetes resources, by name. */
  storedInputs: ReadonlyMap<string, Record<string, unknown>>;
  /** Outputs from which the next run reads which charts have changed. */
  chartRecords: object;
  /** Outputs that record what the run deploys. */
  records: RecordOutputs<pulumi.Output<string>>;
  /** Functions that create the extra steps before and after the add-ons. @default none */
  around?: readonly AroundAddons[];
}
