/**
 * Rotates the certificate authority of the Talos API. Talos reloads its certificates, and nothing restarts.
 * `talosctl rotate-ca` cannot resume after an interruption, because it only keeps the new key in memory.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/rotate/pki/talos, and
 * internal/app/machined/pkg/controllers/secrets/api.go.
 */

import { messageOf } from "../../../model/message.ts";
import {
  type Credentials,
  issueTalosClient,
  joined,
  withCredentials,
} from "../../../operations/certificates/certificates.ts";
import type { Step } from "../../../operations/certificates/rotation-record.ts";
import { controlPlanesOf, type GateNode } from "../../../operations/clients/cluster-nodes.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import type { Talosctl } from "../../../operations/clients/talosctl.ts";
import { requireWithin } from "../../../util/wait.ts";
import { applyStep, type StepOptions, type Steps } from "./steps.ts";

export class TalosSteps implements Steps {
  readonly all = {
    accept: "adding the new certificate authority",
    issue: "issuing certificates with the new certificate authority",
    drop: "removing the old certificate authority",
  };
  private readonly options: StepOptions;

  constructor(options: StepOptions) {
    this.options = options;
  }

  async run(step: Step): Promise<Credentials> {
    if (step === "restart") throw new Error("a rotation of the Talos API restarts nothing");
    const { cluster, change, healthTimeoutSeconds, progress } = this.options;
    const ca = joined(change.old.crt, change.next.crt);
    const old = { ...issueTalosClient(change.old), ca };
    const next = issueTalosClient(change.next);
    const both = { ...next, ca };
    // A worker gets its certificate and the accepted authorities from a control plane when its own configuration changes.
    for (const node of new Set([...controlPlanesOf(cluster.nodes), ...cluster.nodes])) {
      progress?.(node.name);
      await this.options.lock.hold();
      // A node can close the connection of a request that changes its certificates.
      await requireWithin(healthTimeoutSeconds, async () => {
        await applyStep(step, node, change, await this.connect(step === "accept" ? old : both));
        if (step === "drop") await this.requireRefusal(node, old);
        await (await this.connect(step === "accept" ? both : next)).machineStatus(node);
      });
    }
    return step === "drop" ? next : both;
  }

  private async requireRefusal(node: GateNode, old: Credentials): Promise<void> {
    const refusal = await this.connect(old)
      .then((talosctl) => talosctl.machineStatus(node))
      .then(() => undefined, messageOf);
    if (refusal === undefined) throw new Error(`${node.name} still accepts the old certificate authority`);
    // With TLS 1.3, the node often closes the connection before talosctl reads why.
    if (!failedWith(refusal, "tls-alert", "broken-pipe", "reset")) throw new Error(refusal);
  }

  private async connect(credentials: Credentials): Promise<Talosctl> {
    const { cluster } = this.options;
    const talosconfig = async () => withCredentials(await cluster.talosconfig(), credentials);
    return (await new LiveCluster({ ...cluster, talosconfig }).connect()).talosctl;
  }
}
