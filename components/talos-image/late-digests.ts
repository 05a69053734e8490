/**
 * Keeps the name of an existing image when its extensions get digests.
 * The name of an image from the imager is derived from the references of its extensions. A digest that is added later
 * would give another name to an image that already runs, which reboots all nodes and replaces all downstream machines.
 */
import type { Release, SharedConfig } from "../../src/config/index.ts";
import { readChecksums, recordChecksum } from "../../src/util/checksums.ts";
import { imageName, withoutDigest } from "./image-names.ts";
import { schematicId, schematicOf } from "./schematic.ts";

/** Prefix of the digests that were added later, in the checksums: `extension://<image name>/<reference>`. */
const prefix = "extension://";

function nameOfImage(release: Release): string {
  return imageName(release, schematicId(schematicOf(release)));
}

/** Returns the references of the extensions that the imager adds to a release; none for an Image Factory. */
export function extensionImages(release: Release): string[] {
  return schematicOf(release).extensionImages;
}

/**
 * Returns the settings without the extension digests that were added after an image was built. The digests take effect
 * once another change, such as a new Talos version, needs a new image anyway.
 * @param folder with the checksums
 * @param exists returns whether an image with this name was published
 */
export function withExistingImages(
  shared: SharedConfig,
  folder: string,
  exists: (name: string) => boolean,
): SharedConfig {
  const checksums = readChecksums(folder);
  const asBuilt = (release: Release): Release => {
    if (exists(nameOfImage(release))) return release;
    for (const late of subsetsOf(extensionImages(release).filter((image) => image !== withoutDigest(image)))) {
      const earlier = withoutDigests(release, late);
      const name = nameOfImage(earlier);
      const recorded = late.map((image) => checksums.get(keyOf(name, image)));
      // A digest that differs from the first recorded one asks for different content, and so needs a new image.
      if (late.some((image, index) => (recorded[index] ?? hashOf(image)) !== hashOf(image))) continue;
      if (exists(name) || recorded.some(Boolean)) return earlier;
    }
    return release;
  };
  const releases = Object.entries(shared.releases).map(([name, release]) => [name, asBuilt(release)]);
  return { ...shared, releases: Object.fromEntries(releases) };
}

/** Records the digests that {@link withExistingImages} has removed, so that a later change of them is detected. */
export function recordLateDigests(written: SharedConfig, built: SharedConfig, folder: string): void {
  for (const [name, release] of Object.entries(written.releases)) {
    const existing = built.releases[name] ?? release;
    for (const image of extensionImages(release).filter((each) => !extensionImages(existing).includes(each))) {
      recordChecksum(folder, keyOf(nameOfImage(existing), image), hashOf(image));
    }
  }
}

function withoutDigests(release: Release, images: string[]): Release {
  const strip = <T extends { image?: string }>(extension: T): T =>
    extension.image && images.includes(extension.image)
      ? { ...extension, image: withoutDigest(extension.image) }
      : extension;
  return {
    ...release,
    extensions: release.extensions.map(strip),
    customExtensions: release.customExtensions.map(strip),
  };
}

/** Returns all subsets but the empty one. A release has few extensions; of more than 12, only single ones and all are tried. */
function subsetsOf(items: string[]): string[][] {
  if (items.length > 12) return [...items.map((item) => [item]), items];
  const subsets: string[][] = [[]];
  for (const item of items) subsets.push(...subsets.map((subset) => subset.concat(item)));
  return subsets.slice(1);
}

const keyOf = (name: string, image: string): string => `${prefix}${name}/${withoutDigest(image)}`;
const hashOf = (image: string): string => image.slice(-64);
