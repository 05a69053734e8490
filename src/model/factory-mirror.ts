import type { Release } from "../config/index.ts";

/**
 * Returns the registry mirror with which nodes pull installers from an Image Factory without TLS; empty for any other
 * image source. Talos only uses plain HTTP for mirrors, and prefers a host's own mirror to the mirror for `*`.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/pkg/containers/image/resolver.go (`RegistryEndpoints`).
 */
export function factoryMirror(release: Partial<Pick<Release, "image">>): Record<string, string[]> {
  const url = httpFactoryOf(release);
  return url ? { [url.host]: [url.origin] } : {};
}

/** Returns the URL of a release's Image Factory, if it has no TLS. */
export function httpFactoryOf({ image }: Partial<Pick<Release, "image">> = {}): URL | undefined {
  return image?.source === "factory" && image.url.startsWith("http://") ? new URL(image.url) : undefined;
}
