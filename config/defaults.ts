/** The names that `defaults` and `imageTags` of a release accept. */

/** Versions of Orrery that have changed what its add-ons deploy, the oldest first. */
export const defaultsVersions = ["v1.4", "v1.5"] as const;

export type Defaults = (typeof defaultsVersions)[number];

/** Those of every site that was deployed before a release could name them. */
export const oldestDefaults: Defaults = defaultsVersions[0];

export const newestDefaults: Defaults = defaultsVersions.at(-1) as Defaults;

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
