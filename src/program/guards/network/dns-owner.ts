/**
 * Refuses to give a running external-dns, as in an imported cluster, another TXT owner ID, because it would no longer
 * update its DNS records. That can happen without an edit of the add-on, because the default owner ID includes
 * `siteId`.
 */
import type { AddonPlan } from "../../../addons/addon.ts";
import { defaultOwner } from "../../../addons/external-dns.ts";
import { leavesOf } from "../../../config/leaf-values.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed, KubernetesObject } from "../../../model/facts.ts";
import type { Hazard } from "../../../model/hazard.ts";
import { known, type Observation } from "../../../model/observation.ts";
import type { LiveFacts } from "../../../operations/guards/live-facts.ts";
import type { ClusterPlan } from "../../plan/cluster-plan.ts";

export async function dnsOwnerHazards(
  { config, facts, addons }: ClusterPlan,
  deployed: Deployed,
  live: LiveFacts,
): Promise<Observation<Hazard[]>> {
  const owner = defaultOwner(facts);
  const unconfirmed = addons.filter(
    ({ name, values }) =>
      values.txtOwnerId === owner &&
      !valueAt(config, ["addons", name, "settings", "ownerId"]) &&
      deployed.chartOf?.(name)?.values?.txtOwnerId !== owner,
  );
  if (!facts.siteId || unconfirmed.length === 0) return known([]);
  const workloads = await live.workloads();
  // Only warn. If Git delivers the add-on, every run gets here, including the runs that repair the cluster.
  if (!workloads.isKnown) {
    const message = `cannot check whether external-dns keeps the owner of its records: ${workloads.reason}`;
    return known([{ problem: { path: "", message }, isNew: false }]);
  }
  return known(
    unconfirmed.flatMap((addon) => {
      const running = runningOwner(addon, workloads.value);
      if (running === undefined || running === owner) return [];
      const problem = {
        path: `addons.${addon.name}.settings.ownerId`,
        message: `would change from ${running} to ${owner}, so external-dns would no longer update its records`,
        hint: `set it to ${running}, or to ${owner} to confirm the change`,
      };
      return { problem, isNew: true };
    }),
  );
}

/**
 * Returns the `--txt-owner-id` of the running external-dns.
 * Source: github.com/kubernetes-sigs/external-dns, external-dns-helm-chart-1.21.1: templates/deployment.yaml.
 */
function runningOwner({ namespace, values }: AddonPlan, workloads: readonly KubernetesObject[]): string | undefined {
  const own = workloads.find(
    ({ metadata }) => metadata.namespace === namespace.name && metadata.name === values.fullnameOverride,
  );
  return leavesOf(own?.spec).flatMap(({ leaf }) => /^--txt-owner-id=(.+)/.exec(String(leaf))?.[1] ?? [])[0];
}
