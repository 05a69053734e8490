/**
 * Finds and reverts manual changes to the objects of a Helm release. A Helm upgrade is no substitute: Helm does not
 * restore the fields of custom resources, runs the chart's hooks, and can generate new passwords.
 */
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import { explained, messageOf } from "../../model/message.ts";
import { joinTruncated } from "../../model/truncate-list.ts";
import { compareObjects } from "../charts/compare.ts";
import { idOf, normalized, objectsIn, titleOf } from "../charts/manifest.ts";
import { maskOf, secretsIn } from "../charts/secrecy.ts";
import { listType } from "../clients/kubectl.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { findObject, sendObject } from "../clients/write-objects.ts";
import { isOfRelease, originOf, releaseAnnotations } from "../observed/origin.ts";
import type { ReleasePlace } from "./helm-records.ts";
import { editsOf, isDatabase, riskOf } from "./manual-edits.ts";
import { type RetainedVolumes, retainedVolumesOf } from "./retained-volumes.ts";

export interface DriftedObject extends RetainedVolumes {
  /** `Deployment shop/web`. */
  title: string;
  /** `is missing`, or `differs in spec.replicas`. It contains no values. */
  difference: string;
  /** Set if the object is a missing PVC or database. Recreating it does not restore its data. */
  data?: { kind: "volume" | "database"; namespace: string; name: string };
  /** Why the object must not be restored, with the next step. @default it can be restored */
  obstacle?: string;
  /** @throws Error without secrets if the cluster refuses the change */
  restore: () => Promise<void>;
}

const shownFields = 4;

const driftDetection = "helm.toolkit.fluxcd.io/driftDetection";

/**
 * Restored objects get the field manager of Pulumi's Kubernetes provider, because guards recognize the objects of a
 * release by it.
 */
const manager = "--field-manager=pulumi-kubernetes";

/**
 * Compares a release's stored manifest with the live objects. Returns those that are missing or were edited, and the
 * reasons why others could not be checked.
 * @param secrets texts to hide
 * @throws Error if the cluster does not answer
 */
export async function driftOfRelease(
  place: ReleasePlace,
  manifest: string,
  secrets: readonly string[] = [],
): Promise<{ drifted: DriftedObject[]; unchecked: string[] }> {
  const { kubeconfig, namespace } = place;
  const wanted = objectsIn(manifest).filter(isCompared);
  if (wanted.length === 0) return { drifted: [], unchecked: [] };
  const { rejected, transitions, doubtAbout } = await compareObjects(kubeconfig, {
    namespace,
    wanted,
    secrets,
    isKept: () => false,
  });
  const complete = wanted.map((each) => normalized(each, namespace));
  const mask = maskOf([...secrets, ...secretsIn(complete)]);
  const maskName = maskOf(secrets);
  const doubts = new Set<string>();
  const drifted: DriftedObject[] = [];
  const restorer = (object: KubernetesObject, live?: KubernetesObject) => (): Promise<void> =>
    write(place, object, live).catch((error: unknown) => {
      throw new Error(mask(messageOf(error)));
    });
  for (const { live, result } of transitions()) {
    if (!result) continue;
    const title = maskName(titleOf(result));
    const isClaim = result.kind === "PersistentVolumeClaim";
    if (!live) {
      if (await hasOtherVersion(place, result)) continue;
      // The result of a dry run has made-up addresses and ports, so a missing object is created from the manifest.
      const original = complete.find((each) => [idOf(each), idOf(each, "")].includes(idOf(result))) ?? result;
      const item = { namespace: result.metadata.namespace ?? namespace, name: result.metadata.name };
      const kind = isClaim ? "volume" : isDatabase(result) ? "database" : undefined;
      const retained = isClaim ? await retainedVolumesOf(kubeconfig, item) : {};
      const data: DriftedObject["data"] = kind && { kind, ...item };
      drifted.push({ title, difference: "is missing", data, ...retained, restore: restorer(original) });
      continue;
    }
    const origin = originOf(live);
    // Skip PVCs, which users enlarge manually and which cannot shrink. Also skip an object that another Helm release
    // owns, because two charts can contain the same object.
    if (isClaim || !isCompared(live) || (origin.release && !isOfRelease(origin, place))) continue;
    const isScaled = valueAt(live.spec, ["replicas"]) !== valueAt(result.spec, ["replicas"]);
    const { fields, reverted } = editsOf(live, result, isScaled && (await isAutoscaled(place, live)));
    if (fields.length === 0) continue;
    // If the dry run has failed, the values are not normalized, so `1000m` and `1` would look like a difference.
    const doubt = doubtAbout(result);
    if (doubt) {
      doubts.add(doubt);
      continue;
    }
    const paths = fields.map(({ path }) => mask(path));
    const isRejected = rejected.some(({ object }) => titleOf({ ...object, metadata: object }) === title);
    const risk = isRejected ? "Kubernetes refuses that change" : riskOf(live, fields);
    drifted.push({
      title,
      difference: `differs in ${joinTruncated(paths, shownFields)}`,
      obstacle: risk && `${risk}; revert the edit yourself, or keep it with the annotation ${driftDetection}=disabled`,
      restore: restorer(reverted, live),
    });
  }
  return { drifted, unchecked: [...doubts] };
}

/**
 * Returns whether an object that seems missing exists in another API version. Helm's stored manifest can name an alpha
 * or beta version that an upgrade of Kubernetes or of an operator has removed.
 */
async function hasOtherVersion({ kubeconfig, namespace }: ReleasePlace, object: KubernetesObject): Promise<boolean> {
  const { apiVersion, kind, metadata } = object;
  if (!/\/v\d+(alpha|beta)/.test(apiVersion)) return false;
  const place = [`${kind}.${groupOf(apiVersion)}`.toLowerCase(), metadata.name];
  const { kubectl } = LiveCluster.at(kubeconfig);
  const found = findObject(kubectl, ...place, "--namespace", metadata.namespace ?? namespace);
  return Boolean(await explained(`cannot read a ${kind}`, found));
}

async function isAutoscaled({ kubeconfig }: ReleasePlace, { kind, metadata }: KubernetesObject): Promise<boolean> {
  const autoscalers = await explained(
    "cannot read the autoscalers",
    listType<KubernetesObject>(LiveCluster.at(kubeconfig).kubectl, "horizontalpodautoscalers"),
  );
  // Only an autoscaler with an owner, such as KEDA, counts. A plain one never scales a workload up from zero.
  return autoscalers.some(
    (each) =>
      valueAt(each.metadata, ["ownerReferences", 0]) !== undefined &&
      each.metadata.namespace === metadata.namespace &&
      valueAt(each.spec, ["scaleTargetRef", "kind"]) === kind &&
      valueAt(each.spec, ["scaleTargetRef", "name"]) === metadata.name,
  );
}

/**
 * Returns whether an object is checked for drift. Jobs and pods are not: they may be deleted when they have finished,
 * and restoring them would run them again.
 */
function isCompared({ kind, metadata: { labels, annotations } }: KubernetesObject): boolean {
  const marks = { ...labels, ...annotations };
  return kind !== "Job" && kind !== "Pod" && marks[driftDetection] !== "disabled";
}

async function write(
  { kubeconfig, name, namespace }: ReleasePlace,
  object: KubernetesObject,
  live: KubernetesObject | undefined,
): Promise<void> {
  const { labels, annotations } = object.metadata;
  const metadata = {
    // Send the live `resourceVersion`, so that the write fails if the object has changed since the comparison.
    ...(live ?? object).metadata,
    managedFields: undefined,
    labels: { ...labels, "app.kubernetes.io/managed-by": "Helm" },
    annotations: { ...annotations, ...releaseAnnotations(name, namespace) },
  };
  const { kubectl } = LiveCluster.at(kubeconfig);
  const sent = sendObject(kubectl, live ? "replace" : "create", { ...object, metadata }, "--validate=false", manager);
  await explained(`cannot restore the ${titleOf(object)}`, sent);
}
