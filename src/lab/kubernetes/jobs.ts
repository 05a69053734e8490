/** Jobs that `kubectl` creates. The lab runs no container, so it only checks what a pod needs to start. */
import type { KubernetesObject } from "../talos/interface.ts";
import { runSnapshotJob } from "../vault/snapshots.ts";
import type { ClusterApi } from "./api.ts";
import { looksIntoVolume } from "./volsync.ts";

interface PodTemplate {
  spec: Partial<Record<"initContainers" | "containers", { envFrom?: { secretRef?: { name: string } }[] }[]>>;
}

/** Completes a job. Without a Secret for its variables, a pod waits, and the job does not end. */
export function runJob(api: ClusterApi, job: KubernetesObject): void {
  // The controller of the volumes runs it.
  if (looksIntoVolume(job)) return;
  const { initContainers = [], containers = [] } = (job.spec?.template as PodTemplate | undefined)?.spec ?? {};
  const secrets = [...initContainers, ...containers].flatMap(({ envFrom = [] }) =>
    envFrom.flatMap(({ secretRef }) => secretRef?.name ?? []),
  );
  const canStart = secrets.every((name) => api.get("v1", "Secret", name, job.metadata.namespace));
  const message = canStart ? runSnapshotJob(api, job) : undefined;
  const conditions = [{ type: message ? "Failed" : "Complete", status: "True", message }];
  api.setStatus(job, canStart ? { [message ? "failed" : "succeeded"]: 1, conditions } : { active: 1 });
}
