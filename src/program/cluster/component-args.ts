/** Derives the arguments of the image, the network and the add-ons from the plan. */

import { join } from "node:path";
import type { NetworkArgs } from "../../../components/network/args.ts";
import type { PlatformAddonsArgs } from "../../../components/platform-addons/args.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import type { TalosImageArgs } from "../../../components/talos-image/args.ts";
import { ImageRecords } from "../../../components/talos-image/image-checksums.ts";
import { machinesIn } from "../../../components/talos-image/image-plan.ts";
import { storedInputs } from "../../addons/delivery/stored-inputs.ts";
import { types } from "../../model/resource-types.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";
import { chartRecords } from "../charts/changed-releases.ts";
import { startedDefaults } from "../charts/started-defaults.ts";
import { finishedCharts } from "../charts/stored-charts.ts";
import { startedCharts } from "../guards/charts/chart-steps.ts";
import { storedObjects } from "../read/stored-objects.ts";
import { merged, runSteps } from "../run-steps.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { metalInstallersIn } from "./metal-installers.compat.ts";
import { recordOutputs } from "./record-outputs.ts";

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
    // Tests with mocks get no `ImageRecords`, because it would look up missing image digests over the network.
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
  const { facts, shared, published, apiContext } = plan;
  return {
    addresses: facts.addresses,
    nodes: facts.nodes,
    shared: published,
    managementRanges: shared.firewall.managementRanges,
    firewall: shared.firewall.enabled,
    groups: plan.groups,
    proxmox: { ...apiContext, controller: shared.sdn?.controller },
    ruleLists: plan.ruleLists,
    ...merged((feature) => feature.networkArgs?.(plan)),
  };
}

export function platformArgs(plan: CheckedPlan, talos: TalosCluster): PlatformAddonsArgs {
  const { facts, addons, config, deployedStack, folder } = plan;
  const args: PlatformAddonsArgs = {
    facts,
    addons,
    secrets: plan.secrets,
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
    folder,
    kubeconfig: talos.kubeconfig,
    configurations: talos.lifecycle.configurations,
  };
  return runSteps().reduce((all, feature) => feature.platformArgs?.(all, plan, talos) ?? all, args);
}

export function snapshotFolder(site: string): string {
  return join(site, ".orrery", "snapshots");
}
