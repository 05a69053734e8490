/** The names that `defaults` and `imageTags` of a release accept. */

/** The released defaults, the oldest first. Each has the name of the version of Orrery that has proposed it. */
export const defaultsVersions = ["v1.4", "v1.5", "v1.6", "v1.7", "v1.8", "v2.0", "v2.1"] as const;

/** The defaults of the source code, which can change with each commit. Orrery never offers them. */
export const nextDefaults = "next";

export const allDefaults = [...defaultsVersions, nextDefaults] as const;

export type Defaults = (typeof allDefaults)[number];

/** Those of every site that was deployed before a release could name them. */
export const oldestDefaults: Defaults = defaultsVersions[0];

export const newestDefaults: Defaults = defaultsVersions.at(-1) as Defaults;

/** Reads a name that Orrery has stored. A later Orrery can have written it, and the newest defaults come closest to that. */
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
