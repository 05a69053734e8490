/**
 * Drains a node before the disks of its VM change. The Proxmox CSI plugin attaches the volumes of pods to the VMs. If
 * any disk changes, Pulumi's Proxmox provider detaches all disks that are not in its arguments from the running VM, and
 * mistakes an attached volume for a new disk that is planned on the same interface. After the drain, the plugin has
 * moved the volumes with the pods.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`) and
 * disk/disk.go (`Read`, `Update`); github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/driver.go and utils.go
 * (`attachVolume`). Ignoring `disks` would prevent growing them. Passing the volumes to the provider would still detach
 * one that is attached between the preview and the update.
 */

import { cli } from "../../config/command-name.ts";
import { messageOf } from "../../model/message.ts";
import { requireWithin, tryUntil } from "../../util/wait.ts";
import { isUnbootstrapped } from "../clients/bootstrap-state.ts";
import type { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { Lock } from "../guards/lock.ts";
import { cordonFor, waitUntilDetached } from "./drain.ts";
import { evictPods } from "./evict-pods.ts";

const driver = "csi.proxmox.sinextra.dev";

interface DiskGateOptions extends Omit<OperationOptions, "machineConfiguration" | "requireReady"> {
  /** Brings planned nodes back into the cluster. It must run before the drain, or it would uncordon that node. */
  rejoin: (change: "machines") => Promise<void>;
}

export class DiskGate extends Operation<DiskGateOptions> {
  /** Nodes whose disks change; `done` starts the next change. */
  private readonly inProgress = new Map<string, { cordoned: boolean; done: () => void }>();
  private readonly lock = new Lock();

  /**
   * Runs before the disks of a node's VM change: ensures that no volumes of pods are attached.
   * @throws Error if volumes stay attached or this is unknown; nothing was changed then
   */
  async before(name: string): Promise<void> {
    try {
      if (!(await this.hasPlugin(await this.live.connect()))) return;
      await this.options.lock.hold();
      await this.options.rejoin("machines");
      await this.pass(name, this.live.kubernetes);
    } catch (error) {
      throw refusal(name, error);
    }
  }

  /** Runs after the disks have changed or the change has failed: uncordons the node. */
  async after(name: string): Promise<void> {
    const update = this.inProgress.get(name);
    if (!update) return;
    this.inProgress.delete(name);
    try {
      const reasons = update.cordoned ? await this.uncordon(name) : [];
      if (reasons.length === 0) return;
      throw new Error(`${name} is still cordoned: ${reasons.join("; ")}; run \`${cli("kubectl")} uncordon ${name}\``);
    } finally {
      update.done();
    }
  }

  /**
   * Returns whether {@link before} may drain a node. Volumes on any node count, because earlier drains can move their
   * pods to this node.
   */
  async mayDrain(name: string): Promise<boolean> {
    const { kubernetes } = this.live;
    if ((await kubernetes.attachedVolumes({ driver })).length > 0) return true;
    return (await kubernetes.hasCsiDriver(driver)) && (await kubernetes.podsWithClaims(name)).length > 0;
  }

  private uncordon(name: string): Promise<string[]> {
    return tryUntil(() => this.live.kubernetes.uncordon(name), this.options.healthTimeoutSeconds);
  }

  /** Returns whether the plugin is installed or has left volumes. */
  private async hasPlugin(tools: Tools): Promise<boolean> {
    const { kubernetes } = tools;
    let found = false;
    await requireWithin(this.options.healthTimeoutSeconds, async () => {
      try {
        found = (await kubernetes.hasCsiDriver(driver)) || (await kubernetes.attachedVolumes({ driver })).length > 0;
        return [];
      } catch (error) {
        return (await isUnbootstrapped(tools)) ? [] : [messageOf(error)];
      }
    });
    return found;
  }

  private async pass(name: string, api: KubernetesNodes): Promise<void> {
    const done = await this.lock.acquire();
    try {
      const node = (await api.nodes()).find((each) => each.name === name);
      const cordoned = node !== undefined && (await cordonFor(node, api, this.options, () => this.drain(name, api)));
      // A node that was deleted from Kubernetes can still have volumes, which are detached after some time.
      if (!node) await waitUntilDetached(name, api, this.options.drainTimeoutSeconds, driver);
      this.inProgress.set(name, { cordoned, done });
    } catch (error) {
      done();
      throw error;
    }
  }

  /** Drains a node if one of its pods can have a volume, and waits until the volumes are detached. */
  private async drain(name: string, api: KubernetesNodes): Promise<void> {
    if (
      (await api.podsWithClaims(name)).length === 0 &&
      (await api.attachedVolumes({ node: name, driver })).length === 0
    )
      return;
    this.options.announce?.(`${name} is drained, because its disks change and its pods have volumes`);
    await evictPods(name, api, this.options);
    await waitUntilDetached(name, api, this.options.drainTimeoutSeconds, driver);
  }
}

function refusal(name: string, error: unknown): Error {
  return new Error(
    `the disks of ${name} were not changed, because that would detach volumes of running pods: ` +
      `${messageOf(error)}; fix the cause, then run \`up\` again`,
  );
}
