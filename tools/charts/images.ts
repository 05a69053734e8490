/** Finds container images in objects, and their addresses in registries. */
import { isBag } from "../../src/addons/charts/chart-files.ts";

const path = String.raw`[a-z0-9][\w./-]*`;
const version = String.raw`(?::\w[\w.-]*(?:@sha256:[0-9a-f]{64})?|@sha256:[0-9a-f]{64})`;
const reference = new RegExp(`^(?:[\\w.-]+:\\d+/)?${path}${version}$`);

/** Operators also name images in flags, variables and configuration files, where only the registry identifies them. */
const inText = new RegExp(
  String.raw`(?<![\w./-])(?:(?:docker|ghcr|quay|gcr|registry\.k8s|xpkg\.\w+)\.io)/${path}${version}(?![\w.:/$@{-])`,
  "g",
);

/** Returns the images with a tag or a digest in any structure, except those in documentation and example domains. */
export function imagesIn(value: unknown, key = ""): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => imagesIn(item));
  if (isBag(value)) {
    if (value.kind === "CustomResourceDefinition") return [];
    return Object.entries(value).flatMap(([name, item]) => imagesIn(item, name));
  }
  if (typeof value !== "string") return [];
  if (key !== "image" || !reference.test(value)) return value.match(inText) ?? [];
  return /^[^/]*\bexample\.(com|net|org)\b/.test(value) ? [] : [value];
}

/** Returns the URL of an image's manifest. Like a container runtime, it prefers the digest and defaults to Docker Hub. */
export function manifestUrl(image: string): string {
  const [, name = "", tag, digest] = /^(.+?)(?::([^:/@]+))?(?:@(.+))?$/.exec(image) ?? [];
  const [first = "", ...rest] = name.split("/");
  const [host, parts] = rest.length > 0 && /[.:]/.test(first) ? [first, rest] : ["docker.io", [first, ...rest]];
  if (host !== "docker.io") return `https://${host}/v2/${parts.join("/")}/manifests/${digest ?? tag}`;
  const repository = parts.length === 1 ? `library/${parts[0]}` : parts.join("/");
  return `https://registry-1.docker.io/v2/${repository}/manifests/${digest ?? tag}`;
}
