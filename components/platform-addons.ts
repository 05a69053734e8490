import { Release } from "@pulumi/kubernetes/helm/v3/release.js";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../facts/resource-types.ts";
import { withShortTraces } from "../machines/tools/short-traces.ts";
import { whenKnown } from "../operations/hooks/hooks.ts";
import { AddonResources } from "./platform-addons/addon-resources.ts";
import type { PlannedAddonsArgs, PlatformAddonsArgs } from "./platform-addons/args.ts";
import { setFinalCheck } from "./platform-addons/final-check.ts";
import { afterCharts } from "./platform-addons/own-wiring.compat.ts";
import { createProvider } from "./platform-addons/provider.ts";
import { type AddonSummary, addonSummaries, type ComposedArgs, type ComposedOptions } from "./stack-plan.ts";
import type { TalosCluster } from "./talos-cluster.ts";
import { type GivenOptions, wire } from "./wiring.ts";

export type { PlatformAddonsArgs };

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
  /** Kubernetes provider of the cluster, for other objects. */
  readonly kubernetes: pulumi.ProviderResource;
  /** The planned add-ons, in the order of their installation. */
  readonly addons: AddonSummary[];
  // It refers to the decrypted state. Pulumi prints all properties of a component that a program returns as an output.
  readonly #resources: AddonResources;
  private readonly ciliumVersion: string;

  /** @param name `plan.name` */
  constructor(name: string, args: ComposedAddonsArgs, opts?: ComposedOptions);
  /** @deprecated Lacks most guards. Pass the `plan` of the function `compose`. */
  constructor(name: string, args: PlatformAddonsArgs, opts?: pulumi.ComponentResourceOptions);
  constructor(name: string, given: ComposedAddonsArgs | PlatformAddonsArgs, options?: GivenOptions) {
    const { args, opts, created } = wire("PlatformAddons", name, given, options, withCluster);
    super(types.platformAddons, name, {}, opts);
    const dependsOn = created ? opts.dependsOn : afterCharts(args, opts.dependsOn);
    const provider = createProvider(name, args, { parent: this, dependsOn });

    const resources = new AddonResources(name, args, { parent: this, provider });
    resources.createNamespaces();
    // Data is restored before its add-on starts, and its backups are scheduled afterwards.
    const backups = args.backups && resources.createBackupSteps(args.backups);
    for (const addon of args.addons) withShortTraces(() => resources.apply(addon, backups));
    backups?.finish();
    resources.retainCiliumObjects();
    setFinalCheck(this, { resources: resources.all, failures: resources.hooks.failures });

    this.kubernetes = provider;
    this.addons = addonSummaries(args.addons);
    this.#resources = resources;
    this.ciliumVersion = args.facts.release.cilium;
    this.registerOutputs({
      ...(args.startedCharts && { startedCharts: args.startedCharts }),
      ...(args.startedDefaults && { startedDefaults: args.startedDefaults }),
      ...args.chartRecords,
    });
    created?.(this);
  }

  /** Returns the resources of add-ons; empty for those that the cluster does not have. */
  resourcesOf(...addons: string[]): pulumi.Resource[] {
    return this.#resources.resourcesOf(...addons);
  }

  /**
   * Returns whether Cilium has the version of the release. An `up --target` can skip its upgrade.
   * @deprecated Internal to Orrery.
   */
  async hasCilium(): Promise<boolean> {
    const chart = this.resourcesOf("cilium").find((resource) => resource instanceof Release);
    return !chart || (await whenKnown(chart.version)) === this.ciliumVersion;
  }
}

function withCluster(planned: PlannedAddonsArgs, { cluster }: ComposedAddonsArgs): PlatformAddonsArgs {
  return { ...planned, kubeconfig: cluster.kubeconfig, configurations: cluster.lifecycle.configurations };
}
