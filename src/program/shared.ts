/**
 * The stack `shared`, which creates what all clusters use: boot images, the SDN zone and the data center's firewall.
 */

import * as pulumi from "@pulumi/pulumi";
import type { ApiContext } from "../../components/network/api-resources.ts";
import type { TalosImageArgs } from "../../components/talos-image/args.ts";
import { uploadGuard } from "../../components/talos-image/existing-upload.ts";
import { type DeployedImages, ImageRecords } from "../../components/talos-image/image-checksums.ts";
import { ImageFiles } from "../../components/talos-image/image-files.ts";
import { TalosImage } from "../../components/talos-image.ts";
import type { SharedConfig } from "../config/index.ts";
import { clusterStacksIn, type StackFiles } from "../config/load.ts";
import type { PublishedImage } from "../model/facts.ts";
import { types } from "../model/resource-types.ts";
import { StoredResources } from "../model/stored-resources.ts";
import { DeployedStack } from "../operations/guards/deployed-stack.ts";
import { engineCommand } from "../operations/hooks/engine-command.ts";
import { fullStackName } from "../operations/hooks/read-state.ts";
import { isMocked } from "../operations/sdk-patches/mock-monitor.ts";
import { ProxmoxApi } from "../proxmox/api.ts";
import { defaultsOutput, siteDefaults } from "./charts/kept-defaults.ts";
import { keepUnknownImages, neededFiles, problemOfUsers } from "./guards/shared/dependent-clusters.ts";
import { foreignUsersProblem } from "./guards/shared/foreign-users.ts";
import { checkRepeatedEntries, checkSharedPlan } from "./guards/shared-guards.ts";
import { guardStack } from "./guards/stack-guard.ts";
import { mockedHosts } from "./mocked-stack.ts";
import { openStack } from "./open-stack.ts";
import type { Outputs, ProgramOptions } from "./options.ts";
import { registerOutputChanges, registerReleases } from "./output-changes.ts";
import { connectGroups, type ProxmoxGroups } from "./proxmox-groups.ts";
import { isEmpty, scriptsIn } from "./read/deployed.ts";
import { inTurn, runSteps } from "./run-steps.ts";
import { publishBucketSecret, withSecretMarked } from "./shared/bucket-secret.ts";
import { warnOfClusters } from "./shared/cluster-warnings.ts";
import { runningPeers } from "./shared/evpn-routing.ts";
import { clusterFirewall } from "./shared/firewall.ts";
import { hardwareMappings } from "./shared/hardware-mappings.ts";
import { imagesToKeep, otherFactories, type PreviousImages } from "./shared/images.ts";
import { pinnedImages } from "./shared/published-images.ts";
import { evpnZone } from "./shared/sdn.ts";
import { StateSerial } from "./state-serial.ts";

/** The stack's own outputs, without those of features. The backup bucket's secret is tracked by its own resource. */
const plainOutputs = ["releases", "retiredReleases", "images", "sdn", "orreryDefaults"];

/** Registers the resources of the stack `shared`, and returns its outputs. */
export async function runShared(stack: string, files: StackFiles, options: ProgramOptions): Promise<Outputs> {
  if (isMocked()) {
    const { groups, apiContext } = mockedHosts(files.shared);
    return shared(files.shared, { groups, former: [] }, undefined, apiContext);
  }
  const { folder, mode, caller } = options;
  const [destroying, isImport] = [mode.kind === "destroy", mode.kind === "import"];

  // Read the state.
  const begun = await inTurn((feature) => feature.begin?.(stack, files, options));
  const opened = await openStack(stack, files, options);
  const { state, proxmox } = opened;
  const storedOutputs = state.outputsOf(types.stack) ?? {};
  const destroyProblem = async () =>
    (await problemOfUsers(files.clusters, proxmox)) ?? foreignUsersProblem(files.shared, { api: proxmox.api, state });
  const guard = await guardStack(opened, {
    destroyProblem,
    protect: () => false,
    record: () => ({}),
    keptOutputs: () => withSecretMarked(storedOutputs),
    isIndivisible: false,
    isRunning: !isEmpty(state),
    storedKubeconfig: undefined,
    // Nothing to check, because this stack has no node VMs.
    beforeVmDeletion: () => {},
  });
  return guard.around(async () => {
    // Check the stack file against the hosts and the clusters.
    const stacks = clusterStacksIn(folder);
    await checkSharedPlan(files, stacks, proxmox, guard.apiContext, options);
    if (!destroying) await warnOfClusters(files, state);
    for (const feature of runSteps()) feature.sharedChecked?.(begun);

    // Plan which images stay, because clusters still use them.
    const wanted = await keepUnknownImages(files, proxmox, stacks);
    const usedFiles = wanted.retiredImages === "remove" ? await neededFiles(files.clusters, proxmox, stacks) : [];
    const config = usedFiles ? wanted : { ...wanted, retiredImages: "keep" as const };

    // Build the resources.
    const ofFeatures = destroying ? {} : await inTurn((feature) => feature.sharedOutputs?.(state, files));
    const serial = new StateSerial(state, guard.apiContext.deployed);
    // Don't raise the serial (the state's deployment counter) if the state couldn't be compared with its copy in the
    // backup bucket. Otherwise, an outdated state could overtake the current one.
    const isUncompared = caller.isUncompared || begun.isUncompared;
    const keepsSerial = destroying || isImport || isUncompared || engineCommand().verb === "refresh";
    const recordDeployment = (): Promise<void> => (keepsSerial ? serial.keep() : serial.raise());
    const { preflight } = guard.apiContext.deployed;
    if (preflight) preflight.thenRequire(recordDeployment);
    else await recordDeployment();
    const stored = { urns: state.urns, builds: scriptsIn(state) };
    const project = { ...stored, folder, destroying, usedFiles: usedFiles ?? [], isImport };
    const outputs = await shared(config, proxmox, project, guard.apiContext);

    // Apply: the engine now calls the providers. The program records which outputs change, and returns them.
    if (!destroying) {
      registerReleases(config.releases);
      const next = Object.fromEntries(plainOutputs.map((name) => [name, outputs[name]]));
      registerOutputChanges(state, { ...next, ...ofFeatures }, storedOutputs);
    }
    const present = Object.entries(ofFeatures).filter(([, value]) => value !== undefined);
    return { ...outputs, ...Object.fromEntries(present) };
  });
}

/**
 * Creates the resources that all clusters share: boot images of all releases, SDN zone, firewall of the data center,
 * PCI mappings.
 * @param project folder of the project, its state, and files in the drives of VMs. Without this argument, images are
 * not verified
 */
export async function shared(
  config: SharedConfig,
  connected?: ProxmoxGroups,
  project?: Omit<DeployedImages, "installers"> & { folder: string; usedFiles: readonly string[]; isImport?: boolean },
  context: ApiContext = {
    api: new ProxmoxApi(config.proxmox),
    state: StoredResources.none,
    deployed: new DeployedStack(),
  },
): Promise<Outputs> {
  const { groups, former } = connected ?? (await connectGroups(config, context.state));
  const opts = { provider: groups[0]?.provider };

  const previous = await previousImages();
  // An import rebuilds a lost state, so assume that clusters already run the releases in the stack file.
  const running = project?.isImport ? config.releases : (previous.releases as SharedConfig["releases"] | undefined);
  if (!project?.destroying) await checkRepeatedEntries(config, running);
  const peers = project?.isImport ? await runningPeers(config, context.api) : undefined;
  const { current, retired } = imagesToKeep(config, previous, project?.usedFiles);
  const published = Object.values((previous.images ?? {}) as Record<string, PublishedImage>);
  const installers = published.map(({ installer }) => installer);
  const records = project && new ImageRecords(project.folder, { ...project, installers });
  const beforeUpload = project && [uploadGuard(context.api, project.folder)];
  const apiOf = (host: string) => former.find(({ api }) => api.hosts.includes(host))?.api ?? context.api;
  const imageFiles = project && new ImageFiles(context, config, apiOf);
  const { preflight } = context.deployed;
  if (preflight) pulumi.runtime.registerStackTransformation(preflight.hold);
  const images = publishImages(config, { current, retired }, { groups, records, beforeUpload, imageFiles });
  const zone = evpnZone(config, context, opts, peers);
  for (const group of groups.length + former.length > 0 ? groups : [{ hosts: [], suffix: "" }]) {
    clusterFirewall(config, { ...context, api: context.api.of(group.hosts[0]) }, group);
    hardwareMappings(config, group);
  }
  const disabled = { ...config, firewall: { ...config.firewall, enabled: false } };
  for (const { api, suffix } of former) clusterFirewall(disabled, { ...context, api }, { hosts: [], suffix });

  await preflight?.run();

  // The output `images` waits for all images, so that no cluster's stack uses one that doesn't exist yet.
  const pinned = pulumi.all(images).apply(() => pinnedImages(config, published, records));
  const retiredReleases = Object.fromEntries(
    Object.values(retired).map(({ releaseName, release }) => [releaseName, release]),
  );
  const secret = publishBucketSecret(config);
  return {
    releases: config.releases,
    ...defaultsOutput(siteDefaults({ ...previous, releases: running })),
    images: pinned,
    ...(zone ? { sdn: zone } : {}),
    retiredReleases,
    ...secret,
  };
}

/** Creates a `TalosImage` for each release, and returns outputs that resolve when they exist. */
function publishImages(
  config: SharedConfig,
  { current, retired }: ReturnType<typeof imagesToKeep>,
  common: { [Key in "groups" | "records" | "beforeUpload" | "imageFiles"]: TalosImageArgs[Key] },
): pulumi.Output<PublishedImage>[] {
  const publish = (name: string, args: Omit<TalosImageArgs, "use">) =>
    new TalosImage(`talos-${name}`, { ...args, use: "publish" }).ready;
  // For `otherFactories`: a `TalosImage` without hosts only registers its schematic with the Image Factory.
  const noHosts = { ...config.proxmox, hosts: {}, storages: {} };
  return [
    ...Object.entries({ ...current, ...retired }).map(([name, { releaseName, release }]) =>
      publish(name, { ...common, releaseName, release, proxmox: config.proxmox }),
    ),
    ...Object.entries(otherFactories(config, current)).map(([name, image]) =>
      publish(name, { ...image, proxmox: noHosts }),
    ),
  ];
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
