import { type KubernetesObject, secretPlaceholder } from "../../../../model/facts.ts";
import { bucketKeys, bucketObjects } from "../../resources/services/bucket.ts";
import { copiedSource, generatedSource, pushedInto } from "../../resources/services/secrets.ts";
import type { DownstreamCluster } from "../downstream-cluster.ts";
import type { Site } from "../implied-addons.ts";
import { gatewayAuthority } from "../management.ts";
import type { Sources } from "./sources.ts";

/**
 * Plans a bucket for a downstream cluster in the management cluster's SeaweedFS. Each namespace in `bucket.namespaces`
 * gets the credentials, and the CA of the gateway if that is a private one.
 */
export function planBucket({ name, config }: DownstreamCluster, site: Site, sources: Sources): KubernetesObject[] {
  const { gateway, host = `s3.${site.facts.domain}` } = site.offers.seaweedfs ?? {};
  if (!config.bucket || !gateway) return [];

  const keySource = sources.add(generatedSource(`${name}-s3-key`));
  const authority = gatewayAuthority(site, gateway);
  const authoritySource = authority && sources.add(copiedSource("s3-authority", authority));

  const objects = [...bucketObjects(name, keySource, site.facts)];
  for (const namespace of config.bucket.namespaces) {
    objects.push(...pushedInto(name, { name: "s3", namespace, keys: bucketKeys(name, host) }, keySource));
    if (authoritySource) {
      const secret = { name: "s3-authority", namespace, keys: { "ca.crt": secretPlaceholder } };
      objects.push(...pushedInto(name, secret, authoritySource));
    }
  }
  return objects;
}
