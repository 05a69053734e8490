/**
 * The CSI drivers of Ceph, which Rook no longer creates from 1.20 on. The operator in its chart starts their pods.
 * Source: github.com/rook/rook, v1.20.6: Documentation/Upgrade/rook-upgrade.md, deploy/examples/operator.yaml;
 * github.com/ceph/ceph-csi-operator, v1.0.4: deploy/charts/ceph-csi-drivers, internal/controller/driver_controller.go.
 */
import { valueAt } from "../config/schema-tree.ts";
import type { AddonPlan, KubernetesObject, Values } from "./addon.ts";

const namespace = "rook-ceph";
const rbac = "rbac.authorization.k8s.io";
const switches = { rbd: "enableRbdDriver", cephfs: "enableCephfsDriver" };

type Plugin = "ctrlplugin" | "nodeplugin";

/** Range of the versions of Rook's chart that create no drivers. */
export const withoutDrivers = ">=1.20";

/** Name of the ClusterRole of the drivers' controllers. It only exists in a cluster whose drivers Orrery creates. */
export const controllersRole = "rook-ceph-csi-controllers";

/** The values below `csi` that {@link driverObjects} reads. They have the names of Rook 1.19. */
export const driverValues: readonly string[] = [
  ...Object.values(switches),
  "disableCsiDriver",
  "nfs",
  "pluginTolerations",
  "provisionerReplicas",
  "provisionerTolerations",
];

function isCephDriver({ apiVersion, kind }: KubernetesObject): boolean {
  return kind === "Driver" && apiVersion.startsWith("csi.ceph.io/");
}

export function hasCephDrivers({ chart, objects }: Pick<AddonPlan, "chart" | "objects">): boolean {
  return chart?.name === "ceph-csi-drivers" || objects.some(isCephDriver);
}

/**
 * Returns the `Driver` objects. They have the names that Rook 1.19 used, so an upgrade keeps all volumes and the other
 * settings of the drivers' pods.
 */
export function driverObjects(csi: Values): KubernetesObject[] {
  if (String(csi.disableCsiDriver) === "true") return [];
  const enabled = Object.entries(switches).flatMap(([type, key]) => (String(csi[key]) === "false" ? [] : type));
  return [...enabled, ...optionalTypes(csi)].map((type) => ({
    apiVersion: "csi.ceph.io/v1",
    kind: "Driver",
    metadata: { name: `${namespace}.${type}.csi.ceph.com`, namespace },
    spec: {
      imageSet: { name: "rook-csi-operator-image-set-configmap" },
      fsGroupPolicy: "File",
      // Use the kernel's client, because a FUSE mount would end with the plugin's pod.
      cephFsClientType: "kernel",
      nodePlugin: {
        serviceAccountName: accountOf(type, "nodeplugin"),
        priorityClassName: "system-node-critical",
        tolerations: csi.pluginTolerations ?? [],
      },
      controllerPlugin: {
        serviceAccountName: accountOf(type, "ctrlplugin"),
        priorityClassName: "system-cluster-critical",
        replicas: Number(csi.provisionerReplicas ?? 2),
        tolerations: csi.provisionerTolerations ?? [],
      },
    },
  }));
}

/** Returns every driver that Orrery can create, and their accounts. */
export function allDriverObjects(): KubernetesObject[] {
  const allTypes = { nfs: { enabled: true } };
  return [...driverAccounts(allTypes), ...driverObjects(allTypes)];
}

function optionalTypes(csi: Values): string[] {
  return String(valueAt(csi, ["nfs", "enabled"])) === "true" ? ["nfs"] : [];
}

/**
 * Returns the operator's default name for a service account, which running drivers use as soon as the chart is
 * upgraded.
 */
function accountOf(type: string, plugin: Plugin): string {
  return `${type}-${plugin}-sa`;
}

/**
 * Returns the drivers' service accounts and RBAC roles. They must exist before the upgrade of the chart deletes the
 * accounts and roles of Rook 1.19.
 */
export function driverAccounts(csi: Values): KubernetesObject[] {
  const types = [...Object.keys(switches), ...optionalTypes(csi)];
  const accountsOf = (plugin: Plugin): string[] => types.map((type) => accountOf(type, plugin));
  const [controllers, nodes] = [accountsOf("ctrlplugin"), accountsOf("nodeplugin")];
  const all = [...controllers, ...nodes];
  return [
    ...all.map((name) => ({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace } })),
    ...boundRole({ name: controllersRole }, controllerRules, controllers),
    ...boundRole({ name: "rook-ceph-csi-nodes" }, nodeRules, nodes),
    ...boundRole({ name: "rook-ceph-csi", namespace }, namespaceRules, all),
  ];
}

function boundRole(metadata: KubernetesObject["metadata"], rules: Values[], accounts: string[]): KubernetesObject[] {
  const [apiVersion, kind] = [`${rbac}/v1`, metadata.namespace ? "Role" : "ClusterRole"];
  const subjects = accounts.map((name) => ({ kind: "ServiceAccount", name, namespace }));
  return [
    { apiVersion, kind, metadata, rules },
    { apiVersion, kind: `${kind}Binding`, metadata, roleRef: { apiGroup: rbac, kind, name: metadata.name }, subjects },
  ];
}

function rule(group: string, resources: string, verbs: string): Values {
  return { apiGroups: [group], resources: resources.split(" "), verbs: verbs.split(" ") };
}

const read = "get list watch";

const commonRules = [
  rule("", "secrets", read),
  rule("", "configmaps serviceaccounts", "get"),
  rule("", "serviceaccounts/token", "create"),
  rule("", "events", "list watch create update patch"),
  rule("authentication.k8s.io", "tokenreviews", "create"),
];

const nodeRules = [
  ...commonRules,
  rule("", "nodes persistentvolumeclaims", "get"),
  rule("", "persistentvolumes", "get list"),
  rule("storage.k8s.io", "volumeattachments", "get list"),
];

const controllerRules = [
  ...commonRules,
  rule("", "nodes", read),
  rule("", "persistentvolumes", `${read} create update patch delete`),
  rule("", "persistentvolumeclaims", `${read} update patch`),
  rule("", "persistentvolumeclaims/status", "patch"),
  rule("storage.k8s.io", "csinodes storageclasses volumeattachments volumeattributesclasses", read),
  rule("storage.k8s.io", "volumeattachments volumeattachments/status", "patch"),
  rule("snapshot.storage.k8s.io", "volumesnapshots", read),
  ...["snapshot", "groupsnapshot"].flatMap((type) => [
    rule(`${type}.storage.k8s.io`, `volume${type}classes volume${type}contents`, read),
    rule(`${type}.storage.k8s.io`, `volume${type}contents volume${type}contents/status`, "update patch"),
  ]),
];

/** Rules for the controllers' leader election, and for the sidecar of CSI-Addons, which an upgraded driver can have. */
const namespaceRules = [
  rule("coordination.k8s.io", "leases", `${read} create update delete`),
  rule("csiaddons.openshift.io", "csiaddonsnodes", `${read} create update delete`),
  rule("", "pods", "get"),
  rule("apps", "replicasets", "get"),
  rule("apps", "daemonsets/finalizers deployments/finalizers", "update"),
];
