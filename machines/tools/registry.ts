/** Requests to container registries. Source: opencontainers/distribution-spec, spec.md. */
import { sha256 } from "./checksums.ts";
import { download, type Route, request, Unavailable } from "./download.ts";

export const manifestType = "application/vnd.oci.image.manifest.v1+json";
const imageTypes = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  manifestType,
  "application/vnd.docker.distribution.manifest.v2+json",
];

/**
 * Returns the digest of an image without `sha256:`. It is the hash of the manifest, which lists the images of all
 * architectures.
 * @param reference with host and tag, such as `registry.example.net/talos/installer:v1.12.0`
 * @throws Unavailable with the URL and the reason
 */
export async function digestOf(reference: string, route: Route, scheme = "https"): Promise<string> {
  const url = reference.replace(/^([^/]+)\/(.+):([^:/]+)$/, `${scheme}://$1/v2/$2/manifests/$3`);
  return sha256(await getManifest(url, route));
}

/** Returns the manifest or the index of an image. */
export function getManifest(url: string, route?: Route): Promise<Buffer> {
  return getFromRegistry(url, { accept: imageTypes.join(", ") }, route);
}

/** Most registries require a token even for public content, and name the server that issues it. */
export async function getFromRegistry(
  url: string,
  headers: Record<string, string> = {},
  route?: Route,
): Promise<Buffer> {
  const first = await request(url, headers, route);
  const challenge = first.headers.get("www-authenticate") ?? "";
  if (first.status === 200) return first.body;
  if (first.status !== 401 || !challenge.startsWith("Bearer ")) {
    throw new Unavailable(`${url}: HTTP status ${first.status}`);
  }
  const fields = Object.fromEntries([...challenge.matchAll(/(\w+)="([^"]*)"/g)].map(([, key, value]) => [key, value]));
  const { realm = "", ...query } = fields as Record<string, string>;
  const answer = await download(`${realm}?${new URLSearchParams(query)}`, {}, route);
  const { token } = JSON.parse(answer.toString("utf8")) as { token?: string };
  return download(url, { ...headers, authorization: `Bearer ${token}` }, route);
}
