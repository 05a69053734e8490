/** Reboots nodes of a downstream cluster. Cluster API is paused meanwhile, because its health check would replace them. */

import { UsageError } from "../../../cli/command-line/arguments.ts";
import { notDeployed, withCluster } from "../../../cli/context/with-cluster.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { type DownstreamName, fullName } from "../../../cli/project/downstream-names.ts";
import { requireCredential } from "../../../model/credentials.ts";
import { requireKnown } from "../../hosts/cli/hosted-clusters.ts";
import type { NodeChoice, RebootSteps } from "../../hosts/cli/hosting.ts";
import { Reboot } from "../../hosts/operations/reboot.ts";
import { whilePaused } from "../operations/pause.ts";

export async function rebootDownstream(
  name: DownstreamName,
  request: NodeChoice,
  terminal: Terminal,
  steps: RebootSteps,
): Promise<void> {
  if (request.host !== undefined || request.powerCycle) {
    throw new UsageError(
      `--host and --power-cycle do not apply to the downstream cluster ${name.cluster}; only name its nodes`,
    );
  }
  const isDone = await withCluster(fullName(name), { ...request, action: "reboot" }, terminal, async (found) => {
    const { cluster, config, downstream, log } = found;
    if (!downstream) return false;
    const known = cluster.nodes.map((node) => node.name);
    for (const node of request.nodes) requireKnown(`node of cluster ${cluster.name}`, node, known);
    const endpoint = /^\s*server: (\S+)/m.exec(requireCredential(await found.kubeconfig(), "kubeconfig"))?.[1] ?? "";
    const options = { ...config.rollout, cluster, endpoint, log, progress: (message: string) => log(`  ${message}`) };
    const reboot = () => Reboot.onRequest(options, request.nodes, steps);
    await whilePaused(downstream.management.kubectl, cluster.name, "reboot", reboot, log);
    return true;
  });
  if (!isDone) notDeployed(name.cluster);
}
