/** Lists a cluster's PVCs and databases, so that a recovery can name those that it has not restored. */

import type { KubeconfigText } from "../../../../model/kubeconfig.ts";
import { type Observation, observe } from "../../../../model/observation.ts";
import { LiveCluster } from "../../../../operations/clients/live-cluster.ts";
import { readVolumeCopies } from "../../../../operations/observed/storage/volume-copies.ts";
import { type Coverage, readCoverage } from "./coverage.ts";

interface DataPlace extends Pick<Coverage, "kind" | "namespace" | "name" | "hasNoData"> {
  hasBackup: boolean;
  /** Nodes with its copies. */
  nodes: string[];
}

/** A cluster that is down must not delay the end of a command for long. */
const answerSeconds = 20;

export function readDataPlaces(
  kubeconfig: KubeconfigText,
  seconds: number = answerSeconds,
): Promise<Observation<DataPlace[]>> {
  return observe(async () => {
    const { kubectl } = LiveCluster.at(kubeconfig, { seconds });
    const all = await readCoverage(kubectl);
    if (all.length === 0) return [];
    const { holdings } = await readVolumeCopies(kubectl);
    return all
      .filter(({ partOf }) => !partOf)
      .map(({ kind, namespace, name, lastBackup, hasNoData }) => {
        const parts = all.filter((each) => each.namespace === namespace && each.partOf === name);
        const claims = (kind === "volume" ? [{ name }] : parts).map((each) => `${namespace}/${each.name}`);
        const copies = holdings.flatMap((each) =>
          each.volumes.some((label) => claims.includes(label)) ? each.copies : [],
        );
        const hasBackup = lastBackup.isKnown && lastBackup.value !== undefined;
        const nodes = [...new Set(copies.map(({ node }) => node))];
        return { kind, namespace, name, hasBackup, nodes, ...(hasNoData && { hasNoData }) };
      });
  });
}
