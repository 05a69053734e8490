/** The boot images and installers that the stack `shared` publishes for the clusters. */
import type { ImageRecords } from "../../../components/talos-image/image-checksums.ts";
import { withoutDigest } from "../../../components/talos-image/image-names.ts";
import { planImage } from "../../../components/talos-image/image-plan.ts";
import type { SharedConfig } from "../../config/index.ts";
import { httpFactoryOf } from "../../model/factory-mirror.ts";
import type { PublishedImage } from "../../model/facts.ts";

/**
 * Returns the image of each release. Its name is derived from its content, so it is known before the image exists.
 * @param published the images that are already published, whose installer digests are kept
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

/** Returns the image of each release, with its installer pinned to a digest. Without `records`, nothing is pinned. */
export async function pinnedImages(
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
