/** Up to Orrery 1.1, zlib packed charts, so a recorded checksum can depend on the machine that has recorded it. */
import { gunzipSync, gzipSync } from "node:zlib";
import { sha256 } from "../../util/checksums.ts";

/** Linux and macOS, in the tenth byte of the header. */
const systems = [3, 19];

/** Returns the same files in the archive that has the recorded checksum; the given archive if there is none. */
export function asRecorded(archive: Buffer, recorded: string | undefined): Buffer {
  if (recorded === undefined) return archive;
  const earlier = [archive, gzipSync(gunzipSync(archive), { level: 0 })].flatMap((each) =>
    systems.map((system) => Buffer.from(each).fill(system, 9, 10)),
  );
  return earlier.find((each) => sha256(each) === recorded) ?? archive;
}
