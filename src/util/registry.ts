/** Requests to container registries. Source: opencontainers/distribution-spec, spec.md. */
import { z } from "zod";
import { sha256 } from "./checksums.ts";
import { type Answer, bodyOf, download, type Route, request } from "./download.ts";
import { allPages, readJson } from "./pages.ts";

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

export async function getFromRegistry(
  url: string,
  headers: Record<string, string> = {},
  route?: Route,
): Promise<Buffer> {
  return bodyOf(url, await registryClient(headers, route)(url));
}

/** Amazon ECR refuses larger pages. Other registries return fewer tags and a link. */
const pageSize = 1000;

/**
 * Returns all tags of a repository.
 * @param repository such as `https://ghcr.io/v2/siderolabs/kubelet`
 * @throws Unavailable with the URL and the reason
 */
export function listTags(repository: string, route: Route): Promise<string[]> {
  const first = `${repository}/tags/list?n=${pageSize}`;
  let previous: string | undefined;
  return allPages(first, registryClient({}, route), (json) => {
    const items = z.object({ tags: z.array(z.string()).nullable() }).parse(json).tags ?? [];
    // A registry can omit the `Link` header, so a full page is followed with `last`. Distribution 2 ignores `n` and
    // `last`, and repeats its list, so a repeated last tag ends the listing.
    const hasMore = items.length === pageSize && items.at(-1) !== previous;
    previous = items.at(-1);
    return { items, next: hasMore ? `${first}&last=${previous}` : undefined };
  });
}

/**
 * Returns a function for GET requests that fetches an anonymous token when the registry asks for one. Most registries
 * require a token even for public content, and name the server that issues it. The client keeps its token until the
 * registry rejects it. Source: distribution.github.io/distribution/spec/auth/token.
 */
function registryClient(headers: Record<string, string>, route?: Route): (url: string) => Promise<Answer> {
  let sent = headers;
  return async (url) => {
    const first = await request(url, sent, route);
    const challenge = first.headers.get("www-authenticate") ?? "";
    if (first.status !== 401 || !challenge.startsWith("Bearer ")) return first;
    const fields = Object.fromEntries(
      [...challenge.matchAll(/(\w+)="([^"]*)"/g)].map(([, key, value]) => [key, value]),
    );
    const { realm = "", error: _, ...query } = fields as Record<string, string>;
    const answer = await download(`${realm}?${new URLSearchParams(query)}`, {}, route);
    const { token, access_token } = readJson(realm, answer, (json) => z.looseObject({}).parse(json));
    sent = { ...headers, authorization: `Bearer ${token ?? access_token}` };
    return request(url, sent, route);
  };
}
