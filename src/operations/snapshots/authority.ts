/** Gives the bucket's private certificate authority to Orrery's own requests. */
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";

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
