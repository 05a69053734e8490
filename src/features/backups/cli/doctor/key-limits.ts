/**
 * How an S3 service limits an access key, if it has no policies.
 * Source: backblaze.com/apidocs/b2-create-key (a key has one `namePrefix`).
 */
import type { BucketAccess } from "../../../../operations/snapshots/bucket.ts";

interface KeyLimits {
  service: string;
  /** Whether a key can be limited to one prefix. Otherwise, it opens a whole bucket. */
  hasPrefix: boolean;
}

/** Returns undefined for any other service. Garage has no fixed address, but its example configuration names the region. */
export function keyLimitsOf({ endpoint, region }: Pick<BucketAccess, "endpoint" | "region">): KeyLimits | undefined {
  const { hostname } = new URL(endpoint);
  if (hostname.endsWith(".backblazeb2.com")) return { service: "Backblaze B2", hasPrefix: true };
  if (hostname.endsWith(".r2.cloudflarestorage.com")) return { service: "Cloudflare R2", hasPrefix: false };
  return region === "garage" ? { service: "Garage", hasPrefix: false } : undefined;
}
