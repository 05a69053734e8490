/** Reads the charts that a cluster runs. After a manual upgrade or rollback, they differ from its state. */
import { isDeepStrictEqual } from "node:util";
import { leavesOf } from "../../config/leaves.ts";
import { pathOf } from "../../config/problems.ts";
import type { Deployed } from "../../facts/facts.ts";
import { chartsOf, type InventoryReader } from "../../operations/picture/owner-inventory.ts";

export interface RunningChart {
  version: string;
  /** Whether Helm has finished its installation. Undefined if only an engine requests it: Argo CD keeps no records of Helm. */
  isDeployed?: boolean;
}

/** Returns undefined if the cluster has no such release, or if its version cannot be read. */
export type RunningCharts = (addon: string, namespace: string | undefined) => RunningChart | undefined;

/** @throws Error if a request fails */
export async function runningCharts(read: InventoryReader): Promise<RunningCharts> {
  const { releases, deliverers } = await read({ objects: [], records: "current" });
  const all = [...releases, ...deliverers.flatMap(chartsOf).map((chart) => ({ ...chart, isDeployed: undefined }))];
  return (addon, place) => {
    const found = all.find(({ name, namespace }) => name === addon && namespace === (place ?? namespace));
    // Flux appends the digest of an OCI chart. Other suffixes, as in `1.2.3+up4`, belong to the version.
    const version = found?.version?.replace(/\+[0-9a-f]{12}$/, "");
    return version ? { version, isDeployed: found?.isDeployed } : undefined;
  };
}

/** Returns whether the values or the delivery of a Helm release in the state can change. A reference to a secret can. */
export function isReconfigured(
  { name, values, delivery }: { name: string; values: object; delivery: string },
  { chartOf }: Deployed,
): boolean {
  const stored = chartOf?.(name);
  if (stored?.delivery !== "direct") return false;
  // Pulumi does not store null.
  const flat = (tree: object = {}): Map<string, unknown> =>
    new Map(leavesOf(tree).flatMap(({ path, leaf }) => (leaf == null ? [] : [[pathOf(path), leaf]])));
  return delivery !== "direct" || !isDeepStrictEqual(flat(stored.values), flat(values));
}
