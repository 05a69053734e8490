/** Keeps the bucket's access key out of a tenant's namespace, unless the stack file accepts that. */
import type { KubernetesObject } from "../../../../model/facts.ts";
import { readObject } from "../../../../operations/clients/kubectl.ts";
import type { BackupItem, DataContext } from "./types.ts";

/** Returns whether a namespace belongs to a tenant of Capsule. */
export function belongsToTenant({ metadata }: KubernetesObject): boolean {
  return Boolean(metadata.labels?.["capsule.clastix.io/tenant"]);
}

/** Orrery saves Secrets itself, so they need no key in their namespace. */
export function needsKey({ kind }: BackupItem): boolean {
  return kind !== "secret";
}

/** Returns the name in `acceptRisks`. @param downstream name of the cluster. @default the cluster of the stack */
export function tenantKeyRisk(namespace: string, downstream?: string): string {
  return `backup-key-in-${downstream === undefined ? "" : `${downstream}/`}${namespace}`;
}

export interface TenantKeyRules {
  /** @default no risk is accepted */
  acceptRisks?: Readonly<Record<string, boolean>>;
  /** True in a recovery or a replacement, which never waits for a decision. @default false */
  isRepair?: boolean;
  /** @default the cluster of the stack has the items */
  downstream?: { name: string };
}

/**
 * The guard of the plan cannot see a namespace that appears during the run, so `up` checks again before it writes the key.
 * @throws Error with both answers
 */
export async function requireKeyAllowed(
  item: BackupItem,
  { kubectl, progress, warn = progress }: Pick<DataContext, "kubectl" | "progress" | "warn">,
  { acceptRisks, isRepair, downstream }: TenantKeyRules,
): Promise<void> {
  const risk = tenantKeyRisk(item.namespace, downstream?.name);
  if (!needsKey(item) || acceptRisks?.[risk]) return;
  const namespace = await readObject<KubernetesObject>(kubectl, "namespace", item.namespace);
  if (!namespace || !belongsToTenant(namespace)) return;
  const problem =
    `backups give the tenant that owns the namespace ${item.namespace} an access key that reads and deletes all backups of the cluster; ` +
    `remove the entries for ${item.namespace} from backup.volumes and backup.databases, or set acceptRisks.${risk} to true`;
  if (!isRepair) throw new Error(problem);
  warn(problem);
}
