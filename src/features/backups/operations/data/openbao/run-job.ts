import { cli, needsRealCluster, orrery } from "../../../../../config/command-name.ts";
import { hintedStack } from "../../../../../config/hint-context.ts";
import { createMissing, putObject } from "../../../../../operations/clients/write-objects.ts";
import { jobFailure } from "../../job-result.ts";
import type { BackupItem, DataContext } from "../types.ts";
import { credentialsOf, jobSeconds, noLoginCode, tokenSecretName } from "./jobs.ts";

type Purpose = "first-backup" | "manual-backup" | "drill" | "restore";

/** Starts a job in place of an earlier one with the same purpose. */
export async function startJob(item: BackupItem, purpose: Purpose, spec: object, context: DataContext): Promise<void> {
  await deleteJob(item, purpose, context);
  for (const object of credentialsOf(item, context)) await putObject(context.kubectl, object);
  const job = { apiVersion: "batch/v1", kind: "Job", metadata: metadataOf(item, purpose) };
  await createMissing(context.kubectl, { ...job, spec: { ...spec, ttlSecondsAfterFinished: 3600 } });
}

/** @throws Error if the job fails; it then remains for an hour, with its logs */
export async function runJob(item: BackupItem, purpose: Purpose, spec: object, context: DataContext): Promise<void> {
  await startJob(item, purpose, spec, context);
  const failure = await jobFailure(context.kubectl, metadataOf(item, purpose), jobSeconds);
  if (!failure) return deleteJob(item, purpose, context);
  throw new Error(failure.message + (failure.exitCode === noLoginCode ? `; ${loginHint(item, context)}` : ""));
}

/** Also waits for its pods, so that two never write to one volume. */
export async function deleteJob(
  item: BackupItem,
  purpose: Purpose,
  { kubectl }: Pick<DataContext, "kubectl">,
): Promise<void> {
  const { name, namespace } = metadataOf(item, purpose);
  await kubectl("delete", "job", name, "--namespace", namespace, "--ignore-not-found", "--cascade=foreground");
}

export function loginHint(item: BackupItem, { cluster }: DataContext): string {
  const secret = `secret generic ${tokenSecretName(item)} -n ${item.namespace} --from-file=token=/dev/stdin`;
  return (
    `as an administrator of OpenBAO, run \`${needsRealCluster(`bao token create -ttl=1h -field=token | ${cli("kubectl")} create ${secret}`)}\`, ` +
    `then ${orrery(`backup ${hintedStack(cluster)}`)}`
  );
}

function metadataOf({ name, namespace }: BackupItem, purpose: Purpose): { name: string; namespace: string } {
  return { name: `${name}-${purpose}`, namespace };
}
