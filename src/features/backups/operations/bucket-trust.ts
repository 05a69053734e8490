/** Makes a pod trust the certificate authority of the bucket. */

/** Key of the authority in a Secret. */
export const authorityKey = "ca.crt";

const annotation = "orrery/bucket-authority";
const folder = "/bucket-authority";

interface PodTrust {
  /** Of the pod. */
  annotations: Record<string, string>;
  volumes: object[];
  /** Of each container that reaches the bucket. */
  env: Record<string, string>;
  volumeMounts: object[];
}

/** Returns what a pod with programs in Go needs. It carries the certificate itself, so that no other object is needed. */
export function podTrust(authority: string | undefined): PodTrust {
  if (!authority) return { annotations: {}, volumes: [], env: {}, volumeMounts: [] };
  const name = "bucket-authority";
  const items = [{ path: authorityKey, fieldRef: { fieldPath: `metadata.annotations['${annotation}']` } }];
  return {
    annotations: { [annotation]: authority },
    volumes: [{ name, downwardAPI: { items } }],
    env: { SSL_CERT_FILE: `${folder}/${authorityKey}` },
    volumeMounts: [{ name, mountPath: folder }],
  };
}

/** Returns the authority in the metadata of such a pod. */
export function authorityOfPod(metadata: { annotations?: Record<string, string> } = {}): string | undefined {
  return metadata.annotations?.[annotation];
}
