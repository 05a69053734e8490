import { schematicId, schematicOf } from "../../components/talos-image/schematic.ts";
import type { Addon } from "../addons/addon.ts";
import { mergeAddons } from "../addons/merge.ts";
import { withOwnAddons } from "../addons/plan/own-addons.ts";
import { withOwnVersions } from "../addons/versions/chart-version.ts";
import { catalogue } from "../catalogue/index.ts";
import { bridgeOn, type HostGroup, hostGroups } from "../config/host-groups.ts";
import type { ClusterConfig, Release, SharedConfig } from "../config/index.ts";
import type { NodePlan } from "../model/facts.ts";
import { samplesOfFeatures } from "../program/charts/samples.ts";
import { variantOf } from "../program/plan/images/variants.ts";
import { planAddresses } from "../program/plan/network/addresses.ts";
import { stackPatches } from "../talos/config/patches/stack-patches.ts";
import { ownExtensions } from "../talos/nodes/node-extensions.ts";
import { planNodes } from "../talos/nodes/node-plan.ts";
import { loadedModules } from "../talos/nodes/node-provisions.ts";
import { type NamedVersions, namedVersions } from "./charts/other-versions.ts";
import type { HostState, ProxmoxState } from "./proxmox/state.ts";
import { diskFor } from "./talos/disks.ts";
import type { MachineHardware } from "./talos/interface.ts";
import { factoryRouter, type RouterState } from "./vyos/router.ts";

/** Initial state of the data center. */
export interface Site extends Pick<ProxmoxState, "hosts" | "storages" | "bridges" | "clonesAnywhere"> {
  /** @default all hosts are in one Proxmox cluster */
  groups?: HostGroup[];
  /** Resource pools. @default none */
  pools?: string[];
  /** Bare-metal machines, already booted from their boot image unless they boot from the network. */
  metal: MachineHardware[];
  /** URLs of the Git repositories for engines. */
  repositories: string[];
  /** Folder with the first content of new repositories, if it exists. @default none */
  repositoryContent?: string;
  /** Releases of all clusters, which determine the available chart versions. */
  releases: Release[];
  /** Versions of charts that the stack files name. @default none */
  chartVersions?: NamedVersions;
  /** Add-ons that the stack files define. @default none */
  ownAddons?: Addon[];
  /** Versions of Talos by the name of their image on Harvester. @default none */
  harvesterImages?: Record<string, string>;
  /** VyOS routers by their address. */
  routers: Record<string, RouterState>;
}

/** Defaults for hosts without limits in the stack file. */
const defaults = { threads: 128, memoryMiB: 4 * 1024 ** 2, storageGiB: 256 * 1024 };

/** Default ASN of routers, which clusters also use. */
const defaultAsn = 4_200_001_000;

/** Returns the data center that the stack files describe. */
export function siteOf(files: { shared: SharedConfig; clusters: Record<string, ClusterConfig> }): Site {
  const { proxmox } = files.shared;
  const clusters = Object.values(files.clusters);
  const ofFeatures = samplesOfFeatures().flatMap(({ resourcePools }) =>
    clusters.flatMap((config) => resourcePools?.(config, files.shared) ?? []),
  );
  const ownPools = clusters.flatMap(({ downstream }) =>
    Object.values(downstream?.clusters ?? {}).map(({ resourcePool }) => resourcePool),
  );
  const pools = [proxmox.pool, ...ofFeatures, ...ownPools];
  // In a site without pools, the token has its roles on all VMs.
  const clonesAnywhere = clusters.some(
    ({ downstream }) => downstream?.proxmox && !(downstream.proxmox.pool ?? proxmox.pool),
  );
  return {
    groups: hostGroups(proxmox),
    hosts: Object.fromEntries(
      Object.entries(proxmox.hosts).map(([name, host]) => [
        name,
        {
          threads: host.threads ?? defaults.threads,
          memoryMiB: host.memoryMiB ?? defaults.memoryMiB,
          devices: devicesOf(files.shared, name),
          ...(host.bridge
            ? { bridges: clusters.flatMap((each) => bridgesOf(each, (bridge) => bridgeOn(proxmox, name, bridge))) }
            : {}),
        },
      ]),
    ),
    storages: Object.fromEntries(
      Object.entries(proxmox.storages).map(([name, { shared, content }]) => [
        name,
        { shared, content, sizeGiB: defaults.storageGiB },
      ]),
    ),
    bridges: [...new Set(["vmbr0", ...clusters.flatMap((each) => bridgesOf(each))])].sort(),
    pools: [...new Set(pools.filter((pool) => typeof pool === "string"))],
    ...(clonesAnywhere ? { clonesAnywhere } : {}),
    repositories: [...new Set(clusters.flatMap(repositoriesOf))].sort(),
    releases: Object.values(files.shared.releases),
    chartVersions: namedVersions(files),
    ownAddons: clusters.flatMap(withDownstream).flatMap((config) => {
      const release = files.shared.releases[config.release];
      const { entries } = withOwnAddons(release ? withOwnVersions(config, { release }) : config, catalogue());
      return entries.filter((entry) => !catalogue().includes(entry));
    }),
    harvesterImages: Object.fromEntries(clusters.flatMap((config) => harvesterImagesOf(config, files.shared))),
    routers: Object.fromEntries(
      Object.values(files.shared.routers).map(({ host, port, user, hostKey, version, asn }) => [
        host,
        factoryRouter({ port, user, hostKey, version }, asn ?? defaultAsn),
      ]),
    ),
    metal: Object.entries(files.clusters).flatMap(([stack, config]) => metalOf(stack, config, files.shared)),
  };
}

/** Returns a cluster, and a copy with the release and the add-ons of each of its downstream clusters. */
function withDownstream(config: ClusterConfig): ClusterConfig[] {
  const { clusters = {}, addons: common = {} } = config.downstream ?? {};
  const others = Object.values(clusters).map(({ release = config.release, addons }) => ({
    ...config,
    release,
    addons: mergeAddons(common, addons),
  }));
  return [config, ...others];
}

function harvesterImagesOf({ downstream }: ClusterConfig, { releases }: SharedConfig): [string, string][] {
  const images = Object.entries(downstream?.harvester?.images ?? {});
  return images.map(([release, image]) => [image, releases[release]?.talos ?? ""]);
}

function bridgesOf(
  { network, nodes, controlPlanes, workers, overrides }: ClusterConfig,
  renamed = (bridge: string) => bridge,
): string[] {
  const settings = [nodes, controlPlanes, ...Object.values(workers), ...Object.values(overrides)];
  const additional = settings.flatMap(({ networkDevices = [] }) => networkDevices.map(({ bridge }) => bridge));
  return [...("bridge" in network ? [renamed(network.bridge)] : []), ...additional];
}

function repositoriesOf({ addons }: ClusterConfig): string[] {
  return [addons.argocd, addons.flux].flatMap((engine) => {
    const { repository } = (typeof engine === "object" ? (engine.settings ?? {}) : {}) as {
      repository?: { url?: unknown };
    };
    return typeof repository?.url === "string" ? [repository.url] : [];
  });
}

function devicesOf({ proxmox }: SharedConfig, host: string): HostState["devices"] {
  const maps: { host: string; id: string; path?: string }[] = [proxmox.pciMappings, proxmox.usbMappings].flatMap(
    (mappings) => Object.values(mappings).flat(),
  );
  // A USB device without a configured port gets any free one.
  return Object.fromEntries(
    maps.filter((map) => map.host === host).map(({ id, path }, index) => [path ?? `9-${index + 1}`, { id }]),
  );
}

/**
 * Returns the bare-metal machines. They have booted the release's metal image and wait for a configuration at their
 * maintenance address.
 */
function metalOf(stack: string, config: ClusterConfig, shared: SharedConfig): MachineHardware[] {
  const release = shared.releases[config.release];
  if (!release || config.metal.length === 0) return [];
  const { plan } = planAddresses(config, shared, stack);
  return planNodes(config, shared, plan).nodes.flatMap((node): MachineHardware[] => {
    const { metal, macAddress, suffix } = node;
    if (!metal) return [];
    const mac = macAddress ?? metal.bond?.links.find((link) => link.includes(":")) ?? generatedMac(config.id, suffix);
    const port = metal.bond ? metal.bond.links.find((link) => !link.includes(":")) : metal.interface;
    const schematic = schematicId(schematicOf(release, metal));
    return [
      {
        key: `metal/${mac}`,
        ...(port ? { networkInterface: port } : {}),
        cores: 16,
        memoryMiB: 65_536,
        disks: [diskFor(metal.installDisk)],
        addresses: [metal.maintenanceAddress],
        devices: metalDevices(config, node),
        secureBoot:
          variantOf(
            release,
            config.metal.find((each) => each.suffix === suffix),
          ).secureBoot === true,
        ...(metal.netboot ? {} : { bootImage: { talosVersion: release.talos, schematic, platform: "metal" } }),
      },
    ];
  });
}

/** A machine has the devices whose drivers its stack file names. */
function metalDevices(config: ClusterConfig, node: NodePlan): string[] {
  const modules = loadedModules(stackPatches(config, node).map(({ content }) => content));
  const hasGpu = [...ownExtensions(node), ...modules].some((name) => name.includes("nvidia"));
  const isVm = node.metal?.extensions.includes("siderolabs/qemu-guest-agent");
  return [...(hasGpu ? ["10de:2504"] : []), ...(isVm ? ["org.qemu.guest_agent.0"] : [])];
}

function generatedMac(clusterId: number, suffix: number): string {
  const hex = (number: number) => number.toString(16).padStart(2, "0");
  return `02:00:00:00:${hex(clusterId)}:${hex(suffix % 256)}`;
}
