/**
 * Rotates the certificate authority of the Kubernetes API. Each change restarts the kubelet and the static pods of a
 * node, so it passes the gate.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/rotate/pki/kubernetes, and
 * internal/app/machined/pkg/controllers/k8s/kubelet_service.go.
 */

import { type Credentials, credentialsIn, pemOf } from "../../../operations/certificates/certificates.ts";
import type { Step } from "../../../operations/certificates/rotation-record.ts";
import { controlPlanesOf, type GateNode } from "../../../operations/clients/cluster-nodes.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { gateOnly, NodeChanges } from "../../../operations/gate/node-changes.ts";
import { holderLast, vipHolder } from "../../../operations/health/vip.ts";
import { requireWithin } from "../../../util/wait.ts";
import { Reboot } from "../../hosts/operations/reboot.ts";
import { configurationAfter } from "./authority-changes.ts";
import { publishToPods } from "./pod-trust.ts";
import { applyStep, type StepOptions, type Steps } from "./steps.ts";
import { publishToSveltos } from "./sveltos-trust.ts";

interface KubernetesStepOptions extends StepOptions {
  /** Returns whether the pods of a node still have to restart. */
  needsReboot: (node: string) => boolean;
  /** Records the reboot of a node. */
  rebooted: (node: string) => Promise<void>;
}

const retry = "rotate";

export class KubernetesSteps implements Steps {
  readonly all = {
    accept: "adding the new certificate authority",
    restart: "giving pods both certificate authorities",
    issue: "issuing certificates with the new certificate authority",
    drop: "removing the old certificate authority",
  };
  private readonly options: KubernetesStepOptions;

  constructor(options: KubernetesStepOptions) {
    this.options = options;
  }

  async run(step: Step): Promise<Credentials> {
    const { cluster, change, endpoint } = this.options;
    const workers = cluster.nodes.filter(({ role }) => role === "worker");
    const all = controlPlanesOf(cluster.nodes);
    const { talosctl } = await this.fresh().connect();
    const controlPlanes = holderLast(all, await vipHolder(all, endpoint, talosctl));
    if (step === "accept") await this.configure(step, [...controlPlanes, ...workers]);
    if (step === "restart") await this.restartPods();
    // A worker has no key, so it does not matter which of its two authorities is the issuing one.
    if (step === "issue") await this.configure(step, controlPlanes);
    // A kubelet only requests a new certificate when its own node drops the old authority. API servers must accept the
    // old certificate until then.
    if (step === "drop") await this.configure(step, [...workers, ...controlPlanes]);
    if (step === "drop") await this.publishToSveltos(pemOf(change.next.crt));
    return credentialsIn(await new LiveCluster(cluster).kubeconfig());
  }

  private async configure(step: Exclude<Step, "restart">, nodes: GateNode[]): Promise<void> {
    const { change, progress } = this.options;
    for (const node of nodes) {
      progress?.(node.name);
      const { talosctl } = await this.fresh().connect();
      const changes = new NodeChanges({
        ...this.options,
        ...gateOnly,
        retry,
        machineConfiguration: async () => configurationAfter(step, await talosctl.machineConfiguration(node), change),
      });
      await changes.before(node.name);
      await applyStep(step, node, change, talosctl);
      await changes.after(node.name);
    }
  }

  /** A drain and a reboot reach every pod, whichever controller owns it, and respect disruption budgets. */
  private async restartPods(): Promise<void> {
    const { cluster, change, needsReboot, rebooted, healthTimeoutSeconds, progress } = this.options;
    const certificates = pemOf(change.old.crt, change.next.crt);
    const publish = () => requireWithin(healthTimeoutSeconds, () => publishToPods(certificates, this.fresh().kubectl));
    const reboot = new Reboot({ ...this.options, retry });
    const names = cluster.nodes.map(({ name }) => name).filter(needsReboot);
    await publish();
    await this.publishToSveltos(certificates);
    for (const name of names.length > 0 ? await reboot.order(names) : []) {
      progress?.(`rebooting ${name}`);
      await reboot.run(name);
      await rebooted(name);
      // Pods of a new namespace cannot start without the ConfigMap.
      await publish();
    }
  }

  private publishToSveltos(certificates: string): Promise<void> {
    return requireWithin(this.options.healthTimeoutSeconds, () => publishToSveltos(certificates, this.fresh().kubectl));
  }

  /** A `LiveCluster` keeps its kubeconfig, which is only valid for one step. */
  private fresh(): LiveCluster {
    return new LiveCluster(this.options.cluster);
  }
}
