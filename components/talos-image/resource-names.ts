/** Names of the resources that create an image: a schematic in an Image Factory, or a build. */
import type { Release } from "../../config/index.ts";
import { types } from "../../model/resource-types.ts";

const publicFactory = "https://factory.talos.dev";

/** Returns the private Image Factory of a release, with its host as a part of names. */
export function privateFactoryOf({ image }: Release): { origin: string; host: string } | undefined {
  const url = image.source === "factory" ? new URL(image.url) : undefined;
  return url && url.origin !== publicFactory ? { origin: url.origin, host: url.host.replaceAll(":", "-") } : undefined;
}

/** Another factory needs another resource, because the provider only registers a schematic when it is created. */
export function imageResourceOf(release: Release, image: string): { type: string; name: string } {
  if (release.image.source !== "factory") return { type: types.localCommand, name: `${image}-build` };
  const host = privateFactoryOf(release)?.host;
  return { type: types.schematic, name: host ? `${image}-schematic-${host}` : `${image}-schematic` };
}
