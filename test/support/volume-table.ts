/** Situations in which the machine of the node `a` is deleted. The guard, the loop and the lab are all tested with them. */
import type { KubernetesObject } from "../../src/model/facts.ts";

export interface Situation {
  title: string;
  /** `hard` is safe, but only `up` can tell. */
  verdict: "safe" | "hard" | "loss";
  objects: KubernetesObject[];
  /** Nodes whose machines are being deleted. */
  leaving: string[];
  trusted: string[];
}

const ready = (isReady: boolean) => ({ conditions: [{ type: "Ready", status: isReady ? "True" : "Unknown" }] });
const size = { storage: "1Gi" };
const accessModes = ["ReadWriteOnce"];

function object(apiVersion: string, kind: string, name: string, rest: object, labels = {}): KubernetesObject {
  const isGlobal = apiVersion === "v1" && ["Node", "PersistentVolume"].includes(kind);
  return { apiVersion, kind, metadata: { name, labels, ...(!isGlobal && { namespace: "shop" }) }, ...rest };
}

function volume(source: object, phase = "Bound", policy = "Delete"): KubernetesObject[] {
  const claimRef = { namespace: "shop", name: "db" };
  const spec = { ...source, claimRef, accessModes, capacity: size, persistentVolumeReclaimPolicy: policy };
  const claim = { spec: { volumeName: "pvc-1", accessModes, resources: { requests: size } } };
  return [
    object("v1", "PersistentVolume", "pvc-1", { spec, status: { phase } }),
    ...(phase === "Bound" ? [object("v1", "PersistentVolumeClaim", "db", claim)] : []),
  ];
}

const csi = (driver: string, volumeAttributes = {}) =>
  volume({ csi: { driver, volumeHandle: "pvc-1", volumeAttributes } });

function local(values: string[], key = "kubernetes.io/hostname", operator = "In"): object {
  const nodeSelectorTerms = [{ matchExpressions: [{ key, operator, values }] }];
  return { local: { path: "/var/db" }, nodeAffinity: { required: { nodeSelectorTerms } } };
}

function replicas(byNode: Record<string, object>, hasDisks = true): KubernetesObject[] {
  return Object.entries(byNode).flatMap(([nodeID, changes]) => {
    const spec = {
      volumeName: "pvc-1",
      nodeID,
      diskID: `disk-${nodeID}`,
      active: true,
      healthyAt: "2026-01-01T00:00:00Z",
    };
    const diskStatus = { first: { diskUUID: spec.diskID, ...ready(hasDisks) } };
    return [
      object("longhorn.io/v1beta2", "Replica", nodeID, { spec: { ...spec, ...changes } }),
      object("longhorn.io/v1beta2", "Node", nodeID, { status: { diskStatus } }),
    ];
  });
}

const longhorn = (...args: Parameters<typeof replicas>) => [...csi("driver.longhorn.io"), ...replicas(...args)];
const twins = (changes = {}) => longhorn({ a: {}, b: changes });

function ceph(nodes: string[]): KubernetesObject[] {
  const daemon = (app: string, node: string) => {
    const pod = { nodeSelector: { "kubernetes.io/hostname": node }, containers: [{ name: app, image: app }] };
    const spec = { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec: pod } };
    return object(
      "apps/v1",
      "Deployment",
      `${app}-${node}`,
      { spec, status: { replicas: 1, readyReplicas: 1 } },
      { app },
    );
  };
  const status = { ceph: { health: "HEALTH_OK", lastChecked: "2999-01-01T00:00:00Z" } };
  return [
    ...csi("shop.rbd.csi.ceph.com", { clusterID: "shop", pool: "blocks" }),
    object("ceph.rook.io/v1", "CephCluster", "ceph", { status }),
    ...["CephFilesystem", "CephObjectStore"].map((kind) => object("ceph.rook.io/v1", kind, "unused", {})),
    object("ceph.rook.io/v1", "CephBlockPool", "blocks", { spec: { replicated: { size: nodes.length } } }),
    ...nodes.flatMap((node) => [daemon("rook-ceph-mon", node), daemon("rook-ceph-osd", node)]),
  ];
}

const share = (server: string) => volume({ nfs: { server, path: "/db" } });
const serviceName = "files.shop.svc.cluster.local";

/** A file server on the node, and a pod on `a` that has only some of its labels. */
function fileServer(node?: string, storage: object = { emptyDir: {} }): KubernetesObject[] {
  const selector = { app: "files", role: "server" };
  const pod = (name: string, nodeName: string, labels: object) => {
    const spec = { nodeName, containers: [{ name, image: name }], volumes: [{ name: "data", ...storage }] };
    // No kubelet confirms the deletion in a real API server.
    return object("v1", "Pod", name, { spec: { ...spec, terminationGracePeriodSeconds: 0 } }, labels);
  };
  return [
    object("v1", "ServiceAccount", "default", {}),
    object("v1", "Service", "files", { spec: { selector, externalIPs: ["192.0.2.7"], ports: [{ port: 2049 }] } }),
    pod("client", "a", { app: "files", role: "server-test" }),
    ...(node ? [pod("server", node, { ...selector, version: "1" })] : []),
  ];
}

const later = "2026-02-01T00:00:00Z";
type Circumstances = Partial<Record<"failed" | "leaving" | "trusted", string[]>>;

const rows: [Situation["verdict"], string, KubernetesObject[], Circumstances?][] = [
  ["safe", "no volume", []],
  ["safe", "a volume of Proxmox CSI", csi("csi.proxmox.sinextra.dev")],
  ["safe", "a volume on NFS", volume({ nfs: { server: "nas", path: "/db" } })],
  ["safe", "a share outside the cluster, next to a file server", [...share("192.0.2.70"), ...fileServer("a")]],
  ["safe", "a share whose server is on another node", [...share(serviceName), ...fileServer("b")]],
  [
    "safe",
    "a share whose server has a PVC",
    [...share(serviceName), ...fileServer("a", { persistentVolumeClaim: { claimName: "disk" } })],
  ],
  ["safe", "a trusted share without a server", [...share(serviceName), ...fileServer()], { trusted: ["nfs"] }],
  ["safe", "a local volume of another node", volume(local(["b"]))],
  ["safe", "a local volume of a deleted node", volume(local(["aa"]))],
  ["safe", "a local volume that is being deleted", volume(local(["a"]), "Released")],
  ["safe", "one of two healthy replicas", twins()],
  ["safe", "a failed node whose replica has a twin", twins(), { failed: ["a"] }],
  ["safe", "an only replica on another node", longhorn({ b: {} })],
  ["safe", "Ceph on other nodes", ceph(["b", "c"])],
  ["safe", "a trusted driver", csi("my.csi"), { trusted: ["my.csi"] }],
  ["hard", "a driver with a server outside the cluster", csi("my.csi", { server: "192.0.2.9" })],
  ["hard", "a local volume that a label pins to another node", volume(local(["disk-b"], "disk"))],
  ["hard", "one of three nodes of Ceph", ceph(["a", "b", "c"])],
  ["loss", "a local volume", volume(local(["a"])), { trusted: ["*"] }],
  ["loss", "a retained local volume", volume(local(["a"]), "Released", "Retain")],
  ["loss", "a local volume pinned by another label", volume(local(["disk-a"], "disk")), { trusted: ["*"] }],
  ["loss", "a local volume of one of two nodes", volume(local(["b", "a"]))],
  ["loss", "a local volume that excludes another node", volume(local(["b"], undefined, "NotIn"))],
  ["loss", "a hostPath volume without affinity", volume({ hostPath: { path: "/var/db" } })],
  ["loss", "a share whose server has no PVC", [...share(serviceName), ...fileServer("a")], { trusted: ["*"] }],
  ["loss", "a share at the address of a Service", [...share("192.0.2.7"), ...fileServer("a")]],
  ["loss", "a share of the NFS driver", [...csi("nfs.csi.k8s.io", { server: "files.shop" }), ...fileServer("a")]],
  [
    "loss",
    "a share of the SMB driver",
    [...csi("smb.csi.k8s.io", { source: `//${serviceName}./db` }), ...fileServer("a")],
  ],
  ["loss", "a share whose server does not run", [...share(serviceName), ...fileServer()]],
  ["loss", "a share of a deleted Service", share(serviceName)],
  ["loss", "a share that the node serves", share("a.example.net")],
  ["loss", "an unknown driver", csi("my.csi")],
  ["loss", "an only replica", longhorn({ a: {} })],
  ["loss", "an only replica without a PersistentVolume", replicas({ a: {} })],
  ["loss", "a volume of Longhorn without known replicas", longhorn({})],
  ["loss", "two replicas on failed nodes", twins(), { failed: ["a", "b"] }],
  ["loss", "a twin on a failed node", twins(), { failed: ["b"] }],
  ["loss", "a twin on a node that also leaves", twins(), { leaving: ["a", "b"] }],
  ["loss", "a twin on a failed disk", longhorn({ a: {}, b: {} }, false)],
  ["loss", "a twin on a replaced disk", twins({ diskID: "old" })],
  ["loss", "a twin that is being rebuilt", twins({ healthyAt: "" })],
  ["loss", "a failed twin", twins({ failedAt: later })],
  ["loss", "a twin that has not been healthy since its failure", twins({ lastFailedAt: later })],
  ["loss", "an inactive twin", twins({ active: false })],
  ["loss", "Ceph with another node down", ceph(["a", "b", "c"]), { failed: ["b"] }],
];

export const situations: Situation[] = rows.map(([verdict, title, objects, { failed = [], ...others } = {}]) => {
  const nodes = ["a", "b", "c"].map((name) => {
    const labels = { "kubernetes.io/hostname": name, disk: `disk-${name}` };
    return object("v1", "Node", name, { status: ready(!failed.includes(name)) }, labels);
  });
  return { title, verdict, objects: [...nodes, ...objects], leaving: ["a"], trusted: [], ...others };
});

/** Returns the name of an object's type for kubectl. */
export function typeOf({ apiVersion, kind }: KubernetesObject): string {
  return `${kind.toLowerCase()}s${apiVersion.includes(".") ? `.${apiVersion.split("/")[0]}` : ""}`;
}
