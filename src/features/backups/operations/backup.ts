/** Saves a snapshot of etcd on request. */

import { messageOf } from "../../../model/message.ts";
import { controlPlanesOf, queryControlPlanes } from "../../../operations/clients/cluster-nodes.ts";
import { alarmReason, alarmTypes } from "../../../operations/clients/etcd-status.ts";
import { Operation } from "../../../operations/clients/operation.ts";
import type { NodeAddress } from "../../../operations/clients/talosctl.ts";
import { alarmIn } from "../../../operations/etcd/alarms.ts";
import { corruptIds, readEtcd, statusOf } from "../../../operations/etcd/members.ts";
import type { BackupOptions } from "../../../operations/snapshots/backup-options.ts";
import { identityOf } from "../../../operations/snapshots/identity.ts";
import { keepSnapshot, uploadSnapshot } from "../../../operations/snapshots/snapshot.ts";
import { requireIntact } from "../../../operations/snapshots/snapshot-file.ts";
import { type PrivateFolder, withPrivateFolder } from "../../../util/private-folder.ts";
import { scheduledJobProblem } from "./scheduled-job.ts";
import { copyDatabase, withQuorum } from "./take.ts";

/** Time for the scheduled job to pull its images and upload a snapshot, in seconds. */
const jobSeconds = 600;

export class Backup extends Operation<BackupOptions> {
  /**
   * Saves a snapshot in the store, or in the folder if there is no store. Returns its location.
   * @throws Error with the location of the snapshot if the upload or the scheduled job fails
   */
  async run(): Promise<string> {
    const { hasJob, job, log } = this.options;
    const { location, healthy } = await withPrivateFolder((temporary, path) => this.save(temporary, path));
    if (!hasJob || !healthy) return location;
    const { name, kubectl = this.live.kubectl } = job ?? {};
    const problem = await scheduledJobProblem({ name, kubectl, log, timeoutSeconds: jobSeconds })
      // A user also takes a snapshot because Kubernetes is down.
      .catch((error: unknown) => log(`warning: cannot test the scheduled backups: ${messageOf(error)}`));
    if (typeof problem !== "string") return location;
    throw new Error(`the scheduled backups do not work: ${problem}; this snapshot is saved as ${location}`);
  }

  private async save({ write }: PrivateFolder, path: string): Promise<{ location: string; healthy: boolean }> {
    const { cluster, folder, store, log } = this.options;
    const controlPlanes = controlPlanesOf(cluster.nodes);
    const { talosctl } = await this.live.connect();
    const [working, etcd] = await Promise.all([withQuorum(controlPlanes, talosctl), readEtcd(cluster, talosctl)]);
    const [alarm, corrupt] = [alarmIn(etcd, cluster.name), corruptIds(etcd.members)];
    const isCorrupt = ({ name }: NodeAddress) =>
      etcd.members.some(({ id, node }) => node.name === name && corrupt.includes(id));
    const healthy = working.length > 0;
    if (!healthy) log(`etcd of cluster ${cluster.name} has no quorum; copying the database of a control plane`);
    const sources = (healthy ? working : controlPlanes).toSorted((a, b) => Number(isCorrupt(a)) - Number(isCorrupt(b)));
    const { node, file } = await queryControlPlanes(sources, async (node) => {
      if (!healthy) return { node, file: await copyDatabase(node, talosctl, path) };
      const file = await write("snapshot.db", "");
      await talosctl.saveSnapshot(node, file);
      return { node, file };
    });
    await requireIntact(`the snapshot from ${node.name}`, file);
    const password = () => this.password();
    const keep = (mark = "") => keepSnapshot(file, `${cluster.name}-${fileTime()}${mark}`, { folder, password });
    // In the store, it would become `latest`. The alarm can also begin during the transfer.
    const reports = [...etcd.members, healthy ? await statusOf(node, talosctl) : undefined];
    if (alarmTypes(reports).includes("CORRUPT")) {
      throw new Error(
        `the snapshot from ${node.name} can be damaged, and is only saved as ${await keep("-corrupt")}: ${alarm?.message ?? alarmReason(reports)}`,
      );
    }
    if (alarm) log(`warning: ${alarm.message}`);
    if (!store) return { location: await keep(), healthy: healthy && !alarm };
    const location = await uploadSnapshot(file, cluster.name, store).catch(async (error: unknown) => {
      throw new Error(`${messageOf(error)}; the snapshot is saved as ${await keep()} instead`, { cause: error });
    });
    return { location, healthy: healthy && !alarm };
  }

  /** Returns the password of the snapshots in the folder. */
  private async password(): Promise<string> {
    const { talosctl } = await this.live.connect();
    const controlPlanes = controlPlanesOf(this.options.cluster.nodes);
    return identityOf(await queryControlPlanes(controlPlanes, (node) => talosctl.machineConfiguration(node))).password;
  }
}

/** Returns the current time without colons, which artifacts of CI cannot have in their names. */
export function fileTime(): string {
  return new Date().toISOString().replace(/[-:]|\.\d+/g, "");
}
