import type { ClusterFacts, Deployed } from "../../../model/facts.ts";
import { type Finding, refusals } from "../../../model/findings.ts";
import { onlineNodes } from "../../../model/offline.ts";
import { previewInstallation } from "../../../operations/configuration/first-configuration.ts";
import { gateNodesOf } from "../../../operations/nodes/running-cluster.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";

/**
 * Refuses new bare-metal machines on whose disk Talos must not be installed. A machine that does not answer yet is
 * checked later, just before it is configured.
 */
export async function checkInstallDisks(facts: ClusterFacts, deployed: Deployed): Promise<Finding[]> {
  const isRecorded = (node: string): boolean => deployed.nodes.get(node)?.address !== undefined;
  const nodes = onlineNodes(gateNodesOf(facts)).filter(
    ({ name, installDisk }) => installDisk && (!deployed.isBootstrapped || !isRecorded(name)),
  );
  if (nodes.length === 0) return [];
  const cluster = { ...clusterInState(deployed), talos: facts.release.talos };
  const changes = await Promise.all(
    nodes.map((node) => previewInstallation(node, cluster, { isRecorded: isRecorded(node.name) })),
  );
  return refusals(...changes.map((change) => change?.refusal?.error));
}
