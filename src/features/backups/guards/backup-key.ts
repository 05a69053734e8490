/**
 * Asks before applications' namespaces get an access key that opens other backups than theirs. Barman and VolSync read
 * it from a Secret next to the data, and Barman encrypts nothing. Pure functions.
 */
import { backupAddon } from "../../../addons/backup-store.ts";
import { orrery } from "../../../config/command-name.ts";
import type { ClusterConfig, StackFiles } from "../../../config/index.ts";
import type { Decision } from "../../../model/decisions.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { unlessAccepted } from "../../../program/plan/guards/accepted-risks.ts";
import { needsKey, tenantKeyRisk } from "../operations/data/tenant-key.ts";
import { bucketOf, usesSiteBucket, withBackupAddons } from "../plan/settings.ts";

/** Only the user can create an access key, so a new cluster must choose too. */
export function productionKeyDecisions(plan: ClusterPlan, clusters: StackFiles["clusters"]): Decision[] {
  const { config, shared, facts } = plan;
  const [own, namespaces] = [bucketOf(config), namespacesWithKey(plan)];
  if (!own || namespaces.length === 0) return [];
  const stack = Object.entries(clusters).find(([key, { name = key }]) => name === facts.name)?.[0] ?? facts.name;
  // The site's key opens its whole bucket, including the folders of clusters that have their own keys.
  const wholeBucket = usesSiteBucket(config, shared) ? shared.backup?.bucket : undefined;
  const exposed = Object.entries(clusters).flatMap(([name, other]) => {
    const theirs = name !== stack && isProduction(other) && bucketOf(withBackupAddons(other, shared));
    if (!theirs || theirs.endpoint !== own.endpoint) return [];
    return theirs.accessKeyId === own.accessKeyId || theirs.bucket === wholeBucket ? name : [];
  });
  if (exposed.length === 0) return [];
  const risk = `anyone who can read Secrets in ${namespaces.join(", ")} gets the access key ${own.accessKeyId}, which reads and deletes the backups of ${exposed.join(", ")}`;
  return unlessAccepted(config, "backup-key-opens-production", risk, {
    set: { [`addons.${backupAddon}.settings.accessKeyId`]: `${own.accessKeyId}-${facts.name}` },
    note: `use the ID of a new access key with the policy of \`${orrery(`backup ${stack} --policy`)}\`: docs/backups.md#an-access-key-for-one-cluster`,
  });
}

/**
 * A key for one cluster is not a fix, because it still opens the backups of the cluster's other namespaces.
 * @param tenants the namespaces that belong to tenants of Capsule
 * @param child the downstream cluster that has them. @default the cluster of the stack
 */
export function tenantKeyDecisions(
  plan: ClusterPlan,
  tenants: readonly string[],
  child?: Pick<ClusterPlan, "backups"> & { name: string },
): Decision[] {
  const path = child ? `downstream.clusters.${child.name}.backup` : "backup";
  return namespacesWithKey(child ?? plan)
    .filter((namespace) => tenants.includes(namespace))
    .flatMap((namespace) =>
      unlessAccepted(
        plan.config,
        tenantKeyRisk(namespace, child?.name),
        `the tenant that owns the namespace ${namespace} gets an access key that reads and deletes all backups of ${child?.name ?? plan.facts.name}`,
        `remove the entries for ${namespace} from ${path}.volumes and ${path}.databases, which ends their backups; if they were deployed, replace the key`,
      ),
    );
}

export function namespacesWithKey({ backups }: Pick<ClusterPlan, "backups">): string[] {
  return [...new Set(backups?.items.filter(needsKey).map(({ namespace }) => namespace))];
}

/** A cluster without a purpose can be production. */
function isProduction({ purpose, protect, after }: ClusterConfig): boolean {
  return purpose === "" || /^prod(uction)?\b/i.test(purpose) || Boolean(protect) || after !== undefined;
}
