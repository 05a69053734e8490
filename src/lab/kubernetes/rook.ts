/**
 * Rook's monitors and OSDs: Deployments that are bound to a node, and that stay when it is deleted. Only a monitor is
 * replaced, while the others have a quorum. The operator gives each selected node that is not cordoned an OSD, also after a
 * purge, and does nothing while it is stopped. It only finds further disks when it starts, or when the cluster changes.
 * Source: github.com/rook/rook, v1.19.10: pkg/operator/ceph/cluster (osd/spec.go, osd/create.go, mon/mon.go, mon/health.go,
 * watcher.go), pkg/operator/k8sutil/node.go (`ValidNode`).
 */
import { inRange } from "../../addons/charts/version-range.ts";
import { specOf } from "../talos/disks.ts";
import type { KubernetesObject, LabDisk, RunningNode, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { ClusterApi } from "./api.ts";
import type { LabChart } from "./charts.ts";
import { type Daemon, reportHealth } from "./rook-health.ts";
import { toleratedNodes } from "./volumes.ts";

const hostname = "kubernetes.io/hostname";
/** Time after which Rook replaces a monitor, and Ceph marks an OSD as out. */
const failoverMs = 600_000;

/**
 * Creates the CSI drivers, as Rook 1.18 and 1.19 do once they have a Ceph cluster.
 * Source: github.com/rook/rook, v1.19.10: pkg/operator/ceph/csi (operator_driver.go, operator_config.go).
 */
export function applyRookChart(api: ClusterApi, { name, version }: LabChart, namespace: string): void {
  if (name !== "rook-ceph-cluster" || !inRange(version, "1.18 - 1.19")) return;
  // A stored lab can lack the kind.
  api.define({ "csi.ceph.io/v1/Driver": true });
  const annotations = { "meta.helm.sh/release-name": "ceph-csi-drivers", "meta.helm.sh/release-namespace": namespace };
  for (const type of ["rbd", "cephfs"]) {
    const metadata = { name: `${namespace}.${type}.csi.ceph.com`, namespace, annotations };
    const driver = { apiVersion: "csi.ceph.io/v1", kind: "Driver", metadata, spec: { clusterName: namespace } };
    if (!api.live(driver)) api.create(driver);
  }
}

export function runRook(api: ClusterApi, running: RunningNode[]): void {
  for (const cluster of api.all("cephclusters.ceph.rook.io")) {
    if (cluster.spec?.storage) reconcile(api, cluster, running);
  }
}

function reconcile(api: ClusterApi, cluster: KubernetesObject, running: RunningNode[]): void {
  const { nowMs } = api.world.clock;
  const { namespace } = cluster.metadata;
  const { storage, mon, placement } = cluster.spec;
  const nodes = toleratedNodes(running, placement?.all?.tolerations);
  const daemons = (app: string): KubernetesObject[] =>
    api.all("deployments").filter(({ metadata }) => metadata.namespace === namespace && metadata.labels?.app === app);
  const without = (app: string): RunningNode[] =>
    nodes.filter(
      ({ name }) => !api.state.unschedulable.includes(name) && !daemons(app).some((each) => nodeOf(each) === name),
    );
  const start = (app: string, { name }: RunningNode): void => {
    const metadata = { name: `${app}-${api.state.revision}`, namespace, labels: { app } };
    const spec = { template: { spec: { nodeSelector: { [hostname]: name } } } };
    api.create({ apiVersion: "apps/v1", kind: "Deployment", metadata, spec });
  };
  const stateOf = (daemon: KubernetesObject): Daemon => {
    const isUp = daemon.spec.replicas !== 0 && nodes.some(({ name }) => name === nodeOf(daemon));
    return { node: nodeOf(daemon), isUp, isOut: !isUp && downSince(daemon) <= timestamp(nowMs - failoverMs) };
  };
  const isSelected = (node: RunningNode): boolean =>
    storage.useAllNodes ||
    storage.storageClassDeviceSets ||
    storage.nodes?.some(({ name }: Yaml) => name === node.name);

  const operator = api.get("apps/v1", "Deployment", "rook-ceph-operator", namespace);
  const isStopped = operator?.spec?.replicas === 0;
  if (!isStopped) {
    const empty = without("rook-ceph-osd").filter((node) => isSelected(node) && !hasOnlyOldDisks(api, node));
    for (const node of empty) start("rook-ceph-osd", node);
    const trigger = JSON.stringify([cluster.spec, operator?.spec?.template?.metadata?.annotations]);
    api.state.rookTriggers ??= {};
    if (empty.length > 0 || api.state.rookTriggers[namespace ?? ""] !== trigger) {
      const [previous] = JSON.parse(api.state.rookTriggers[namespace ?? ""] ?? trigger);
      api.state.rookTriggers[namespace ?? ""] = trigger;
      api.world.touch();
      for (const node of nodes.filter(({ name }) => !api.state.unschedulable.includes(name))) {
        const present = daemons("rook-ceph-osd").filter((each) => nodeOf(each) === node.name).length;
        const disks = selectedDisks(api, storage, node);
        const earlier = selectedDisks(api, previous?.storage ?? storage, node);
        const added = disks.filter((disk) => !earlier.includes(disk)).length;
        // The OSD of a deselected disk keeps running, so it does not count for a newly selected one.
        const missing = Math.max(disks.length - present, Math.min(added, earlier.length + added - present));
        for (let index = 0; index < missing; index += 1) start("rook-ceph-osd", node);
      }
    }
    for (const node of [...without("rook-ceph-mon"), undefined]) {
      const monitors = daemons("rook-ceph-mon");
      if (monitors.length > 0 && 2 * monitors.filter((each) => stateOf(each).isUp).length <= monitors.length) break;
      const surplus = monitors.length - (mon?.count ?? 3);
      const failed = (node || surplus > 0) && monitors.find((each) => stateOf(each).isOut);
      if (failed) api.deleteObject(failed);
      if (node && surplus < (failed ? 1 : 0)) start("rook-ceph-mon", node);
    }
  }
  const [monitors, osds] = [daemons("rook-ceph-mon"), daemons("rook-ceph-osd")];
  for (const daemon of [...monitors, ...osds]) {
    const down = { type: "Available", status: "False", lastTransitionTime: downSince(daemon) ?? timestamp(nowMs) };
    api.setStatus(daemon, stateOf(daemon).isUp ? { readyReplicas: 1 } : { conditions: [down] });
  }
  if (!isStopped) reportHealth(api, cluster, monitors.map(stateOf), osds.map(stateOf));
}

/** Rook skips a disk with a label of another Ceph cluster. Of bare metal, the lab usually only knows the system disk. */
function hasOnlyOldDisks(api: ClusterApi, { hardware }: RunningNode): boolean {
  const others = api.world.state.parts.talos?.machines[hardware?.key ?? ""]?.hardware.disks.slice(1) ?? [];
  return others.length > 0 && others.every((disk) => disk.hasCephLabels || disk.contents?.format === "bluestore");
}

/** Returns the empty data disks that the cluster selects. The lab does not write Ceph's label to them. */
function selectedDisks(api: ClusterApi, storage: Yaml, { name, hardware }: RunningNode): LabDisk[] {
  const disks = api.world.state.parts.talos?.machines[hardware?.key ?? ""]?.hardware.disks.slice(1) ?? [];
  const named: Yaml[] = storage.nodes?.find((each: Yaml) => each.name === name)?.devices ?? [];
  const isSelected = (path: string): boolean =>
    storage.useAllNodes && storage.devicePathFilter
      ? new RegExp(storage.devicePathFilter).test(path)
      : named.some((device) => device.name === path);
  return disks.filter((disk) => {
    const { dev_path, symlinks = [] } = specOf(disk);
    return !disk.contents && !disk.hasCephLabels && [dev_path, ...symlinks].some(isSelected);
  });
}

function nodeOf({ spec }: KubernetesObject): string | undefined {
  return spec?.template?.spec?.nodeSelector?.[hostname];
}

function downSince({ status }: KubernetesObject): Yaml {
  return status?.conditions?.[0]?.lastTransitionTime;
}
