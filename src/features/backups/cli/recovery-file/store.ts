/**
 * The recovery files of a site in its bucket: `recovery/<site>/<time>-<series>[-unrelated].tar.age`. Each has a summary
 * without secrets, `<name>.json`, with which commands compare the states without the private key.
 *
 * A *series* consists of the files with the same deployments of the same stacks. A file only expires others of its series,
 * so the keys of a destroyed cluster stay. An *unrelated* file does not continue the latest one, and never replaces it.
 */
import { z } from "zod";
import { printable } from "../../../../config/printable.ts";
import { observe } from "../../../../model/observation.ts";
import { type Bucket, BucketError } from "../../../../operations/snapshots/bucket.ts";
import { sha256 } from "../../../../util/checksums.ts";
import { parseJson } from "./records.ts";
import { type Conflict, conflictOf, conflictSchema, type Versions, versionSchema } from "./versions.ts";

export const summarySchema = z.object({
  stacks: z.record(z.string(), versionSchema),
  /** Several keys have commas between them. */
  publicKey: z.string(),
  /** Why the file is unrelated. */
  conflict: conflictSchema.optional(),
});
type Summary = z.infer<typeof summarySchema>;

interface StoredFile {
  name: string;
  timeMs: number;
  series: string;
  isUnrelated: boolean;
}

export interface Retention {
  keepDays: number;
  keepAtLeast: number;
}

export function latestFile(files: readonly StoredFile[]): StoredFile | undefined {
  return files.findLast(({ isUnrelated }) => !isUnrelated);
}

export class RecoveryStore {
  private readonly bucket: Bucket;
  private readonly prefix: string;

  constructor(bucket: Bucket, site: string) {
    this.bucket = bucket;
    this.prefix = `recovery/${site}/`;
  }

  get location(): string {
    return this.bucket.locationOf(this.prefix);
  }

  /** Returns the files, oldest first. */
  async list(): Promise<StoredFile[]> {
    const files = (await this.bucket.list(this.prefix)).flatMap(({ key }): StoredFile | [] => {
      const name = key.slice(this.prefix.length);
      const [, time = "", series = "", mark] = /^([\dT:.-]+Z)-([0-9a-f]{8})(-unrelated)?\.tar\.age$/.exec(name) ?? [];
      return Date.parse(time) ? { name, timeMs: Date.parse(time), series, isUnrelated: mark !== undefined } : [];
    });
    return files.sort((a, b) => a.timeMs - b.timeMs);
  }

  read(name: string): Promise<Buffer | undefined> {
    return this.bucket.read(this.prefix + name);
  }

  /** Returns undefined if the summary is missing or damaged. */
  async summaryOf(file: StoredFile | undefined): Promise<Summary | undefined> {
    return file && parseJson(summarySchema, (await this.read(`${file.name}.json`))?.toString());
  }

  /** Returns why a file with these states would be unrelated. The arguments are those of {@link conflictOf}. */
  async conflictWith(
    files: StoredFile[],
    own: Versions,
    readMs?: Record<string, number>,
  ): Promise<Conflict | undefined> {
    const latest = latestFile(files);
    if (!latest) return undefined;
    const saved = await this.summaryOf(latest);
    if (!saved) return { reason: "the summary of the latest recovery file is missing or damaged" };
    return conflictOf(saved.stacks, own, readMs);
  }

  /** Like {@link conflictWith}, but returns an unreadable summary as an unchecked conflict instead of throwing. */
  conflictOrDoubt(...args: Parameters<RecoveryStore["conflictWith"]>): Promise<Conflict | undefined> {
    return this.conflictWith(...args).catch((error: unknown) => {
      if (!(error instanceof BucketError)) throw error;
      return { reason: `their states cannot be compared: ${error.message}`, isUnchecked: true };
    });
  }

  /** Uploads a file, and returns its location. @param files from {@link list} */
  async add(files: StoredFile[], sealed: Uint8Array, summary: Summary): Promise<string> {
    const name = `${nextTime(files)}-${seriesOf(summary)}${summary.conflict ? "-unrelated" : ""}.tar.age`;
    await this.bucket.write(`${this.prefix}${name}.json`, JSON.stringify(summary));
    await this.bucket.write(this.prefix + name, sealed);
    return this.location + name;
  }

  /**
   * Deletes the old files that an added one replaces. Only warns about a failure, because the next save tries again.
   * @param files from before that upload
   */
  async expire(files: StoredFile[], added: Summary, { keepDays, keepAtLeast }: Retention): Promise<void> {
    if (added.conflict) return;
    const own = files.filter(({ series, isUnrelated }) => !isUnrelated && series === seriesOf(added));
    for (const { name, timeMs } of own.slice(0, -keepAtLeast)) {
      if (timeMs > Date.now() - keepDays * 86_400_000) break;
      const deleted = await observe(async () => {
        for (const key of [name, `${name}.json`]) await this.bucket.delete(this.prefix + key);
      });
      if (deleted.isKnown) continue;
      process.stderr.write(`warning: cannot delete expired recovery files: ${printable(deleted.reason)}\n`);
      return;
    }
  }
}

/** The clock of another machine can be ahead. */
function nextTime(files: readonly StoredFile[]): string {
  return new Date(Math.max(Date.now(), (files.at(-1)?.timeMs ?? 0) + 1)).toISOString();
}

/** Includes the public key, because its private key can turn out to be lost. */
function seriesOf({ stacks, publicKey }: Summary): string {
  const origins = Object.entries(stacks).flatMap(([name, { origin }]) => (origin ? `${name} ${origin}` : []));
  return sha256([publicKey, ...origins.sort()].join("\n")).slice(0, 8);
}
