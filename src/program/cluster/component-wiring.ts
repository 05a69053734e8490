import type * as pulumi from "@pulumi/pulumi";
import { asDependsOn } from "../../../components/depends-on.ts";
import type { NetworkArgs } from "../../../components/network/args.ts";
import type { Network } from "../../../components/network.ts";
import type { PlatformAddonsArgs } from "../../../components/platform-addons/args.ts";
import type { PlatformAddons } from "../../../components/platform-addons.ts";
import { addonSummaries } from "../../../components/stack-plan.ts";
import type { TalosClusterArgs } from "../../../components/talos-cluster/args.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import type { TalosImageArgs } from "../../../components/talos-image/args.ts";
import type { TalosImage } from "../../../components/talos-image.ts";
import type { Given, GivenOptions, Wired, Wiring } from "../../../components/wiring.ts";
import { machineRequirements } from "../../addons/plan/addon-plan.ts";
import type { SharedFacts } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import type { HeldResources } from "../../operations/guards/held-resources.ts";
import { refuseRemovedStorage } from "../guards/storage/removed-storage.ts";
import { awaitsEtcd, emptiedNodeOf } from "../mode.ts";
import { withRevertedImages } from "../plan/images/reverted.ts";
import { merged } from "../run-steps.ts";
import { platformBeforeRestore } from "./before-restore.ts";
import { canaryImages } from "./canary-images.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { ciliumOrder } from "./cilium-order.ts";
import { imageArgs, networkArgs, platformArgs, snapshotFolder } from "./component-args.ts";
import { withOwnOptions } from "./component-options.ts";
import type { ComposeCalls } from "./compose-calls.ts";
import { deleteCopiesAtExit } from "./kubeconfig-copies.ts";
import { netbootOrder } from "./netboot-order.ts";
import type { OwnDependency } from "./own-dependencies.ts";
import type { Placement } from "./placement.ts";
import { plannedSystems } from "./planned-systems.ts";
import { areAddonsFirst, beforeAddons } from "./repair-order.ts";
import { volumeWaits } from "./volume-order.ts";

interface Context {
  stack: string;
  plan: CheckedPlan;
  available: SharedFacts;
  place: Placement;
  held: Pick<HeldResources, "thenRequire">;
  calls: ComposeCalls;
}

/** Gives each of the four components its arguments, its place in the state, and its order among the others. */
export class ComponentWiring implements Wiring {
  /** The nodes that are upgraded first, if the upgrade pauses after them. Set once the image exists. */
  canaries: TalosClusterArgs["canaries"];

  private readonly context: Context;
  private readonly cilium: ReturnType<typeof ciliumOrder>;
  private readonly netboot: ReturnType<typeof netbootOrder>;
  /** The user's resources that the image waits for. Most images have no resources, so the machines wait too. */
  private beforeImage: OwnDependency[] = [];

  constructor(context: Context) {
    this.context = context;
    this.cilium = ciliumOrder(context.plan);
    this.netboot = netbootOrder(context.stack, context.plan);
  }

  image(name: string, opts?: GivenOptions): Wired<TalosImageArgs, TalosImage> {
    const { plan, available, place, calls } = this.context;
    const { own, dependsOn, complete } = calls.begin("TalosImage", name, opts);
    this.beforeImage = dependsOn;
    const optionsOf: Placement = (type, name) => ({ ...place(type, name), dependsOn: asDependsOn(dependsOn) });
    const created = (): void => {
      // Drop the user's aliases for the canaries' image, because they refer to the cluster's main image.
      const common = { ...own, aliases: undefined };
      this.canaries = canaryImages(plan, available, (type, name) => withOwnOptions(common, optionsOf(type, name)));
    };
    return complete({ args: imageArgs(plan), opts: optionsOf(types.talosImage), created });
  }

  network(name: string, opts?: GivenOptions): Wired<NetworkArgs, Network> {
    const { plan, place, held, calls } = this.context;
    const { dependsOn, complete } = calls.begin("Network", name, opts);
    return complete({
      args: networkArgs(plan),
      opts: { ...place(types.network), dependsOn: asDependsOn(dependsOn) },
      created: (network) => {
        if (!plan.destroying && plan.mode.kind !== "import") held.thenRequire(() => network.requireRules());
      },
    });
  }

  cluster(name: string, given: Given<"image" | "network">, opts?: GivenOptions): Wired<TalosClusterArgs, TalosCluster> {
    const { plan, place, calls } = this.context;
    const { dependsOn, complete } = calls.begin("TalosCluster", name, opts);
    const image = calls.argument("TalosCluster", "image", given.image, "TalosImage");
    const network = calls.argument("TalosCluster", "network", given.network, "Network");
    const args: TalosClusterArgs = {
      facts: plan.facts,
      config: { ...plan.config, protect: plan.protection.isProtected },
      shared: plan.shared,
      groups: plan.groups,
      ruleLists: plan.ruleLists,
      requirements: machineRequirements(plan.addons),
      systems: plannedSystems(plan),
      deployed: withRevertedImages(plan.deployed, plan.facts),
      deployedStack: plan.deployedStack,
      secretKeys: plan.secrets,
      snapshotFolder: snapshotFolder(plan.folder),
      ...merged((feature) => feature.clusterArgs?.(plan)),
      beforeChanges: () => refuseRemovedStorageOf(plan),
      emptiedNode: emptiedNodeOf(plan.mode),
      isImport: plan.mode.kind === "import",
      correctsState: plan.caller.correctsState,
      awaitsEtcd: awaitsEtcd(plan.mode),
      ...(awaitsEtcd(plan.mode) ? {} : this.beforeNodes()),
      canaries: this.canaries,
      image: image.image,
      metalInstallers: image.metalInstallers,
      vmInstallers: image.vmInstallers,
      securityGroup: network.securityGroup,
      // Only the machines wait for the user's `dependsOn`. The whole component cannot, because the guards need the
      // cluster's secrets before any resource changes.
      network: [...network.ready, ...asDependsOn([...this.beforeImage, ...dependsOn])],
    };
    return complete({ args, opts: place(types.talosCluster), created: () => {} });
  }

  platform(name: string, given: Given<"cluster">, opts?: GivenOptions): Wired<PlatformAddonsArgs, PlatformAddons> {
    const { plan, place, calls } = this.context;
    const { dependsOn, complete } = calls.begin("PlatformAddons", name, opts);
    const talos = calls.argument("PlatformAddons", "cluster", given.cluster, "TalosCluster");
    // Deleting the cluster also deletes everything that runs in it.
    const after = (resources: pulumi.Input<pulumi.Resource>[]): pulumi.ComponentResourceOptions => ({
      ...place(types.platformAddons),
      dependsOn: resources,
      deletedWith: talos,
    });
    if (awaitsEtcd(plan.mode)) {
      return complete({
        args: platformBeforeRestore(plan, talos),
        // This run excludes the add-ons. They keep their dependencies, because Pulumi fails if an excluded resource is
        // registered before a resource that it depends on in the state.
        opts: after([talos.ready, ...asDependsOn(dependsOn)]),
        // This run deploys no add-on, but the user's program must see the same list as in any other run.
        created: (platform) => void Object.assign(platform, { addons: addonSummaries(plan.addons) }),
      });
    }
    // If the nodes wait for an add-on, ignore the user's resources that were constructed after the cluster. They may
    // wait for the nodes, which would be a dependency cycle.
    const own = areAddonsFirst(this.beforeNodes()) ? calls.own.before(talos, dependsOn) : dependsOn;
    deleteCopiesAtExit(talos.kubeconfig);
    return complete({
      args: {
        ...platformArgs(plan, talos),
        ...this.cilium.forAddons(talos),
        waits: volumeWaits(plan, talos, this.netboot.forNodes.netboot?.nodes),
      },
      opts: after([beforeAddons(plan, talos, this.beforeNodes()), ...asDependsOn(own)]),
      created: (platform) => {
        this.cilium.resolve(platform);
        this.netboot.resolve(platform);
      },
    });
  }

  /** Returns the add-ons that nodes wait for. */
  private beforeNodes(): Pick<TalosClusterArgs, "cilium" | "hasCilium" | "netboot"> {
    return { ...this.cilium.forNodes, ...this.netboot.forNodes };
  }
}

async function refuseRemovedStorageOf({ facts, addons, config, deployed }: CheckedPlan): Promise<void> {
  if (!deployed.kubeconfig) return;
  const planned = { cluster: facts.name, addons, allowDataLoss: config.allowDataLoss };
  await refuseRemovedStorage(planned, deployed.urns, deployed.kubeconfig());
}
