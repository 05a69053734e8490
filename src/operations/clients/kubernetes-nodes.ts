import type { Versions } from "../../model/facts.ts";
import { reasonOf, ToolError } from "../../util/run-tool.ts";
import { serverFlags } from "./api-endpoints.ts";
import { isKubectlFailure, type Kubectl } from "./kubectl.ts";
import type { AttachmentObject, NodeObject, PodObject } from "./objects.ts";
import { reportedVersions } from "./running-kubelet.ts";

export interface KubernetesNode {
  name: string;
  ready: boolean;
  /** Message of the kubelet if it is not ready. */
  message: string;
  /** True if a user has cordoned it. */
  cordoned: boolean;
  /** True if this program has cordoned it and not uncordoned it yet, for example because it was interrupted. */
  cordonedByRun: boolean;
  /** True if Talos has cordoned it for a shutdown. Talos undoes that after the next boot. @default false */
  cordonedByTalos?: boolean;
  /** True if an upgrade of this node alone has begun, but its configuration is not applied yet. @default false */
  isCatchingUp?: boolean;
  /**
   * True if `isCatchingUp` is set because the node joined with the Talos that was already on its disk. @default false
   */
  isReused?: boolean;
  /** True if an unfinished upgrade has left {@link outdatedTaint} on it. @default false */
  hasOutdatedTaint?: boolean;
  /** Value of {@link ownedMark}. @default it has none */
  owned?: string;
  /**
   * Whether the node was already cordoned when the stack file marked it as offline. Orrery then cordons it, which sets
   * `cordoned` and not `cordonedByRun`. @default it is not marked offline
   */
  beforeOffline?: "cordoned" | "schedulable";
  /** True if Orrery has cordoned it until its user volumes are ready. That also sets `cordoned`. @default false */
  awaitsVolumes?: boolean;
  /** Set if its kubelet has stopped reporting. */
  silence?: { hasAddresses: boolean };
  /** Versions that its kubelet last reported. @default unknown */
  versions?: Versions;
  /** Boot in which its kubelet last reported. @default unknown */
  bootId?: string;
  /** Changes that this program has prepared during that boot, for the next one. @default nothing */
  pending?: Partial<Record<Pending, string>>;
  /**
   * Installer image that wrote the node's disk in an earlier boot, if no run has seen the node come back since.
   * @default none
   */
  unconfirmedSystem?: string;
}

/**
 * Why a node still needs a reboot.
 * `system`: an installer has written the disk. `configuration`: it has settings that Talos only reads at boot.
 */
type Pending = "system" | "configuration";

/** A merge patch for a Node. Null deletes a key. */
export interface NodePatch {
  metadata?: Partial<Record<"labels" | "annotations", Record<string, string | null>>>;
  spec?: NodeObject["spec"];
}

/** A static pod of a control plane, as Kubernetes mirrors it. */
export interface MirrorPod {
  name: string;
  annotations: Record<string, string>;
  ready: boolean;
  /** Changes with every restart; empty before the first start. */
  container: string;
  /** Why its container does not run or keeps stopping, such as `CrashLoopBackOff`; empty otherwise. */
  problem: string;
  /** False if its leader election is disabled. */
  isElected: boolean;
  /**
   * True for a running scheduler that isn't ready and is newer than one of the API servers. KubePrism, Talos' local
   * load balancer, might have connected it to the older server, which lacks kinds that the scheduler needs. The
   * scheduler then stays unready until that server is upgraded or stopped.
   */
  waitsForApi: boolean;
}

/** Annotation of nodes that this program has cordoned. */
const cordonMark = "orrery/maintenance";
const offlineMark = "orrery/offline";
const volumesMark = "orrery/awaits-volumes";
const talosMark = "talos.dev/cordoned";
export const catchUpMark = "orrery/catching-up";
export const reinstallValue = "reinstall";
export const outdatedTaint = "orrery/outdated";
/** Annotation with the taints and labels that this program has set as an administrator. */
export const ownedMark = "orrery/owned";
const pendingMark = (what: Pending) => `orrery/pending-${what}`;

/**
 * Reads, cordons and drains Kubernetes nodes. Annotations on the nodes ("marks") tell later runs what is unfinished.
 */
export class KubernetesNodes {
  readonly kubectl: Kubectl;

  constructor(kubectl: Kubectl) {
    this.kubectl = kubectl;
  }

  /** @param address of a control plane whose API server is queried. @default the cluster's endpoint */
  async ready(address?: string): Promise<boolean> {
    const server = address ? [...serverFlags(address), "--request-timeout=10s"] : [];
    try {
      return (await this.kubectl("get", "--raw", "/readyz", ...server)).trim() === "ok";
    } catch (error) {
      if (isKubectlFailure(error)) return false;
      throw error;
    }
  }

  /** Returns the metrics of one API server in the text format of Prometheus. Each server only counts its own requests. */
  metrics(address: string): Promise<string> {
    return this.run("get", "--raw", "/metrics", ...serverFlags(address), "--request-timeout=10s");
  }

  objects(): Promise<NodeObject[]> {
    return this.list<NodeObject>("nodes");
  }

  /**
   * Replaces the taints of a node. `kubectl taint` would overwrite those that a controller has set in the meantime.
   * @throws ToolError with a conflict if the node has changed since it was read
   */
  saveTaints(node: NodeObject): Promise<void> {
    return this.patch(node, { spec: { taints: node.spec?.taints } });
  }

  /** Merges fields into a node. @throws ToolError with a conflict if the node has changed since it was read */
  async patch(node: NodeObject, { metadata, spec }: NodePatch): Promise<void> {
    const { name, resourceVersion } = node.metadata;
    const patch = JSON.stringify({ metadata: { resourceVersion, ...metadata }, spec });
    await this.run("patch", "node", name, "--type", "merge", "--patch", patch);
  }

  async nodes(): Promise<KubernetesNode[]> {
    const nodes = await this.objects();
    return nodes.map(({ metadata, spec, status }) => {
      const condition = status?.conditions?.find(({ type }) => type === "Ready");
      const isMarked = metadata.annotations?.[cordonMark] !== undefined;
      const beforeOffline = metadata.annotations?.[offlineMark] as KubernetesNode["beforeOffline"];
      const bootId = status?.nodeInfo?.bootID;
      const pending = (["system", "configuration"] as const).flatMap((what) => {
        const [boot, value = ""] = metadata.annotations?.[pendingMark(what)]?.split(" ") ?? [];
        return bootId && boot === bootId ? [[what, value]] : [];
      });
      const [writtenIn, written] = metadata.annotations?.[pendingMark("system")]?.split(" ") ?? [];
      return {
        ...(bootId && written && writtenIn !== bootId ? { unconfirmedSystem: written } : {}),
        ...(bootId ? { bootId, pending: Object.fromEntries(pending) } : {}),
        ...(status?.nodeInfo?.osImage ? { versions: reportedVersions(status.nodeInfo) } : {}),
        ...(metadata.annotations?.[catchUpMark] ? { isCatchingUp: true } : {}),
        ...(metadata.annotations?.[catchUpMark] === reinstallValue ? { isReused: true } : {}),
        ...(spec?.taints?.some(({ key }) => key === outdatedTaint) ? { hasOutdatedTaint: true } : {}),
        ...(metadata.annotations?.[volumesMark] ? { awaitsVolumes: true } : {}),
        ...(metadata.annotations?.[ownedMark] ? { owned: metadata.annotations[ownedMark] } : {}),
        ...(beforeOffline ? { beforeOffline } : {}),
        ...(condition?.status === "Unknown" ? { silence: { hasAddresses: Boolean(status?.addresses?.length) } } : {}),
        name: metadata.name,
        ready: condition?.status === "True",
        message: condition?.message ?? "",
        cordoned: spec?.unschedulable === true && !isMarked,
        cordonedByRun: isMarked,
        ...(spec?.unschedulable && metadata.annotations?.[talosMark] ? { cordonedByTalos: true } : {}),
      };
    });
  }

  labeledPods(namespace: string, selector: string): Promise<PodObject[]> {
    return this.list<PodObject>("pods", "--namespace", namespace, "--selector", selector);
  }

  /** Returns the API servers, controller managers and schedulers of all control planes. */
  async mirrorPods(): Promise<MirrorPod[]> {
    const pods = await this.labeledPods("kube-system", "tier=control-plane");
    const minorOf = ({ spec }: PodObject) => Number(/:v1\.(\d+)\./.exec(spec?.containers?.[0]?.image ?? "")?.[1]);
    const servers = pods.filter(({ metadata }) => metadata.name.startsWith("kube-apiserver-"));
    return pods.map((pod) => {
      const { name, annotations = {} } = pod.metadata;
      const { spec, status } = pod;
      const [{ containerID = "", state = {}, lastState = {} } = {}] = status?.containerStatuses ?? [];
      const [{ command = [], args = [] } = {}] = spec?.containers ?? [];
      const ready = (status?.conditions ?? []).some((each) => each.type === "Ready" && each.status === "True");
      // Detect a crash loop from the last state, because Kubernetes only reports one between two starts.
      const isCrashing = !ready && lastState.terminated?.reason === "Error";
      const isAhead = name.startsWith("kube-scheduler-") && servers.some((server) => minorOf(server) < minorOf(pod));
      return {
        name,
        annotations,
        ready,
        waitsForApi: isAhead && !ready && "running" in state,
        container: containerID,
        problem: isCrashing ? "CrashLoopBackOff" : ((state.waiting ?? state.terminated)?.reason ?? ""),
        isElected: ![...command, ...args].includes("--leader-elect=false"),
      };
    });
  }

  /** Annotates a node with a change that takes effect at its next boot. The annotation names the current boot's ID. */
  async markPending({ name, bootId = "" }: KubernetesNode, what: Pending, value: string): Promise<void> {
    await this.run("annotate", "node", name, `${pendingMark(what)}=${bootId} ${value}`, "--overwrite");
  }

  /** Sets {@link KubernetesNode.isCatchingUp}, which lasts through reboots. */
  async markCatchUp(node: string, isUnfinished: boolean, isReused = false): Promise<void> {
    const value = isUnfinished ? `=${isReused ? reinstallValue : true}` : "-";
    await this.run("annotate", "node", node, `${catchUpMark}${value}`, "--overwrite");
  }

  /** Cordons a node, and marks it so that a later run can detect who did it. */
  async cordon(node: string): Promise<void> {
    await this.run("annotate", "node", node, `${cordonMark}=true`, "--overwrite");
    await this.run("cordon", node);
  }

  /** Uncordons a node. @param hasRebooted also removes the annotations of {@link markPending} */
  async uncordon(node: string, { hasRebooted = false } = {}): Promise<void> {
    const marks = [cordonMark, ...(hasRebooted ? [pendingMark("system"), pendingMark("configuration")] : [])];
    await this.run("uncordon", node);
    await this.run("annotate", "node", node, ...marks.map((mark) => `${mark}-`));
  }

  /**
   * Cordons a node until its user volumes are ready. Sets the annotation in the same request, in case of an
   * interruption.
   */
  markAwaitedVolumes(node: string): Promise<void> {
    return this.setAwaitedVolumes(node, true);
  }

  unmarkAwaitedVolumes(node: string): Promise<void> {
    return this.setAwaitedVolumes(node, null);
  }

  private async setAwaitedVolumes(node: string, value: true | null): Promise<void> {
    const patch = { metadata: { annotations: { [volumesMark]: value && "true" } }, spec: { unschedulable: value } };
    await this.run("patch", "node", node, "--type", "merge", "--patch", JSON.stringify(patch));
  }

  /**
   * Cordons a node that is marked offline. Removes the annotations of a cordon by Orrery or Talos, so that the node is
   * not uncordoned after its next boot.
   */
  async markOffline({ name, beforeOffline, cordoned, cordonedByTalos }: KubernetesNode): Promise<void> {
    const before = beforeOffline ?? (cordoned && !cordonedByTalos ? "cordoned" : "schedulable");
    await this.run(
      "annotate",
      "node",
      name,
      `${offlineMark}=${before}`,
      `${cordonMark}-`,
      `${talosMark}-`,
      "--overwrite",
    );
    await this.run("cordon", name);
  }

  async unmarkOffline({ name, beforeOffline }: KubernetesNode): Promise<void> {
    if (beforeOffline === "schedulable") await this.run("uncordon", name);
    await this.run("annotate", "node", name, `${offlineMark}-`);
  }

  /** Runs `kubectl drain`, which respects all disruption budgets. Node operations call it through `evictPods`. */
  async drain(node: string, timeoutSeconds: number): Promise<void> {
    await this.run("drain", node, "--ignore-daemonsets", "--delete-emptydir-data", `--timeout=${timeoutSeconds}s`);
  }

  /** Deletes a pod with its grace period, and waits until it has ended, unless the timeout is 0. @param pod `<namespace>/<name>` */
  async deletePod(pod: string, timeoutSeconds: number): Promise<void> {
    const [namespace = "", name = ""] = pod.split("/");
    await this.run(
      "delete",
      `pod/${name}`,
      "--namespace",
      namespace,
      "--ignore-not-found",
      timeoutSeconds > 0 ? `--timeout=${timeoutSeconds}s` : "--wait=false",
    );
  }

  async deleteNode(node: string): Promise<void> {
    await this.run("delete", "node", node, "--ignore-not-found");
  }

  async hasCsiDriver(driver: string): Promise<boolean> {
    const text = await this.run("get", "csidrivers", driver, "--ignore-not-found", "-o", "name");
    return text.trim() !== "";
  }

  /** Returns volumes that are attached, or are being attached or detached: by default, of any node and CSI driver. */
  async attachedVolumes({ node, driver }: { node?: string; driver?: string }): Promise<string[]> {
    const attachments = await this.list<AttachmentObject>("volumeattachments");
    return attachments
      .filter(({ spec }) => (node ?? spec.nodeName) === spec.nodeName && (driver ?? spec.attacher) === spec.attacher)
      .map(({ metadata, spec }) => spec.source.persistentVolumeName ?? metadata.name);
  }

  /** Returns the pods on a node that have not ended. */
  async podsOn(node: string): Promise<PodObject[]> {
    const pods = await this.list<PodObject>("pods", "--all-namespaces", "--field-selector", `spec.nodeName=${node}`);
    return pods.filter(({ status }) => status?.phase !== "Succeeded" && status?.phase !== "Failed");
  }

  /** Returns the pods on a node with a claim, attached or not: `<namespace>/<name>`. */
  async podsWithClaims(node: string): Promise<string[]> {
    return (await this.podsOn(node))
      .filter(({ spec }) => spec?.volumes?.some((volume) => volume.persistentVolumeClaim || volume.ephemeral))
      .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  }

  private async list<T>(...type: string[]): Promise<T[]> {
    return JSON.parse(await this.run("get", ...type, "-o", "json")).items ?? [];
  }

  private async run(...args: string[]): Promise<string> {
    try {
      return await this.kubectl(...args);
    } catch (error) {
      if (!isKubectlFailure(error)) throw error;
      const reason = reasonOf(error.stderr) || `exit code ${error.answer.code}`;
      throw new ToolError(`kubectl ${args.slice(0, 2).join(" ")} failed: ${reason}`, error.answer, error.server);
    }
  }
}
