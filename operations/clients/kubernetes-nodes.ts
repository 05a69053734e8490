import { ToolError } from "../../machines/tools/run-tool.ts";
import type { Kubectl } from "./kubectl.ts";

export interface KubernetesNode {
  name: string;
  ready: boolean;
  /** Message of the kubelet if it is not ready. */
  message: string;
  /** True if a user has cordoned it. */
  cordoned: boolean;
  /** True if this program has cordoned it and not uncordoned it yet, for example because it was interrupted. */
  cordonedByRun: boolean;
}

/** Annotation of nodes that this program has cordoned. */
const cordonMark = "orrery/maintenance";

export class KubernetesNodes {
  readonly kubectl: Kubectl;

  constructor(kubectl: Kubectl) {
    this.kubectl = kubectl;
  }

  async ready(): Promise<boolean> {
    try {
      return (await this.kubectl("get", "--raw", "/readyz")).trim() === "ok";
    } catch (error) {
      if (error instanceof ToolError && error.answer) return false;
      throw error;
    }
  }

  /**
   * Returns the metrics of one API server in the text format of Prometheus. Each server only counts its own requests.
   * Source: github.com/siderolabs/talos, internal/app/machined/pkg/controllers/secrets/kubernetes_cert_sans.go: the
   * certificate of the API server contains all addresses of its node.
   */
  metrics(address: string): Promise<string> {
    const host = address.includes(":") ? `[${address}]` : address;
    return this.run("get", "--raw", "/metrics", "--server", `https://${host}:6443`, "--request-timeout=10s");
  }

  async nodes(): Promise<KubernetesNode[]> {
    const nodes = await this.list<NodeObject>("nodes");
    return nodes.map(({ metadata, spec, status }) => {
      const condition = status?.conditions?.find(({ type }) => type === "Ready");
      const isMarked = metadata.annotations?.[cordonMark] !== undefined;
      return {
        name: metadata.name,
        ready: condition?.status === "True",
        message: condition?.message ?? "",
        cordoned: spec?.unschedulable === true && !isMarked,
        cordonedByRun: isMarked,
      };
    });
  }

  /** Returns whether the API server of a control plane is ready, and its pod has the given annotations. */
  async isApiServerReady(node: string, annotations: Record<string, string>): Promise<boolean> {
    const pod = ["pods", `kube-apiserver-${node}`, "--namespace", "kube-system"];
    const text = await this.run("get", ...pod, "--ignore-not-found", "-o", "json");
    if (text.trim() === "") return false;
    const { metadata, status }: NodeObject = JSON.parse(text);
    const isCurrent = Object.entries(annotations).every(([key, value]) => metadata.annotations?.[key] === value);
    return isCurrent && (status?.conditions ?? []).some((each) => each.type === "Ready" && each.status === "True");
  }

  /** Cordons a node, and marks it so that a later run can detect who did it. */
  async cordon(node: string): Promise<void> {
    await this.run("annotate", "node", node, `${cordonMark}=true`, "--overwrite");
    await this.run("cordon", node);
  }

  async uncordon(node: string): Promise<void> {
    await this.run("uncordon", node);
    await this.run("annotate", "node", node, `${cordonMark}-`);
  }

  /**
   * Drains a node, and respects disruption budgets.
   * @throws ToolError if pods cannot be evicted. kubectl's last line only contains the timeout, and not its cause.
   */
  async drain(node: string, timeoutSeconds: number): Promise<void> {
    const options = ["--ignore-daemonsets", "--delete-emptydir-data", `--timeout=${timeoutSeconds}s`];
    try {
      await this.run("drain", node, ...options);
    } catch (error) {
      const blocked = error instanceof ToolError ? blockedPods(error.answer?.stderr ?? "") : [];
      if (blocked.length === 0) throw error;
      throw new ToolError(
        `kubectl drain ${node} failed after ${timeoutSeconds} seconds, because evicting ${blocked.join(", ")} would violate ` +
          "a disruption budget; make sure that all other pods of the workload are ready, or add replicas",
        (error as ToolError).answer,
      );
    }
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

  /** Returns the pods on a node with a claim, attached or not: `<namespace>/<name>`. */
  async podsWithClaims(node: string): Promise<string[]> {
    const where = ["--all-namespaces", "--field-selector", `spec.nodeName=${node}`];
    return (await this.list<PodObject>("pods", ...where))
      .filter(({ status }) => status?.phase !== "Succeeded" && status?.phase !== "Failed")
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
      if (!(error instanceof ToolError) || !error.answer) throw error;
      // The last line of a failed drain contains the pod that could not be evicted and the reason.
      const reason = error.stderr.trim().split("\n").at(-1) ?? "";
      throw new ToolError(`kubectl ${args.slice(0, 2).join(" ")} failed: ${reason}`, error.answer);
    }
  }
}

/**
 * Returns the pods whose disruption budgets stopped a drain: `<namespace>/<name>`.
 * Source: github.com/kubernetes/kubectl, pkg/drain/drain.go.
 */
function blockedPods(stderr: string): string[] {
  const refused = new Set(stderr.match(/pods\/"[^"]+" -n "[^"]+"(?= \(will retry .* disruption budget)/g));
  const timedOut = [...refused].filter((pod) => stderr.includes(`${pod}: global timeout reached`));
  return timedOut.map((pod) => pod.replace(/pods\/"(.+)" -n "(.+)"/, "$2/$1"));
}

interface NodeObject {
  metadata: { name: string; annotations?: Record<string, string> };
  spec?: { unschedulable?: boolean };
  status?: { conditions?: { type: string; status: string; message?: string }[] };
}

interface AttachmentObject {
  metadata: { name: string };
  spec: { attacher: string; nodeName: string; source: { persistentVolumeName?: string } };
}

interface PodObject {
  metadata: { name: string; namespace: string };
  spec?: { volumes?: { persistentVolumeClaim?: object; ephemeral?: object }[] };
  status?: { phase?: string };
}
