/**
 * Tests the CronJob of the add-on talos-backup, which uses another S3 client, and the network of the cluster.
 * Source: github.com/kubernetes/kubectl, pkg/cmd/create/create_job.go (`--from=cronjob`).
 */
import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { redacted } from "../../config/secret-text.ts";
import type { PrivateFolder } from "../../machines/tools/private-folder.ts";
import { tryUntil } from "../../machines/wait.ts";
import { fieldManager, type Kubectl, listObjects, readObject } from "../clients/kubectl.ts";

const name = "talos-backup";
const namespace = ["--namespace", name];

interface Container {
  image: string;
  env?: unknown;
  args?: unknown;
}

interface Job {
  metadata: { name: string; creationTimestamp: string };
  spec: { template: { spec: { initContainers?: Container[]; containers: Container[] } } };
  status?: { conditions?: { type: string; status: string; message?: string }[] };
}

interface CronJob {
  metadata: { uid: string };
  spec: { jobTemplate: Pick<Job, "spec"> };
}

interface ContainerStatus {
  name: string;
  state?: Partial<Record<"waiting" | "terminated", { reason?: string; message?: string }>>;
}

interface Pod {
  status?: { initContainerStatuses?: ContainerStatus[]; containerStatuses?: ContainerStatus[] };
}

export interface JobOptions extends Pick<PrivateFolder, "write"> {
  kubectl: Kubectl;
  timeoutSeconds: number;
  log: (message: string) => void;
}

/**
 * Runs the job once, unless its last run has succeeded with the current settings.
 * @returns why it does not work; undefined if it does
 * @throws Error if Kubernetes does not answer
 */
export async function scheduledJobProblem(options: JobOptions): Promise<string | undefined> {
  const { kubectl, write, timeoutSeconds, log } = options;
  const cronJob = await readObject<CronJob>(kubectl, "cronjob", name, ...namespace);
  if (!cronJob) return `the CronJob ${name}/${name} does not exist`;
  const { jobTemplate } = cronJob.spec;
  const last = (await listObjects<Job>(kubectl, "jobs", ...namespace))
    .filter(endOf)
    .sort((a, b) => a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp))
    .at(-1);
  if (endOf(last)?.type === "Complete" && isDeepStrictEqual(settingsOf(last), settingsOf(jobTemplate))) return;

  const job = `${name}-test-${randomBytes(3).toString("hex")}`;
  log(`testing the scheduled backups with job ${job}`);
  // The CronJob deletes its old jobs.
  const owner = { apiVersion: "batch/v1", kind: "CronJob", name, uid: cronJob.metadata.uid, controller: true };
  const metadata = { name: job, namespace: name, ownerReferences: [owner] };
  const object = { apiVersion: "batch/v1", kind: "Job", metadata, spec: jobTemplate.spec };
  await kubectl("create", "--filename", await write("job.json", JSON.stringify(object)), fieldManager);
  let end: ReturnType<typeof endOf>;
  await tryUntil(async () => {
    end = endOf(await readObject<Job>(kubectl, "job", job, ...namespace));
    return end ? [] : [job];
  }, timeoutSeconds);
  if (end?.type === "Complete") return;
  const reason = (await podProblem(job, kubectl).catch(() => undefined)) ?? end?.message;
  const result = end ? "has failed" : `has not finished after ${timeoutSeconds} seconds`;
  return `job ${job} in the namespace ${name} ${result}${reason ? `: ${redacted(reason)}` : ""}`;
}

function endOf(job: Job | undefined) {
  return job?.status?.conditions?.find(({ type, status }) => /^(Complete|Failed)$/.test(type) && status === "True");
}

function settingsOf(job: Pick<Job, "spec"> | undefined): Container[] {
  const { initContainers = [], containers = [] } = job?.spec.template.spec ?? {};
  return [...initContainers, ...containers].map(({ image, env, args }) => ({ image, env, args }));
}

/** Returns why a container cannot start, or the last line of its log, which is the message of a failed one. */
async function podProblem(job: string, kubectl: Kubectl): Promise<string | undefined> {
  const pods = await listObjects<Pod>(kubectl, "pods", ...namespace, "--selector", `job-name=${job}`);
  const all = pods.flatMap(({ status }) => [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
  ]);
  for (const { name, state } of all) {
    const { reason, message } = state?.terminated ?? state?.waiting ?? {};
    if (!reason || ["Completed", "PodInitializing"].includes(reason)) continue;
    return `container ${name}: ${message?.trim().split("\n").at(-1) || reason}`;
  }
  return undefined;
}
