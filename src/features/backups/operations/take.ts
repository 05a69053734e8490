/** Takes a snapshot of etcd, with or without a quorum. */
import { appendFileSync, chmodSync, mkdtempSync, statSync } from "node:fs";
import { join } from "node:path";
import { observe } from "../../../model/observation.ts";
import type { NodeAddress, Talosctl } from "../../../operations/clients/talosctl.ts";
import { hashOf } from "../../../operations/snapshots/snapshot-file.ts";

/** Time for the transfer of a database, in seconds. */
export const transferSeconds = 1800;

/** Returns the control planes whose etcd has a leader. A member with an alarm is not healthy, and still lists members. */
export async function withQuorum(controlPlanes: NodeAddress[], talosctl: Talosctl): Promise<NodeAddress[]> {
  const hasLeader = async (node: NodeAddress) => {
    const service = await observe(() => talosctl.etcdService(node));
    if (service.isKnown && service.value === "Preparing") return false;
    const isHealthy = await observe(() => talosctl.etcdHealthy(node));
    if (isHealthy.isKnown && isHealthy.value) return true;
    // Without a leader, etcd fails this request too, so a restore separately requires that every node answers.
    const members = await observe(() => talosctl.etcdMembers(node));
    return members.isKnown && members.value.length > 0;
  };
  const answers = await Promise.all(controlPlanes.map(hasLeader));
  return controlPlanes.filter((_, index) => answers[index]);
}

/**
 * Copies the database of a member without a quorum, which receives no writes, and adds the checksum that makes it a
 * snapshot. Returns the file.
 * Source: Talos documentation, "Disaster recovery".
 * @param parent path of a private folder
 */
export async function copyDatabase(node: NodeAddress, talosctl: Talosctl, parent: string): Promise<string> {
  const folder = mkdtempSync(join(parent, "copy-"));
  await talosctl.call(node, ["copy", "/var/lib/etcd/member/snap/db", folder], { timeoutSeconds: transferSeconds });
  const file = join(folder, "db");
  chmodSync(file, 0o600);
  appendFileSync(file, await hashOf(file, statSync(file).size));
  return file;
}
