/**
 * Keeps pods off a new node until its user volumes are ready. Kubernetes reports the node as ready without these
 * volumes, and pods would write to the system disk instead. Longhorn's DaemonSet ignores the cordon, but Longhorn puts
 * no replica on such a node.
 */

import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { observe } from "../../model/observation.ts";
import { nodeOf } from "../clients/cluster-description.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import { LiveCluster, quick, type Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { volumeCausesOf } from "../observed/platform/volume-causes.ts";

export class VolumeCordon extends Operation<Pick<OperationOptions, "cluster" | "machineConfiguration" | "log">> {
  private readonly checked = new Set<string>();
  private readonly cordoned = new Set<string>();

  /**
   * Cordons a node that has just joined or was reinstalled, if its user volumes are not ready. Checks each node once in
   * a run, and leaves a node alone that is already cordoned.
   */
  async check({ name, cordoned }: KubernetesNode, { talosctl, kubernetes }: Tools): Promise<void> {
    const { cluster, machineConfiguration } = this.options;
    // A new cluster needs no cordon: it has no pods, and its add-ons wait for their volumes.
    if (cluster.isNew || cordoned || this.checked.has(name)) return;
    const hasVolumes = /kind: "?(User|Existing)VolumeConfig/.test(await machineConfiguration(name));
    if (hasVolumes && (await volumeCausesOf(nodeOf(cluster, name), talosctl)).length > 0) {
      await kubernetes.markAwaitedVolumes(name);
      this.cordoned.add(name);
    }
    this.checked.add(name);
  }

  /** Returns the cordoned nodes whose volumes are ready now, and warns of the others. */
  async findReady(seen: readonly KubernetesNode[]): Promise<string[]> {
    const { cluster, log } = this.options;
    const nodes = cluster.nodes.filter(
      ({ name }) => this.cordoned.has(name) || seen.some((each) => each.name === name && each.awaitsVolumes),
    );
    if (nodes.length === 0) return [];
    const { talosctl } = await this.live.connect();
    const causes = await Promise.all(nodes.map((node) => volumeCausesOf(node, talosctl)));
    return nodes.flatMap(({ name }, index) => {
      if (causes[index]?.length === 0) return name;
      log(`${name} stays cordoned until its user volumes are ready: see docs/volumes.md#a-user-volume-has-failed`);
      return [];
    });
  }

  release(node: string): Promise<void> {
    return this.live.kubernetes.unmarkAwaitedVolumes(node);
  }
}

/** Returns whether any node is cordoned for its volumes; also true if that is unknown. */
export async function hasVolumeCordon(kubeconfig: KubeconfigPath): Promise<boolean> {
  const nodes = await observe(() => LiveCluster.atFile(kubeconfig, quick).kubernetes.nodes());
  return !nodes.isKnown || nodes.value.some(({ awaitsVolumes }) => awaitsVolumes);
}
