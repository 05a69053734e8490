/**
 * Finds and reverts manual changes to the objects of a Helm release. An upgrade could not replace this: Helm does not
 * restore the fields of custom resources, runs the chart's hooks, and can generate new passwords.
 */
import { valueAt } from "../../config/schema-tree.ts";
import type { FieldChange } from "../../facts/chart-changes.ts";
import { groupOf, type KubernetesObject } from "../../facts/facts.ts";
import { messageOf } from "../../facts/message.ts";
import { compareObjects } from "../charts/compare.ts";
import { idOf, isBuiltIn, normalized, objectsIn, titleOf } from "../charts/manifest.ts";
import { userTools } from "../charts/merge.ts";
import { maskOf, secretsIn } from "../charts/secrecy.ts";
import { engineTypes } from "../clients/custom-objects.ts";
import { listType, withKubectl } from "../clients/kubectl.ts";
import type { ReleasePlace } from "./helm-records.ts";

export interface DriftedObject {
  /** `Deployment shop/web`. */
  title: string;
  /** `is missing`, or `differs in spec.replicas`. It contains no values. */
  difference: string;
  /** Whether a backup can restore the object with its content. */
  holdsData: boolean;
  /** @throws Error without secrets if the cluster refuses the change */
  restore: () => Promise<void>;
}

const shownFields = 4;

/** Guards recognize what a release has created by the name of this manager. */
const manager = "--field-manager=pulumi-kubernetes";

/**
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
  const { objects, transitions, unchecked } = await compareObjects(kubeconfig, { namespace, wanted, secrets });
  const complete = wanted.map((each) => normalized(each, namespace));
  const mask = maskOf([...secrets, ...secretsIn(complete)]);
  const maskName = maskOf(secrets);
  const doubts = new Set<string>();
  const drifted = transitions().flatMap(({ live, result }): DriftedObject | [] => {
    if (!result) return [];
    const { apiVersion, kind, metadata } = result;
    const change = objects.find(
      (each) =>
        each.apiVersion === apiVersion &&
        each.kind === kind &&
        each.namespace === metadata.namespace &&
        each.name === maskName(metadata.name),
    );
    const isClaim = kind === "PersistentVolumeClaim";
    // A claim is enlarged by hand, and cannot shrink again.
    if (!change || (live && (isClaim || !isCompared(live)))) return [];
    const paths = change.fields.filter((field) => live && !isRewritten(live, field)).map(({ path }) => path);
    if (live && paths.length === 0) return [];
    // Without a dry run, a difference can be another spelling of the same value.
    const doubt =
      live && unchecked.find((text) => [",", " "].some((end) => text.includes(` ${titleOf(result)}${end}`)));
    if (doubt) {
      doubts.add(doubt);
      return [];
    }
    const more = paths.length > shownFields ? ` and ${paths.length - shownFields} more` : "";
    // The result of a dry run has made-up addresses and ports, so a missing object is created from the manifest.
    const original = complete.find((each) => [idOf(each), idOf(each, "")].includes(idOf(result))) ?? result;
    return {
      title: maskName(titleOf(result)),
      difference: live ? `differs in ${paths.slice(0, shownFields).join(", ")}${more}` : "is missing",
      holdsData: isClaim || groupOf(apiVersion) === "postgresql.cnpg.io",
      restore: () =>
        write(place, live ? result : original, live).catch((error: unknown) => {
          throw new Error(mask(messageOf(error)));
        }),
    };
  });
  return { drifted, unchecked: [...doubts] };
}

/** Returns the Applications of Argo CD, whose status has its own comparison. */
export function readApplications(kubeconfig: string): Promise<object[]> {
  return withKubectl(kubeconfig, "cannot read the Applications", (kubectl) =>
    listType<object>(kubectl, engineTypes.argocd),
  );
}

/** An operator that writes its custom resource back omits empty values, and changes others, such as `60s` to `1m0s`. */
function isRewritten(live: KubernetesObject, { path, before, after }: FieldChange): boolean {
  if (isBuiltIn(live)) return false;
  if (before === undefined) return ["false", "0", "", "{}"].includes(after ?? "");
  const keys = path
    .replace(/\[.*/, "")
    .split(".")
    .map((key) => `f:${key}`);
  const managers = (valueAt(live, ["metadata", "managedFields"]) ?? []) as { manager: string; fieldsV1?: object }[];
  return managers.some(
    (each) => !userTools.test(each.manager) && JSON.stringify(valueAt(each.fieldsV1, keys)) === "{}",
  );
}

/** Jobs and single pods can be deleted when they have finished, and must not run again. */
function isCompared({ kind, metadata: { labels, annotations } }: KubernetesObject): boolean {
  const marks = { ...labels, ...annotations };
  return kind !== "Job" && kind !== "Pod" && marks["helm.toolkit.fluxcd.io/driftDetection"] !== "disabled";
}

async function write(
  { kubeconfig, name, namespace }: ReleasePlace,
  object: KubernetesObject,
  live: KubernetesObject | undefined,
): Promise<void> {
  const { labels, annotations } = object.metadata;
  const metadata = {
    // With the live version, the API server refuses to overwrite a change that was made since the comparison.
    ...(live ?? object).metadata,
    managedFields: undefined,
    labels: { ...labels, "app.kubernetes.io/managed-by": "Helm" },
    annotations: { ...annotations, "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": namespace },
  };
  await withKubectl(kubeconfig, `cannot restore the ${titleOf(object)}`, async (kubectl, save) => {
    const file = await save("object.json", JSON.stringify({ ...object, metadata }));
    await kubectl(live ? "replace" : "create", "--filename", file, "--validate=false", manager);
  });
}
