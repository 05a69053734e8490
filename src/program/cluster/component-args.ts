/** Derives the arguments of the image, the network, the add-ons and the downstream clusters from the plan. */

import { join } from "node:path";
import type { Input } from "@pulumi/pulumi";
import * as pulumi from "@pulumi/pulumi";
import type { NetworkArgs } from "../../../components/network/args.ts";
import type { Network } from "../../../components/network.ts";
import type { PlatformAddonsArgs } from "../../../components/platform-addons/args.ts";
import type { PlatformAddons } from "../../../components/platform-addons.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import type { TalosImageArgs } from "../../../components/talos-image/args.ts";
import { ImageRecords } from "../../../components/talos-image/image-checksums.ts";
import { machinesIn } from "../../../components/talos-image/image-plan.ts";
import type { TalosImage } from "../../../components/talos-image.ts";
import { withResetProfiles } from "../../addons/delivery/release-options.ts";
import { storedInputs } from "../../addons/delivery/stored-inputs.ts";
import { backupAddon } from "../../catalogue/talos-backup/backup-store.ts";
import { backupArgs } from "../../features/backups/plan/backup-args.ts";
import { backupStoreOf, secretsOfAddons } from "../../features/backups/plan/backup-store.ts";
import { isUnread, unreadDownstreamCheck } from "../../features/downstream/guards/former-downstream.compat.ts";
import { savedKeys } from "../../features/downstream/operations/saved-keys.ts";
import type { RolloutArgs } from "../../features/downstream/resources/control-plane-hooks.ts";
import { controlPlaneRound } from "../../features/downstream/resources/control-plane-round.ts";
import { downstreamDataArgs } from "../../features/downstream/resources/data-args.ts";
import { removalHooks } from "../../features/downstream/resources/deletion-hooks.ts";
import type { DownstreamClustersArgs } from "../../features/downstream/resources/downstream-clusters.ts";
import { downstreamRouterOf, routerKey, routerOf } from "../../features/router/plan/router-access.ts";
import { missingCredential } from "../../model/credentials.ts";
import { types } from "../../model/resource-types.ts";
import { whenKnown } from "../../operations/hooks/hooks.ts";
import { runningCluster } from "../../operations/nodes/running-cluster.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";
import { chartRecords } from "../charts/changed-releases.ts";
import { startedDefaults } from "../charts/started-defaults.ts";
import { finishedCharts } from "../charts/stored-charts.ts";
import { startedCharts } from "../guards/charts/chart-steps.ts";
import { storedObjects } from "../read/stored-objects.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { metalInstallersIn } from "./metal-installers.compat.ts";
import { recordOutputs } from "./record-outputs.ts";

export interface Components {
  image: TalosImage;
  network: Network;
  talos: TalosCluster;
  platform: PlatformAddons;
}

export function imageArgs(plan: CheckedPlan): TalosImageArgs {
  const { facts, shared, published, folder, deployed, builds, destroying } = plan;
  return {
    releaseName: facts.releaseName,
    release: facts.release,
    use: "use",
    proxmox: shared.proxmox,
    published: published.images[facts.releaseName],
    metal: machinesIn(facts, "metal"),
    vms: machinesIn(facts, "vm"),
    // Tests with mocks get no image records, because those would download missing digests.
    records: isMocked()
      ? undefined
      : new ImageRecords(folder, {
          urns: deployed.urns,
          builds,
          installers: [
            ...metalInstallersIn(deployed, facts),
            ...Object.values(deployed.release?.published?.vmInstallers ?? {}),
            ...Object.values(deployed.canaries?.installers ?? {}),
          ],
          destroying,
        }),
  };
}

export function networkArgs(plan: CheckedPlan): NetworkArgs {
  const { facts, config, shared, published, downstream, secrets, apiContext } = plan;
  const router = routerOf(config, shared);
  const downstreamRouter = downstreamRouterOf(config, shared);
  const privateKey = (): Input<string> => secrets[routerKey] ?? missingCredential("key for the router");
  return {
    addresses: facts.addresses,
    nodes: facts.nodes,
    shared: published,
    managementRanges: shared.firewall.managementRanges,
    firewall: shared.firewall.enabled,
    site: shared,
    hostAddresses: Object.values(shared.proxmox.hosts).flatMap(({ addresses }) => addresses),
    groups: plan.groups,
    proxmox: { ...apiContext, controller: shared.sdn?.controller },
    ruleLists: plan.ruleLists,
    ...(router ? { router: { config: router, privateKey: privateKey() } } : {}),
    ...(downstream && downstreamRouter
      ? { downstreamRouter: { config: downstreamRouter, privateKey: privateKey(), plan: downstream.routerPlan } }
      : {}),
  };
}

export function platformArgs(plan: CheckedPlan, talos: TalosCluster): PlatformAddonsArgs {
  const { facts, addons, config, deployedStack, folder } = plan;
  return {
    facts,
    addons,
    secrets: secretsOfAddons(plan),
    allowDataLoss: config.allowDataLoss,
    allowNetworkPluginChange: config.allowNetworkPluginChange,
    provided: config.provided,
    deployed: deployedStack,
    stored: storedObjects(plan.deployed, types.platformAddons, types.downstreamClusters),
    namespaceOf: plan.deployed.namespaceOf,
    chartRecords: chartRecords(plan, plan.deployed),
    records: recordOutputs(plan),
    deployedKeys: plan.deployed.records?.().keys,
    startedCharts: startedCharts(plan, plan.deployed),
    startedDefaults: startedDefaults(plan.facts, plan.deployed, plan.published.defaults),
    finishedCharts: finishedCharts(plan.deployed),
    releases: plan.releases,
    storedInputs: storedInputs(plan.deployed),
    ciliumObjects: plan.deployed.ciliumObjects,
    backups: backupArgs(plan, talos),
    folder,
    kubeconfig: talos.kubeconfig,
    configurations: talos.lifecycle.configurations,
  };
}

/**
 * Returns the arguments of `DownstreamClusters`; undefined if the stack has none.
 * Always registers their deletion hooks, because the state can still contain clusters.
 */
export function downstreamArgs(
  plan: CheckedPlan,
  { network, talos, platform }: Omit<Components, "image">,
): DownstreamClustersArgs | undefined {
  const { facts, config, addons, downstream, secrets, deployedStack, groups } = plan;
  const removal = removalHooks(
    facts.name,
    {
      downstream,
      addons,
      kubeconfig: talos.kubeconfig,
      deployed: deployedStack,
      component: platform,
      proxmox: plan.apiContext.api,
      allowDataLoss: config.allowDataLoss,
      policy: config,
      wait: downstream?.wait,
      templateHosts: downstream?.templates.map(({ host }) => host),
      management: managementArgs(plan, talos),
    },
    isUnread(plan.deployed) ? unreadDownstreamCheck(pulumi.getStack(), plan, plan.deployed) : undefined,
  );
  if (!downstream) return undefined;
  return {
    ...downstream,
    platform: withResetProfiles(downstream.platform, storedInputs(plan.deployed)),
    groups,
    proxmox: plan.apiContext.api,
    removal,
    round: controlPlaneRound(plan),
    secrets,
    kubernetes: platform.kubernetes,
    kubeconfig: talos.kubeconfig,
    after: [
      ...platform.resourcesOf("cluster-api-operator", "sveltos", "argocd", "external-secrets", "crossplane"),
      ...network.downstreamReady,
    ],
    keys: savedKeys(plan.deployed),
    asksAgain: plan.isRefreshed ?? false,
    isDestroyed: deployedStack.isDestroyed,
    dataOf: (child) => downstreamDataArgs(plan, talos, child),
    snapshotsAfter: platform.resourcesOf(backupAddon),
    servicesAfter: platform.resourcesOf(...addons.map(({ name }) => name)),
  };
}

function managementArgs(plan: CheckedPlan, talos: Components["talos"]): RolloutArgs["management"] {
  const store = backupStoreOf(plan);
  return {
    cluster: runningCluster(plan.facts, talos.talosconfig),
    snapshots: { folder: snapshotFolder(plan.folder), store: async () => store && whenKnown(store) },
  };
}

export function snapshotFolder(site: string): string {
  return join(site, ".orrery", "snapshots");
}
