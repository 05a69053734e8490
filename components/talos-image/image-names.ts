/**
 * Builds the file names, references and URLs of Talos images. All contain the Talos version and the schematic ID, a
 * hash of the image's extensions and kernel arguments.
 */
import type { Release } from "../../src/config/index.ts";

/** Length of a shortened schematic ID. 48 bits are enough to distinguish the images of a project. */
const shortIdLength = 12;

/** Returns the unique name of an image: `v1.11.5-a1b2c3d4e5f6`. Non-default images also contain `arm64`, `metal` or `secureboot`. */
export function imageName(release: Release, schematic: string): string {
  const unusual = [release.platform, release.architecture].filter((part) => part !== "nocloud" && part !== "amd64");
  return [release.talos, schematic.slice(0, shortIdLength), ...unusual].join("-") + variantOf(release);
}

/**
 * Returns the file name of a boot image.
 * A new version or schematic has a new name, so that files of running VMs are never overwritten.
 */
export function imageFileName(release: Release, schematic: string): string {
  return `talos-${release.talos}-${schematic}-${release.platform}-${release.architecture}${variantOf(release)}.iso`;
}

/**
 * Returns the value of `machine.install.image`.
 * @param platform of the machine. @default the platform of the release
 */
export function installerReference(release: Release, schematic: string, platform: string = release.platform): string {
  if (release.image.source === "factory") {
    return `${new URL(release.image.url).host}/${platform}-installer${variantOf(release)}/${schematic}:${release.talos}`;
  }
  const suffix = platform === release.platform ? "" : `-${platform}`;
  return `${release.image.repository}/installer:${release.talos}-${schematic.slice(0, shortIdLength)}${suffix}`;
}

/**
 * Returns the Image Factory's suffix for Secure Boot images.
 * Source: github.com/siderolabs/image-factory, internal/profile/profile.go (`ParseFromPath`).
 */
function variantOf({ image }: Release): string {
  return image.source === "factory" && image.secureBoot ? "-secureboot" : "";
}

export function imagerImage(version: string): string {
  return `ghcr.io/siderolabs/imager:${version}`;
}

export function publishedInstaller(installer: string, published: readonly string[]): string | undefined {
  return published.find((reference) => withoutDigest(reference) === installer);
}

export function withoutDigest(installer: string): string {
  return installer.replace(/@sha256:[0-9a-f]{64}$/, "");
}

export function isoUrl(factory: string, release: Release, schematic: string): string {
  const base = factory.replace(/\/+$/, "");
  return `${base}/image/${schematic}/${release.talos}/${release.platform}-${release.architecture}${variantOf(release)}.iso`;
}
