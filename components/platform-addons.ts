import { Release } from "@pulumi/kubernetes/helm/v3/release.js";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../src/model/resource-types.ts";
import { knownValue } from "../src/operations/hooks/after-up.ts";
import { withShortTraces } from "../src/util/short-traces.ts";
import type { ComposedOptions } from "./composed-options.ts";
import { AddonResources } from "./platform-addons/addon-resources.ts";
import { setFinalCheck } from "./platform-addons/final-check.ts";
import { createProvider } from "./platform-addons/provider.ts";
import { type AddonSummary, addonSummaries, type ComposedArgs } from "./stack-plan.ts";
import type { TalosCluster } from "./talos-cluster.ts";
import { WiredPlan } from "./wiring.ts";

export interface ComposedAddonsArgs extends ComposedArgs {
  /** The cluster in which the add-ons are installed. */
  cluster: TalosCluster;
}

/**
 * The add-ons of a cluster. Pulumi installs `direct` add-ons as Helm releases, and hands the others to Argo CD, Flux or
 * Sveltos. It always manages their namespaces, Secrets and additional objects itself. Add-ons that don't depend on each
 * other are installed in parallel.
 *
 * Disabling an add-on uninstalls it. Destroying the cluster only removes the add-ons from the state, so that an
 * unreachable API can't block it. Anything outside the cluster then stays, such as the disks of persistent volumes.
 */
export class PlatformAddons extends pulumi.ComponentResource {
  /**
   * The cluster's Kubernetes provider, for your own resources. Give them `dependsOn: platform` to wait for the add-ons,
   * and `deletedWith: cluster` so that you can destroy the cluster while Kubernetes is down.
   * @example
   * ```ts
   * import { Namespace } from "@pulumi/kubernetes/core/v1/namespace.js";
   *
   * const inCluster = { provider: platform.kubernetes, dependsOn: platform, deletedWith: cluster };
   * new Namespace("shop", { metadata: { name: "shop" } }, inCluster);
   * ```
   */
  readonly kubernetes: pulumi.ProviderResource;
  /** The add-ons, in installation order. */
  readonly addons: AddonSummary[];
  // Private, because it refers to the decrypted state, and Pulumi prints all properties of a component that a program
  // returns as an output.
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
    const steps = (planned.around ?? []).map((create) => resources.createSteps(create));
    for (const addon of planned.addons) withShortTraces(() => resources.apply(addon, steps));
    for (const each of steps) each.finish();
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

  /** Returns the resources of the named add-ons, for `dependsOn`. It ignores add-ons that the cluster doesn't have. */
  resourcesOf(...addons: string[]): pulumi.Resource[] {
    return this.#resources.resourcesOf(...addons);
  }

  /**
   * Returns whether Cilium has the version of the release. An `up --target` can skip its upgrade.
   * @internal
   */
  async hasCilium(): Promise<boolean> {
    const chart = this.resourcesOf("cilium").find((resource) => resource instanceof Release);
    return !chart || (await knownValue(chart.version)) === this.ciliumVersion;
  }
}
