/**
 * Finds settings that are not in effect in Longhorn. It keeps a setting that is removed from the chart's values, only
 * changes tolerations while no volume is attached, and only reads the replica count of a storage class when it creates
 * a volume.
 * Source: github.com/longhorn/longhorn-manager, v1.12.1: datastore/longhorn.go
 * (`syncSettingCRsWithCustomizedDefaultSettings`), controller/setting_controller.go (`updateTaintToleration`),
 * csi/controller_server.go (`CreateVolume`), controller/volume_controller.go (`cleanupExtraHealthyReplicas`).
 */
import { parse } from "yaml";
import { valueAt } from "../config/schema-tree.ts";
import type { DataObject, VolumeObject } from "../operations/clients/objects.ts";
import { claimLabel } from "../operations/clients/persistent-volumes.ts";
import { type LonghornVolume, longhornDriver, type Replica } from "../operations/observed/storage/volume-longhorn.ts";
import type { AddonView, ClusterView, Finding } from "./addon.ts";
import type { StorageClass } from "./reclaim-policy.ts";

/** Longhorn's defaults for the settings that Orrery only changes in some clusters. */
export const usualSettings = {
  nodeDrainPolicy: "block-if-contains-last-replica",
  kubernetesClusterAutoscalerEnabled: false,
  taintToleration: "",
} as const;

interface Setting {
  metadata: { name: string; resourceVersion?: string };
  value?: string;
  status?: { applied?: boolean };
}

export async function settingsCheck(cluster: ClusterView, { namespace, values }: AddonView): Promise<Finding[]> {
  const { list, kubectl } = cluster;
  const [settings, maps] = await Promise.all([
    list<Setting>("settings.longhorn.io", { namespace }),
    list<DataObject>("configmaps", { namespace }),
  ]);
  const text = maps.find(({ metadata }) => metadata.name === "longhorn-default-setting")?.data?.[
    "default-setting.yaml"
  ];
  if (text === undefined) return [];
  // Whether the chart values contain a setting. Planned values take precedence over the ConfigMap, because Sveltos or
  // Git may not have applied them yet.
  const isListed = (key: string, name: string): boolean =>
    (values ? valueAt(values, ["defaultSettings", key]) : parse(text)?.[name]) != null;
  return Object.entries(usualSettings).flatMap(([key, usual]): Finding | [] => {
    const name = key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    const setting = settings.find(({ metadata }) => metadata.name === name);
    const { value = "", status } = setting ?? {};
    const about = { kind: "addon-setting", subject: `Longhorn's setting ${name}` };
    const patch = (change: object): string =>
      `\`${kubectl} patch settings.longhorn.io ${name} --namespace ${namespace} --type merge --patch '${JSON.stringify(change)}'\``;
    // Report a setting that differs from the chart's ConfigMap. The longhorn-manager pods race to write these values,
    // and each gives up after a few conflicts.
    const listed = parse(text)?.[name];
    if (setting && listed != null && String(listed).trim() !== value) {
      return {
        ...about,
        reason: `it is ${value || "empty"}, although the chart has ${String(listed) || "none"}`,
        next: () =>
          `run ${patch({ value: String(listed) })}, or keep it with \`values.defaultSettings.${key}\` of the add-on`,
      };
    }
    // This is the only drain policy other than the default that Orrery sets. Any other value is the user's choice, and
    // is not reported.
    const isOwn = key !== "nodeDrainPolicy" || value === "allow-if-replica-is-stopped";
    if (value !== "" && value !== String(usual) && isOwn && !isListed(key, name)) {
      return {
        ...about,
        reason: `it keeps the value ${value}, although a new cluster would have ${usual === "" ? "none" : usual}`,
        next: () =>
          `run ${patch({ value: String(usual) })}, or keep it with \`values.defaultSettings.${key}\` of the add-on`,
      };
    }
    if (key !== "taintToleration" || status?.applied !== false) return [];
    // The advised patch only sets an annotation: any change of the Setting makes Longhorn retry, but detaching a volume
    // does not.
    const retry = { metadata: { annotations: { "retry-after-version": setting?.metadata.resourceVersion ?? "" } } };
    return {
      ...about,
      reason: "Longhorn only changes the tolerations of its pods while no volume is attached",
      next: () =>
        `stop all pods with its volumes, and once those are detached, run ${patch(retry)}, because Longhorn only retries once an hour: docs/volumes.md#change-a-storage-setting`,
    };
  });
}

/**
 * Reports volumes whose replica count differs from their storage class. Extra replicas are not reported if the user has
 * changed the count.
 */
export async function replicaCheck(
  { list, kubectl }: ClusterView,
  { namespace, values }: AddonView,
): Promise<Finding[]> {
  const [classes, volumes, own, replicas] = await Promise.all([
    list<StorageClass>("storageclasses"),
    list<VolumeObject>("persistentvolumes"),
    list<LonghornVolume>("volumes.longhorn.io", { namespace }),
    list<Replica>("replicas.longhorn.io", { namespace }),
  ]);
  const byVolume = Map.groupBy(replicas, ({ spec }) => spec.volumeName);
  const patch = (names: readonly string[], spec: object): string =>
    `\`${kubectl} patch volumes.longhorn.io ${names.join(" ")} --namespace ${namespace} --type merge --patch '${JSON.stringify({ spec })}'\``;
  const planned = valueAt(values, ["persistence", "defaultClassReplicaCount"]);
  return volumes.flatMap((volume): Finding | [] => {
    const { csi, storageClassName } = volume.spec;
    if (csi?.driver !== longhornDriver || volume.status?.phase !== "Bound") return [];
    const ofClass = classes.find(({ metadata }) => metadata.name === storageClassName)?.parameters?.numberOfReplicas;
    const wanted = Number((storageClassName === "longhorn" ? planned : undefined) ?? ofClass);
    const { spec, status } = own.find(({ metadata }) => metadata.name === csi.volumeHandle) ?? {};
    const count = spec?.numberOfReplicas ?? 0;
    const created = Number(csi.volumeAttributes?.numberOfReplicas);
    const present = byVolume.get(csi.volumeHandle ?? "")?.length ?? count;
    const about = { kind: "replicas", subject: claimLabel(volume), name: csi.volumeHandle };
    if (count > created && present < count && status?.robustness === "unknown") {
      return {
        ...about,
        reason: `the volume has ${present} of its ${count} replicas, because Longhorn does not rebuild a detached volume`,
        next: (names) => `start a pod that uses it, or run ${patch(names, { offlineRebuilding: "enabled" })}`,
      };
    }
    if (!wanted || !count || count === wanted) return [];
    if (count > wanted && count !== created) return [];
    const effect =
      count < wanted ? "which copies the data to other nodes" : "then delete the extra replicas in Longhorn";
    return {
      ...about,
      reason: `the volume has ${count} ${count === 1 ? "replica" : "replicas"}, and new ones of the storage class ${storageClassName} get ${wanted}`,
      next: (names) => `run ${patch(names, { numberOfReplicas: wanted })}, ${effect}`,
    };
  });
}
