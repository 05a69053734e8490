/**
 * Decides how the stack's secrets reach the add-ons of downstream clusters. Of a generated password or key, each cluster
 * only gets a digest with its own name. It needs no further secret key, and is the same when the cluster is recreated.
 */
import type { AddonPlan } from "../../../addons/addon.ts";
import type { Deployed, ExpectedSecret } from "../../../model/facts.ts";
import type { Delivered } from "../../../program/read/delivered.ts";
import { canDerive, hasPlainValue, pushOf } from "../resources/services/secrets.ts";
import type { Site } from "./implied-addons.ts";
import { sourceOf } from "./secret-sources.ts";

/** A Secret of an add-on whose value comes from a secret key of the stack. */
export interface StackSecret {
  cluster: string;
  addon: string;
  secret: ExpectedSecret;
  /** Without the project: `downstreamCloudflareToken`. */
  key: string;
  /** Whether the cluster gets its own value instead of that of the key. */
  isDerived: boolean;
  /** Whether the cluster can have another encryption key, which its data needs. */
  canHaveOtherKey: boolean;
}

export function planStackSecrets(
  addonsByCluster: Readonly<Record<string, readonly AddonPlan[]>>,
  site: Site,
  { delivered, observed }: { delivered?: Delivered; observed?: Deployed },
): StackSecret[] {
  const all = Object.entries(addonsByCluster).flatMap(([cluster, addons]) =>
    addons.flatMap(({ name: addon, secrets }) =>
      secrets.flatMap((secret) => {
        const key = sourceOf(cluster, secret, site).secret?.configKey;
        return key ? { cluster, addon, secret, key } : [];
      }),
    ),
  );
  const objects = all.length > 0 ? (delivered?.() ?? []) : [];
  return all.map((use) => {
    const { cluster, key } = use;
    const byCluster = Map.groupBy(
      all.filter((other) => other.key === key),
      (other) => other.cluster,
    );
    const own = byCluster.get(cluster) ?? [];
    // A cluster that only has the client, such as external-dns, needs the value of the server in another one.
    const random = [...byCluster.values()].every((uses) => uses.some(({ secret }) => canDerive(secret)));
    const isKept =
      site.downstream.clusters[cluster]?.sharedSecrets?.includes(key) ||
      own.some(({ secret }) => hasPlainValue(pushOf(objects, cluster, secret))) ||
      isRecoveredFromEarlier(cluster, observed);
    const format = own.find(({ secret }) => canDerive(secret))?.secret.random;
    const push = use.secret.encrypts && pushOf(objects, cluster, use.secret);
    return {
      ...use,
      secret: { ...use.secret, random: format ?? use.secret.random },
      isDerived: random && !isKept,
      canHaveOtherKey: push !== undefined && !hasPlainValue(push),
    };
  });
}

/** A recovery only has the former outputs. If those have no `orreryFixes`, it restores data that has the plain keys. */
function isRecoveredFromEarlier(cluster: string, deployed?: Deployed): boolean {
  const { downstream, orreryFixes } = (deployed?.isRebuilt && deployed.outputs?.()) || {};
  return !orreryFixes && Boolean((downstream as { clusters?: string[] } | undefined)?.clusters?.includes(cluster));
}
