/**
 * The images that Orrery selects itself, instead of a chart. Their tags depend on a cluster's defaults: a numbered set
 * of chart and image versions. Pure functions.
 */
import { type ImageName, oldestDefaults } from "../../config/defaults.ts";
import { type DefaultsFacts, defaultsOf, releasedVersions } from "./defaults.ts";

/** The images with the tags of the unreleased defaults, `next`. The tags of released defaults are in released.json. */
export const images: Readonly<Record<ImageName, string>> = {
  cloudflared: "docker.io/cloudflare/cloudflared:2026.12.2",
  curl: "docker.io/curlimages/curl:8.24.0",
  "external-dns": "registry.k8s.io/external-dns/external-dns:v0.21.0",
  "function-auto-ready": "xpkg.crossplane.io/crossplane-contrib/function-auto-ready:v0.7.6",
  "function-go-templating": "xpkg.crossplane.io/crossplane-contrib/function-go-templating:v0.12.2",
  kubectl: "docker.io/alpine/kubectl:1.35.4",
  minio: "docker.io/pgsty/minio:RELEASE.2026-08-04T00-00-00Z",
  "minio-client": "docker.io/pgsty/mc:RELEASE.2026-09-16T00-00-00Z",
  openbao: "quay.io/openbao/openbao:2.7.4",
  "postgres-client": "docker.io/library/postgres:17.11-alpine3.24",
  powerdns: "docker.io/powerdns/pdns-auth-50:5.0.11",
  "provider-helm": "xpkg.crossplane.io/crossplane-contrib/provider-helm:v1.4.0",
  "provider-kubernetes": "xpkg.crossplane.io/crossplane-contrib/provider-kubernetes:v1.2.1",
  // Based on Alpine, so it has a shell.
  rclone: "docker.io/rclone/rclone:1.71.2",
  seaweedfs: "docker.io/chrislusf/seaweedfs:4.60",
  // A build of the main branch. The last release sends checksums that several S3 services refuse.
  "talos-backup": "ghcr.io/siderolabs/talos-backup:v0.1.0-beta.3-10-gb9fd478",
  "vault-k8s": "docker.io/hashicorp/vault-k8s:1.7.7",
  zitadel: "ghcr.io/zitadel/zitadel:v4.23.2",
  "zitadel-kubectl": "docker.io/alpine/k8s:1.35.6",
};

/** A cluster that was deployed before defaults had numbers keeps its deployed tags. Returns such a tag, if any. */
export function earlierTag(name: ImageName, facts: DefaultsFacts): string | undefined {
  return defaultsOf(facts) === oldestDefaults ? facts.earlierVersions?.images[name] : undefined;
}

/**
 * Returns the image that a cluster gets, with the tag in `imageTags` of its release, or else the tag of its defaults. A
 * tag in `imageTags` can end with a digest.
 */
export function imageParts(name: ImageName, facts: DefaultsFacts): { repository: string; tag: string } {
  const [repository = "", next = ""] = images[name].split(":");
  const released = releasedVersions[defaultsOf(facts)]?.images[name];
  const tag = facts.release.imageTags?.[name] ?? earlierTag(name, facts) ?? released ?? next;
  return { repository, tag };
}

export function withoutDigest(tag: string): string {
  return tag.replace(/@.*/, "");
}

/** Returns the tag for comparisons with other versions. */
export function imageVersion(name: ImageName, facts: DefaultsFacts): string {
  return withoutDigest(imageParts(name, facts).tag);
}

export function imageOf(name: ImageName, facts: DefaultsFacts): string {
  const { repository, tag } = imageParts(name, facts);
  return `${repository}:${tag}`;
}
