/**
 * Kubernetes' CSI driver for tests, whose volumes and snapshots are files on the only node.
 * Source: github.com/kubernetes-csi/csi-driver-host-path, v1.18.0: deploy/kubernetes-latest/hostpath.
 */
export const hostPathDriver = "hostpath.csi.k8s.io";

const metadata = { name: "host-path", namespace: "kube-system" };
const plugins = "/var/lib/kubelet/plugins";
const socket = `${plugins}/host-path/csi.sock`;
const folders = {
  plugins,
  socket: `${plugins}/host-path`,
  pods: "/var/lib/kubelet/pods",
  data: "/var/lib/host-path",
  registration: "/var/lib/kubelet/plugins_registry",
};

function container(image: string, args: string[]): object {
  const shared = { mountPropagation: "Bidirectional" };
  return {
    name: image.split(":")[0],
    image: `registry.k8s.io/sig-storage/${image}`,
    args,
    env: [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    securityContext: { privileged: true },
    volumeMounts: [
      { name: "socket", mountPath: "/csi" },
      { name: "registration", mountPath: "/registration" },
      { name: "data", mountPath: "/csi-data-dir" },
      ...(image.startsWith("hostpath") ? [{ name: "pods", mountPath: folders.pods, ...shared }] : []),
      ...(image.startsWith("hostpath") ? [{ name: "plugins", mountPath: plugins, ...shared }] : []),
    ],
  };
}

const address = "--csi-address=/csi/csi.sock";
const rbac = "rbac.authorization.k8s.io";

/** The driver, and the default storage class. */
export const hostPathObjects: object[] = [
  { apiVersion: "v1", kind: "ServiceAccount", metadata },
  {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name: metadata.name },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", ...metadata }],
  },
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "CSIDriver",
    metadata: { name: hostPathDriver },
    spec: { attachRequired: false, fsGroupPolicy: "File" },
  },
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: metadata.name, annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
    provisioner: hostPathDriver,
  },
  {
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: {
      serviceAccountName: metadata.name,
      containers: [
        container("hostpathplugin:v1.18.0", ["--endpoint=unix:///csi/csi.sock", "--nodeid=$(NODE)"]),
        container("csi-node-driver-registrar:v2.17.0", [address, `--kubelet-registration-path=${socket}`]),
        container("csi-provisioner:v6.3.0", [address]),
        container("csi-snapshotter:v8.6.0", [address]),
      ],
      volumes: Object.entries(folders).map(([name, path]) => ({ name, hostPath: { path, type: "DirectoryOrCreate" } })),
    },
  },
];
