/**
 * Reproduces the chart archives of Orrery up to 1.1, so that their checksums in `vendor/charts/SHA256SUMS` still match.
 * Those versions packed charts with zlib, whose output depends on the machine.
 */
import { gunzipSync, gzipSync } from "node:zlib";
import { sha256 } from "../../util/checksums.ts";

/** The codes of Linux and macOS in the OS field of a gzip header, which is its tenth byte. */
const systems = [3, 19];

/** Returns the variant of an archive that matches the recorded checksum, or the archive itself if no variant does. */
export function asRecorded(archive: Buffer, recorded: string | undefined): Buffer {
  if (recorded === undefined) return archive;
  const earlier = [archive, gzipSync(gunzipSync(archive), { level: 0 })].flatMap((each) =>
    systems.map((system) => Buffer.from(each).fill(system, 9, 10)),
  );
  return earlier.find((each) => sha256(each) === recorded) ?? archive;
}
