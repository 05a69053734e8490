import { errorBehind, observe } from "../../model/observation.ts";
import { tryUntil, type Unmet } from "../../util/wait.ts";
import { offlineMembers } from "../clients/cluster-description.ts";
import { controlPlanesOf, type EtcdHealth, type GateNode } from "../clients/cluster-nodes.ts";
import { alarmTypes } from "../clients/etcd-status.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions, RecoveryOptions } from "../clients/operation.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { type AlarmError, readAlarm } from "../etcd/alarms.ts";
import { findWithoutApi, isApiServerStopped } from "./broken-nodes.ts";
import { observeEtcd, readEtcdHealth } from "./health.ts";
import { type Facts, type KubernetesState, mayGoDown, type Request, type SlowFacts } from "./may-go-down.ts";
import { kubeletReason } from "./node-health.ts";
import { Recovery } from "./recovery.ts";
import { WaveRequest } from "./wave-request.ts";

/** Time for which Kubernetes must not answer before a node reboots without a drain. */
const silentSeconds = 30;

/** Result of a check, with the nodes and static pods that it read. `nodes` is empty if no API can drain the node. */
export interface ToleranceResult extends Partial<KubernetesState> {
  /** Why the cluster cannot lose the node now; empty if it can. */
  reasons: Unmet[];
  /** Whether the first reason is that Ceph or Longhorn has not recovered. @default false */
  isOfStorage?: boolean;
  /** The only reason, if etcd has an alarm. @default it has none */
  alarm?: AlarmError;
}

export interface Change extends Pick<Request, "node" | "interrupts" | "changing"> {
  /** Recent state of etcd. @default read from the nodes */
  etcd?: EtcdHealth[];
  /** See {@link Request.cutsPower}. @default false */
  cutsPower?: boolean;
}

/** Observes a cluster until {@link mayGoDown} can tell whether it tolerates the absence of a node. */
export class Tolerance {
  private readonly options: Pick<OperationOptions, "cluster" | "requireReady" | "progress"> & RecoveryOptions;
  readonly recovery: Recovery;
  /** Nodes whose kubelet was seen healthy in this run. */
  private readonly asked = new Set<string>();
  private readonly etcdHealth = new WaveRequest<EtcdHealth[]>();
  private readonly kubernetes = new WaveRequest<KubernetesState>();

  constructor(options: Tolerance["options"]) {
    this.options = options;
    this.recovery = new Recovery(options);
  }

  /** @throws Error if etcd or Kubernetes does not answer */
  async check({ etcd: recent, cutsPower = false, ...change }: Change, tools: Tools): Promise<ToleranceResult> {
    const { cluster, requireReady } = this.options;
    const { nodes: planned, hasNewEndpoint = false } = cluster;
    const request: Request = { ...change, cutsPower, planned, requireReady, hasNewEndpoint };
    const etcd = Promise.resolve(recent ?? this.readEtcdHealth(change.node, tools));
    const result = await this.decide(request, await this.observe(request, etcd, tools), tools);
    const alarm = alarmTypes(await etcd).length > 0 && (await readAlarm(cluster, tools.talosctl));
    return alarm ? { reasons: [alarm.message], alarm } : result;
  }

  private readEtcdHealth(node: GateNode, { talosctl }: Tools): Promise<EtcdHealth[]> {
    return this.etcdHealth.ask(node, () => readEtcdHealth(this.options.cluster.nodes, talosctl));
  }

  private async decide(request: Request, facts: Facts, tools: Tools): Promise<ToleranceResult> {
    const decision = mayGoDown(request, facts);
    switch (decision.kind) {
      case "observe": {
        const seen = await this.observeSlowly(decision.next, request.node, tools);
        return this.decide(request, { ...facts, [decision.next]: seen }, tools);
      }
      case "unknown":
        throw errorBehind(decision.failure);
      case "wait":
        return { reasons: decision.reasons, isOfStorage: decision.isOfStorage };
      case "go":
        if (!decision.canDrain) return { reasons: [], nodes: [] };
        return { reasons: [], ...(facts.kubernetes?.isKnown && facts.kubernetes.value) };
    }
  }

  /** Reads etcd, Kubernetes, the kubelets and the replicas in parallel. */
  private async observe(request: Request, health: Promise<EtcdHealth[]>, tools: Tools): Promise<Facts> {
    const { node, interrupts, changing, planned, requireReady } = request;
    const { talosctl, kubectl, kubeconfig } = tools;
    const members = observe(async () => {
      const states = [...(await health), ...offlineMembers(this.options.cluster)];
      return observeEtcd(states, node, talosctl);
    });
    if (!requireReady) return { etcd: await members, crashingKubelets: [] };
    const others = planned.filter(({ name }) => !changing.has(name));
    const [etcd, kubernetes, crashingKubelets, replicas] = await Promise.all([
      members,
      observe(() => this.kubernetes.ask(node, () => readKubernetes(node, tools))),
      this.crashingKubelets(others, talosctl),
      interrupts ? observe(() => kubeconfig().then(() => this.recovery.check(kubectl))) : undefined,
    ]);
    return { etcd, kubernetes, crashingKubelets, replicas };
  }

  private async observeSlowly(fact: keyof SlowFacts, node: GateNode, tools: Tools): Promise<boolean> {
    switch (fact) {
      case "nodeHangs":
        return hangs(node, controlPlanesOf(this.options.cluster.nodes), tools.talosctl);
      case "apiStaysSilent":
        return staysSilent(tools);
      case "apiServerIsStopped":
        // Talos is queried first, so that a single failed request or a missing route starts no wait.
        return (
          (await isApiServerStopped(node, tools.talosctl)) && (await findWithoutApi(this.options, tools)).length > 0
        );
    }
  }

  /**
   * Returns the nodes whose kubelet is unhealthy. Only an earlier run can have caused such a crash unnoticed, so a node
   * is not asked again once it has passed this check.
   */
  private async crashingKubelets(nodes: GateNode[], talosctl: Talosctl): Promise<Facts["crashingKubelets"]> {
    const unknown = nodes.filter(({ name }) => !this.asked.has(name));
    const problems = unknown.map(async (node) => {
      const kubelet = await observe(() => talosctl.service(node, "kubelet"));
      // If Talos doesn't answer, rely on the node's readiness in Kubernetes, so that this node blocks no repair.
      if (!kubelet.isKnown) return [];
      if (!kubelet.value.isHealthy) return [{ name: node.name, reason: kubeletReason(node, kubelet.value) }];
      this.asked.add(node.name);
      return [];
    });
    return (await Promise.all(problems)).flat();
  }
}

async function readKubernetes({ role }: GateNode, { kubernetes: api }: Tools): Promise<KubernetesState> {
  const [nodes, pods] = await Promise.all([api.nodes(), role === "controlplane" ? api.mirrorPods() : undefined]);
  return { nodes, pods };
}

async function hangs(node: GateNode, controlPlanes: GateNode[], talosctl: Talosctl): Promise<boolean> {
  const answers = async (each: GateNode): Promise<boolean> =>
    (await observe(() => talosctl.machineStatus(each))).isKnown;
  if (await answers(node)) return false;
  return (await Promise.all(controlPlanes.filter(({ name }) => name !== node.name).map(answers))).includes(true);
}

async function staysSilent({ kubernetes }: Tools): Promise<boolean> {
  const errors = await tryUntil(async () => {
    await kubernetes.nodes();
  }, silentSeconds);
  return errors.length > 0;
}
