import { execFile } from "node:child_process";
import { createReadStream, createWriteStream, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { serveHttp } from "../../../src/lab/loopback.ts";

export interface SnapshotMemory {
  sizeMiB: number;
  peakMiB: number;
}

/**
 * Measures the memory of a process that saves a snapshot and opens it again.
 * @param steps `transfer` leaves out the encryption, which is slow
 */
export async function measureSnapshot(
  folder: string,
  sizeMiB: number,
  steps: "all" | "transfer" = "all",
): Promise<SnapshotMemory> {
  mkdirSync(folder, { recursive: true });
  const object = join(folder, "object");
  const { url, close } = await serveHttp((request, response) => {
    if (request.method === "PUT") request.pipe(createWriteStream(object)).on("close", () => response.end());
    else createReadStream(object).pipe(response);
  });
  try {
    const args = [join(import.meta.dirname, "snapshot-program.ts"), url, String(sizeMiB), steps];
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: folder });
    return { sizeMiB, peakMiB: Number(stdout) };
  } finally {
    close();
    rmSync(folder, { recursive: true });
  }
}
