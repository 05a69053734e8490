/** Downloads the Kubernetes API descriptions, and definitions that no chart contains. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Bag, isBag } from "../../../src/addons/charts/chart-files.ts";
import { download, Unavailable } from "../../../src/util/download.ts";
import { writeAtomically } from "../../../src/util/write-atomically.ts";
import { readManifests } from "./manifests.ts";
import type { OpenApi } from "./openapi.ts";

/**
 * Reads the description of a version from a folder: `kubernetes/1.31.4/swagger.json`.
 * @throws Unavailable if the file does not exist
 */
export function readOpenApi(folder: string, version: string): OpenApi {
  const file = fileOf(folder, version);
  if (!existsSync(file)) throw new Unavailable(`${file} does not exist`);
  const content: unknown = JSON.parse(readFileSync(file, "utf8"));
  if (!isBag(content) || !isBag(content.definitions))
    throw new Unavailable(`${file} does not contain an API description`);
  return content as unknown as OpenApi;
}

/**
 * Downloads the description of a version from the Kubernetes repository, and caches it in a folder.
 * @throws Unavailable with the URL and the reason
 */
export async function fetchOpenApi(cache: string, version: string): Promise<OpenApi> {
  const file = fileOf(cache, version);
  if (!existsSync(file)) {
    const url = `https://raw.githubusercontent.com/kubernetes/kubernetes/v${version}/api/openapi-spec/swagger.json`;
    writeAtomically(file, await download(url));
  }
  return readOpenApi(cache, version);
}

/**
 * Downloads the objects in the manifests at a URL, and caches them in a folder.
 * @throws Unavailable with the URL and the reason
 */
export async function fetchDefinitions(cache: string, url: string): Promise<Bag[]> {
  // The URL contains the version.
  const name = `${createHash("sha256").update(url).digest("hex").slice(0, 16)}.yaml`;
  const file = join(cache, "fetched-definitions", name);
  if (!existsSync(file)) writeAtomically(file, await download(url));
  return readManifests(readFileSync(file, "utf8")).objects;
}

/** Reads the objects in all manifests below the folder `definitions`; empty if it does not exist. */
export function readDefinitions(folder: string): Bag[] {
  const root = join(folder, "definitions");
  if (!existsSync(root)) return [];
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.ya?ml$/.test(entry.name))
    .flatMap((entry) => readManifests(readFileSync(join(entry.parentPath, entry.name), "utf8")).objects);
}

/**
 * Reads the manifests of a release on GitHub from a folder: `cluster-api-v1.12.10/core-components.yaml`.
 * @throws Unavailable if the file does not exist
 */
export function readRelease(folder: string, url: string): Bag[] {
  const file = join(folder, releasePath(url));
  if (!existsSync(file)) throw new Unavailable(`${file} does not exist`);
  return readManifests(readFileSync(file, "utf8")).objects;
}

export function releasePath(url: string): string {
  return url.replace(/^.*\/([^/]+)\/releases\/download\//, "$1-");
}

function fileOf(folder: string, version: string): string {
  return join(folder, "kubernetes", version, "swagger.json");
}
