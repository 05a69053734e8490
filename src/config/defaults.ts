/**
 * The values that a release in `orrery:shared` accepts for `defaults` and `imageTags`. `defaults` selects a set of
 * chart and image versions.
 */

/** The released sets of default chart and image versions, oldest first. Each is named after its Orrery version. */
export const defaultsVersions = ["v1.4", "v1.5", "v1.6", "v1.7", "v1.8", "v2.0", "v2.1"] as const;

/** The unreleased set of versions in the source code, which can change with each commit. Orrery never suggests it. */
export const nextDefaults = "next";

export const allDefaults = [...defaultsVersions, nextDefaults] as const;

export type Defaults = (typeof allDefaults)[number];

/** The defaults of sites that were deployed before releases had the setting `defaults`. */
export const oldestDefaults: Defaults = defaultsVersions[0];

export const newestDefaults: Defaults = defaultsVersions.at(-1) as Defaults;

/** Parses a stored name of defaults. An unknown one comes from a newer Orrery, so the newest set is closest. */
export function storedDefaults(name: unknown): Defaults {
  return allDefaults.find((each) => each === name) ?? newestDefaults;
}

/** Images that Orrery selects itself, instead of a chart. */
export const imageNames = [
  "cloudflared",
  "curl",
  "external-dns",
  "function-auto-ready",
  "function-go-templating",
  "kubectl",
  "minio",
  "minio-client",
  "openbao",
  "postgres-client",
  "powerdns",
  "provider-helm",
  "provider-kubernetes",
  "rclone",
  "seaweedfs",
  "talos-backup",
  "vault-k8s",
  "zitadel",
  "zitadel-kubectl",
] as const;

export type ImageName = (typeof imageNames)[number];
