/**
 * The recovery files of a site in its bucket: `recovery/<site>/<time>-<series>[-unrelated].tar.age`. Each has a summary
 * without secrets, `<name>.json`, with which commands compare the states without the private key. A run that is
 * refused for its stale state only saves such a summary, as `<time>-refused.json`.
 *
 * A *series* consists of the files with the same deployments of the same stacks. A file only expires others of its series,
 * so the keys of a destroyed cluster stay. An *unrelated* file does not continue the latest one, and never replaces it.
 */
import { z } from "zod";
import { sha256 } from "../../machines/tools/checksums.ts";
import { type Bucket, BucketError } from "../../operations/backup/bucket.ts";
import { parseJson } from "./records.ts";
import { type Conflict, conflictOf, conflictSchema, type Version, type Versions, versionSchema } from "./versions.ts";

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
  /** Whether only its summary exists, which records that a run from a stale state was refused. @default false */
  isRefusal?: true;
}

export interface Retention {
  keepDays: number;
  keepAtLeast: number;
}

export function latestFile(files: readonly StoredFile[]): StoredFile | undefined {
  return files.findLast(({ isUnrelated }) => !isUnrelated);
}

export function withoutRefusals(files: readonly StoredFile[]): StoredFile[] {
  return files.filter(({ isRefusal }) => !isRefusal);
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
      const [, refusal, refusedAt = ""] = /^(([\dT:.-]+Z)-refused)\.json$/.exec(name) ?? [];
      if (refusal && Date.parse(refusedAt))
        return { name: refusal, timeMs: Date.parse(refusedAt), series: "", isUnrelated: true, isRefusal: true };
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
    const conflict = conflictOf(saved.stacks, own, readMs);
    if (conflict) return conflict;
    const unrelated = await this.lastConflicting(files);
    const name = unrelated?.conflict?.staleStack ?? "";
    return inherits(saved.stacks[name], unrelated?.stacks[name], own[name]) ? unrelated?.conflict : undefined;
  }

  /** Returns why the state of one stack is outdated; undefined if nothing shows that. Other stacks can be changing. */
  async staleness(files: StoredFile[], name: string, own: Version): Promise<Conflict | undefined> {
    const saved = (await this.summaryOf(latestFile(files)))?.stacks[name];
    if (!saved || saved.digest === own.digest) return undefined;
    const conflict = conflictOf({ [name]: saved }, { [name]: own });
    if (conflict) return conflict.staleStack ? conflict : undefined;
    for (const file of files.filter(({ isUnrelated, timeMs }) => isUnrelated && timeMs > saved.timeMs)) {
      const { conflict: earlier, stacks } = (await this.summaryOf(file)) ?? {};
      if (earlier?.staleStack === name && inherits(saved, stacks?.[name], own)) return earlier;
    }
    return undefined;
  }

  /** Like {@link conflictWith}, but returns an unreadable summary as an unchecked conflict instead of throwing. */
  conflictOrDoubt(...args: Parameters<RecoveryStore["conflictWith"]>): Promise<Conflict | undefined> {
    return this.conflictWith(...args).catch((error: unknown) => {
      if (!(error instanceof BucketError)) throw error;
      return { reason: `their states cannot be compared: ${error.message}`, isUnchecked: true };
    });
  }

  /** Returns the summary of the last file whose states were compared, and did not continue the saved ones. */
  private async lastConflicting(files: StoredFile[]): Promise<Summary | undefined> {
    const latestMs = latestFile(files)?.timeMs ?? 0;
    for (const file of files.filter(({ isUnrelated }) => isUnrelated).reverse()) {
      // Ignore an unreadable summary that is older than the latest file. It would otherwise block every later
      // comparison.
      const summary = await this.summaryOf(file).catch((error: unknown) =>
        file.timeMs < latestMs ? undefined : Promise.reject(error),
      );
      if (!summary?.conflict?.isUnchecked) return summary;
    }
    return undefined;
  }

  /** Uploads a file, and returns its location. @param files from {@link list} */
  async add(files: StoredFile[], sealed: Uint8Array, summary: Summary): Promise<string> {
    const name = `${nextTime(files)}-${seriesOf(summary)}${summary.conflict ? "-unrelated" : ""}.tar.age`;
    await this.bucket.write(`${this.prefix}${name}.json`, JSON.stringify(summary));
    await this.bucket.write(this.prefix + name, sealed);
    return this.location + name;
  }

  /** Records a refused run, because Pulumi gives its stale state a new time, with which it would pass as current. */
  async addRefusal(files: StoredFile[], summary: Summary): Promise<void> {
    await this.bucket.write(`${this.prefix}${nextTime(files)}-refused.json`, JSON.stringify(summary));
  }

  /** Deletes the old files that an added one replaces. @param files from before that upload */
  async expire(files: StoredFile[], added: Summary, { keepDays, keepAtLeast }: Retention): Promise<void> {
    if (added.conflict) return;
    const own = files.filter(({ series, isUnrelated }) => !isUnrelated && series === seriesOf(added));
    for (const { name, timeMs } of own.slice(0, -keepAtLeast)) {
      if (timeMs > Date.now() - keepDays * 86_400_000) break;
      for (const key of [name, `${name}.json`]) await this.bucket.delete(this.prefix + key);
    }
  }
}

/** The clock of another machine can be ahead. */
function nextTime(files: readonly StoredFile[]): string {
  return new Date(Math.max(Date.now(), (files.at(-1)?.timeMs ?? 0) + 1)).toISOString();
}

/** A run gives a stale state a new time, so a state from after that run inherits its conflict. */
function inherits(...versions: [good?: Version, stale?: Version, current?: Version]): boolean {
  const [good = 0, stale = 0, current = 0] = versions.map((each) => each?.timeMs);
  return good < stale && stale <= current;
}

/** Includes the public key, because its private key can turn out to be lost. */
function seriesOf({ stacks, publicKey }: Summary): string {
  const origins = Object.entries(stacks).flatMap(([name, { origin }]) => (origin ? `${name} ${origin}` : []));
  return sha256([publicKey, ...origins.sort()].join("\n")).slice(0, 8);
}
