/**
 * VolSync with Restic or Kopia, and the files on volumes. Neither the files nor the backups are in etcd.
 * Source: github.com/perfectra1n/volsync, 6966ac30: internal/controller/statemachine/machine.go (a new object syncs
 * immediately, whatever its trigger), internal/controller/mover/kopia/builder.go (name and namespace identify the
 * backups), mover-kopia/entry.sh (an empty volume is not backed up; without a backup, a restore succeeds with no data),
 * docs/usage/volume-populator; github.com/backube/volsync, v0.16.0: mover-restic/entry.sh (the same, but a repository
 * holds one volume).
 */
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { World } from "../world/world.ts";
import { policyRefusal } from "./admission-policies.ts";
import type { ClusterApi } from "./api.ts";
import { mountsLost } from "./lost-volumes.ts";
import { type Files, repositoryIn, runRestic } from "./restic.ts";

declare module "../world/state.ts" {
  interface WorldParts {
    /** Files by the name of a volume or of its snapshot. */
    volumeFiles: Record<string, Files>;
    /** Newest backup by repository, password and identity. */
    volumeBackups: Record<string, Files>;
    /** Duration of a restore with Restic, which writes its first file at the start. */
    transfers: { restoreSeconds: number };
  }
}

const apiVersion = "volsync.backube/v1alpha1";

/** The lab treats every schedule as daily. */
const dayMs = 86_400_000;

/** The longest pause of a Job between two pods. */
const backOffMs = 360_000;

export function volumeFiles(world: World): Record<string, Files> {
  return world.part("volumeFiles", () => ({}));
}

export function looksIntoVolume({ spec }: KubernetesObject): boolean {
  return spec?.template?.spec?.containers?.[0]?.name === "look";
}

export function runVolsync(api: ClusterApi): void {
  for (const job of api.all("jobs")) if (!job.status && looksIntoVolume(job)) look(api, job);
  const [destinations = [], sources = []] = ["destinations", "sources"].map((kind) =>
    api.all(`replication${kind}.volsync.backube`).filter((object) => isDue(api, object)),
  );
  for (const object of [...destinations, ...sources]) {
    const status = synchronize(api, object);
    if (!status) continue;
    const lastSyncTime = timestamp(api.world.clock.nowMs);
    api.setStatus(object, { ...status, lastSyncTime, lastManualSync: object.spec.trigger?.manual });
    // Claims can wait for it.
    api.state.revision += 1;
  }
}

/** Returns the first files of a claim's volume; undefined while the claim waits for its ReplicationDestination. */
export function populatedFiles(api: ClusterApi, { metadata, spec }: KubernetesObject): Files | undefined {
  const { kind, name } = spec?.dataSourceRef ?? {};
  if (kind !== "ReplicationDestination") return {};
  const image = api.get(apiVersion, kind, name, metadata.namespace)?.status?.latestImage;
  return image && volumeFiles(api.world)[image.name];
}

/** Runs the Job that fails if a volume has files. */
function look(api: ClusterApi, job: KubernetesObject): void {
  const { metadata, spec } = job.spec.template;
  const claimName = spec.volumes[0].persistentVolumeClaim.claimName;
  const volume = volumeFor(api, { ...job.metadata, labels: metadata.labels }, claimName);
  if (!volume) return;
  const isEmpty = Object.keys(volumeFiles(api.world)[volume] ?? {}).every((path) => path === "lost+found");
  const end = isEmpty ? { type: "Complete" } : { type: "Failed", reason: "PodFailurePolicy" };
  api.setStatus(job, { conditions: [{ ...end, status: "True" }] });
}

/** Returns the volume that a pod mounts; undefined while that pod cannot start. */
function volumeFor(api: ClusterApi, metadata: KubernetesObject["metadata"], claimName: string): string | undefined {
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: { volumes: [{ persistentVolumeClaim: { claimName } }] },
  };
  if (policyRefusal(api, pod) || mountsLost(api, metadata.namespace, pod.spec)) return undefined;
  return api.get("v1", "PersistentVolumeClaim", claimName, metadata.namespace)?.spec.volumeName;
}

function isDue({ world }: ClusterApi, { spec: { trigger = {} }, status }: KubernetesObject): boolean {
  if (!status || status.lastSyncStartTime) return true;
  if (trigger.manual) return trigger.manual !== status.lastManualSync;
  return status.lastSyncTime <= timestamp(world.clock.nowMs - dayMs);
}

/** Returns the status of a finished job. */
function synchronize(api: ClusterApi, object: KubernetesObject): object | undefined {
  const secret = api.get("v1", "Secret", object.spec.restic?.repository ?? "", object.metadata.namespace);
  if (secret && repositoryIn(secret)) return runMover(api, object, secret);
  const key = backupKey(api, object);
  if (key === undefined) return undefined;
  const backups = api.world.part("volumeBackups", () => ({}));
  return object.kind === "ReplicationSource" ? backUp(api, object, backups, key) : restore(api, object, backups[key]);
}

/** Proxmox CSI only takes snapshots with the password of root@pam. */
function waitsForSnapshot(api: ClusterApi, { spec: { restic } }: KubernetesObject): boolean {
  const name = restic.copyMethod === "Snapshot" ? restic.volumeSnapshotClassName : undefined;
  const found = name && api.get("snapshot.storage.k8s.io/v1", "VolumeSnapshotClass", name);
  return valueAt(found, ["driver"]) === "csi.proxmox.sinextra.dev";
}

function runMover(api: ClusterApi, object: KubernetesObject, secret: KubernetesObject): object | undefined {
  const { metadata, spec, status } = object;
  const { nowMs } = api.world.clock;
  const volume = volumeFor(
    api,
    { ...metadata, labels: spec.restic.moverPodLabels },
    spec.sourcePVC ?? spec.restic.destinationPVC,
  );
  if (!volume || nowMs < status?.nextPodAtMs || waitsForSnapshot(api, object)) return undefined;
  const files = volumeFiles(api.world);
  files[volume] ??= {};
  const restoreMs = spec.sourcePVC ? 0 : (api.world.state.parts.transfers?.restoreSeconds ?? 0) * 1000;
  const isFinished = api.isOlderThan(object, restoreMs) || restoreMs === 0;
  const result = runRestic(api.world, object, secret, files[volume], isFinished);
  if (result?.hasFailed) {
    const latestMoverStatus = { result: "Failed", logs: result.logs };
    api.setStatus(object, {
      ...status,
      lastSyncStartTime: timestamp(nowMs),
      latestMoverStatus,
      nextPodAtMs: nowMs + backOffMs,
    });
  }
  if (!result || result.hasFailed || !isFinished) return undefined;
  const reason = spec.trigger.manual ? "WaitingForManual" : "WaitingForSchedule";
  const conditions = [{ type: "Synchronizing", status: "False", reason }];
  return { conditions, latestMoverStatus: { result: "Successful", logs: result.logs } };
}

/** Returns undefined while the Secret of the repository is missing. */
function backupKey(api: ClusterApi, { metadata: { name, namespace }, spec }: KubernetesObject): string | undefined {
  const secret = api.get("v1", "Secret", (spec.restic ?? spec.kopia)?.repository ?? "", namespace);
  const data = (secret?.data ?? {}) as Record<string, string>;
  const parts = spec.restic
    ? [data.RESTIC_REPOSITORY, data.RESTIC_PASSWORD]
    : [data.KOPIA_REPOSITORY, data.KOPIA_PASSWORD, `${name}@${namespace}`];
  return parts.every(Boolean) ? parts.join(" ") : undefined;
}

function backUp(api: ClusterApi, { metadata, spec }: KubernetesObject, backups: Record<string, Files>, key: string) {
  const volume = api.get("v1", "PersistentVolumeClaim", spec.sourcePVC, metadata.namespace)?.spec.volumeName;
  if (!volume) return undefined;
  const files = volumeFiles(api.world)[volume] ?? {};
  if (Object.keys(files).length > 0) backups[key] = { ...files };
  return {};
}

/** The lab only restores into a snapshot. */
function restore({ world }: ClusterApi, { metadata, spec }: KubernetesObject, backup: Files = {}) {
  const { copyMethod, capacity, accessModes } = spec.restic ?? spec.kopia;
  if (copyMethod !== "Snapshot" || !capacity || !accessModes) return undefined;
  const name = `volsync-${metadata.name}-dest-${world.clock.nowMs}`;
  volumeFiles(world)[name] = { ...backup };
  return { latestImage: { apiGroup: "snapshot.storage.k8s.io", kind: "VolumeSnapshot", name } };
}
