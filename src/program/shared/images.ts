import { imageName } from "../../../components/talos-image/image-names.ts";
import { planImage } from "../../../components/talos-image/image-plan.ts";
import type { ClusterConfig } from "../../config/cluster.ts";
import { type Release, releaseSchema, type SharedConfig } from "../../config/shared.ts";
import type { ClusterFacts } from "../../model/facts.ts";

/** A release in `Pulumi.shared.yaml` whose boot image must exist on the hosts. */
type KeptImage = Pick<ClusterFacts, "releaseName" | "release">;

/** Outputs of the previous deployment; undefined before the first one. */
export interface PreviousImages {
  releases: unknown;
  retiredReleases: unknown;
  images?: unknown;
}

/**
 * Returns the images of all releases without duplicates, and those of former releases. The latter are kept until the
 * stack file sets `retiredImages: remove`, and as long as VMs have them in their drives: without the file, a VM cannot
 * start.
 * @param usedFiles IDs of the files that VMs need
 * @returns releases by image name; `retired` are images that no release uses
 */
export function imagesToKeep(
  config: SharedConfig,
  previous: PreviousImages,
  usedFiles: readonly string[] = [],
): { current: Record<string, KeptImage>; retired: Record<string, KeptImage> } {
  const current: Record<string, KeptImage> = {};
  for (const [releaseName, release] of Object.entries(config.releases)) {
    current[nameOf(release, config)] ??= { releaseName, release };
  }
  const retired: Record<string, KeptImage> = {};
  const isUsed = (release: Release) => {
    const { fileName } = planImage(release, config.proxmox);
    return usedFiles.some((file) => file.endsWith(`/${fileName}`));
  };
  for (const former of [previous.retiredReleases, previous.releases]) {
    for (const [releaseName, value] of Object.entries(former ?? {})) {
      const release = releaseSchema.safeParse(value);
      if (!release.success || (config.retiredImages === "remove" && !isUsed(release.data))) continue;
      const name = nameOf(release.data, config);
      if (current[name]) continue;
      // Don't append the image name twice: an image that was retired earlier has it, as in `stable
      // v1.11.5-a1b2c3d4e5f6`.
      const formerName = releaseName.endsWith(name) ? releaseName : `${releaseName} ${name}`;
      retired[name] = { releaseName: formerName, release: release.data };
    }
  }
  return { current, retired };
}

/**
 * Returns whether a cluster can stay on its deployed release, so that its new VMs need that boot image.
 * @param config undefined if a program defines the cluster
 */
export function canKeepRelease(config?: ClusterConfig): boolean {
  return !config || Boolean(config.after || config.rollout.canaries?.length);
}

/**
 * Returns releases that share the boot image of another release, but get their installer from another Image Factory.
 */
export function otherFactories(config: SharedConfig, current: Record<string, KeptImage>): Record<string, KeptImage> {
  const factoryOf = ({ image }: Release) => (image.source === "factory" ? new URL(image.url).host : undefined);
  return Object.fromEntries(
    Object.entries(config.releases).flatMap(([releaseName, release]) => {
      const name = nameOf(release, config);
      const [own, shared] = [release, current[name]?.release ?? release].map(factoryOf);
      return own === undefined || own === shared
        ? []
        : [[`${name}-${own.replaceAll(":", "-")}`, { releaseName, release }]];
    }),
  );
}

function nameOf(release: Release, config: SharedConfig): string {
  return imageName(release, planImage(release, config.proxmox).published.schematic);
}
