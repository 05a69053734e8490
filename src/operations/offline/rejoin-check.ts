/** Checks that a node that returns from `offline` has the cluster's CAs, and is at most one upgrade behind. */

import type { Versions } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { waitUntil } from "../../util/wait.ts";
import { issuerIn } from "../certificates/issuer.ts";
import type { Api } from "../certificates/rotation-record.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { controlPlanesOf, type GateNode, queryControlPlanes } from "../clients/cluster-nodes.ts";
import { LiveCluster, type Tools } from "../clients/live-cluster.ts";
import { ownershipOfNode } from "../guards/state-owner.ts";
import { findMachine } from "../observed/find-machine.ts";
import { readRunning } from "../observed/running-system.ts";
import { isOneUpgrade } from "../upgrade/upgrade-order.ts";

export type ReturnObstacle =
  { kind: "silent" } | { kind: "authority"; api: Api } | { kind: "versions"; running: Versions };

/**
 * Returns why an offline node cannot rejoin its cluster. Two cases pass, because `nodes/rejoin.ts` handles them later:
 * an unconfigured machine, and a control plane node with data from before an etcd restore.
 * @param timeoutSeconds time for the machine to boot
 */
export async function returnObstacle(
  node: GateNode,
  next: Versions,
  cluster: RunningCluster,
  timeoutSeconds: number,
): Promise<ReturnObstacle | undefined> {
  const tools = await new LiveCluster(cluster).connect();
  let found: ReturnObstacle | undefined;
  await waitUntil(async () => {
    found = await inspect(node, next, cluster, tools);
    return found?.kind === "silent" ? [node.name] : [];
  }, timeoutSeconds);
  return found;
}

async function inspect(
  node: GateNode,
  next: Versions,
  { nodes }: RunningCluster,
  { talosctl }: Tools,
): Promise<ReturnObstacle | undefined> {
  const stage = (await findMachine(node, { talosctl }))?.status.stage;
  if (stage === "maintenance" || stage === "installing") return undefined;
  const answer = stage === undefined ? undefined : await observe(() => readRunning(node, talosctl));
  if (!answer?.isKnown) {
    const isForeign = (await ownershipOfNode(node, talosctl)) === "foreign";
    return isForeign ? { kind: "authority", api: "talos" } : { kind: "silent" };
  }
  const running = answer.value;
  const others = controlPlanesOf(nodes).filter(({ name }) => name !== node.name);
  const current = await observe(() => queryControlPlanes(others, (other) => talosctl.machineConfiguration(other)));
  if (current.isKnown && issuerIn(current.value, "kubernetes") !== issuerIn(running.configuration(), "kubernetes")) {
    return { kind: "authority", api: "kubernetes" };
  }
  return isOneUpgrade(running, next, node.role === "worker") ? undefined : { kind: "versions", running };
}
