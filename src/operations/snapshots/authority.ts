/** Gives the bucket's private certificate authority to Orrery's own requests, and to the pods of jobs. */
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";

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

/**
 * Like `fetch`, which has no option for an authority. As with Restic and Barman, no other authority is trusted, so a wrong
 * one fails here first.
 */
export function fetchTrusting(
  ca: string,
  { url, method, headers }: Request,
  body: Blob | undefined,
  signal: AbortSignal,
): Promise<Response> {
  const all = { ...Object.fromEntries(headers), ...(method === "PUT" && { "content-length": body?.size ?? 0 }) };
  return new Promise((resolve, reject) => {
    const request = process.getBuiltinModule("node:https").request(url, { method, headers: all, ca, signal });
    request.on("error", reject).on("response", (response) => {
      const { statusCode: status = 0 } = response;
      if (status < 200 || status > 599) return void request.destroy(new Error(`status ${status}`));
      const isEmpty = [204, 205, 304].includes(status);
      if (isEmpty) response.resume();
      resolve(new Response(isEmpty ? null : (Readable.toWeb(response) as ReadableStream), { status }));
    });
    pipeline(body?.stream() ?? [], request).catch(reject);
  });
}
