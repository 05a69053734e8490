import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { checksumsFile, readChecksums, recordChecksum, sha256 } from "../../util/checksums.ts";
import { Unavailable } from "../../util/download.ts";
import { writeAtomically } from "../../util/write-atomically.ts";
import { archiveFile, type Chart, manifestsUrl, readArchive } from "./archive.ts";
import { asRecorded } from "./packed-charts.compat.ts";
import { chartOfManifests, downloadFromRegistry, downloadFromRepository } from "./repository.ts";

/** Downloads in progress by path, so that stacks that are deployed together download each chart only once. */
const inProgress = new Map<string, Promise<string>>();

/**
 * Folder with chart archives and their checksums. The first download records the checksum, and later ones must match
 * it.
 */
export class ChartStore {
  /** Absolute path. */
  private readonly folder: string;
  /** Path for error messages. */
  private readonly title: string;
  private readonly checksums: ReadonlyMap<string, string>;

  /** @param path of the folder, relative to the project */
  constructor(project: string, path: string) {
    this.folder = join(project, path);
    this.title = path;
    this.checksums = readChecksums(this.folder);
  }

  has(chart: Chart): boolean {
    return existsSync(join(this.folder, archiveFile(chart)));
  }

  /**
   * Returns the path of a chart's archive, and downloads it if it is missing.
   * @throws Unavailable if the download fails, or the content does not match its checksum
   */
  provide(chart: Chart): Promise<string> {
    const path = join(this.folder, archiveFile(chart));
    const started = inProgress.get(path) ?? this.check(chart, path).finally(() => inProgress.delete(path));
    inProgress.set(path, started);
    return started;
  }

  private async check(chart: Chart, path: string): Promise<string> {
    const file = archiveFile(chart);
    const present = existsSync(path) ? readFileSync(path) : undefined;
    const content = present ?? (await this.download(chart));
    const checksum = sha256(content);
    const recorded = this.checksums.get(file);
    if (recorded === undefined) this.checkFirst(chart, content, present !== undefined);
    else if (recorded !== checksum) throw new Unavailable(this.difference(chart, present !== undefined));
    if (!present) writeAtomically(path, content);
    if (recorded === undefined) recordChecksum(this.folder, file, checksum);
    return path;
  }

  private async download(chart: Chart): Promise<Buffer> {
    const { repository, name, version } = chart;
    const manifests = manifestsUrl(chart);
    try {
      if (manifests)
        return asRecorded(await chartOfManifests(chart, manifests), this.checksums.get(archiveFile(chart)));
      return await (repository.startsWith("oci://") ? downloadFromRegistry(chart) : downloadFromRepository(chart));
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      throw new Unavailable(
        `cannot download chart ${name} ${version}: ${error.message}; retry when ${repository} is available, or copy the archive to ${this.title}/${archiveFile(chart)}`,
      );
    }
  }

  /**
   * Checks that an archive without a recorded checksum contains the expected chart. Later runs only compare the
   * checksum.
   */
  private checkFirst(chart: Chart, content: Buffer, present: boolean): void {
    const found = readArchive(content);
    if (found?.name === chart.name) return;
    const source = present ? `${this.title}/${archiveFile(chart)}` : chart.repository;
    const what = found ? `chart ${found.name}` : "a file without a chart";
    throw new Unavailable(`expected chart ${chart.name} ${chart.version} from ${source}, got ${what}`);
  }

  private difference(chart: Chart, present: boolean): string {
    const file = archiveFile(chart);
    if (present) {
      return `${this.title}/${file} does not match its checksum in ${this.title}/${checksumsFile}; restore the file from Git, or delete it to download it again`;
    }
    return `${chart.repository} has changed the content of chart ${chart.name} ${chart.version}: it does not match the checksum in ${this.title}/${checksumsFile}; to accept the new content, delete the line of ${file} there`;
  }
}
