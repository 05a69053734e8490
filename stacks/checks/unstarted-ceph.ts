import type { Deployed } from "../../facts/facts.ts";
import { liveFacts } from "../../operations/guards/live-facts.ts";
import type { ClusterPlan } from "../plan/plan.ts";

/** Only the `up` that installs Ceph waits for it. Later ones must be able to repair or remove it, so they warn. */
export async function unstartedCephWarnings({ addons, facts }: ClusterPlan, deployed: Deployed): Promise<string[]> {
  const ceph = addons.find(({ name }) => name === "rook-ceph-cluster");
  if (!ceph || !deployed.chartOf?.(ceph.name)) return [];
  const found = await liveFacts(facts.name, deployed, 15).cephShortage(ceph.namespace.name);
  if (found instanceof Error) return [`cannot check whether Ceph runs: ${found.message}`];
  return found.map((reason) => `at the start of this run, Ceph accepts no writes: ${reason}`);
}
