/**
 * Reports Talos user volumes that are not mounted. Their node is ready anyway, and a kubelet mount then creates their
 * folder on the system disk, so data can land there unnoticed.
 * Source: github.com/siderolabs/talos, v1.14.1: controllers/runtime/machine_status.go and system/services/kubelet.go.
 */

import { cli } from "../../../config/command-name.ts";
import { messageOf } from "../../../model/message.ts";
import { mapConcurrently } from "../../../model/worker-pool.ts";
import type { RunningCluster } from "../../clients/cluster-description.ts";
import { LiveCluster } from "../../clients/live-cluster.ts";
import type { NodeAddress, Talosctl } from "../../clients/talosctl.ts";
import { readUserVolumes, type UserVolume } from "../storage/volume-mounts.ts";
import { foreignText } from "./foreign-text.ts";
import type { Cause } from "./types.ts";

const nodesAtOnce = 8;
const answerSeconds = 60;

/** Checks the named nodes. Never throws: a node that does not answer gets a cause with the state `unknown`. */
export async function readVolumeCauses(cluster: RunningCluster, names: readonly string[]): Promise<Cause[]> {
  const nodes = cluster.nodes.filter(({ name }) => names.includes(name));
  if (nodes.length === 0) return [];
  try {
    const { talosctl } = await new LiveCluster(cluster, { seconds: answerSeconds }).connect();
    return (await mapConcurrently(nodes, nodesAtOnce, (node) => volumeCausesOf(node, talosctl))).flat();
  } catch (error) {
    return nodes.map((node) => unread(node, error));
  }
}

/**
 * Returns a cause for each user volume of a node that is not ready or not mounted.
 * @param wanted names of the volumes to check, even if Talos doesn't list them yet. @default all that it lists
 */
export async function volumeCausesOf(
  node: NodeAddress,
  talosctl: Talosctl,
  wanted?: readonly string[],
): Promise<Cause[]> {
  try {
    const all = await readUserVolumes(node, talosctl);
    const volumes = wanted?.map((name) => all.find((each) => each.name === name) ?? { name, phase: "waiting" }) ?? all;
    return volumes.filter(({ phase }) => phase !== "ready").map((volume) => causeOf(node, volume));
  } catch (error) {
    return [unread(node, error)];
  }
}

export function describeVolumeCause({ object, reason, next }: Cause): string {
  return `${object}: ${reason}; ${next}`;
}

function causeOf(node: NodeAddress, { name, phase, error }: UserVolume): Cause {
  if (phase === "unmounted")
    return {
      object: `Node ${node.name}`,
      reason: foreignText().line(`its user volume ${name} is not mounted${error ? `: ${error}` : ""}`),
      next: `its disk can still have the files, and new data for /var/mnt/${name} can land on the system disk, so check \`${cli("talosctl")} -n ${node.address} dmesg\`, and follow docs/volumes.md#a-user-volume-is-not-mounted`,
      state: "failed",
      addons: [],
    };
  const hasFailed = phase === "failed" || phase === "missing";
  const command = `${cli("talosctl")} -n ${node.address} get`;
  return {
    object: `Node ${node.name}`,
    reason: foreignText().line(`its user volume ${name} is not ready: ${error || phase}`),
    next: hasFailed
      ? `data for /var/mnt/${name} can land on the system disk, so check the disks with \`${command} discoveredvolumes\`, and follow docs/volumes.md#a-user-volume-has-failed`
      : `if that lasts, see \`${command} volumestatus\``,
    state: hasFailed ? "failed" : "pending",
    addons: [],
  };
}

function unread({ name, address }: NodeAddress, error: unknown): Cause {
  return {
    object: `Node ${name}`,
    reason: `cannot read its user volumes: ${foreignText().line(messageOf(error))}`,
    next: `check the node with \`${cli("talosctl")} -n ${address} get volumestatus\``,
    state: "unknown",
    addons: [],
  };
}
