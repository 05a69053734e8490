/**
 * Tests the CronJob of the add-on talos-backup, which uses another S3 client, and the network of the cluster.
 * Source: github.com/kubernetes/kubectl, pkg/cmd/create/create_job.go (`--from=cronjob`).
 */
import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { fieldManager, type Kubectl, listObjects, readObject } from "../../../operations/clients/kubectl.ts";
import type { CronJobObject, JobObject } from "../../../operations/clients/objects.ts";
import { sendObject } from "../../../operations/clients/write-objects.ts";
import { authorityOfPod } from "./bucket-trust.ts";
import { endOf, jobFailure } from "./job-result.ts";

const addon = "talos-backup";
const namespace = ["--namespace", addon];

/** Returns the name of a downstream cluster's CronJob in its management cluster. */
export function downstreamJob(cluster: string): string {
  return `etcd-${cluster}`;
}

interface JobOptions {
  /** Of the CronJob. @default that for the cluster itself */
  name?: string;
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
  const { name = addon, kubectl, timeoutSeconds, log } = options;
  const cronJob = await readObject<CronJobObject>(kubectl, "cronjob", name, ...namespace);
  if (!cronJob) return `the CronJob ${addon}/${name} does not exist`;
  const { jobTemplate } = cronJob.spec;
  const last = (await listObjects<JobObject>(kubectl, "jobs", ...namespace))
    .filter((job) => endOf(job) && job.metadata.name.replace(/-(\d+|test-\w+)$/, "") === name)
    .sort((a, b) => a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp))
    .at(-1);
  if (endOf(last)?.type === "Complete" && isDeepStrictEqual(settingsOf(last), settingsOf(jobTemplate))) return;

  const job = `${name}-test-${randomBytes(3).toString("hex")}`;
  log(`testing the scheduled backups with job ${job}`);
  // The CronJob deletes its old jobs.
  const owner = { apiVersion: "batch/v1", kind: "CronJob", name, uid: cronJob.metadata.uid, controller: true };
  const metadata = { name: job, namespace: addon, ownerReferences: [owner] };
  const object = { apiVersion: "batch/v1", kind: "Job", metadata, spec: jobTemplate.spec };
  await sendObject(kubectl, "create", object, fieldManager);
  return (await jobFailure(kubectl, metadata, timeoutSeconds))?.message;
}

function settingsOf(job: Pick<JobObject, "spec"> | undefined): unknown[] {
  const { initContainers = [], containers = [] } = job?.spec.template.spec ?? {};
  const programs = [...initContainers, ...containers].map(({ image, env, args }) => ({ image, env, args }));
  return [...programs, authorityOfPod(job?.spec.template.metadata)];
}
