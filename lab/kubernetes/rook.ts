/**
 * Rook's monitors and OSDs: Deployments that are bound to a node, and that stay when it is deleted. Only a monitor is
 * replaced, while the others have a quorum. The lab has no placement groups, so only tests change the health of Ceph.
 * Source: github.com/rook/rook, v1.19.10: pkg/operator/ceph/cluster (osd/spec.go, mon/mon.go, mon/health.go,
 * cephstatus.go).
 */
import type { KubernetesObject, RunningNode, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { ClusterApi } from "./api.ts";
import { storageNodes } from "./volumes.ts";

const hostname = "kubernetes.io/hostname";
const checkMs = 60_000;
const failoverMs = 600_000;

export function runRook(api: ClusterApi, running: RunningNode[]): void {
  for (const cluster of api.all("cephclusters.ceph.rook.io")) {
    if (cluster.spec?.storage) reconcile(api, cluster, running);
  }
}

function reconcile(api: ClusterApi, cluster: KubernetesObject, running: RunningNode[]): void {
  const { nowMs } = api.world.clock;
  const { namespace } = cluster.metadata;
  const { storage, mon } = cluster.spec;
  const daemons = (app: string): KubernetesObject[] =>
    api.all("deployments").filter(({ metadata }) => metadata.namespace === namespace && metadata.labels?.app === app);
  const without = (app: string, nodes: RunningNode[]): RunningNode[] =>
    nodes.filter(({ name }) => !daemons(app).some((daemon) => nodeOf(daemon) === name));
  const start = (app: string, { name }: RunningNode): void => {
    const metadata = { name: `${app}-${api.state.revision}`, namespace, labels: { app } };
    const spec = { template: { spec: { nodeSelector: { [hostname]: name } } } };
    api.create({ apiVersion: "apps/v1", kind: "Deployment", metadata, spec });
  };
  const runs = (daemon: KubernetesObject): boolean => running.some(({ name }) => name === nodeOf(daemon));

  const named = running.filter((node) => storage.nodes?.some(({ name }: Yaml) => name === node.name));
  const nodes = [...new Set([...named, ...storageNodes(running)])];
  for (const node of without("rook-ceph-osd", storage.useAllNodes || storage.storageClassDeviceSets ? nodes : named))
    start("rook-ceph-osd", node);
  for (const node of without("rook-ceph-mon", nodes)) {
    const monitors = daemons("rook-ceph-mon");
    if (monitors.length > 0 && 2 * monitors.filter(runs).length <= monitors.length) break;
    const failed = monitors.find((each) => !runs(each) && downSince(each) <= timestamp(nowMs - failoverMs));
    if (failed) api.deleteObject(failed);
    if (failed || monitors.length < (mon?.count ?? 3)) start("rook-ceph-mon", node);
  }
  for (const daemon of [...daemons("rook-ceph-mon"), ...daemons("rook-ceph-osd")]) {
    const down = { type: "Available", status: "False", lastTransitionTime: downSince(daemon) ?? timestamp(nowMs) };
    api.setStatus(daemon, runs(daemon) ? { readyReplicas: 1 } : { conditions: [down] });
  }
  const lastChecked = timestamp(nowMs - (nowMs % checkMs));
  api.setStatus(cluster, { ceph: { health: "HEALTH_OK", ...cluster.status?.ceph, lastChecked } });
}

function nodeOf({ spec }: KubernetesObject): string | undefined {
  return spec?.template?.spec?.nodeSelector?.[hostname];
}

function downSince({ status }: KubernetesObject): Yaml {
  return status?.conditions?.[0]?.lastTransitionTime;
}
