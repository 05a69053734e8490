import { Pci } from "@muhlba91/pulumi-proxmoxve/hardware/mapping/pci.js";
import { Usb } from "@muhlba91/pulumi-proxmoxve/hardware/mapping/usb.js";
import { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { backupSecretKey } from "../catalogue/addons/talos-backup/backup-store.ts";
import type { ApiContext } from "../components/network/api-resources.ts";
import { uploadGuard } from "../components/talos-image/existing-upload.ts";
import { type DeployedImages, ImageRecords } from "../components/talos-image/image-checksums.ts";
import { withoutDigest } from "../components/talos-image/image-names.ts";
import { planImage } from "../components/talos-image/image-plan.ts";
import { TalosImage } from "../components/talos-image.ts";
import type { SharedConfig } from "../config/index.ts";
import { httpFactoryOf } from "../facts/factory-mirror.ts";
import type { PublishedImage } from "../facts/facts.ts";
import { ProxmoxApi } from "../machines/proxmox/api.ts";
import type { GroupProvider } from "../machines/proxmox/group-providers.ts";
import { DeployedStack } from "../operations/guards/deployed-stack.ts";
import { fullStackName } from "../operations/hooks/read-state.ts";
import { defaultsOutput, siteDefaults } from "./charts/kept-defaults.ts";
import type { Outputs } from "./options.ts";
import { connectGroups, type ProxmoxGroups } from "./proxmox-groups.ts";
import { runningPeers } from "./shared/evpn-routing.ts";
import { clusterFirewall } from "./shared/firewall.ts";
import { imagesToKeep, otherFactories, type PreviousImages } from "./shared/images.ts";
import { checkRepeatedEntries } from "./shared/repeated-entries.ts";
import { evpnZone } from "./shared/sdn.ts";

/**
 * Creates the resources that all clusters share: boot images of all releases, SDN zone, firewall of the data center,
 * PCI mappings.
 * @param project folder of the project, its state, and files in the drives of VMs. Without it, images are not verified
 */
export async function shared(
  config: SharedConfig,
  connected?: ProxmoxGroups,
  project?: Omit<DeployedImages, "installers"> & { folder: string; usedFiles: readonly string[]; isImport?: boolean },
  context: ApiContext = { api: new ProxmoxApi(config.proxmox), state: {}, deployed: new DeployedStack() },
): Promise<Outputs> {
  const { groups, former } = connected ?? (await connectGroups(config, context.state));
  const opts = { provider: groups[0]?.provider };

  const previous = await previousImages();
  // An import rebuilds a lost state, so clusters already run these releases.
  const running = project?.isImport ? config.releases : (previous.releases as SharedConfig["releases"] | undefined);
  if (!project?.destroying) await checkRepeatedEntries(config, running);
  const peers = project?.isImport ? await runningPeers(config, context.api) : undefined;
  const { current, retired } = imagesToKeep(config, previous, project?.usedFiles);
  const published = Object.values((previous.images ?? {}) as Record<string, PublishedImage>);
  const installers = published.map(({ installer }) => installer);
  const records = project && new ImageRecords(project.folder, { ...project, installers });
  const beforeUpload = project && [uploadGuard(context.api, project.folder)];
  const { preflight } = context.deployed;
  if (preflight) pulumi.runtime.registerStackTransformation(preflight.hold);
  const ready: Record<string, pulumi.Output<PublishedImage>> = {};
  for (const [name, { releaseName, release }] of Object.entries({ ...current, ...retired })) {
    const args = {
      releaseName,
      release,
      use: "publish",
      proxmox: config.proxmox,
      groups,
      records,
      beforeUpload,
    } as const;
    ready[name] = new TalosImage(`talos-${name}`, args).ready;
  }
  for (const [name, image] of Object.entries(otherFactories(config, current))) {
    // Without hosts, it only registers the schematic.
    const args = { ...image, use: "publish", proxmox: { ...config.proxmox, hosts: {}, storages: {} } } as const;
    ready[name] = new TalosImage(`talos-${name}`, args).ready;
  }

  const zone = evpnZone(config, context, opts, peers);
  for (const group of groups.length + former.length > 0 ? groups : [{ hosts: [], suffix: "" }]) {
    clusterFirewall(config, { ...context, api: context.api.of(group.hosts[0]) }, group);
    hardwareMappings(config, group);
  }
  const disabled = { ...config, firewall: { ...config.firewall, enabled: false } };
  for (const { api, suffix } of former) clusterFirewall(disabled, { ...context, api }, { hosts: [], suffix });

  await preflight?.run();

  // The output only exists once all images do, because other stacks use them.
  const images = pulumi.all(Object.values(ready)).apply(() => pinnedImages(config, published, records));
  const retiredReleases = Object.fromEntries(
    Object.values(retired).map(({ releaseName, release }) => [releaseName, release]),
  );
  // Clusters read it from here, so that it is set once.
  const secret = config.backup && new pulumi.Config("orrery").getSecret(backupSecretKey);
  // The events of a preview hide a change of a secret output, but not that of a resource.
  if (secret) new Command("backup-secret", { environment: { ORRERY_SECRET: secret }, addPreviousOutputInEnv: false });
  return {
    releases: config.releases,
    ...defaultsOutput(siteDefaults({ ...previous, releases: running })),
    images,
    ...(zone ? { sdn: zone } : {}),
    retiredReleases,
    ...(secret ? { [backupSecretKey]: secret } : {}),
  };
}

/**
 * Returns the image of each release. Its name is derived from its content, so it is known before the image exists.
 * @param published images, whose installers have digests
 */
export function publishedImages(
  config: SharedConfig,
  published: readonly PublishedImage[],
): Record<string, PublishedImage> {
  return Object.fromEntries(
    Object.entries(config.releases).map(([name, release]) => {
      const image = planImage(release, config.proxmox).published;
      return [name, { ...image, ...installersOf(image.installer, published) }];
    }),
  );
}

async function pinnedImages(
  config: SharedConfig,
  published: readonly PublishedImage[],
  records?: ImageRecords,
): Promise<Record<string, PublishedImage>> {
  const images = publishedImages(config, []);
  const pinned = Object.entries(images).map(async ([name, image]) => {
    const source = config.releases[name]?.image.source;
    if (!records || !source) return [name, image] as const;
    const installer = await records.pin(image.installer, source, httpFactoryOf(config.releases[name]) !== undefined);
    const before = installersOf(image.installer, published);
    return [name, { ...image, downstreamInstaller: installer, ...before, installer }] as const;
  });
  return Object.fromEntries(await Promise.all(pinned));
}

/** Returns the references that an installer was published with; undefined for a new one. */
function installersOf(
  reference: string,
  published: readonly PublishedImage[],
): Pick<PublishedImage, "installer" | "downstreamInstaller"> | undefined {
  const before = published.find(({ installer }) => withoutDigest(installer) === reference);
  return before && { installer: before.installer, downstreamInstaller: before.downstreamInstaller };
}

/** Returns the previous outputs of this stack, which can read itself. */
async function previousImages(): Promise<PreviousImages & { orreryDefaults: unknown }> {
  const self = new pulumi.StackReference("previous", { name: fullStackName(pulumi.getStack()) });
  const [releases, retiredReleases, images, orreryDefaults] = await Promise.all(
    ["releases", "retiredReleases", "images", "orreryDefaults"].map(
      async (output) => (await self.getOutputDetails(output)).value,
    ),
  );
  return { releases, retiredReleases, images, orreryDefaults };
}

/** Creates resource mappings: names for devices of the hosts, so that VMs can use them without root's password. */
function hardwareMappings({ proxmox }: SharedConfig, { hosts, suffix, provider }: GroupProvider): void {
  // After a failed creation, the comment tells a mapping from an administrator's. Earlier releases set none.
  const comment = "created by Orrery";
  const opts = { provider, ignoreChanges: ["comment"] };
  const inGroup = <T extends { host: string }>(mappings: Record<string, T[]>) =>
    Object.entries(mappings).flatMap(([name, all]) => {
      const maps = all.filter(({ host }) => hosts.includes(host)).map(({ host, ...map }) => ({ node: host, ...map }));
      return maps.length > 0 ? { name, comment, maps } : [];
    });
  for (const args of inGroup(proxmox.pciMappings)) new Pci(`mapping-${args.name}${suffix}`, args, opts);
  for (const args of inGroup(proxmox.usbMappings)) new Usb(`mapping-${args.name}${suffix}`, args, opts);
}
