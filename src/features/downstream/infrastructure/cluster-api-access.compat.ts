/** Finds downstream clusters that earlier releases have created without the current defaults, and warns about them. */
import type { DownstreamConfig } from "../../../config/index.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { type DeployedAccess, labels } from "./cluster-api-access.ts";
import { firewallTagPrefix } from "./template-firewall.ts";

/**
 * Reads the outputs of a state's resources. Returns undefined if there is no cluster on Proxmox VE.
 * @param stack outputs of the last successful `up`, less those that a recovery has removed
 */
export function deployedAccess(
  objects: readonly Partial<KubernetesObject>[],
  stack: Record<string, unknown> = {},
): DeployedAccess | undefined {
  const found = objects.flatMap(({ kind, metadata }) => {
    const own = metadata?.labels ?? {};
    // With `takesOver`, Pulumi only has the Secret that the credentials of all clusters are copied from.
    const name = own[clusterLabel] === "" ? "downstream-proxmox-token" : `${own[clusterLabel]}-proxmox`;
    return kind === "Secret" && metadata?.name === name ? [own] : [];
  });
  const templates = objects.filter((each) => each.template === true && "vmId" in each);
  const hasNoRules = !templates.some(({ tags }) => String(tags).includes(firewallTagPrefix));
  const filtered = hasNoRules ? {} : ({ isFiltered: true } as const);
  if (found.length > 0) {
    const lacks = (label: string) => found.every((own) => !(label in own));
    return {
      withoutPool: lacks(labels.pool),
      unverified: lacks(labels.verified),
      hasMachineNames: lacks(labels.names),
      sharesPool: lacks(labels.separate),
      isUnfiltered: templates.length > 0 ? hasNoRules : lacks(labels.separate),
      ...filtered,
    };
  }
  // A recovery with an empty etcd has removed the credentials, or the first `up` has not reached them.
  const isLostEarlier = Boolean(stack.downstream && !stack.release && !stack.orreryFixes);
  if (templates.length === 0)
    return isLostEarlier ? { sharesPool: true, isUnfiltered: true, isOnlyInGit: true } : undefined;
  const nodePools = objects.flatMap((each) => ("vmId" in each && !each.template ? [each.poolId || ""] : []));
  const isShared = (pool: unknown) => !pool || nodePools.includes(pool);
  return {
    sharesPool: isLostEarlier || templates.every(({ poolId }) => isShared(poolId)),
    isUnfiltered: hasNoRules,
    ...filtered,
  };
}

/** Reads the files that `render` has written earlier: machine templates, or the composition that contains them. */
export function renderedAccess(texts: readonly string[]): DeployedAccess {
  const templates = texts.filter((text) => text.includes("templateSelector:"));
  const lack = (found: (text: string) => boolean, among: readonly string[] = templates) =>
    templates.length > 0 && !among.some(found);
  const hasRules = (text: string) => RegExp(`${firewallTagPrefix}[0-9a-f]{8}`).test(text);
  return {
    withoutPool: lack((text) => /^\s+pool: /m.test(text)),
    hasMachineNames: lack((text) => text.includes("source: InfrastructureName"), texts),
    sharesPool: lack((text) => text.includes(labels.separate), texts),
    isUnfiltered: lack(hasRules),
    ...(templates.some(hasRules) && { isFiltered: true }),
  };
}

/** @param downstream result of {@link withAccess} */
export function accessWarnings({ proxmox }: DownstreamConfig): string[] {
  if (!proxmox) return [];
  const misnamed =
    'Cluster API removes control plane nodes of downstream clusters from etcd as soon as a cluster has two, also during an upgrade, because they do not have the names of their VMs; before you change these clusters, follow "Rename control planes" in docs/downstream-clusters.md';
  return proxmox.controlPlaneNames === "machine" ? [misnamed] : [];
}
