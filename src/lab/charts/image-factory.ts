/** Simulated Image Factory. Images have a few bytes of content. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { writeAtomically } from "../../util/write-atomically.ts";
import type { World } from "../world/world.ts";

const iso = /^https?:\/\/[^/]+\/image\/([0-9a-f]{64})\/v[^/]+\/[^/]+\.iso$/;
const installer = /^https:\/\/[^/]+\/v2\/[a-z]+-installer(?:-secureboot)?\/([0-9a-f]{64})\/manifests\/v[^/]+$/;

/** Returns the schematic of a boot image or of an installer's manifest; undefined for other URLs. */
export function schematicOfUrl(url: string): string | undefined {
  return (iso.exec(url) ?? installer.exec(url))?.[1];
}

/** Returns whether a URL is the manifest of Talos' imager. */
export function isImager(url: string): boolean {
  return /^https:\/\/ghcr\.io\/v2\/siderolabs\/imager\/manifests\/v[^/]+$/.test(url);
}

/**
 * Returns whether the schematic was registered, without which there is no image. Overlays are not official
 * extensions: the factory registers such a schematic, but builds nothing from it.
 *
 * Source: github.com/siderolabs/image-factory, internal/frontend/http: image.go and registry.go get the schematic first.
 */
export function isRegistered(world: World, schematic: string): boolean {
  const content = world.state.parts.talos?.schematics[schematic];
  return content !== undefined && !content.includes("- siderolabs/sbc-");
}

/** The factory is outside the data center, so it keeps its schematics if a user deletes `world.json` to rehearse a loss. */
export function keepSchematics(world: World, folder: string): { close(): void } {
  const file = join(folder, "image-factory.json");
  const schematics = world.state.parts.talos?.schematics ?? {};
  if (existsSync(file)) Object.assign(schematics, JSON.parse(readFileSync(file, "utf8")));
  return { close: () => writeAtomically(file, JSON.stringify(schematics), 0o600) };
}

/** Returns the content of a URL, which is always the same, with or without TLS. */
export function contentOf(url: string): string {
  return `content of ${url.replace(/^http:/, "https:")}\n`;
}
