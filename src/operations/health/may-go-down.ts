/**
 * Decides whether a node may go down now. Pure functions: `tolerance.ts` observes the cluster, and `gate/gate.ts` acts.
 *
 * The rule: etcd must keep its quorum without the node, all other nodes must work, and replicated storage must have
 * recovered from the previous node. If any of that is unknown, the node stays up. `requireReady: false` leaves only the
 * check of etcd.
 *
 * The exceptions in `exceptionsIn` allow a restart or a setting that can repair a cluster. None applies if etcd is down
 * on several nodes whose Talos API answers: `gate/etcd-repair.ts` handles that.
 */

import { waitReasons } from "../../model/guards.ts";
import type { Observation, Unknown } from "../../model/observation.ts";
import type { Unmet } from "../../util/wait.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { KubernetesNode, MirrorPod } from "../clients/kubernetes-nodes.ts";
import { isDown } from "./broken-nodes.ts";
import { staticPodReasons } from "./node-health.ts";
import { type Etcd, reasonsAgainstAbsence } from "./quorum.ts";

/** The change that waits for the decision. */
export interface Request {
  node: GateNode;
  /**
   * Whether the node stops running pods or loses its network. If not, it only gets new settings, which can go wrong.
   */
  interrupts: boolean;
  /** Whether the user has asked to restart the node's VM, with `reboot --power-cycle`. */
  cutsPower: boolean;
  /** Nodes that change together, including this one. They do not wait for each other, except for etcd. */
  changing: ReadonlySet<string>;
  /** The nodes in the stack file, without those that it marks as offline. */
  planned: GateNode[];
  /** The setting `rollout.requireReady`. */
  requireReady: boolean;
  /** Whether this run gives the cluster another API endpoint. */
  hasNewEndpoint: boolean;
}

/** Observations that take long, and are only made if the decision asks for them. */
export interface SlowFacts {
  /** Talos does not answer on the node, but on another control plane node, so the network is not the cause. */
  nodeHangs: boolean;
  /** Kubernetes has not answered for 30 seconds. */
  apiStaysSilent: boolean;
  /** Talos reports that the node's API server is stopped, and it has not returned for a minute. */
  apiServerIsStopped: boolean;
}

export interface KubernetesState {
  nodes: KubernetesNode[];
  /** The static pods of the control plane nodes. They are only read if the node is one of those. */
  pods?: MirrorPod[];
}

/** The observed state of the cluster. */
export interface Facts extends Partial<SlowFacts> {
  etcd: Observation<Etcd>;
  /** Not read with `requireReady: false`. */
  kubernetes?: Observation<KubernetesState>;
  /** Other nodes on which Talos reports an unhealthy kubelet. */
  crashingKubelets: { name: string; reason: Unmet }[];
  /** Unmet conditions of Ceph, Longhorn and `rollout.healthChecks`. Only read if the change interrupts the node. */
  replicas?: Observation<{ reasons: Unmet[]; isOfStorage: boolean }>;
}

type Decision =
  /** `canDrain` is false if there is no Kubernetes API that could move its pods. */
  | { kind: "go"; canDrain: boolean }
  /** `isOfStorage` is true if the first reason is that Ceph or Longhorn has not recovered. */
  | { kind: "wait"; reasons: Unmet[]; isOfStorage: boolean }
  /** A request has failed, so the node stays up. */
  | { kind: "unknown"; failure: Unknown }
  /** Decide again with this fact. */
  | { kind: "observe"; next: keyof SlowFacts };

interface Situation extends Request {
  isOnlyControlPlane: boolean;
  /** No control plane node has a healthy member. Without a quorum, none counts as healthy. */
  etcdIsDown: boolean;
  /** The request to Kubernetes has failed. */
  apiFails: boolean;
  /** Kubernetes has answered, and does not list the node as ready. */
  isNotReady: boolean;
}

/** A case in which the other nodes and the replicas are not checked. */
interface Exception {
  applies: boolean;
  /** Slow facts that must also be true, in this order. */
  proof: (keyof SlowFacts)[];
  /** Whether etcd must still keep its quorum without the node. */
  needsQuorum: boolean;
  canDrain: boolean;
}

export function mayGoDown(request: Request, facts: Facts): Decision {
  const situation = situationOf(request, facts);
  // A fact that was not observed yet can still confirm an exception.
  const exception = exceptionsIn(situation).find(({ proof }) => proof.every((fact) => facts[fact] !== false));
  if (!exception) return byTheRule(situation, facts);
  const { proof, needsQuorum, canDrain } = exception;
  const next = proof.find((fact) => facts[fact] === undefined);
  if (next) return { kind: "observe", next };
  return (needsQuorum ? quorumObstacle(request, facts) : undefined) ?? { kind: "go", canDrain };
}

/** Returns the exceptions that fit, in the order in which they are tried. */
function exceptionsIn(situation: Situation): Exception[] {
  const { node, interrupts, cutsPower, requireReady, isOnlyControlPlane, etcdIsDown, apiFails, isNotReady } = situation;
  const all: Exception[] = [
    {
      // A hung control plane node has cost etcd its quorum, as one of two members does. Only its restart helps.
      applies: cutsPower && node.role === "controlplane" && etcdIsDown,
      proof: ["nodeHangs", "apiStaysSilent"],
      needsQuorum: false,
      canDrain: false,
    },
    {
      // With `requireReady: false`, the user says that the change repairs the only control plane node, whose etcd is
      // down.
      applies: !requireReady && isOnlyControlPlane && etcdIsDown,
      proof: [],
      needsQuorum: false,
      canDrain: false,
    },
    {
      // With `requireReady: false`, the only control plane node has a working etcd, but its API server is down. Its
      // reboot cannot begin with a drain.
      applies: !requireReady && isOnlyControlPlane && interrupts,
      proof: ["apiStaysSilent"],
      needsQuorum: true,
      canDrain: false,
    },
    {
      // The user restarts the VM of the only control plane node, which hangs. No other node can confirm the hang, so
      // `--power-cycle` is proof enough. Its etcd has no quorum to lose.
      applies: apiFails && isOnlyControlPlane && cutsPower && etcdIsDown,
      proof: ["apiStaysSilent"],
      needsQuorum: false,
      canDrain: false,
    },
    {
      // The user restarts the VM of the only control plane node, whose etcd answers. The quorum counts then, because a
      // node that has left the stack file can still be a member.
      applies: apiFails && isOnlyControlPlane && cutsPower,
      proof: ["apiStaysSilent"],
      needsQuorum: true,
      canDrain: false,
    },
    {
      // The only API server does not answer, and new settings without a reboot can repair it.
      applies: apiFails && isOnlyControlPlane && !interrupts,
      proof: [],
      needsQuorum: true,
      canDrain: false,
    },
    {
      // For any other change of that node, Talos must confirm the fault, because the network can also be the cause.
      applies: apiFails && isOnlyControlPlane,
      proof: ["apiServerIsStopped"],
      needsQuorum: true,
      canDrain: false,
    },
    {
      // A hung node serves no pod, so other nodes that hang must not keep the user from restarting its VM.
      // Kubernetes answers, so the gate decides about the drain.
      applies: cutsPower && isNotReady,
      proof: ["nodeHangs"],
      needsQuorum: true,
      canDrain: true,
    },
  ];
  return all.filter(({ applies }) => applies);
}

function situationOf(request: Request, { etcd, kubernetes }: Facts): Situation {
  const { node, planned } = request;
  return {
    ...request,
    isOnlyControlPlane: controlPlanesOf(planned).every(({ name }) => name === node.name),
    // An unknown `etcd` doesn't count as down: the failed request for the member list went to a healthy member.
    etcdIsDown: etcd.isKnown && !etcd.value.planned.some(({ healthy }) => healthy),
    apiFails: kubernetes?.isKnown === false,
    isNotReady: kubernetes?.isKnown === true && !isReadyIn(kubernetes.value, node.name),
  };
}

function byTheRule(situation: Situation, facts: Facts): Decision {
  const { kubernetes, crashingKubelets } = facts;
  const quorum = quorumObstacle(situation, facts);
  // Kubernetes was not read because of `requireReady: false`, so only the quorum counts.
  if (!kubernetes) return quorum ?? { kind: "go", canDrain: true };
  if (!kubernetes.isKnown) return quorum ?? { kind: "unknown", failure: kubernetes };
  // Ignore the replicas if the node is not ready: it serves none, and its replicas cannot recover before its repair.
  const replicas = situation.isNotReady ? undefined : facts.replicas;
  if (replicas?.isKnown === false) return { kind: "unknown", failure: replicas };
  if (quorum?.kind === "unknown") return quorum;
  const ofNodes = [...(quorum?.reasons ?? []), ...otherNodesReasons(situation, kubernetes.value, crashingKubelets)];
  const reasons = [...ofNodes, ...(replicas?.value.reasons ?? [])];
  if (reasons.length === 0) return { kind: "go", canDrain: true };
  return { kind: "wait", reasons, isOfStorage: ofNodes.length === 0 && replicas?.value.isOfStorage === true };
}

/** Returns undefined if etcd keeps its quorum. */
function quorumObstacle(
  { node, interrupts }: Request,
  { etcd }: Facts,
): Extract<Decision, { kind: "wait" | "unknown" }> | undefined {
  if (!etcd.isKnown) return { kind: "unknown", failure: etcd };
  const reasons = reasonsAgainstAbsence(etcd.value, { node: node.name, interrupts });
  return reasons.length > 0 ? { kind: "wait", reasons, isOfStorage: false } : undefined;
}

/** Returns what does not work on the planned nodes that have joined Kubernetes and are not changing themselves. */
function otherNodesReasons(
  { planned, changing, hasNewEndpoint, interrupts }: Request,
  kubernetes: KubernetesState,
  crashingKubelets: Facts["crashingKubelets"],
): Unmet[] {
  const { nodes, pods } = kubernetes;
  const joined = planned.filter(({ name }) => !changing.has(name) && nodes.some((each) => each.name === name));
  // During a change of the API endpoint, only control plane nodes must be ready. Without the discovery service, workers
  // only know the old endpoint, and lose the API until they get the new one.
  const expected = hasNewEndpoint && !interrupts ? controlPlanesOf(joined) : joined;
  const unready = nodes.filter((seen) => isDown(seen) && expected.some(({ name }) => name === seen.name));
  // An earlier run can have stopped a static pod. Its node stays ready, and the same change would stop the next one.
  const stoppedPods = pods ? controlPlanesOf(joined).flatMap(({ name }) => staticPodReasons(name, pods)) : [];
  // Kubernetes shows a node as ready for a minute after its kubelet has crashed, so Talos' report counts too.
  const crashing = crashingKubelets.filter(({ name }) => !changing.has(name) && isReadyIn(kubernetes, name));
  return waitReasons("readiness", [
    ...unready.map(({ name, message }) => `${name} is not ready${message ? `: ${message}` : ""}`),
    ...stoppedPods,
    ...crashing.map(({ reason }) => reason),
  ]);
}

function isReadyIn({ nodes }: KubernetesState, node: string): boolean {
  return nodes.some(({ name, ready }) => name === node && ready);
}
