/**
 * Watches the job of a ReplicationSource or a ReplicationDestination. VolSync repeats a failed job indefinitely, and only
 * reports it after eight pods.
 * Source: github.com/backube/volsync, v0.16.0: internal/controller/statemachine/machine.go, mover/restic/mover.go.
 */
import { redacted } from "../../../../../config/secret-text.ts";
import type { KubernetesObject } from "../../../../../model/facts.ts";
import { type Observation, observe } from "../../../../../model/observation.ts";
import { type Kubectl, listObjects } from "../../../../../operations/clients/kubectl.ts";
import type { ClaimObject, ObjectCondition, PodObject } from "../../../../../operations/clients/objects.ts";
import { reporting } from "../../../../../operations/clients/progress.ts";
import { findObject } from "../../../../../operations/clients/write-objects.ts";
import { classBeside } from "../../../../../operations/observed/storage/snapshot-classes.ts";
import { sha256 } from "../../../../../util/checksums.ts";
import { waitUntil } from "../../../../../util/wait.ts";
import type { BackupItem, DataContext } from "../types.ts";
import { discardClaim } from "./claims.ts";

export const apiVersion = "volsync.backube/v1alpha1";

export const typeOf = { src: "replicationsources.volsync.backube", dst: "replicationdestinations.volsync.backube" };

interface Replication extends KubernetesObject {
  spec: { trigger?: { manual?: string } };
  status?: {
    lastSyncTime?: string;
    lastSyncStartTime?: string;
    conditions?: ObjectCondition[];
    latestMoverStatus?: { result?: string; logs?: string };
  };
}

interface Watch {
  /** Receives a pod that has no node. */
  onPending?: (pod: PodObject) => Promise<void>;
  /** Runs before each poll, and can end the wait. */
  isWanted?: () => Promise<boolean>;
}

const ownLabel = "orrery/backup";

/** Time without a running pod after which a wait ends, in seconds. A transfer has no limit. */
const idleSeconds = 900;
const allowedFailures = 2;

export function isOwn({ metadata }: KubernetesObject): boolean {
  return metadata.labels?.[ownLabel] !== undefined;
}

export function isEmptyVolumeLog(log = ""): boolean {
  return /Directory is empty/i.test(log);
}

/** A cache in another class could tie the mover to another node than the volume. */
export function cacheFor(claim: ClaimObject): object {
  return { cacheStorageClassName: classBeside(claim), cacheAccessModes: ["ReadWriteOnce"], cacheCapacity: "2Gi" };
}

/** A replication object of VolSync, with its Secret, job and cache. */
export class Mover {
  readonly metadata: { name: string; namespace: string; labels: Record<string, string> };
  readonly place: string[];
  private readonly job: string;
  private readonly inNamespace: string[];
  private readonly kubectl: Kubectl;

  constructor({ name, namespace }: BackupItem, purpose: "backup" | "restore" | "drill", kubectl: Kubectl) {
    const direction = purpose === "backup" ? "src" : "dst";
    // VolSync gives the job another name if it would be longer than 63 characters.
    const short = name.length > 36 ? `${name.slice(0, 28)}${sha256(name).slice(0, 8)}` : name;
    this.metadata = { name: `orrery-${purpose}-${short}`, namespace, labels: { [ownLabel]: purpose } };
    this.inNamespace = ["--namespace", namespace];
    this.place = [typeOf[direction], this.metadata.name, ...this.inNamespace];
    this.job = `volsync-${direction}-${this.metadata.name}`;
    this.kubectl = kubectl;
  }

  read(): Promise<Replication | undefined> {
    return findObject<Replication>(this.kubectl, ...this.place);
  }

  pods(): Promise<PodObject[]> {
    return listObjects<PodObject>(this.kubectl, "pods", ...this.inNamespace, "--selector", `job-name=${this.job}`);
  }

  async isRunning(): Promise<boolean> {
    return (await this.pods()).some(({ status }) => status?.phase === "Running");
  }

  /** Returns the ends of the logs of the last job, and of the pods that have failed since. */
  async logs(): Promise<string[]> {
    const last = (await this.read())?.status?.latestMoverStatus?.logs ?? "";
    const failed = await Promise.all((await this.pods()).filter(hasFailed).map((pod) => this.logOf(pod)));
    // A snapshot whose log cannot be read gets no verdict, like one that a scheduled job has saved.
    return [last, ...failed.flatMap((log) => (log.isKnown ? log.value : []))];
  }

  /** Returns the time of the last backup job if it has found no files, and has therefore saved no snapshot. */
  async foundEmptyAt(): Promise<string | undefined> {
    const { lastSyncTime, latestMoverStatus: last } = (await this.read())?.status ?? {};
    return last?.result === "Successful" && isEmptyVolumeLog(last.logs) ? lastSyncTime : undefined;
  }

  async remove(): Promise<void> {
    if (await this.read()) {
      await discardClaim({ ...this.metadata, name: `${this.job}-cache` }, this.kubectl);
      await this.deleteWithPods(this.place);
    }
    await this.kubectl("delete", "secret", this.metadata.name, ...this.inNamespace, "--ignore-not-found");
  }

  /**
   * Waits until the current job has succeeded, and returns VolSync's excerpt of its log.
   * @returns an empty text if the job is no longer wanted
   * @throws Error with the reason if its pods fail or do not start
   */
  async finish(goal: string, { progress }: DataContext, { onPending, isWanted }: Watch = {}): Promise<string> {
    const earlier = await this.pods();
    // Their cause may be fixed by now. VolSync creates the job again.
    if (earlier.length > 0 && earlier.every(hasFailed))
      await this.deleteWithPods(["job", this.job, ...this.inNamespace]);
    const isNew = (pod: PodObject) => !earlier.some(({ metadata }) => metadata.name === pod.metadata.name);
    const seen: { log?: string; failed?: PodObject; hasRun?: boolean } = {};
    const poll = reporting(goal, progress, async () => {
      if (isWanted && !(await isWanted())) {
        seen.log = "";
        return [];
      }
      const { status } = (await this.read()) ?? {};
      const [condition] = status?.conditions ?? [];
      if (status?.lastSyncTime && !status.lastSyncStartTime && condition?.reason?.startsWith("WaitingFor")) {
        seen.log = status.latestMoverStatus?.logs ?? "";
        return [];
      }
      const pods = await this.pods();
      seen.failed = pods.filter(isNew).filter(hasFailed)[allowedFailures];
      if (seen.failed) return [];
      const pod = pods.find((each) => !hasFailed(each));
      if (!pod) return [condition?.reason === "Error" ? `${condition.message}` : `job ${this.job} has no active pod`];
      if (!pod.spec.nodeName) await onPending?.(pod);
      seen.hasRun ||= pod.status?.phase === "Running";
      return [`pod ${pod.metadata.name}: ${stateOf(pod)}`];
    });
    for (;;) {
      seen.hasRun = false;
      const reasons = await waitUntil(poll, idleSeconds);
      if (seen.log !== undefined) return seen.log;
      if (seen.failed) throw new Error(`${goal} has failed: ${await this.errorOf(seen.failed)}`);
      if (!seen.hasRun) throw new Error(`${goal} has not started in ${idleSeconds} seconds: ${reasons.join("; ")}`);
    }
  }

  private async deleteWithPods(place: string[]): Promise<void> {
    await this.kubectl("delete", ...place, "--ignore-not-found", "--cascade=foreground", "--timeout=300s");
  }

  private logOf({ metadata: { name } }: PodObject): Promise<Observation<string>> {
    return observe(() => this.kubectl("logs", name, ...this.inNamespace, "--tail=40"));
  }

  private async errorOf(pod: PodObject): Promise<string> {
    const log = await this.logOf(pod);
    if (!log.isKnown) return `cannot read the log of pod ${pod.metadata.name}: ${log.reason}`;
    const lines = log.value.trim().split("\n");
    const errors = lines.filter((line) => /error|fatal|warning/i.test(line));
    return redacted((errors.length > 0 ? errors : lines).slice(-3).join("; ")) || `pod ${pod.metadata.name} has no log`;
  }
}

function hasFailed({ status }: PodObject): boolean {
  return status?.phase === "Failed";
}

function stateOf({ status = {} }: PodObject): string {
  const waiting = status.containerStatuses?.[0]?.state?.waiting;
  const unscheduled = status.conditions?.find(({ reason }) => reason === "Unschedulable");
  return waiting?.message ?? waiting?.reason ?? unscheduled?.message ?? status.phase ?? "Pending";
}
