/**
 * Finds truncated states in a file backend. If the disk is full, Pulumi replaces a state and its `.bak` with incomplete
 * files, and then refuses to read, import or remove that stack.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/backend/diy/state.go (`saveCheckpoint`, `addToHistory`).
 */
import { globSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { gunzipSync, zstdDecompressSync } from "node:zlib";
import { orrery, stackFileCommand } from "../../config/command-name.ts";
import { shellWord } from "../../model/shell-word.ts";
import { sharedStack } from "../../program/names.ts";
import { writeAtomically } from "../../util/write-atomically.ts";

const damagePage = "docs/state.md#a-damaged-state";

/** The Pulumi CLI's error for a damaged state in any backend. Orrery can only inspect the files of a file backend. */
export const unreadableState = {
  pattern: /failed to load checkpoint: .*(unexpected end of JSON|invalid character)/,
  hint: `restore the damaged state (${damagePage})`,
};

export interface Damage {
  stack: string;
  file: string;
  /** A free path for the damaged file, on the same disk. Pulumi ignores it. */
  keptAs: string;
  /** The newest intact copy in the backend. @default there is none, or it has no resources */
  copy?: { file: string; timeMs: number; deployment: Deployment };
}

type Deployment = { manifest?: { time?: string }; resources?: unknown[] };

export class DamagedState extends Error {
  readonly damage: Damage;

  constructor(damage: Damage) {
    super(
      `the state of stack ${damage.stack} is damaged: ${damage.file} is empty or incomplete, as after a full disk (${damagePage})`,
    );
    this.damage = damage;
  }

  /** `recover` comes first, because it compares its file with the copy. */
  get hint(): string {
    const recover = `\`${orrery("recover --state-only --key <key file>")}\`, with \`--from <recovery file>\` if the site has no bucket`;
    return `make room on the disk, and run ${recover}; without a recovery file, ${manualSteps(this.damage)}`;
  }
}

/** Returns the repair steps for a user who has no recovery file. */
export function manualSteps(damage: Damage): string {
  const { stack, copy } = damage;
  if (copy) return `go back to the copy of ${new Date(copy.timeMs).toISOString()} with \`${copyCommand(damage)}\``;
  const restart =
    stack === sharedStack
      ? ""
      : " (if its first `up` has never finished, delete its VMs and reset its bare metal instead of the import)";
  return `run \`${copyCommand(damage)}\` and ${stackFileCommand(`import ${stack}`, stack)}${restart}`;
}

/** Returns the shell command that moves the damaged file aside, and restores the intact copy if there is one. */
function copyCommand({ file, keptAs, copy }: Damage): string {
  const move = `mv ${shellWord(file)} ${shellWord(keptAs)}`;
  return copy ? `${move} && cp ${shellWord(copy.file)} ${shellWord(file)}` : move;
}

/** @param only name of a stack. @default all stacks */
export function damagedStates(folder: string, project: string, only?: string): Damage[] {
  const root = join(folder, ".pulumi");
  return filesIn(join(root, "stacks", project), "*").flatMap((file) => {
    const stack = basename(file).replace(/\.json(\.gz|\.zst)?$/, "");
    if (stack !== (only ?? stack) || deploymentIn(file) !== "damaged") return [];
    // A state edit can keep the timestamp. Among copies with the same timestamp, the earliest in this list wins.
    const copies = [
      [ownCopy(folder, project, stack)],
      [`${file}.bak`],
      filesIn(join(root, "history", project, stack), "*.checkpoint"),
    ];
    return { stack, file, keptAs: join(folder, `damaged-${Date.now()}-${basename(file)}`), copy: newestCopy(copies) };
  });
}

/**
 * Backs up an intact state. Pulumi's history lacks state edits, such as rotated keys or a new passphrase, so its newest
 * checkpoint can have credentials that the cluster no longer accepts.
 * @throws Error if the disk is full, because the next write would then destroy the only current state
 */
export function copyState(folder: string, project: string, stack: string): void {
  const [file] = filesIn(join(folder, ".pulumi", "stacks", project), stack);
  if (!file || typeof deploymentIn(file) !== "object") return;
  try {
    writeAtomically(ownCopy(folder, project, stack), readFileSync(file), statSync(file).mode);
  } catch (error) {
    // In a shared backend, the folder can belong to a colleague.
    if (!["ENOSPC", "EDQUOT"].includes((error as NodeJS.ErrnoException).code ?? "")) return;
    throw new Error(`the disk with the state of stack ${stack} is full; make room for ${folder}`);
  }
}

function ownCopy(folder: string, project: string, stack: string): string {
  return join(folder, ".pulumi", "backups", project, stack, `${stack}.orrery.json`);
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
      const deployment = deploymentIn(file);
      if (typeof deployment === "object")
        return { file, timeMs: Date.parse(deployment.manifest?.time ?? "") || 0, deployment };
    }
    return [];
  });
  const [newest] = copies.sort((one, other) => other.timeMs - one.timeMs);
  return newest?.deployment.resources?.length ? newest : undefined;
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
