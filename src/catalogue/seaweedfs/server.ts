/** Kubernetes objects of a SeaweedFS server: master, volume server, filer and S3 API in one process. */

import { type KubernetesObject, keptAnnotations } from "../../addons/addon.ts";
import { inRange } from "../../addons/charts/version-range.ts";
import { shellScript } from "../../addons/shell-script.ts";
import type { DefaultsFacts } from "../../model/defaults/defaults.ts";
import { imageOf, imageVersion } from "../../model/defaults/images.ts";

export const s3Port = 8333;
export const adminSecret = "seaweedfs-admin";

const name = "seaweedfs";
const metadata = { name, namespace: name };
const labels = { "app.kubernetes.io/name": name };
/** Name by which the parts of the server find each other. It is stored with the data, so it is not the pod's address. */
export const internalHost = `${name}-internal.${name}.svc`;

interface Store {
  storageGiB: number;
  storageClass?: string | undefined;
  buckets: readonly { name: string }[];
}

/**
 * Returns the server's command line for an image tag. Newer flags depend on the tag, because the server stops at a flag
 * that it does not know.
 */
export function serverCommand({ storageGiB }: Pick<Store, "storageGiB">, tag: string): string[] {
  // A tag without a version, such as `latest`, counts as recent. The leading zero in 4.09 is removed, because it is not
  // valid in a semantic version.
  const since = (version: string, flag: string): string[] =>
    inRange(tag.replace(/\.0(?=\d)/, "."), `<${version}`) ? [] : [flag];
  return [
    "weed",
    "server",
    "-dir=/data",
    `-ip=${internalHost}`,
    "-ip.bind=0.0.0.0",
    "-filer",
    "-s3",
    "-s3.port.iceberg=0",
    // As in S3. By default, deleting a bucket deletes its objects.
    "-s3.allowDeleteBucketNotEmpty=false",
    // Each bucket reserves several of SeaweedFS' volumes, which are files that grow on demand. If their number were
    // derived from the disk size, a few empty buckets would use them all up.
    "-master.volumeSizeLimitMB=1024",
    `-volume.max=${1000 + storageGiB}`,
    "-volume.preStopSeconds=0",
    // Disables the telemetry and the extra port that these versions introduced.
    ...since("4.41", "-master.telemetry=false"),
    ...since("4.43", "-s3.port.lance=0"),
  ];
}

/** Script that creates the buckets in its arguments. */
export const bucketScript = shellScript(new URL("buckets.sh", import.meta.url));

export function serverObjects(store: Store, facts: DefaultsFacts): KubernetesObject[] {
  const { storageGiB, storageClass } = store;
  return [
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      // Pulumi does not wait for the PVC, because some storage classes only bind it once its pod is scheduled.
      metadata: { ...metadata, annotations: { ...keptAnnotations, "pulumi.com/skipAwait": "true" } },
      spec: {
        accessModes: ["ReadWriteOnce"],
        storageClassName: storageClass,
        resources: { requests: { storage: `${storageGiB}Gi` } },
      },
    },
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata,
      spec: {
        podSelector: { matchLabels: labels },
        // Other namespaces may only reach the S3 API, because the other ports ask for no credentials.
        ingress: [{ ports: [{ port: s3Port, protocol: "TCP" }] }, { from: [{ podSelector: {} }] }],
      },
    },
    { apiVersion: "v1", kind: "Service", metadata, spec: { selector: labels, ports: [{ name: "s3", port: s3Port }] } },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...metadata, name: `${name}-internal` },
      spec: {
        clusterIP: "None",
        publishNotReadyAddresses: true,
        selector: labels,
        ports: [{ name: "master", port: 9333 }],
      },
    },
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata,
      spec: {
        replicas: 1,
        // Only one process can open the data.
        strategy: { type: "Recreate" },
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: podOf(store, facts) },
      },
    },
  ];
}

function podOf(store: Store, facts: DefaultsFacts): Record<string, unknown> {
  const buckets = store.buckets.map((bucket) => bucket.name);
  const postStart = { exec: { command: ["timeout", "300", "sh", "-c", bucketScript, "buckets", ...buckets] } };
  const server = {
    name,
    image: imageOf(name, facts),
    command: serverCommand(store, imageVersion(name, facts)),
    // Without credentials, the S3 API would accept every request.
    envFrom: [{ secretRef: { name: adminSecret } }],
    env: [{ name: "BUCKETS_MASTER", value: `${internalHost}:9333` }],
    ports: [{ name: "s3", containerPort: s3Port }],
    // The pod is not ready until its buckets exist.
    ...(buckets.length > 0 ? { lifecycle: { postStart } } : {}),
    readinessProbe: { httpGet: { path: "/healthz", port: "s3" } },
    resources: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "2Gi" } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    // Resolve the name locally: cluster DNS only lists a pod after the kubelet has reported its address, which waits
    // for `postStart`.
    hostAliases: [{ ip: "127.0.0.1", hostnames: [internalHost] }],
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1000,
      runAsGroup: 1000,
      fsGroup: 1000,
      fsGroupChangePolicy: "OnRootMismatch",
      seccompProfile: { type: "RuntimeDefault" },
    },
    containers: [server],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: name } }],
  };
}
