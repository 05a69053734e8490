/**
 * Applies corrected etcd settings in a cluster that has no healthy member. This skips the health check before node
 * changes (the gate), which would wait for a quorum that only this change can bring back. It is safe: a member that
 * does not run cannot be lost, and no pod can move without Kubernetes.
 */

import { isDeepStrictEqual } from "node:util";
import { cli } from "../../config/command-name.ts";
import { observe } from "../../model/observation.ts";
import { foldedDocumentsOf } from "../../talos/config/configuration-diff.ts";
import { pause, tryUntil, type Unmet } from "../../util/wait.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { configurationProblem } from "../configuration/configuration-problem.ts";
import { etcdSettingsOf } from "../configuration/start-settings.ts";
import { notHealthy } from "../health/gate-errors.ts";
import { nodeReasons } from "../health/node-health.ts";
import { waitingFor } from "../health/wait-causes.ts";
import { sameVersions, versionsIn } from "../observed/configured-versions.ts";
import { rebootNode } from "./reboot-node.ts";

/**
 * Pause between two checks of etcd's service. Talos restarts a crashing etcd after five seconds, and shows it as
 * running for a moment.
 */
const exitSeconds = 2;

/**
 * Reboots a control plane with its next configuration, if that changes etcd and the node reports that etcd is down.
 * @returns whether it was rebooted, and the cluster still waits for other members or for its bootstrap
 * @throws Error if it was the last member to repair, and does not become healthy
 */
export async function repairEtcd(node: GateNode, options: OperationOptions, tools: Tools): Promise<boolean> {
  const { cluster, healthTimeoutSeconds, log, progress } = options;
  const { talosctl } = tools;
  const others = controlPlanesOf(cluster.nodes).filter(({ name }) => name !== node.name);
  if (node.role === "worker" || !(await isEtcdDown(node, talosctl, others.length === 0))) return false;
  const [running, next] = [await talosctl.machineConfiguration(node), await options.machineConfiguration(node.name)];
  const [old, wanted] = [running, next].map((text) => etcdSettingsOf(foldedDocumentsOf(text)));
  if (isDeepStrictEqual(old, wanted)) return false;
  const problem =
    cluster.isNew || sameVersions(versionsIn(running), versionsIn(next))
      ? await configurationProblem(node, running, next, cluster, talosctl)
      : "an upgrade needs a running etcd; restore the previous release, and run `up` with only the etcd change";
  if (problem) throw new Error(`${node.name} was not changed: ${problem}`);

  log(`etcd does not run on ${node.name}: \`up\` reboots it with its new settings, without a drain`);
  const waitFor = async (reasons: () => Promise<Unmet[]>) => {
    const missing = await tryUntil(waitingFor(node, talosctl, progress, reasons), healthTimeoutSeconds);
    if (missing.length > 0) throw notHealthy(options, node, { reboot: true, cordoned: false }, missing);
  };
  const [before, hasData] = [await talosctl.machineStatus(node), await talosctl.hasEtcdData(node)];
  await rebootNode(node, tools, { skipsGate: "etcd-is-down", configuration: next, healthTimeoutSeconds, progress });
  if (!hasData) return true;
  await waitFor(async () =>
    (await keepsRunning(node, talosctl))
      ? []
      : [`etcd does not start, see \`${cli("talosctl")} -n ${node.address} logs etcd\``],
  );
  if ((await Promise.all(others.map((other) => isEtcdDown(other, talosctl)))).some(Boolean)) return true;
  await waitFor(async () => {
    await tools.kubeconfig();
    return nodeReasons(node, talosctl, tools.kubernetes, { before, mustReboot: true });
  });
  return false;
}

/**
 * Returns whether etcd is known to be down on a node. False if the node does not answer, because etcd can still run.
 * @param isOnly whether it is the only member. Only then does running but unhealthy count as down, because a member can
 * be unhealthy while it waits for its peers
 */
async function isEtcdDown(node: GateNode, talosctl: Talosctl, isOnly = false): Promise<boolean> {
  const isDown = await observe(async () => {
    if (!isOnly) return !(await keepsRunning(node, talosctl));
    return (await talosctl.etcdService(node)) !== "Running" || !(await talosctl.service(node, "etcd")).isHealthy;
  });
  return isDown.isKnown && isDown.value;
}

async function keepsRunning(node: GateNode, talosctl: Talosctl): Promise<boolean> {
  if ((await talosctl.etcdService(node)) !== "Running") return false;
  await pause(exitSeconds);
  return (await talosctl.etcdService(node)) === "Running";
}
