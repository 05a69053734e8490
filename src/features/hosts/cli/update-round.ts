/** The progress of `update-hosts` in `.orrery`. The file exists from the first change until the last host is finished. */

import { existsSync, readFileSync, rmSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { z } from "zod";
import { sha256 } from "../../../util/checksums.ts";
import { isRunning } from "../../../util/is-running.ts";
import { writeAtomically } from "../../../util/write-atomically.ts";
import type { HostProgress, UpdateJournal } from "../operations/host-update.ts";

/** Age after which a round counts as abandoned, and its hosts need another update. */
const expiryMs = 7 * 86_400_000;

const storedSchema = z.object({
  startedAt: z.iso.datetime(),
  commandDigest: z.string().optional(),
  hosts: z.array(z.string()),
  finished: z.array(z.string()),
  current: z.looseObject({ host: z.string() }).optional(),
  ownsNoout: z.boolean().optional(),
  nooutHosts: z.array(z.string()).optional(),
  holder: z.object({ machine: z.string(), pid: z.number() }).optional(),
});

export class UpdateRound implements UpdateJournal {
  startedAt = new Date().toISOString();
  finished: string[] = [];
  current?: HostProgress;
  ownsNoout?: boolean;
  nooutHosts?: string[];
  /** Whether this round replaces an unfinished one with another command. */
  readonly hasOtherCommand: boolean = false;
  /** The command itself can contain a password. */
  private readonly commandDigest: string;
  /** Hosts of all its runs. */
  private hosts: string[] = [];
  private isClaimed = false;
  private readonly file: string;

  /** Continues the unfinished round, or starts a new one. It writes nothing yet. */
  constructor(folder: string, startsOver: boolean, commandLine: string) {
    this.commandDigest = sha256(commandLine.trim());
    this.file = join(folder, "update-hosts.json");
    const stored = this.read(startsOver);
    this.ownsNoout = stored?.ownsNoout;
    this.nooutHosts = stored?.nooutHosts;
    if (!stored || startsOver || Date.now() - Date.parse(stored.startedAt) > expiryMs) return;
    const { startedAt, hosts, finished, current } = stored;
    this.hasOtherCommand = (stored.commandDigest ?? this.commandDigest) !== this.commandDigest;
    // The unfinished host must still become as healthy as it was before the first command.
    const repeated = current && { ...current, phase: "command", command: undefined };
    Object.assign(this, this.hasOtherCommand ? { current: repeated } : { startedAt, hosts, finished, current });
  }

  /** Adds hosts, and keeps other runs out. */
  claim(hosts: readonly string[]): void {
    this.read(true);
    this.hosts = [...new Set([...this.hosts, ...hosts])];
    this.isClaimed = true;
    this.save();
  }

  finish(host: string): void {
    this.finished.push(host);
    this.current = undefined;
    this.save();
  }

  /** @param known hosts that still exist */
  release(known: readonly string[]): void {
    if (!this.isClaimed) return;
    this.isClaimed = false;
    const isComplete = this.hosts.every((host) => this.finished.includes(host) || !known.includes(host));
    if (isComplete) rmSync(this.file, { force: true });
    else this.save();
  }

  save(): void {
    const { startedAt, commandDigest, hosts, finished, current, ownsNoout, nooutHosts } = this;
    const holder = this.isClaimed ? { machine: hostname(), pid: process.pid } : undefined;
    writeAtomically(
      this.file,
      JSON.stringify({ startedAt, commandDigest, hosts, finished, current, ownsNoout, nooutHosts, holder }, null, 2),
    );
  }

  /** @throws Error if another run has the round */
  private read(ignoresDamage: boolean): z.infer<typeof storedSchema> | undefined {
    if (!existsSync(this.file)) return undefined;
    let stored: z.infer<typeof storedSchema>;
    try {
      stored = storedSchema.parse(JSON.parse(readFileSync(this.file, "utf8")));
    } catch {
      if (ignoresDamage) return undefined;
      throw new Error(`${this.file} is damaged; add --start-over`);
    }
    const { machine, pid = 0 } = stored.holder ?? {};
    if (machine === hostname() && pid !== process.pid && isRunning(pid)) {
      throw new Error(`process ${pid} is updating the hosts; wait until it has ended, or delete ${this.file} if not`);
    }
    return stored;
  }
}
