/** Bootstraps the cluster's etcd once, and waits until Kubernetes is available and all control planes vote. */

import { cli, needsRealCluster } from "../../config/command-name.ts";
import { HintedError } from "../../model/message.ts";
import { describeUnmet, tryUntil, waitUntil } from "../../util/wait.ts";
import { etcdState } from "../clients/bootstrap-state.ts";
import { queryControlPlanes } from "../clients/cluster-nodes.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { type Progress, reporting } from "../clients/progress.ts";
import type { EtcdMember, NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { firstLearnerHint, isMemberOn, learnerHint, strayLearnerHint } from "../etcd/learners.ts";
import { ofNodes, waitingFor, withCauses } from "../health/wait-causes.ts";
import type { BootstrapRequest } from "./bootstrap-request.ts";

/**
 * Bootstraps the first control plane, but only if all control planes report that they have no etcd cluster.
 * @param joining true for an existing cluster: control planes without etcd are about to join, and nothing is
 * bootstrapped
 * @param progress receives what it is waiting for. @default not reported
 * @throws Error if a control plane is not available, because it can have data, and a second bootstrap would create a
 * second cluster; or if talosctl or kubectl is not installed
 */
export async function bootstrap(
  request: BootstrapRequest,
  talosconfig: string,
  joining = false,
  progress?: Progress,
): Promise<"bootstrapped" | "exists"> {
  // Without `nodes`, talosctl does not ask a machine for its name before the bootstrap.
  const cluster = { name: request.cluster, talos: request.talos, nodes: [], talosconfig: async () => talosconfig };
  const { talosctl } = await new LiveCluster(cluster).connect();
  const result = await ensureEtcd(request, talosctl, joining, progress);
  progress?.("waiting for Kubernetes");
  await waitForKubernetes(request, talosctl, progress);
  // Only a new cluster waits for all voters. Nodes that join a running cluster can get their configuration later.
  if (!joining) await waitForVoters(request, talosctl, progress, (node) => firstLearnerHint(node, talosctl));
  return result;
}

async function ensureEtcd(
  request: BootstrapRequest,
  talosctl: Talosctl,
  joining: boolean,
  progress?: Progress,
): Promise<"bootstrapped" | "exists"> {
  const first = request.controlPlanes[0];
  if (!first) throw new Error(`cluster ${request.cluster} has no control plane`);
  const { exists, missing } = await lookForCluster(request, talosctl, joining);
  if (exists) return "exists";
  if (joining) {
    throw new Error(
      `cluster ${request.cluster} was bootstrapped before, but none of its control plane nodes is a member of its etcd cluster:\n` +
        `${missing.map((line) => `  ${line}`).join("\n")}\n` +
        "start the control plane nodes that existed before, then run `up` again; if they are lost, " +
        "revert your changes, and restore the cluster (docs/recovery.md#all-control-planes-are-lost)",
    );
  }
  if (missing.length > 0) throw new Error(notAvailable(request.cluster, missing));
  return bootstrapFirst(first, request, talosctl, progress);
}

/** @param missing what each control plane lacks */
export function notAvailable(cluster: string, missing: string[]): string {
  return (
    `cluster ${cluster} was not bootstrapped, because not all control plane nodes are available:\n` +
    `${missing.map((line) => `  ${line}`).join("\n")}\n` +
    "ensure that these nodes run and are reachable, then run `up` again"
  );
}

/** Polls until a control plane has a cluster, or all report that they have none. */
async function lookForCluster(request: BootstrapRequest, talosctl: Talosctl, joining: boolean) {
  let exists = false;
  const missing = await waitUntil(async () => {
    const states = await Promise.all(request.controlPlanes.map((node) => etcdState(talosctl, node)));
    exists = states.some(({ state }) => state === "has-cluster");
    if (exists) return [];
    return states
      .filter(({ state }) => joining || state === "not-ready")
      .map(({ node, reason }) => `${node.name}: ${describeUnmet(reason) || "it has not joined yet"}`);
  }, request.timeoutSeconds);
  return { exists, missing };
}

/** Bootstraps etcd on one node. Retries, because Talos rejects the bootstrap until its clock is synchronized. */
async function bootstrapFirst(first: NodeAddress, request: BootstrapRequest, talosctl: Talosctl, progress?: Progress) {
  let result: "bootstrapped" | "exists" = "bootstrapped";
  const poll = waitingFor(first, talosctl, progress, async () => {
    result = await talosctl.bootstrap(first);
    return [];
  });
  const missing = await tryUntil(poll, request.timeoutSeconds);
  if (missing.length > 0) {
    throw new Error(
      `cluster ${request.cluster} could not be bootstrapped on ${first.name}: ${missing.join("; ")}; ` +
        "fix the cause, then run `up` again",
    );
  }
  return result;
}

export async function waitForKubernetes(
  request: BootstrapRequest,
  talosctl: Talosctl,
  progress?: Progress,
): Promise<void> {
  const poll = withCauses(ofNodes(request.controlPlanes, talosctl), async () => {
    const isReady = await queryControlPlanes(request.controlPlanes, async (node) =>
      LiveCluster.at(await talosctl.kubeconfig(node)).kubernetes.ready(),
    );
    return isReady ? [] : ["the Kubernetes API is not ready"];
  });
  const missing = await tryUntil(reporting("waiting for Kubernetes", progress, poll), request.timeoutSeconds);
  if (missing.length === 0) return;
  throw new HintedError(
    `cluster ${request.cluster} is bootstrapped, but Kubernetes is not available: ${missing.join("; ")}; ` +
      `check \`${needsRealCluster(`${cli("talosctl")} health`)}\` and \`${cli("talosctl")} services\` on the control plane nodes`,
    ", then run `up` again",
  );
}

type LearnerHint = (node: NodeAddress) => Promise<string>;

/**
 * Waits until all control plane nodes are voting etcd members. New members are learners, which Talos promotes one at a
 * time. Until then, the cluster survives no failure.
 */
export async function waitForVoters(
  { cluster, controlPlanes, timeoutSeconds }: BootstrapRequest,
  talosctl: Talosctl,
  progress?: Progress,
  hintFor: LearnerHint = async ({ name }) => learnerHint(name, cluster),
): Promise<void> {
  let nonVoters = controlPlanes.length;
  let members: EtcdMember[] = [];
  const poll = withCauses(ofNodes(controlPlanes, talosctl), async () => {
    members = await queryControlPlanes(controlPlanes, (node) => talosctl.etcdMembers(node));
    const reasons = controlPlanes.flatMap((node) => {
      const member = members.find((each) => isMemberOn(each, node));
      if (!member) return [`${node.name} has not joined yet`];
      return member.learner ? [`${node.name} is still a learner`] : [];
    });
    nonVoters = reasons.length;
    return reasons;
  });
  const ask = reporting("waiting for etcd, which can take 3 minutes for each control plane", progress, poll);
  // Each promotion can take minutes, so each gets the whole timeout.
  let missing: string[] = [];
  let waiting = controlPlanes.length;
  while (waiting > 0 && missing.length === 0) {
    missing = await tryUntil(async () => {
      const left = await ask();
      if (nonVoters >= waiting) return left;
      waiting = nonVoters;
      return [];
    }, timeoutSeconds);
  }
  if (missing.length === 0) return;
  const repair = await learnerRepair(members, controlPlanes, hintFor);
  throw new HintedError(
    `cluster ${cluster} is bootstrapped, but not all control plane nodes are voting etcd members after ${timeoutSeconds} seconds: ` +
      `${missing.join("; ")}; ${repair ?? `check \`${cli("talosctl")} logs etcd\` on them`}`,
    ", then run `up` again",
  );
}

/** Returns the hint that repairs etcd's learner, which blocks all other new members; undefined if there is none. */
async function learnerRepair(
  members: EtcdMember[],
  controlPlanes: NodeAddress[],
  hintFor: LearnerHint,
): Promise<string | undefined> {
  const learner = members.find((member) => member.learner);
  if (!learner) return undefined;
  const node = controlPlanes.find((each) => isMemberOn(learner, each));
  if (node) return hintFor(node);
  const witness = controlPlanes.find((each) => members.some((member) => isMemberOn(member, each)));
  const blocker = `etcd accepts no new member while ${learner.hostname || learner.id} is a learner`;
  return witness && `${blocker}, so ${strayLearnerHint(learner.id, witness)}`;
}
