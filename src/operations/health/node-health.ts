/**
 * Checks whether a node is healthy after a change. Talos' `ready` stays true while a static pod crashes, and Kubernetes
 * shows a node and its pods as before for about a minute after its kubelet has stopped. So this check queries each
 * component directly, ignores any status from before a reboot, and must pass several times in a row.
 */

import { cli, needsRealCluster, orrery } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { observe, optionalDetail } from "../../model/observation.ts";
import { pause, type Unmet } from "../../util/wait.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { alarmReason } from "../clients/etcd-status.ts";
import type { KubernetesNodes, MirrorPod } from "../clients/kubernetes-nodes.ts";
import { unmetBy } from "../clients/progress.ts";
import type { NodeAddress, ServiceStatus, Talosctl } from "../clients/talosctl.ts";
import { waitsForNetwork } from "./health.ts";

/** Seconds between the checks that a healthy node must pass. Talos restarts a crashed kubelet after 5 seconds. */
export const stablePauses: readonly number[] = [5, 5];

const components = {
  "kube-apiserver": "API server",
  "kube-controller-manager": "controller manager",
  "kube-scheduler": "scheduler",
};

/** A node before its change. */
export interface Before {
  bootedAt: string;
  /** Boot ID in Kubernetes. @default unknown */
  bootId?: string;
  /** Containers of its static pods. @default unknown */
  containers?: string[];
}

interface NodeCheck {
  reasons: Unmet[];
  /** Identities of the running processes, by their description. */
  processes?: Record<string, string>;
}

/** The change after which a node is checked. */
interface Since {
  /** @default unknown */
  before?: Before;
  /** Whether it must have rebooted since `before`. @default false */
  mustReboot?: boolean;
}

/** Returns why a node is not healthy; empty if it has been healthy for ten seconds without a restart of any part. */
export async function nodeReasons(
  node: GateNode,
  talosctl: Talosctl,
  kubectl: KubernetesNodes,
  since: Since = {},
): Promise<Unmet[]> {
  const check = () => checkOnce(node, talosctl, kubectl, since);
  const first = await check();
  if (first.reasons.length > 0) return first.reasons;
  for (const seconds of stablePauses) {
    await pause(seconds);
    const { reasons, processes = {} } = await check();
    if (reasons.length > 0) return reasons;
    const restarted = Object.keys(processes).filter((what) => processes[what] !== first.processes?.[what]);
    if (restarted.length > 0) return restarted.map((what) => restartReason(node, what));
  }
  return [];
}

async function checkOnce(
  node: GateNode,
  talosctl: Talosctl,
  kubectl: KubernetesNodes,
  { before, mustReboot }: Since,
): Promise<NodeCheck> {
  const { name } = node;
  const isControlPlane = node.role === "controlplane";
  // All requests run together, and the most basic problem is reported.
  const asked = {
    status: talosctl.machineStatus(node),
    kubelet: talosctl.service(node, "kubelet"),
    nodes: kubectl.nodes(),
    etcd: isControlPlane ? observe(() => talosctl.etcdStatus(node)) : undefined,
    wanted: isControlPlane ? talosctl.staticPods(node) : undefined,
    pods: isControlPlane ? kubectl.mirrorPods() : [],
    serves: isControlPlane && kubectl.ready(node.address),
  };
  await Promise.all(Object.values(asked).map((request) => observe(async () => request)));
  const because = (...reasons: Unmet[]) => ({ reasons });
  try {
    const status = await asked.status;
    const hasRebooted = before !== undefined && status.bootedAt !== before.bootedAt;
    if (mustReboot && before && !hasRebooted) return because(`${name} has not rebooted yet`);
    const member = await asked.etcd;
    // A member that does not answer counts as unhealthy.
    const etcd = member?.isKnown ? member.value : undefined;
    const alarm = alarmReason([etcd]);
    if (alarm) return because(alarm);
    if (etcd?.isLearner) {
      return because({
        text: `${name} is still an etcd learner, and if that lasts, \`${orrery(`status ${hintedStack()}`)}\` names the repair`,
        phase: `${name} is joining etcd`,
      });
    }
    if (status.stage === "booting" && isControlPlane && !etcd?.votes) {
      return because({
        text: `${name} is booting, and its etcd is not healthy, see \`${cli("talosctl")} -n ${node.address} logs etcd\``,
        phase: `${name} is booting`,
      });
    }
    if (status.stage !== "running") return because(`${name} is ${status.stage}`);
    const kubelet = await asked.kubelet;
    if (!kubelet.isHealthy) return because(kubeletReason(node, kubelet));
    if (isControlPlane && !etcd?.votes)
      return because({ text: `etcd on ${name} is not a healthy voting member`, phase: `etcd on ${name} is starting` });
    const stale = hasRebooted ? before : undefined;
    const processes: Record<string, string> = { kubelet: kubelet.pid };
    let waitsForApi = false;
    if (isControlPlane) {
      // If the API server is down, ignore a failed pod list: the only API server cannot list its own pod then.
      const [wanted, serves] = [await asked.wanted, await asked.serves];
      const pods = serves ? await asked.pods : ((await optionalDetail(Promise.resolve(asked.pods))) ?? []);
      for (const [component, what] of Object.entries(components)) {
        const annotations = wanted?.get(component);
        // The controller manager and the scheduler can be disabled.
        if (!annotations && component !== "kube-apiserver") continue;
        const pod = pods.find((each) => each.name === `${component}-${name}`);
        if (!annotations || !pod || !runsWith(pod, annotations, stale)) {
          const text = `the ${what} on ${name} is not ready with its current configuration${causeOf(pod)}`;
          const isStarting = !pod?.problem || pod.problem === "ContainerCreating";
          return because({ text, phase: isStarting ? `the ${what} on ${name} is starting` : undefined });
        }
        processes[what] = pod.container;
        waitsForApi ||= pod.waitsForApi;
      }
      if (!serves)
        return because({
          text: `the API server on ${name} does not report \`/readyz\` at ${node.address}`,
          phase: `the API server on ${name} is starting`,
        });
    }
    const seen = (await asked.nodes).find((each) => each.name === name);
    if (!seen)
      return because({ text: `${name} is not registered in Kubernetes`, phase: `${name} is joining Kubernetes` });
    if (stale?.bootId && seen.bootId === stale.bootId)
      return because(`${name} has not reported to Kubernetes since its reboot`);
    if (waitsForNetwork(seen)) return { reasons: [], processes };
    if (!seen.ready) return because(unreadyReason(name, seen.message));
    if (status.ready) return { reasons: [], processes };
    const unmet = status.unmetConditions.map((condition) => condition.name).join(", ");
    // Talos counts a scheduler that waits for an older API server to go (`waitsForApi`) as an unready static pod. The
    // node is healthy if that is its only unmet condition.
    if (!waitsForApi || unmet !== "staticPods") return because(`${name} waits for ${unmet || "its conditions"}`);
    return { reasons: [], processes };
  } catch (error) {
    return because(unmetBy(error));
  }
}

/**
 * Returns whether a static pod runs with its current configuration. The annotations are counters that restart at every
 * boot, so a container from before the reboot can match them too, and is excluded.
 */
function runsWith(pod: MirrorPod, annotations: Record<string, string>, stale: Before | undefined): boolean {
  const isCurrent = Object.entries(annotations).every(([key, value]) => pod.annotations[key] === value);
  const works = pod.ready || pod.waitsForApi;
  return works && isCurrent && !(pod.container !== "" && stale?.containers?.includes(pod.container));
}

function restartReason({ name, address }: NodeAddress, what: string): string {
  const [component] = Object.entries(components).find(([, description]) => description === what) ?? [];
  const logs = component
    ? needsRealCluster(`${cli("kubectl")} -n kube-system logs --previous ${component}-${name}`)
    : `${cli("talosctl")} -n ${address} logs kubelet`;
  return `the ${what} on ${name} has restarted, see \`${logs}\``;
}

export function kubeletReason({ name, address }: NodeAddress, { state, event }: ServiceStatus): Unmet {
  const isStarting =
    ["Initialized", "Starting", "Preparing", "Waiting", "Running"].includes(state) && !event.startsWith("Error");
  const hint = `see \`${cli("talosctl")} -n ${address} logs kubelet\``;
  return {
    text: `the kubelet on ${name} is not healthy (${state}: ${event}), ${hint}`,
    summary: `the kubelet on ${name} is not healthy, ${hint}`,
    phase: isStarting ? `the kubelet on ${name} is starting` : undefined,
  };
}

/** @param message of the node's condition in Kubernetes */
function unreadyReason(name: string, message: string): Unmet {
  const isStarting = !message || /NetworkPluginNotReady|stopped posting| yet\b/.test(message);
  return {
    text: `${name} is not ready in Kubernetes${message ? `: ${message}` : ""}`,
    phase: isStarting ? `${name} is becoming ready` : undefined,
  };
}

/** Returns the static pods of a control plane that are not ready, with whichever configuration. */
export function staticPodReasons(node: string, pods: MirrorPod[]): string[] {
  return Object.entries(components).flatMap(([component, what]) => {
    const pod = pods.find(({ name }) => name === `${component}-${node}`);
    const isReady = pod?.ready ?? component !== "kube-apiserver";
    return isReady ? [] : [`the ${what} on ${node} is not ready${causeOf(pod)}`];
  });
}

function causeOf(pod: MirrorPod | undefined): string {
  return pod?.problem
    ? ` (${pod.problem}), see \`${needsRealCluster(`${cli("kubectl")} -n kube-system logs ${pod.name}`)}\``
    : "";
}
