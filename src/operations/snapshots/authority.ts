/** Sends Orrery's own requests to an S3 server that uses a private CA. */
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";

/**
 * Like `fetch`, but trusts only the given CA. Restic and Barman trust no other CA either, so a wrong certificate fails
 * here first.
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
