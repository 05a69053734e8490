/**
 * The file that lists the nodes that got new disks. It outlasts etcd, so a PVC gets its mark even if Kubernetes was down at
 * that time, and gets it again after the restore of an earlier snapshot.
 */
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { messageOf } from "../../../../model/message.ts";
import type { Kubectl } from "../../../../operations/clients/kubectl.ts";
import { describeUnmarked } from "../../../../operations/nodes/erased-disks.ts";
import type { Erasure } from "../../../../operations/observed/storage/erased-claims.ts";
import { readClaimCopies } from "../../../../operations/observed/storage/volume-copies.ts";
import { writeAtomically } from "../../../../util/write-atomically.ts";
import { applyMarks, planMarks, type RecordedErasure } from "./mark-erased.ts";

/** After this time, a volume that never had a mark can have been restored from another directory. */
const validMs = 24 * 3_600_000;

const retry = "`up`, `backup` and `restore` try again";

interface Access {
  /** Is only called if the file lists a node. */
  kubectl: Kubectl;
  /** @default another attempt follows, which reports the failures */
  warn?: (message: string) => void;
}

/** @param files folder with the cluster's credentials */
export function erasuresIn(files: string): string {
  return join(files, "erased-nodes");
}

/** Adds a node to the file, for {@link markErasures}. */
export function noteErasure(file: string, node: string, erasure: Erasure, nowMs = Date.now()): RecordedErasure {
  const entry = { ...erasure, node, erasedAt: new Date(nowMs).toISOString() };
  write(file, [...read(file), entry]);
  return entry;
}

/** Adds a node to the file, and marks its PVCs. Must be called before a pod can use the new disks. */
export async function recordErasure(file: string, node: string, erasure: Erasure, access: Access): Promise<void> {
  const earlier = read(file).filter((entry) => entry.node === node && !isOutdated(entry, Date.now()));
  const entry = noteErasure(file, node, erasure);
  await mark(file, [...earlier, entry], access, entry);
}

/** Adds the marks that are missing, and removes the restored and the accepted PVCs from the file. Never throws. */
export async function markErasures(file: string | undefined, access: Access, nowMs = Date.now()): Promise<void> {
  if (file === undefined) return;
  const { outdated = [], valid = [] } = Object.groupBy(read(file), (entry) =>
    isOutdated(entry, nowMs) ? "outdated" : "valid",
  );
  for (const entry of access.warn ? outdated : []) {
    access.warn?.(describeUnmarked(entry.node, `they were erased at ${entry.erasedAt}, more than a day ago`));
    try {
      update(file, entry, {});
    } catch {
      // The next command warns again.
    }
  }
  if (valid.length > 0) await mark(file, valid, access);
}

/** For a cluster that no longer exists. */
export function forgetErasures(file: string): void {
  rmSync(file, { force: true });
}

function isOutdated({ claims, erasedAt }: RecordedErasure, nowMs: number): boolean {
  return !claims && nowMs - Date.parse(erasedAt) > validMs;
}

/** @param fresh the entry whose disks no pod has used yet */
async function mark(file: string, entries: RecordedErasure[], access: Access, fresh?: RecordedErasure): Promise<void> {
  const { kubectl, warn } = access;
  const report = ({ node }: RecordedErasure, error: unknown): void =>
    warn?.(`cannot mark the PVCs that lost their data with the disks of ${node}: ${messageOf(error)}; ${retry}`);
  try {
    const seen = await readClaimCopies(kubectl);
    for (const entry of entries) {
      try {
        const plan = planMarks(entry, seen, entry !== fresh);
        await applyMarks(plan, kubectl);
        update(file, entry, plan.claims);
      } catch (error) {
        report(entry, error);
      }
    }
  } catch (error) {
    // The others have their marks, unless etcd was restored.
    for (const entry of entries) if (!entry.claims) report(entry, error);
  }
}

/** Deletes an entry without PVCs. Reads the file again, because the hooks of several VMs run at the same time. */
function update(file: string, { node, erasedAt }: RecordedErasure, claims: RecordedErasure["claims"] = {}): void {
  const entries = read(file).flatMap((entry) => {
    if (entry.node !== node || entry.erasedAt !== erasedAt) return entry;
    return Object.keys(claims).length > 0 ? { ...entry, claims } : [];
  });
  write(file, entries);
}

function read(file: string): RecordedErasure[] {
  try {
    return [...JSON.parse(readFileSync(file, "utf8"))].filter(({ erasedAt }) => typeof erasedAt === "string");
  } catch {
    // A missing or damaged file proves no loss.
    return [];
  }
}

function write(file: string, entries: RecordedErasure[]): void {
  if (entries.length > 0) {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeAtomically(file, JSON.stringify(entries), 0o600);
  } else forgetErasures(file);
}
