import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { machineRequirements } from "../catalogue/addon-plan.ts";
import { refuseRemovedStorage } from "../catalogue/delivery/removed-storage.ts";
import { removalHooks } from "../components/downstream-clusters/deletion-hooks.ts";
import { DownstreamClusters } from "../components/downstream-clusters.ts";
import { Network } from "../components/network.ts";
import { PlatformAddons } from "../components/platform-addons.ts";
import { TalosCluster } from "../components/talos-cluster.ts";
import { ImageRecords } from "../components/talos-image/image-checksums.ts";
import { planMetalInstallers } from "../components/talos-image/image-plan.ts";
import { TalosImage } from "../components/talos-image.ts";
import { ConfigError, clusterKey, locate, type StackFiles, stackFileName } from "../config/index.ts";
import type { Release } from "../config/shared.ts";
import type { ClusterFacts, Deployed, NodePlan } from "../facts/facts.ts";
import type { Leftovers, UnfinishedVm } from "../machines/proxmox/leftovers.ts";
import type { DeployedStack } from "../operations/guards/deployed-stack.ts";
import { rejectUnlessDestroyed } from "../operations/guards/rejection.ts";
import { withRunningVersions } from "../operations/nodes/deployed-nodes.ts";
import { isCiliumFirst } from "../operations/upgrade/upgrade-order.ts";
import { removedRouterWarnings, schedulingWarnings } from "./checks/fixed-settings.ts";
import { checkRunningNodes } from "./checks/running-nodes.ts";
import { holdRelease, isSameRelease } from "./checks/staging.ts";
import { addonWarnings, releaseWarnings } from "./checks/version-changes.ts";
import {
  hasVms,
  lostVmWarnings,
  movedVmWarnings,
  reusedIdProblems,
  templateWarnings,
  vmsOf,
} from "./checks/vm-id-conflicts.ts";
import type { Outputs, ProgramOptions } from "./options.ts";
import { provideCharts } from "./plan/charts.ts";
import { threadWarnings } from "./plan/host-capacity.ts";
import { downstreamRouterOf, routerKey, routerOf } from "./plan/network/router-access.ts";
import { checkCluster, planCluster } from "./plan/plan.ts";
import { expectedSecrets } from "./plan/secrets.ts";
import type { ProxmoxProvider } from "./proxmox-provider.ts";
import { deployedIn } from "./read/deployed.ts";
import { listGuests } from "./read/guests.ts";
import { readSecrets } from "./read/read-secrets.ts";
import { readStateOf } from "./read/read-state.ts";
import { readShared } from "./read/shared-facts.ts";
import { publishedImages } from "./shared.ts";

interface ClusterArgs
  extends Required<Pick<ProgramOptions, "folder" | "destroying" | "afterShared">>,
    Pick<ProgramOptions, "emptiedNode"> {
  deployed: Deployed;
  /** Scripts of the commands in the state, by resource name. */
  builds: Readonly<Record<string, string>>;
  leftovers: Leftovers;
  /** State of the stack, for hooks that must detect replacements. */
  deployedStack: DeployedStack;
  providers: ProxmoxProvider;
}

/** Creates a cluster stack: the image of its release, its network, the Talos cluster and its platform. */
export async function cluster(stack: string, files: StackFiles, args: ClusterArgs): Promise<Outputs> {
  const { deployed, builds, leftovers, deployedStack, afterShared, folder, emptiedNode, providers } = args;
  let { destroying } = args;
  const opts = { providers: { ...providers } as Record<string, pulumi.ProviderResource> };
  const usesHosts = hasVms(files.clusters[stack], stack) || vmsOf(deployed).length > 0;
  const [outputs, guests] = await Promise.all([
    readShared(),
    usesHosts ? listGuests(providers.proxmoxve, deployed.nodes) : [],
  ]);
  const { releases } = files.shared;
  const { sdn } = outputs;
  const available = afterShared
    ? {
        ...outputs,
        releases,
        images: publishedImages(files.shared, Object.values(outputs.images)),
        ...(sdn ? { sdn: { ...sdn, mtu: files.shared.sdn?.mtu ?? sdn.mtu } } : {}),
      }
    : outputs;
  const own = files.clusters[stack];
  const reused = reusedIdProblems(deployed, own?.name ?? stack, guests);
  if (reused.length > 0) throw new ConfigError(locate(reused, stackFileName(stack), clusterKey));
  const readCluster = async (name: string) => deployedIn(await readStateOf(name));
  const held = own && !destroying ? await holdRelease(own, available, deployed, readCluster) : undefined;
  const published = held?.published ?? available;
  const existing = { published, isHeld: held !== undefined, guests };
  const isPreview = pulumi.runtime.isDryRun();
  const next = published.releases[own?.release ?? ""];
  const running = destroying ? deployed : await withRunningVersions(deployed, next, isPreview);
  if (running !== deployed) {
    // An interrupted upgrade cannot always get another goal, but its cluster can always be destroyed.
    const { problems } = checkCluster(stack, files, { ...existing, deployed: running });
    if (problems.length > 0) {
      await rejectUnlessDestroyed(`${stack}-versions`, new ConfigError(problems).message);
      destroying = true;
    }
  }
  // The deployed resources can differ from the stack file.
  const plan = planCluster(stack, files, destroying ? existing : { ...existing, deployed: running });
  const start = isPreview ? undefined : (vm: UnfinishedVm) => leftovers.start(vm);
  if (!destroying) leftovers.vms = await checkRunningNodes(stack, plan, deployed, guests, start);
  const { facts, addons, downstream, config, shared } = plan;
  const warnings = [
    ...threadWarnings(facts.nodes, shared),
    ...(held ? [held.reason] : releaseWarnings(config, shared, published)),
    ...addonWarnings(addons, facts.release.kubernetes),
    ...lostVmWarnings(facts.nodes, guests, deployed, stack),
    ...movedVmWarnings(facts.nodes, guests, deployed, stack),
    ...removedRouterWarnings(deployed, config, facts.name),
    ...schedulingWarnings(deployed, config, facts.nodes),
    ...templateWarnings(downstream?.templates ?? [], guests, deployed),
    ...leftovers.vms.map(
      ({ name }) => `the VM of ${name} was left by an interrupted \`up\` and contains no data; \`up\` creates it again`,
    ),
    ...(downstream?.warnings ?? []),
  ];
  if (!destroying) {
    for (const warning of warnings) pulumi.log.warn(warning);
    await provideCharts(plan, folder);
  }
  const { allowDataLoss } = config;
  const beforeChanges = async () => {
    if (!deployed.kubeconfig) return;
    await refuseRemovedStorage({ cluster: facts.name, addons, allowDataLoss }, deployed.urns, deployed.kubeconfig());
  };
  const secrets = readSecrets(expectedSecrets(plan), stack);
  const router = routerOf(config, shared);
  const downstreamRouter = downstreamRouterOf(config, shared);
  const privateKey = secrets[routerKey] ?? "";
  const name = facts.name;

  const image = new TalosImage(
    name,
    {
      releaseName: facts.releaseName,
      release: facts.release,
      use: "use",
      proxmox: shared.proxmox,
      published: published.images[facts.releaseName],
      metal: metalMachines(facts.nodes),
      records: new ImageRecords(folder, {
        urns: deployed.urns,
        builds,
        installers: metalInstallersIn(deployed, facts),
        destroying,
      }),
    },
    opts,
  );
  const network = new Network(
    name,
    {
      addresses: facts.addresses,
      nodes: facts.nodes,
      shared: published,
      managementRanges: shared.firewall.managementRanges,
      firewall: shared.firewall.enabled,
      hostAddresses: Object.values(shared.proxmox.hosts).flatMap(({ addresses }) => addresses),
      ...(router ? { router: { config: router, privateKey } } : {}),
      ...(downstream && downstreamRouter
        ? { downstreamRouter: { config: downstreamRouter, privateKey, plan: downstream.routerPlan } }
        : {}),
    },
    opts,
  );
  if (!destroying) await network.requireRules();
  // Cilium may need an upgrade before Kubernetes, which changes with the first configuration of a node. The run that
  // empties a node has a target, and the engine cannot reverse dependencies of other resources.
  const isNetworkFirst =
    addons.some((addon) => addon.name === "cilium") &&
    (emptiedNode === undefined
      ? deployed.release !== undefined && isCiliumFirst(deployed.release, facts.release)
      : deployed.isCiliumFirst === true);
  const cilium = Promise.withResolvers<pulumi.Resource[]>();
  const talos = new TalosCluster(
    name,
    {
      facts,
      config,
      shared,
      image: image.image,
      metalInstallers: image.metalInstallers,
      securityGroup: network.securityGroup,
      network: network.ready,
      requirements: machineRequirements(addons),
      deployed,
      secretKeys: secrets,
      snapshotFolder: join(folder, ".orrery", "snapshots"),
      deployedStack,
      beforeChanges,
      emptiedNode,
      ...(isNetworkFirst ? { cilium: cilium.promise } : {}),
    },
    opts,
  );
  const platform = new PlatformAddons(
    name,
    {
      facts,
      addons,
      kubeconfig: talos.kubeconfig,
      secrets,
      allowDataLoss,
      deployed: deployedStack,
      folder,
      ...(isNetworkFirst ? { nodes: talos.nodes } : {}),
    },
    // Deleting the cluster also deletes everything that runs in it.
    { dependsOn: talos.ready, deletedWith: talos },
  );
  cilium.resolve(platform.resourcesOf("cilium"));
  const removal = removalHooks(name, {
    downstream,
    addons,
    kubeconfig: talos.kubeconfig,
    deployed: deployedStack,
    component: platform,
  });
  if (downstream) {
    new DownstreamClusters(
      name,
      {
        ...downstream,
        removal,
        secrets,
        kubernetes: platform.kubernetes,
        kubeconfig: talos.kubeconfig,
        after: [
          ...platform.resourcesOf("cluster-api-operator", "sveltos", "argocd", "external-secrets", "crossplane"),
          ...network.downstreamReady,
        ],
      },
      opts,
    );
  }

  return {
    kubeconfig: pulumi.secret(talos.kubeconfig),
    talosconfig: pulumi.secret(talos.talosconfig),
    snapshotPassword: talos.snapshotPassword,
    purpose: facts.purpose,
    owner: facts.owner,
    contacts: facts.contacts,
    endpoint: facts.addresses.endpoint,
    nodes: facts.nodes.map(({ name, role, vm, addresses }) => ({
      name,
      role,
      ...(vm ? { host: vm.host, vmId: vm.vmId } : {}),
      addresses,
    })),
    release: {
      ...facts.release,
      name: facts.releaseName,
      published: {
        ...published.images[facts.releaseName],
        ...(Object.keys(image.metalInstallers).length > 0 ? { metalInstallers: image.metalInstallers } : {}),
      },
      since: (isSameRelease(deployed.release, facts.release) && deployed.release?.since) || new Date().toISOString(),
    },
    addons: addons.map(({ name, version, delivery }) => ({ name, version, delivery })),
    routerConfiguration: network.routerConfiguration,
    nodeChanges: changeNodes(talos, platform, facts.release, deployed, destroying || emptiedNode !== undefined),
    ...(downstream
      ? { downstream: { clusters: downstream.clusters.map(({ name }) => name), router: downstream.router } }
      : {}),
  };
}

/**
 * Waits until the nodes have changed. Absent nodes only remain in a preview, where the output shows a pending change
 * although no resource changes.
 * @param isLeaving whether nodes are removed in this run, so that none joins
 */
async function changeNodes(
  talos: TalosCluster,
  platform: PlatformAddons,
  next: Release,
  { release }: Deployed,
  isLeaving: boolean,
): Promise<Outputs> {
  const absentNodes = isLeaving ? [] : await talos.settle();
  const upgradeTimes = talos.upgradeTimes();
  const isCurrent = !release || isSameRelease(release, next) || pulumi.runtime.isDryRun();
  // The run that removes a node upgrades no other node.
  const isUpgraded = isCurrent || (!isLeaving && (await talos.isUpgraded()) && (await platform.hasCilium()));
  return {
    ...(absentNodes.length > 0 ? { absentNodes } : {}),
    ...(upgradeTimes ? { upgradeTimes } : {}),
    ...(isUpgraded ? {} : { release }),
  };
}

/**
 * Returns the installers of bare-metal nodes in the state. Older states do not contain them: those of existing nodes
 * had no digest.
 */
function metalInstallersIn({ release, nodes }: Deployed, facts: ClusterFacts): string[] {
  if (release?.since === undefined) return [];
  if (release.published?.metalInstallers) return Object.values(release.published.metalInstallers);
  const machines = metalMachines(facts.nodes).filter(({ name }) => nodes.has(name));
  return planMetalInstallers(facts.release, machines).map(({ reference }) => reference);
}

function metalMachines(nodes: NodePlan[]) {
  return nodes.flatMap(({ name, metal }) => (metal ? [{ name, ...metal }] : []));
}
