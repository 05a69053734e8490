/** The file that lists nodes whose disks were erased while Kubernetes was down, until a restore can mark their PVCs. */
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeAtomically } from "../../../machines/tools/write-atomically.ts";
import { messageOf } from "../../../model/message.ts";
import type { Tools } from "../../clients/cluster-tools.ts";
import type { NodeAddress } from "../../clients/talosctl.ts";
import { describeUnmarked, markErased } from "./mark-erased.ts";

/** After this time, the cluster can have run again, and its volumes can have new data. */
const validMs = 24 * 3_600_000;

type Pending = Record<string, { keepsDisks: boolean; erasedMs: number }>;

/** @param files folder with the cluster's credentials */
export function erasuresIn(files: string): string {
  return join(files, "erased-nodes");
}

export function noteErasure(file: string, node: string, keepsDisks: boolean, erasedMs = Date.now()): void {
  const pending = read(file);
  const earlier = pending[node];
  const hasLostAll = earlier && !earlier.keepsDisks && erasedMs - earlier.erasedMs <= validMs;
  write(file, { ...pending, [node]: hasLostAll ? earlier : { keepsDisks, erasedMs } });
}

/** Once the cluster has run again, its volumes can have new data. */
export function forgetErasures(file: string): void {
  rmSync(file, { force: true });
}

/** Marks the PVCs of the listed nodes. Returns a warning for each node that stays in the list. */
export async function markPending(
  file: string,
  nodes: readonly NodeAddress[],
  tools: Tools,
  nowMs = Date.now(),
): Promise<string[]> {
  const warnings: string[] = [];
  for (const node of nodes) {
    const { [node.name]: erasure, ...others } = read(file);
    if (!erasure) continue;
    try {
      if (nowMs - erasure.erasedMs > validMs) throw new Error("they were erased more than a day ago");
      const configuration = await tools.talosctl.machineConfiguration(node);
      await markErased(node.name, { keepsDisks: erasure.keepsDisks, configuration }, (await tools.kubectl()).kubectl);
      write(file, others);
    } catch (error) {
      warnings.push(describeUnmarked(node.name, messageOf(error)));
    }
  }
  return warnings;
}

function read(file: string): Pending {
  try {
    return { ...JSON.parse(readFileSync(file, "utf8")) };
  } catch {
    // A missing or damaged file proves no loss.
    return {};
  }
}

function write(file: string, pending: Pending): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  writeAtomically(file, JSON.stringify(pending), 0o600);
}
