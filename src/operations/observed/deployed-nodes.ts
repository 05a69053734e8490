/** Connects to a cluster with the addresses and credentials in its Pulumi state, to identify and check its nodes. */
import { compareVersions } from "../../config/compatibility.ts";
import { requireCredential } from "../../model/credentials.ts";
import type { Deployed, NodePlan, Versions } from "../../model/facts.ts";
import { messageOf } from "../../model/message.ts";
import type { MaybeObserved } from "../../model/observed.ts";
import { splitOffline } from "../../model/offline.ts";
import { waitUntil } from "../../util/wait.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { failedWith, ignoreToolError } from "../clients/errors.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { storedNodes } from "./stored-state.ts";

/** Time for a VM of an interrupted `up` to boot. */
const bootSeconds = 120;

const healthSeconds = 15;

/** Returns the cluster in a state, with its configured nodes. A node of unknown role counts as a control plane. */
export function clusterInState(deployed: MaybeObserved, name = ""): RunningCluster {
  const { release, talosconfig } = deployed;
  const configured = storedNodes(deployed).flatMap(({ name: node, address, role = "controlplane", isOffline }) =>
    address
      ? { name: node, address: deployed.nodes.get(node)?.foundAt ?? address, role, ...(isOffline && { isOffline }) }
      : [],
  );
  return {
    name,
    talos: release?.talos ?? "",
    ...splitOffline(configured),
    talosconfig: async () => requireCredential(talosconfig?.(), "talosconfig"),
  };
}

/**
 * Asks each node's VM for its Talos stage, to find the `foreign` VMs, which don't belong to this cluster. A VM is ours
 * if it is in maintenance mode, as after an interrupted `up`. It is also ours if it accepts the credentials in the
 * state. `up` waits for each VM to prove that. A preview might not have network access to the nodes, so it asks once,
 * and only counts a TLS error as foreign.
 * @param start starts the VMs that are off; undefined in a preview
 * @returns null in a preview without talosctl
 */
export function classifyNodes(talos: string, deployed: Deployed, nodes: NodePlan[], start?: () => Promise<unknown>) {
  const classified = new LiveCluster({ ...clusterInState(deployed), talos }).connect().then(async ({ talosctl }) => {
    await start?.();
    return classify(nodes, talosctl, start === undefined);
  });
  return start ? classified : classified.catch(ignoreToolError);
}

async function classify(nodes: NodePlan[], talosctl: Talosctl, isPreview: boolean) {
  const stages = new Map<string, string>();
  const ask = async ({ name, addresses: [address = ""] }: NodePlan) => {
    const stage = await talosctl.stage({ name, address }).catch((error: unknown) => {
      return isPreview && !failedWith(error, "tls") ? "unreachable" : undefined;
    });
    if (stage !== undefined) stages.set(name, stage);
  };
  const poll = async () => {
    const waiting = nodes.filter(({ name }) => !stages.has(name));
    await Promise.all(waiting.map(ask));
    return waiting.flatMap(({ name }) => (stages.has(name) ? [] : name));
  };
  return { foreign: await waitUntil(poll, isPreview ? 0 : bootSeconds), stages };
}

/**
 * Returns why a cluster is not healthy; undefined if all its nodes are ready.
 * @param atLeast minimum versions, which detect a node that was rolled back by hand
 */
export async function healthProblem(
  name: string,
  deployed: Deployed,
  atLeast: Partial<Versions> = {},
): Promise<string | undefined> {
  try {
    const all = await new LiveCluster(clusterInState(deployed, name), { seconds: healthSeconds }).kubernetes.nodes();
    const nodes = all.filter((node) => !deployed.nodes.get(node.name)?.isOffline);
    const unready = nodes.filter((node) => !node.ready).map((node) => node.name);
    if (unready.length > 0) return `nodes of cluster ${name} are not ready: ${unready.join(", ")}`;
    const older = nodes.flatMap(({ name: node, versions }) =>
      (["talos", "kubernetes"] as const).flatMap((part) =>
        versions && compareVersions(versions[part], atLeast[part] ?? "") < 0 ? `${node} has ${versions[part]}` : [],
      ),
    );
    return older.length === 0 ? undefined : `nodes of cluster ${name} do not run the new release: ${older.join(", ")}`;
  } catch (error) {
    return `cluster ${name} is not available: ${messageOf(error)}`;
  }
}
