/** Looks into a volume with a Job. A new PVC can have files: a class can name the folders on a NAS after the PVC. */
import { cli } from "../../../../../config/command-name.ts";
import { readObject } from "../../../../../operations/clients/kubectl.ts";
import type { JobObject } from "../../../../../operations/clients/objects.ts";
import { createMissing } from "../../../../../operations/clients/write-objects.ts";
import { shellScript } from "../../../../../util/shell-script.ts";
import { tryUntil } from "../../../../../util/wait.ts";
import { endOf, podProblem } from "../../job-result.ts";
import { passLabels } from "../hold.ts";
import { itemId, rcloneImageOf } from "../record.ts";
import type { BackupItem, DataContext } from "../types.ts";
import { type Filling, placementFor } from "./fill.ts";
import { Mover } from "./mover.ts";
import { prepareNamespace } from "./schedule.ts";

const hasFilesCode = 3;
const inspectionSeconds = 900;

/**
 * Returns whether the target has files; undefined if it was replaced in the meantime.
 * @throws Error if that is not known
 */
export async function hasFiles(filling: Filling, context: DataContext): Promise<boolean | undefined> {
  const { item, isCurrent } = filling;
  const { kubectl } = context;
  const metadata = metadataOf(item, context);
  const read = (): Promise<JobObject | undefined> =>
    readObject(kubectl, "job", metadata.name, "--namespace", item.namespace);
  await endInspection(item, context);
  context.progress(`checking that ${itemId(item)} is empty`);
  await createMissing(kubectl, { apiVersion: "batch/v1", kind: "Job", metadata, spec: await specOf(filling, context) });
  try {
    await tryUntil(async () => (!(await isCurrent()) || endOf(await read()) ? [] : [metadata.name]), inspectionSeconds);
    if (!(await isCurrent())) return undefined;
    const end = endOf(await read());
    if (end?.type === "Complete" || end?.reason === "PodFailurePolicy") return end.type === "Failed";
    const problem = (await podProblem(metadata.name, item.namespace, kubectl))?.message ?? end?.message;
    const events = `${cli("kubectl")} get events --namespace ${item.namespace}`;
    throw new Error(
      `cannot see whether ${itemId(item)} is empty: ${problem ?? `job ${metadata.name} has no pod that runs; see \`${events}\``}`,
    );
  } finally {
    await endInspection(item, context);
  }
}

/** Deletes the Job and its pod, which would keep the PVC from being deleted. */
export async function endInspection(item: BackupItem, context: DataContext): Promise<void> {
  const place = ["job", metadataOf(item, context).name, "--namespace", item.namespace];
  await context.kubectl("delete", ...place, "--ignore-not-found", "--cascade=foreground", "--timeout=300s");
}

function metadataOf(item: BackupItem, { kubectl }: DataContext): Mover["metadata"] {
  return new Mover(item, "restore", kubectl).metadata;
}

async function specOf(filling: Filling, context: DataContext): Promise<object> {
  const { item, saved, target } = filling;
  const { moverSecurityContext: user } = await prepareNamespace(item, context, async () => saved.user);
  const { affinity, tolerations } = await placementFor(filling, context.kubectl);
  const add = "runAsNonRoot" in user && user.runAsNonRoot ? [] : ["DAC_OVERRIDE"];
  const container = {
    name: "look",
    image: rcloneImageOf(context),
    command: ["sh", "-c", shellScript(new URL("./inspect-volume.sh", import.meta.url))],
    env: [
      { name: "DATA", value: "/data" },
      { name: "HAS_FILES", value: String(hasFilesCode) },
    ],
    // A driver does not format a volume that the pod itself claims as read-only.
    volumeMounts: [{ name: "data", mountPath: "/data", readOnly: true }],
    terminationMessagePolicy: "FallbackToLogsOnError",
    resources: { requests: { cpu: "10m", memory: "16Mi" }, limits: { memory: "128Mi" } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"], add } },
  };
  const pod = {
    restartPolicy: "Never",
    automountServiceAccountToken: false,
    securityContext: user,
    affinity,
    tolerations,
    containers: [container],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: target.metadata.name } }],
  };
  return {
    backoffLimit: 2,
    podFailurePolicy: { rules: [{ action: "FailJob", onExitCodes: { operator: "In", values: [hasFilesCode] } }] },
    template: { metadata: { labels: { ...passLabels, "sidecar.istio.io/inject": "false" } }, spec: pod },
  };
}
