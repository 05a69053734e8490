import { redacted } from "../../../config/secret-text.ts";
import { optionalDetail } from "../../../model/observation.ts";
import { type Kubectl, listObjects, readObject } from "../../../operations/clients/kubectl.ts";
import type { JobObject, ObjectCondition, PodObject } from "../../../operations/clients/objects.ts";
import { tryUntil } from "../../../util/wait.ts";

interface JobFailure {
  message: string;
  /** Of the container that has failed. @default none has */
  exitCode?: number;
}

/** Waits for a Job. Returns undefined if it has succeeded. */
export async function jobFailure(
  kubectl: Kubectl,
  { name, namespace }: { name: string; namespace: string },
  timeoutSeconds: number,
): Promise<JobFailure | undefined> {
  let end: ObjectCondition | undefined;
  await tryUntil(async () => {
    end = endOf(await readObject<JobObject>(kubectl, "job", name, "--namespace", namespace));
    return end ? [] : [name];
  }, timeoutSeconds);
  if (end?.type === "Complete") return;
  const found = await optionalDetail(podProblem(name, namespace, kubectl));
  const reason = found?.message ?? end?.message;
  const result = end ? "has failed" : `has not finished after ${timeoutSeconds} seconds`;
  return {
    ...found,
    message: `job ${name} in the namespace ${namespace} ${result}${reason ? `: ${redacted(reason)}` : ""}`,
  };
}

export function endOf(job: JobObject | undefined): ObjectCondition | undefined {
  return job?.status?.conditions?.find(({ type, status }) => /^(Complete|Failed)$/.test(type) && status === "True");
}

/** Returns why a container cannot start, or the last line of its log, which is the message of a failed one. */
export async function podProblem(job: string, namespace: string, kubectl: Kubectl): Promise<JobFailure | undefined> {
  const pods = await listObjects<PodObject>(kubectl, "pods", "--namespace", namespace, "--selector", `job-name=${job}`);
  const all = pods.flatMap(({ status }) => [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
  ]);
  for (const { name, state } of all) {
    const { reason, message, exitCode } = state?.terminated ?? state?.waiting ?? {};
    if (!reason || ["Completed", "PodInitializing"].includes(reason)) continue;
    return { exitCode, message: `container ${name}: ${message?.trim().split("\n").at(-1) || reason}` };
  }
  return undefined;
}
