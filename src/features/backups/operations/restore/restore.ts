/**
 * Restores etcd from a snapshot: one control plane starts a new etcd cluster from it, and the others join.
 * Source: Talos documentation, "Disaster recovery"; github.com/siderolabs/talos, v1.13.9:
 * internal/app/machined/pkg/system/services/etcd.go (`recoverFromSnapshot`).
 */

import { rmSync } from "node:fs";
import { orrery } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import { messageOf, withoutHint } from "../../../../model/message.ts";
import { observe } from "../../../../model/observation.ts";
import { deleteBindings } from "../../../../operations/access/bindings.ts";
import { controlPlanesOf } from "../../../../operations/clients/cluster-nodes.ts";
import { failedWith } from "../../../../operations/clients/errors.ts";
import type { Kubectl } from "../../../../operations/clients/kubectl.ts";
import type { Tools } from "../../../../operations/clients/live-cluster.ts";
import { Operation } from "../../../../operations/clients/operation.ts";
import type { NodeAddress } from "../../../../operations/clients/talosctl.ts";
import { readAlarm } from "../../../../operations/etcd/alarms.ts";
import { corruptIds, readEtcd } from "../../../../operations/etcd/members.ts";
import { ClusterLock } from "../../../../operations/guards/cluster-lock.ts";
import { waitingFor } from "../../../../operations/health/wait-causes.ts";
import { waitForKubernetes, waitForVoters } from "../../../../operations/nodes/bootstrap.ts";
import { renewLonghornDisks } from "../../../../operations/nodes/longhorn-disks.ts";
import { type Erasure, erasureOf } from "../../../../operations/observed/storage/erased-claims.ts";
import { SetAside } from "../../../../operations/offline/isolate.ts";
import type { BackupOptions } from "../../../../operations/snapshots/backup-options.ts";
import { identityOf } from "../../../../operations/snapshots/identity.ts";
import { keepSnapshot } from "../../../../operations/snapshots/snapshot.ts";
import {
  decrypt,
  requireFrom,
  requireIntact,
  type SnapshotKeys,
} from "../../../../operations/snapshots/snapshot-file.ts";
import { documentsOf } from "../../../../talos/config/configuration-diff.ts";
import { etcdPartition } from "../../../../talos/nodes/system-partitions.ts";
import { withPrivateFile, withPrivateFolder } from "../../../../util/private-folder.ts";
import { requireWithin, waitUntil } from "../../../../util/wait.ts";
import { fileTime } from "../backup.ts";
import { markErasures, noteErasure } from "../data/erasures.ts";
import { keepSnapshots, renewJobAccount } from "../kept-snapshots.ts";
import { copyDatabase, transferSeconds, withQuorum } from "../take.ts";
import { readStorageFolders } from "../volume-folders.ts";
import { abandonRestore, type Progress, readProgress, writeProgress } from "./restore-record.ts";
import { waitForCurrentReadiness } from "./stale-readiness.ts";
import { readWorkers, restartWorkers } from "./stale-workers.ts";

export interface RestoreOptions extends BackupOptions {
  /** `name` is for messages. @default etcd starts empty */
  snapshot?: { name: string; file: string };
  identities: SnapshotKeys["identities"];
  /** Control planes whose partition with the data of etcd may be wiped. */
  wipe: readonly string[];
  /** Whether an etcd with the alarm CORRUPT is replaced although it has a quorum. @default false */
  discardsCorrupt?: boolean;
  /** Changes the decrypted snapshot before etcd starts with it. Undefined unless the cluster manages other clusters. */
  prepare: ((file: string) => Promise<void>) | undefined;
  /** File that holds the {@link Progress} from the bootstrap until the restore is complete. */
  record: string;
  /** File that lists the nodes with erased disks. @default no PVC is marked as lost */
  erasures?: string;
  healthTimeoutSeconds: number;
  /** Number of workers that reboot together. @default 1 */
  workersAtOnce?: number;
}

interface ControlPlane extends NodeAddress {
  state: "unconfigured" | "empty" | "has-data";
  /** Label of the partition with its data. */
  partition: "ETCD" | "EPHEMERAL";
  /** Loss from a wipe of `EPHEMERAL`. */
  erasure: Erasure;
}

export class Restore extends Operation<RestoreOptions> {
  /**
   * @returns the time of an interrupted restore if this run has only finished it, and has not changed etcd
   * @throws Error before anything changes if etcd has a quorum, or the snapshot is damaged or from another cluster
   */
  run(): Promise<string | undefined> {
    return withPrivateFile("restored.db", "", (plain) => this.restore(plain));
  }

  /** @param plain private file for the decrypted snapshot */
  private async restore(plain: string): Promise<string | undefined> {
    const tools = await this.live.connect();
    const { cluster, record, erasures, store, hasJob, log } = this.options;
    let working = await this.working(tools);
    const found = readProgress(record);
    if (found?.isOutdated) for (const warning of abandonRestore(record)) log(`warning: ${warning}`);
    let begun: Progress | undefined = found?.isOutdated ? undefined : found;
    if (working.length > 0 && begun === undefined) throw await this.quorumError(working, tools);
    const all = await this.controlPlanes(tools);
    const configured = all.filter(({ state }) => state !== "unconfigured");
    const [first] = configured;
    if (!first) {
      throw new Error(
        `no control plane of cluster ${cluster.name} has a configuration; run ${orrery(`up ${hintedStack(cluster.name)} --refresh`)}, ` +
          'which applies it and stops with "has lost its data", then restore the snapshot',
      );
    }
    const { file, checksum, password } = await this.open(first, plain, tools);
    // Control planes that have started in the meantime can have formed a quorum.
    working = await this.working(tools);
    if (working.length > 0 && begun?.checksum !== checksum) throw await this.quorumError(working, tools);
    const used = working.length > 0 ? [] : configured.filter(({ state }) => state === "has-data");
    await this.requireConsent(used, tools);
    try {
      let areKept = false;
      if (working.length === 0 || !begun) {
        const workers = cluster.nodes.filter(({ role }) => role === "worker");
        const snapshot = this.options.snapshot?.name ?? "none";
        begun = { checksum, snapshot, workers: await readWorkers(workers, tools.talosctl) };
        await this.wipe(used, password, tools);
        areKept = store !== undefined && (await keepSnapshots(store, file, log));
        await this.recover(first, file, begun, tools);
      }
      rmSync(plain, { force: true });
      log("waiting for Kubernetes");
      const timeoutSeconds = this.options.healthTimeoutSeconds;
      const request = { cluster: cluster.name, talos: cluster.talos, controlPlanes: configured, timeoutSeconds };
      await waitForKubernetes(request, tools.talosctl, log);
      const { workers } = begun;
      // Until now, there was no API to hold the lock.
      await new ClusterLock({ cluster, command: "restore", progress: log }).use(async () => {
        await revokeAfterRestore(tools.kubectl, log);
        // Overdue backups of the empty volumes start as soon as pods run.
        await markErasures(erasures, { kubectl: tools.kubectl });
        if (hasJob && !areKept) await renewJobAccount(tools.kubectl);
        // The snapshot can be older than the cordon.
        await new SetAside(this.options).run();
        await renewLonghornDisks(
          cluster.nodes.map(({ name }) => name),
          tools,
          log,
        );
        await restartWorkers(workers, tools, this.options);
        if (configured.length > 1) log("waiting for the other control plane nodes to join etcd");
        await waitForVoters(request, tools.talosctl);
        // A webhook for PVCs can have needed the workers.
        await markErasures(erasures, { kubectl: tools.kubectl, warn: (text) => log(`warning: ${text}`) });
        log("waiting for the nodes to report their state");
        await waitForCurrentReadiness(tools, log);
      });
    } catch (error) {
      const reason = withoutHint(error);
      throw new Error(`the restore of cluster ${cluster.name} has stopped: ${reason}; the same command continues it`, {
        cause: error,
      });
    } finally {
      // A snapshot contains the alarms of its time.
      const alarm = await readAlarm(cluster, tools.talosctl);
      if (alarm) log(`warning: ${alarm.message}`);
    }
    rmSync(record, { force: true });
    return working.length > 0 ? found?.startedAt : undefined;
  }

  /** Returns the control planes whose quorum forbids a restore. */
  private async working({ talosctl }: Tools): Promise<NodeAddress[]> {
    const { cluster, discardsCorrupt } = this.options;
    if (discardsCorrupt && corruptIds((await readEtcd(cluster, talosctl)).members).length > 0) return [];
    return withQuorum(controlPlanesOf(cluster.nodes), talosctl);
  }

  private async quorumError(working: NodeAddress[], { talosctl }: Tools): Promise<Error> {
    const alarm = await readAlarm(this.options.cluster, talosctl);
    return new Error(
      `cannot restore cluster ${this.options.cluster.name}: etcd has a quorum on ${namesOf(working)}, ` +
        `and a restore would discard its data; ${alarm?.message ?? "`up` replaces individual control plane nodes"}`,
    );
  }

  /** @throws Error if one does not answer, because it can belong to a quorum, and would return with its old data */
  private async controlPlanes({ talosctl }: Tools): Promise<ControlPlane[]> {
    const { cluster, healthTimeoutSeconds, log } = this.options;
    const found: ControlPlane[] = [];
    const read = async (node: NodeAddress): Promise<ControlPlane["state"]> => {
      if ((await talosctl.stage(node)) === "maintenance") return "unconfigured";
      const service = await talosctl.etcdService(node);
      if (await talosctl.hasEtcdData(node)) return "has-data";
      // The folder is also empty before its partition is mounted.
      if (service !== "Preparing") throw new Error(`etcd on ${node.name} is in state ${service}; reboot the node`);
      return "empty";
    };
    const reasons = await Promise.all(
      controlPlanesOf(cluster.nodes).map((node, index) => {
        const ask = waitingFor(node, talosctl, log, async () => {
          const state = await read(node);
          const configuration = state === "has-data" ? await talosctl.machineConfiguration(node) : "";
          const partition = etcdPartition(documentsOf(configuration));
          found[index] = {
            name: node.name,
            address: node.address,
            state,
            partition,
            erasure: erasureOf(true, configuration),
          };
          return [];
        });
        return waitUntil(ask, healthTimeoutSeconds);
      }),
    );
    if (reasons.flat().length === 0) return found;
    throw new Error(
      `cannot restore cluster ${cluster.name}, because not all control plane nodes are available: ${reasons.flat().join("; ")}; ` +
        `start them, or create lost ones again with ${orrery(`up ${hintedStack(cluster.name)} --refresh`)}`,
    );
  }

  /** Decrypts the snapshot into `file`, and checks it. */
  private async open(node: NodeAddress, file: string, { talosctl }: Tools) {
    const { cluster, snapshot, identities } = this.options;
    const identity = identityOf(await talosctl.machineConfiguration(node));
    if (!snapshot) return { checksum: "", password: identity.password };
    await decrypt(snapshot.name, snapshot.file, file, { password: async () => identity.password, identities });
    const checksum = await requireIntact(snapshot.name, file);
    await requireFrom(snapshot.name, file, cluster.name, identity);
    return { file, checksum, password: identity.password };
  }

  private async requireConsent(used: ControlPlane[], { talosctl }: Tools): Promise<void> {
    const { cluster, wipe } = this.options;
    if (used.every(({ name }) => wipe.includes(name))) return;
    const shared = used.filter(({ partition }) => partition === "EPHEMERAL");
    const reading = shared.map(async (node) => {
      const seen = await observe(() => readStorageFolders(node, talosctl));
      if (!seen.isKnown) return `; those of ${node.name} are unknown: ${seen.reason}`;
      return seen.value.length > 0 ? `; on ${node.name}, these include ${seen.value.join(", ")}` : "";
    });
    const found = (await Promise.all(reading)).join("");
    const loss =
      shared.length > 0 ? `deleting it also deletes all volumes on the system disk${found}` : "the restore deletes it";
    throw new Error(
      `cannot restore cluster ${cluster.name}: old etcd data is on ${namesOf(used)}; ${loss}; ` +
        `to allow this, add ${used.map(({ name }) => `--wipe ${name}`).join(" ")}`,
    );
  }

  /** Saves and deletes the old data. No member may keep it, because the others would try to join it. */
  private async wipe(nodes: ControlPlane[], password: string, tools: Tools): Promise<void> {
    const { cluster, folder, erasures, healthTimeoutSeconds, log } = this.options;
    const { talosctl } = tools;
    for (const node of nodes) {
      await withPrivateFolder(async (_, parent) => {
        const copy = await copyDatabase(node, talosctl, parent).catch((error: unknown) => {
          // A damaged disk is a reason for a restore.
          if (!failedWith(error, "missing-file", "damaged-disk")) throw error;
          log(`cannot save the old data of ${node.name}: ${messageOf(error)}`);
        });
        if (!copy) return;
        const name = `${cluster.name}-${fileTime()}-replaced-on-${node.name}`;
        const path = await keepSnapshot(copy, name, { folder, password: async () => password });
        log(`saved the old data of ${node.name} as ${path}`);
      });
    }
    // Saving can take minutes, in which the cluster can have recovered, or another run can have restored it.
    const working = await this.working(tools);
    if (working.length > 0) throw new Error(`etcd now has a quorum on ${namesOf(working)}, and nothing was deleted`);
    for (const node of nodes) await tools.talosctl.requireOwnMachine(node);
    for (const node of nodes) {
      log(`deleting the old data of ${node.name}`);
      await talosctl.wipe(node, [node.partition]);
      if (erasures && node.partition === "EPHEMERAL") noteErasure(erasures, node.name, node.erasure);
    }
    for (const node of nodes) {
      log(`waiting for ${node.name} to boot`);
      await requireWithin(healthTimeoutSeconds, async () => {
        const isEmpty = (await talosctl.etcdService(node)) === "Preparing" && !(await talosctl.hasEtcdData(node));
        return isEmpty ? [] : [`${node.name} has not started with an empty etcd`];
      });
    }
  }

  private async recover(
    node: NodeAddress,
    file: string | undefined,
    progress: Progress,
    { talosctl }: Tools,
  ): Promise<void> {
    const { record, snapshot, healthTimeoutSeconds, log } = this.options;
    log(snapshot ? `restoring ${snapshot.name} on ${node.name}` : `starting an empty etcd on ${node.name}`);
    if (file) await this.options.prepare?.(file);
    writeProgress(record, progress);
    // Talos rejects the request for a short time after a boot. The response to an accepted one can be lost.
    await requireWithin(healthTimeoutSeconds, async () => {
      if (await talosctl.hasEtcdData(node)) return;
      await talosctl.call(node, ["bootstrap", ...(file ? ["--recover-from", file] : [])], {
        timeoutSeconds: transferSeconds,
      });
    });
  }
}

function namesOf(nodes: NodeAddress[]): string {
  return nodes.map(({ name }) => name).join(", ");
}

/** Revokes all personal kubeconfigs, because an etcd snapshot can be older than a revocation. */
async function revokeAfterRestore(kubectl: Kubectl, log: (message: string) => void): Promise<void> {
  const people = await deleteBindings(kubectl, () => true);
  if (people.length > 0) log(`revoked the kubeconfigs of ${people.join(", ")}; issue new ones with \`credentials\``);
}
