/**
 * The jobs that save and restore snapshots of OpenBAO.
 * Source: github.com/openbao/openbao, v2.6.2: vault/logical_system_raft.go, vault/raft.go;
 * github.com/openbao/openbao-helm, openbao-0.29.2: templates/server-statefulset.yaml (ID and address of a server).
 */

import type { KubernetesObject } from "../../../../../model/facts.ts";
import { shellScript } from "../../../../../util/shell-script.ts";
import { podTrust } from "../../bucket-trust.ts";
import { rcloneVariables, thenExpire } from "../../rclone.ts";
import { passLabels } from "../hold.ts";
import { rcloneImageOf } from "../record.ts";
import type { BackupItem, DataContext, RestorePoint } from "../types.ts";

/** Settings of the servers' pods that the jobs also use. */
export interface ServerPod {
  containers?: { name: string; image: string }[];
  securityContext?: object;
  nodeSelector?: object;
  tolerations?: object[];
  imagePullSecrets?: object[];
}

/** Time to wait for a job. Its deadline is later, because that deletes the pod, which shows why it has not started. */
export const jobSeconds = 1800;

/** Exit code of snapshot.sh if it cannot create its login. */
export const noLoginCode = 77;

/** Name of the CronJob, of its service account, and of its Secret. */
export function backupName({ name }: BackupItem): string {
  return `${name}-backup`;
}

/** Name of the Secret in which a user can give the job a token to create its login. */
export function tokenSecretName(item: BackupItem): string {
  return `${backupName(item)}-token`;
}

export function serverPodOf(set: KubernetesObject | undefined): ServerPod {
  const pod = (set?.spec as { template?: { spec: ServerPod } } | undefined)?.template?.spec ?? {};
  const { containers, securityContext, nodeSelector, tolerations, imagePullSecrets } = pod;
  const first = containers?.slice(0, 1).map(({ name, image }) => ({ name, image }));
  return { containers: first, securityContext, nodeSelector, tolerations, imagePullSecrets };
}

/** Returns the service account of the jobs, and the Secret with the bucket's key. */
export function credentialsOf(item: BackupItem, { access }: DataContext): KubernetesObject[] {
  const metadata = { name: backupName(item), namespace: item.namespace };
  const encoded = (text: string): string => Buffer.from(text).toString("base64");
  const data = {
    AWS_ACCESS_KEY_ID: encoded(access.accessKeyId),
    AWS_SECRET_ACCESS_KEY: encoded(access.secretAccessKey),
  };
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    { apiVersion: "v1", kind: "Secret", metadata, data },
  ];
}

/** Returns the `spec` of a Job that uploads a snapshot to a folder. */
export function backupJob(item: BackupItem, server: ServerPod, folder: string, context: DataContext): object {
  const { name, namespace } = item;
  const snapshot = baoContainer("snapshot", server, "credentials", {
    BAO_ADDR: `https://${name}-active:8200`,
    BAO_CACERT: "/credentials/ca.crt",
    CREDENTIALS: "/credentials",
    ACCOUNT: backupName(item),
    NAMESPACE: namespace,
  });
  const upload = rcloneContainer("upload", item, context, thenExpire(new URL("./upload.sh", import.meta.url)), {
    ...rcloneVariables(context.access, folder),
    KEEP_DAYS: String(context.keepDays),
    KEEP_AT_LEAST: String(context.keepAtLeast),
  });
  const secret = (name: string, key: string) => ({ secret: { name, items: [{ key, path: key }], optional: true } });
  const sources = [
    { serviceAccountToken: { path: "account" } },
    secret(`${name}-server-tls`, "ca.crt"),
    secret(`${name}-admin`, "password"),
    secret(tokenSecretName(item), "token"),
  ];
  return job(item, context, server, [snapshot, upload], { name: "credentials", projected: { sources } });
}

/** Returns the `spec` of a Job that restores a snapshot. @param claim without it, the data is discarded */
export function restoreJob(
  item: BackupItem,
  server: ServerPod,
  point: RestorePoint,
  context: DataContext,
  claim?: string,
): object {
  const command = ["sh", "-c", 'rclone copyto "$FOLDER/$SNAPSHOT" snapshot'];
  const download = rcloneContainer("download", item, context, command, {
    ...rcloneVariables(context.access, point.folder),
    SNAPSHOT: point.id,
  });
  const restore = baoContainer("restore", server, "data", {
    DATA: "/data",
    NODE: `${item.name}-0`,
    NODE_ADDRESS: `https://${item.name}-0.${item.name}-internal:8201`,
  });
  const source = claim ? { persistentVolumeClaim: { claimName: claim } } : { emptyDir: {} };
  return job(item, context, server, [download, restore], { name: "data", ...source });
}

function job(
  item: BackupItem,
  { access }: DataContext,
  server: ServerPod,
  [first, second]: [object, object],
  volume: object,
): object {
  const { annotations, volumes } = podTrust(access.authority);
  const spec = {
    ...server,
    restartPolicy: "Never",
    serviceAccountName: backupName(item),
    automountServiceAccountToken: false,
    initContainers: [first],
    containers: [second],
    volumes: [{ name: "tmp", emptyDir: {} }, volume, ...volumes],
  };
  // After five logins with an outdated password, OpenBAO locks the administrator out.
  return {
    backoffLimit: 1,
    activeDeadlineSeconds: 2 * jobSeconds,
    template: { metadata: { labels: passLabels, annotations }, spec },
  };
}

function baoContainer(name: string, server: ServerPod, volume: string, env: Record<string, string>): object {
  const command = ["sh", "-c", shellScript(new URL(`./${name}.sh`, import.meta.url))];
  return {
    name,
    image: server.containers?.[0]?.image,
    command,
    ...container(env, [{ name: volume, mountPath: `/${volume}` }]),
  };
}

function rcloneContainer(
  name: string,
  item: BackupItem,
  context: DataContext,
  command: string[],
  env: Record<string, string>,
): object {
  const trust = podTrust(context.access.authority);
  const envFrom = [{ secretRef: { name: backupName(item) } }];
  return {
    name,
    image: rcloneImageOf(context),
    command,
    envFrom,
    ...container({ ...env, ...trust.env }, trust.volumeMounts),
  };
}

function container(env: Record<string, string>, mounts: object[]): object {
  return {
    workingDir: "/tmp",
    env: Object.entries({ ...env, HOME: "/tmp" }).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: "tmp", mountPath: "/tmp" }, ...mounts],
    terminationMessagePolicy: "FallbackToLogsOnError",
    resources: { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "1Gi" } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
  };
}
