/** Checks the nodes of a host whose endpoint is silent. Its VMs keep running if only the API has failed. */
import { readFile } from "node:fs/promises";
import { clusterFiles } from "../../../cli/cluster-state/cluster-files.ts";
import { ClusterState } from "../../../cli/cluster-state/cluster-state.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import { orrery } from "../../../config/command-name.ts";
import { observe } from "../../../model/observation.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { type Life, signsOfLife } from "../../../operations/observed/liveness/liveness.ts";
import { livesOnHost } from "../operations/unreachable-host.ts";

/**
 * @param names of the nodes on the hosts
 * @param isUnchecked accepts nodes that cannot be checked, but never one that is alive
 * @throws Error unless all of them are gone
 */
export async function requireLostNodes(
  stack: EngineStack,
  names: readonly string[],
  hosts: readonly string[],
  isUnchecked: boolean,
): Promise<void> {
  const found = await observe(() => readLives(stack, names));
  const lives: Life[] = found.isKnown ? found.value : [{ state: "unknown", reason: found.reason }];
  const alive = signsOfLife(lives.filter(({ state }) => state === "alive"));
  if (alive) {
    throw new Error(
      `${hosts.join(", ")} is not lost, because ${alive}; repair its endpoint, or power it off and run this command again`,
    );
  }
  const unknown = signsOfLife(lives);
  if (!unknown || isUnchecked) return;
  throw new Error(
    `cannot tell whether ${hosts.join(", ")} is lost, because ${unknown}; check the network of this machine, ` +
      `run \`${orrery(`power-on ${stack.name}`)}\` if the cluster is shut down, or make sure that the host is off and add --unchecked`,
  );
}

async function readLives(stack: EngineStack, names: readonly string[]): Promise<Life[]> {
  const files = clusterFiles(stack.engine.folders, stack.name);
  const cluster = {
    ...clusterInState(stack.deployed, stack.name),
    isNew: !stack.deployed.isBootstrapped,
    talosconfig: () => readFile(files.talosconfig, "utf8"),
    storedKubeconfig: () => readFile(files.kubeconfig, "utf8"),
  };
  const lost = [...cluster.nodes, ...(cluster.offline ?? [])].filter(({ name }) => names.includes(name));
  if (lost.length === 0) return [];
  await (await ClusterState.read(stack)).saveCredentials();
  return livesOnHost(lost, cluster);
}
