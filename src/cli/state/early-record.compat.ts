/** Compatibility with the `Cluster` of Orrery 1.0, whose record has no credentials. */
import { types } from "../../model/resource-types.ts";
import { isPartOf } from "../../model/urn.ts";

type Values = Record<string, unknown>;

/** Completes such a record, because a cluster that needs a restore has no successful `up` that would. */
export function completedRecord(
  record: Values,
  stack: Values,
  resources: readonly { urn: string; type: string; outputs?: Values }[],
): Values {
  // The program has returned the outputs of its cluster.
  if ("snapshotPassword" in stack) return stack;
  const talosconfig = resources.find(({ type }) => type === types.talosCluster)?.outputs?.talosconfig;
  const access = resources.find(({ urn }) => isPartOf(urn, types.talosCluster, types.kubeconfig));
  return { ...record, talosconfig: talosconfig ?? null, kubeconfig: access?.outputs?.kubeconfigRaw ?? null };
}
