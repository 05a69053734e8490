/** Checks of a cluster before a rotation starts or continues. They change nothing. */

import { cli } from "../../../config/command-name.ts";
import { observe } from "../../../model/observation.ts";
import { issuerIn } from "../../../operations/certificates/issuer.ts";
import { type Api, apiNames } from "../../../operations/certificates/rotation-record.ts";
import type { AnyNode, RunningCluster } from "../../../operations/clients/cluster-description.ts";
import { controlPlanesOf, type GateNode } from "../../../operations/clients/cluster-nodes.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import type { OperationOptions } from "../../../operations/clients/operation.ts";
import type { NodeAddress } from "../../../operations/clients/talosctl.ts";
import { nodeReasons } from "../../../operations/health/node-health.ts";
import { lifeOf, signsOfLife } from "../../../operations/observed/liveness/liveness.ts";
import { tryUntil, waitUntil } from "../../../util/wait.ts";
import { roleIn } from "./authority-changes.ts";

/** Time in which a node must pass its checks once. Requests can time out on a busy workstation. */
const healthySeconds = 60;

/**
 * Returns the nodes with their roles.
 * @param issuers authorities that a node can have, by API
 * @throws Error if a node does not answer in time, because it would keep the old authority, or if it has another one
 */
export async function readNodes(
  cluster: Omit<RunningCluster, "nodes">,
  nodes: NodeAddress[],
  issuers: Partial<Record<Api, string[]>>,
  timeoutSeconds: number,
): Promise<GateNode[]> {
  const texts = new Map<string, string>();
  const { talosctl } = await new LiveCluster({ ...cluster, nodes: [] }).connect();
  const read = async (node: NodeAddress) =>
    void texts.set(node.name, await talosctl.machineConfiguration(node, { timeoutSeconds: 20 }));
  const reasons = await Promise.all(nodes.map((node) => tryUntil(() => read(node), timeoutSeconds)));
  const lost = nodes.filter(({ name }) => !texts.has(name)).map(({ name }) => name);
  if (lost.length > 0) {
    throw new Error(
      `not all nodes are available: ${reasons.flat().join("; ")}; start them, ` +
        `or leave out lost ones with ${lost.map((name) => `--without ${name}`).join(" ")}`,
    );
  }
  return nodes.map((node) => {
    const text = texts.get(node.name) ?? "";
    for (const [api, known] of Object.entries(issuers) as [Api, string[]][]) {
      if (known.includes(issuerIn(text, api) ?? "")) continue;
      throw new Error(`${node.name} has another ${apiNames[api]} certificate authority than the state of the stack`);
    }
    return { ...node, role: roleIn(text) };
  });
}

/**
 * Checks the nodes that a rotation leaves out. They keep the old authority, so that no command can reach them again.
 * @throws Error if one of them still runs, or if the others cannot replace them
 */
export async function requireLost(cluster: RunningCluster, leftOut: AnyNode[]): Promise<void> {
  if (leftOut.length === 0) return;
  const [staying, lost] = [cluster.nodes, leftOut].map((nodes) => controlPlanesOf(nodes).length) as [number, number];
  if (staying <= lost) {
    throw new Error(
      `--without leaves ${staying} of ${staying + lost} control plane nodes, and etcd needs a majority to replace the others; ` +
        "start them, or restore the cluster first (docs/recovery.md)",
    );
  }
  const lives = await lifeOf(leftOut, cluster, await new LiveCluster(cluster).connect());
  // A stopped rotation can have made Kubernetes unavailable, and only its end repairs that. The node keeps its data.
  const signs = signsOfLife(lives.filter(({ state }) => state === "alive"));
  if (!signs) return;
  if (leftOut.some(({ isOffline }) => isOffline)) {
    throw new Error(
      `a rotation locks out offline nodes, but ${signs}; power it off, or remove its \`offline\` and run \`up\``,
    );
  }
  throw new Error(`--without is only for lost nodes, but ${signs}; include such a node, or power it off`);
}

/**
 * Checks that a CA rotation can begin.
 * @param known nodes in the state, including those that are left out
 * @param needsHealth whether kubelets and API servers will restart. The Talos API does not depend on Kubernetes.
 * @throws Error if the cluster has other nodes, or cannot tolerate the rotation
 */
export async function requireStartable(
  { cluster, requireReady, log }: Pick<OperationOptions, "cluster" | "requireReady" | "log">,
  known: string[],
  needsHealth: boolean,
): Promise<void> {
  const { talosctl, kubernetes } = await new LiveCluster(cluster).connect();
  const listed = await observe(() => kubernetes.nodes());
  if (!listed.isKnown) {
    if (needsHealth) throw new Error(`Kubernetes is not available: ${listed.reason}`);
    return log(`warning: cannot check for nodes outside the stack, which would be locked out: ${listed.reason}`);
  }
  const seen = listed.value;
  const unknown = seen.map(({ name }) => name).filter((name) => !known.includes(name));
  if (unknown.length > 0) {
    throw new Error(
      `Kubernetes has nodes that the stack does not have, and that would be locked out (${unknown.join(", ")}); ` +
        `add them to the stack, or delete them with \`${cli("kubectl")} delete node\``,
    );
  }
  if (!needsHealth) return;
  const busy = seen.find(
    ({ cordonedByRun, pending, beforeOffline }) => cordonedByRun || (pending?.system && !beforeOffline),
  );
  if (busy) throw new Error(`another run is changing ${busy.name}; wait for it, or repeat it if it was interrupted`);
  const checked = requireReady ? cluster.nodes : controlPlanesOf(cluster.nodes);
  const reasons = await Promise.all(
    checked.map((node) => waitUntil(() => nodeReasons(node, talosctl, kubernetes), healthySeconds)),
  );
  if (reasons.flat().length > 0) throw new Error(`not all nodes are healthy: ${reasons.flat().join("; ")}`);
}
