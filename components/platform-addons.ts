import { Release } from "@pulumi/kubernetes/helm/v3/release.js";
import * as pulumi from "@pulumi/pulumi";
import { withShortTraces } from "../machines/tools/short-traces.ts";
import { types } from "../model/resource-types.ts";
import { whenKnown } from "../operations/hooks/hooks.ts";
import type { ComposedOptions } from "./composed-options.ts";
import { AddonResources } from "./platform-addons/addon-resources.ts";
import { setFinalCheck } from "./platform-addons/final-check.ts";
import { createProvider } from "./platform-addons/provider.ts";
import { type AddonSummary, addonSummaries, type ComposedArgs } from "./stack-plan.ts";
import type { TalosCluster } from "./talos-cluster.ts";
import { WiredPlan } from "./wiring.ts";

export interface ComposedAddonsArgs extends ComposedArgs {
  /** The add-ons wait for it, and are installed with its kubeconfig. */
  cluster: TalosCluster;
}

/**
 * Platform of a cluster: `direct` add-ons are Helm releases, others are objects that Argo CD, Flux or Sveltos installs.
 * Pulumi always manages namespaces, Secrets and additional objects itself, so they do not change when an add-on moves
 * to another delivery. An add-on only waits for its dependencies, so independent ones are applied in parallel.
 *
 * When the whole cluster is deleted, its add-ons are only removed from the state (`deletedWith`), so that an unavailable
 * API does not block the destruction. As a result, objects outside the cluster are kept, such as disks of persistent
 * volumes. An add-on that is disabled while the cluster exists is removed.
 */
export class PlatformAddons extends pulumi.ComponentResource {
  /**
   * Kubernetes provider of the cluster, for your own objects. With `dependsOn`, they wait for the add-ons. With
   * `deletedWith`, you can destroy the cluster while Kubernetes is down.
   * @example
   * ```ts
   * import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
   *
   * const inCluster = { provider: platform.kubernetes, dependsOn: platform, deletedWith: cluster };
   * new Namespace("shop", { metadata: { name: "shop" } }, inCluster);
   * ```
   */
  readonly kubernetes: pulumi.ProviderResource;
  /** The planned add-ons, in the order of their installation. */
  readonly addons: AddonSummary[];
  // It refers to the decrypted state. Pulumi prints all properties of a component that a program returns as an output.
  readonly #resources: AddonResources;
  private readonly ciliumVersion: string;

  /**
   * Installs Cilium and the add-ons under `addons` in the stack file. Its provider `kubernetes` deploys your own objects.
   * @param name `plan.name`
   * @param opts resource options, such as `protect`, `transforms` and `dependsOn`
   * @example
   * ```ts
   * import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
   *
   * const platform = new PlatformAddons(plan.name, { plan, cluster });
   * const inCluster = { provider: platform.kubernetes, dependsOn: platform, deletedWith: cluster };
   * new Namespace("shop", { metadata: { name: "shop" } }, inCluster);
   * ```
   */
  constructor(name: string, args: ComposedAddonsArgs, opts?: ComposedOptions) {
    const wired = WiredPlan.wiringOf("PlatformAddons", name, args).platform(name, args, opts);
    super(types.platformAddons, name, {}, wired.opts);
    const planned = wired.args;
    const provider = createProvider(name, planned, { parent: this, dependsOn: wired.opts.dependsOn });

    const resources = new AddonResources(name, planned, { parent: this, provider });
    resources.createNamespaces();
    // Data is restored before its add-on starts, and its backups are scheduled afterwards.
    const backups = planned.backups && resources.createBackupSteps(planned.backups);
    for (const addon of planned.addons) withShortTraces(() => resources.apply(addon, backups));
    backups?.finish();
    resources.retainCiliumObjects();
    resources.retainCephDrivers();
    setFinalCheck(this, { resources: resources.all, failures: resources.hooks.failures });

    this.kubernetes = provider;
    this.addons = addonSummaries(planned.addons);
    this.#resources = resources;
    this.ciliumVersion = planned.facts.release.cilium;
    this.registerOutputs({
      ...(planned.startedCharts && { startedCharts: planned.startedCharts }),
      ...(planned.startedDefaults && { startedDefaults: planned.startedDefaults }),
      ...planned.chartRecords,
      ...planned.records,
    });
    wired.created(this);
  }

  /** The same as {@link kubernetes}. */
  get provider(): pulumi.ProviderResource {
    return this.kubernetes;
  }

  /** Returns the resources of add-ons, for `dependsOn`; empty for those that the cluster does not have. */
  resourcesOf(...addons: string[]): pulumi.Resource[] {
    return this.#resources.resourcesOf(...addons);
  }

  /**
   * Returns whether Cilium has the version of the release. An `up --target` can skip its upgrade.
   * @internal
   */
  async hasCilium(): Promise<boolean> {
    const chart = this.resourcesOf("cilium").find((resource) => resource instanceof Release);
    return !chart || (await whenKnown(chart.version)) === this.ciliumVersion;
  }
}
