/** Unpacks chart archives as `helm package` creates them, with one folder that contains the chart. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { extractSync } from "tar";
import { messageOf } from "../../model/message.ts";
import { Unavailable } from "../../util/download.ts";

/**
 * Unpacks an archive temporarily.
 * @param place temporary location, on the same file system as the target if the chart is moved
 * @throws Unavailable if the file is not a chart archive
 */
export function withUnpacked<T>(archive: string, use: (folder: string) => T, place = tmpdir()): T {
  mkdirSync(place, { recursive: true });
  const work = mkdtempSync(join(place, ".orrery-charts-"));
  try {
    unpack(archive, work);
    const [inside] = readdirSync(work);
    if (!inside) throw new Unavailable(`${archive} is empty`);
    return use(join(work, inside));
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

function unpack(file: string, cwd: string): void {
  try {
    extractSync({ file, cwd, strict: true });
  } catch (error) {
    throw new Unavailable(`cannot unpack ${file}: ${messageOf(error)}`);
  }
}
