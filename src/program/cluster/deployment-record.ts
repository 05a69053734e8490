/**
 * Refuses an outdated copy of a cluster's Pulumi state. To detect one, each deployment raises a counter, the serial, in
 * both the state and the cluster.
 */
import { AsyncResource } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import type { Deployed } from "../../model/facts.ts";
import { enforceFindings, type Finding, refusals } from "../../model/findings.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import type { Observation } from "../../model/observation.ts";
import { serialIn } from "../../model/serial.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import {
  type LastDeployment,
  olderStateProblem,
  readLastDeployment,
  recordSerial,
  type SerialAccess,
} from "../../operations/guards/cluster-serial.ts";
import type { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import { knownValue } from "../../operations/hooks/after-up.ts";
import { engineCommand } from "../../operations/hooks/engine-command.ts";
import { clusterInState } from "../../operations/observed/deployed-nodes.ts";
import { StateSerial } from "../state-serial.ts";

/** A preview only waits briefly for the cluster's serial, because previews often run without access to the cluster. */
const previewSeconds = 4;

/**
 * Compares the state's serial with the one in the cluster, and raises both. A run only raises the serial once the
 * cluster has shown that it has no higher one, so an older copy can't overtake the current state while Kubernetes is
 * down. If the cluster hasn't answered, the run asks again before the add-ons, before it stops a node, and before the
 * deletions.
 */
export class DeploymentRecord {
  private readonly stack: string;
  private readonly state: StoredResources;
  private readonly isPreview = pulumi.runtime.isDryRun();
  private readonly isRefresh = engineCommand().verb === "refresh";
  /** Whether the run leaves the serial unchanged, both in the state and in the cluster. */
  private isPassive: boolean;
  private access: SerialAccess = { kubeconfig: undefined };
  private serial?: StateSerial;
  /** Whether the cluster has accepted the state, or cannot exist yet. */
  private isConfirmed = false;
  private isRecorded = false;

  /** @param isPassive for an import, which replaces the state, and for the run before a restore of etcd */
  constructor(stack: string, state: StoredResources, isPassive: boolean) {
    this.stack = stack;
    this.state = state;
    this.isPassive = isPassive;
  }

  /** Refuses an older copy of the state. For a destroy or a refresh, it also keeps the run from raising the serial. */
  async check(deployed: Deployed, isDestroy: boolean): Promise<Finding[]> {
    this.isConfirmed = !deployed.talosconfig;
    const asks = !this.isConfirmed && !this.isPassive;
    this.isPassive ||= isDestroy || this.isRefresh;
    if (!asks) return [];
    const kubeconfig = deployed.kubeconfig?.();
    const cluster = clusterInState(deployed, this.stack);
    this.access = this.isPreview && kubeconfig ? { kubeconfig } : { kubeconfig, cluster };
    const last = await readLastDeployment({
      ...this.access,
      ...(this.isPreview && { timeoutSeconds: previewSeconds }),
    });
    this.isConfirmed = last.isKnown;
    return refusals(olderStateProblem(this.stack, this.own, last));
  }

  /** Registers the serial, and returns the function that raises it. Call that function before the first change. */
  begin(deployed: DeployedStack): () => Promise<void> {
    this.serial = new StateSerial(this.state, deployed);
    deployed.requireLatestState = AsyncResource.bind(async () => {
      if (!this.isConfirmed && !this.isPassive) this.confirm(await readLastDeployment(this.access));
    });
    return async () => {
      if (this.isConfirmed) await this.record();
    };
  }

  /**
   * Compares and raises the serial, if the cluster didn't answer earlier in this run.
   * @param kubeconfig of this run
   * @throws pulumi.RunError if the state is an older copy
   */
  async retry(kubeconfig: pulumi.Output<KubeconfigText>): Promise<void> {
    if (this.isPreview || this.isPassive || this.isRecorded) return;
    // Ignore a failed kubeconfig here, because Pulumi already reports the failed resource.
    const current = await knownValue(pulumi.recover(kubeconfig, () => ""));
    this.access = { ...this.access, kubeconfig: current || this.access.kubeconfig };
    await this.record();
  }

  /** Like {@link retry}, for the last time. */
  async end(kubeconfig: pulumi.Output<KubeconfigText>): Promise<void> {
    await this.retry(kubeconfig);
    await this.serial?.keep();
  }

  private get own(): number | undefined {
    return this.serial?.value ?? serialIn(this.state);
  }

  private async record(): Promise<void> {
    const { serial, access } = this;
    if (!serial || this.isPreview) return;
    if (this.isPassive) return serial.keep();
    if (!access.kubeconfig && !access.cluster) return this.isConfirmed ? serial.raise() : undefined;
    // Compare again, because another copy of the state can have been deployed while the checks ran.
    if (!this.confirm(await readLastDeployment(access))) return;
    await serial.raise();
    this.isRecorded = (await recordSerial(access, await serial.stored())).isKnown;
  }

  /** Returns whether the cluster has answered. @throws pulumi.RunError if the state is an older copy */
  private confirm(last: Observation<LastDeployment>): boolean {
    enforceFindings("state", refusals(olderStateProblem(this.stack, this.own, last)), pulumi.RunError);
    this.isConfirmed = last.isKnown;
    return last.isKnown;
  }
}
