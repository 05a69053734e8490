/**
 * Finds the states of a file backend that are not whole. If the disk is full, Pulumi replaces a state and its `.bak` with
 * incomplete files, and then refuses to read, import or remove that stack.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy/state.go (`saveCheckpoint`, `backupStack`, `addToHistory`).
 */
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { gunzipSync, zstdDecompressSync } from "node:zlib";
import { orrery, stackFileCommand } from "../../config/command-name.ts";
import { shellWord } from "../../facts/shell-word.ts";

export const damagePage = "docs/state.md#a-damaged-state";

export interface Damage {
  stack: string;
  file: string;
  /** A free path for the damaged file, on the same disk. Pulumi ignores it. */
  keptAs: string;
  /** The newest whole copy in the backend. @default there is none, or it has no resources */
  copy?: { file: string; timeMs: number };
}

interface Deployment {
  manifest?: { time?: string };
  resources?: unknown[];
}

export class DamagedState extends Error {
  readonly damage: Damage;

  constructor(damage: Damage) {
    super(`the state of stack ${damage.stack} is damaged: ${damage.file} is empty or incomplete, as after a full disk`);
    this.damage = damage;
  }

  get remedy(): string {
    const { stack, copy } = this.damage;
    const [recover, command] = [orrery("recover --state-only --key <file>"), copyCommand(this.damage)];
    return copy
      ? `make room on the disk, and go back to Pulumi's copy of ${new Date(copy.timeMs).toISOString()} with \`${command}\` (other ways: ${damagePage})`
      : `make room on the disk, and run \`${recover}\`; without a recovery file, run \`${command}\` and ${stackFileCommand(`import ${stack}`, stack)} (${damagePage})`;
  }
}

/** Returns the shell command that keeps the damaged file, and puts any whole copy in its place. */
export function copyCommand({ file, keptAs, copy }: Damage): string {
  const move = `mv ${shellWord(file)} ${shellWord(keptAs)}`;
  return copy ? `${move} && cp ${shellWord(copy.file)} ${shellWord(file)}` : move;
}

/** @param only name of a stack. @default all stacks */
export function damagedStates(folder: string, project: string, only?: string): Damage[] {
  const root = join(folder, ".pulumi");
  return filesIn(join(root, "stacks", project), "*").flatMap((file) => {
    const stack = basename(file).replace(/\.json(\.gz|\.zst)?$/, "");
    if (stack !== (only ?? stack) || deploymentIn(file) !== "damaged") return [];
    const copies = [
      [`${file}.bak`],
      filesIn(join(root, "history", project, stack), "*.checkpoint"),
      filesIn(join(root, "backups", project, stack), "*"),
    ];
    return { stack, file, keptAs: join(folder, `damaged-${Date.now()}-${basename(file)}`), copy: newestCopy(copies) };
  });
}

/** The names of copies contain their times, so the newest is last. */
function filesIn(cwd: string, pattern: string): string[] {
  return globSync(`${pattern}.json{,.gz,.zst}`, { cwd })
    .sort()
    .map((name) => join(cwd, name));
}

/** An older copy with resources would bring back a destroyed cluster. */
function newestCopy(lists: string[][]): Damage["copy"] {
  const copies = lists.flatMap((files) => {
    for (const file of files.toReversed()) {
      const found = deploymentIn(file);
      if (typeof found === "object")
        return { file, timeMs: Date.parse(found.manifest?.time ?? "") || 0, isEmpty: !found.resources?.length };
    }
    return [];
  });
  const [newest] = copies.sort((one, other) => other.timeMs - one.timeMs);
  return newest && !newest.isEmpty ? { file: newest.file, timeMs: newest.timeMs } : undefined;
}

/** A file that this user cannot read is not known to be damaged. */
function deploymentIn(file: string): Deployment | "damaged" | "unreadable" {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch {
    return "unreadable";
  }
  try {
    // Like the CLI, this detects a compression by the content.
    const plain = bytes[0] === 0x1f ? gunzipSync(bytes) : bytes[0] === 0x28 ? zstdDecompressSync(bytes) : bytes;
    return JSON.parse(plain.toString()).checkpoint?.latest ?? {};
  } catch {
    return "damaged";
  }
}
