/** Reads the chart and objects of a custom add-on from the stack file and from the files that it names. */
import type { ClusterAddon } from "../../config/addons.ts";
import { type Problem, problemIf } from "../../config/index.ts";
import { sha256 } from "../../util/checksums.ts";
import type { Chart, KubernetesObject } from "../addon.ts";

export interface PlacedObject {
  /** Path below the add-on. */
  path: string;
  /** Start of messages: empty for an object in the stack file. */
  subject: string;
  object: KubernetesObject;
}

export function chartOf(addon: string, { chart, localChart }: ClusterAddon): Chart | undefined {
  if (localChart) {
    const { path, name, version, files } = localChart;
    return { repository: path, name, version, local: { files, hash: sha256(JSON.stringify(files)) } };
  }
  const { repository, name = addon, version } = chart ?? {};
  return repository && version ? { name, repository: repository.replace(/\/+$/, ""), version } : undefined;
}

/** @param hint shown if the chart has no source, because the name may then be a typo of a catalogue add-on */
export function chartProblems({ chart }: ClusterAddon, hint?: string): Problem[] {
  if (!chart) return [];
  if (chart.path !== undefined) {
    const message = "has no effect, because the folder in path is the chart";
    return (["repository", "name", "version"] as const).flatMap((key) =>
      problemIf(chart[key], { path: `chart.${key}`, message, hint: "remove it" }),
    );
  }
  return [
    ...problemIf(!chart.repository, { path: "chart", message: "has no source", allowed: "repository or path", hint }),
    ...problemIf(chart.repository && !chart.version, {
      path: "chart.version",
      message: "is missing",
      allowed: 'an exact version such as "1.2.3"',
    }),
  ];
}

/**
 * Returns the objects of `manifests` in order. The add-on's own Namespace, which published files often contain, is
 * dropped from files because Orrery creates it.
 */
export function placedObjects(addon: string, definition: ClusterAddon): PlacedObject[] {
  const { manifests = [], manifestFiles = {}, namespace = addon } = definition;
  return manifests.flatMap((entry, index) => {
    const path = `manifests[${index}]`;
    if (typeof entry !== "string") return { path, subject: "", object: entry };
    return (manifestFiles[entry] ?? [])
      .filter((object) => !isNamespace(object, namespace))
      .map((object) => ({
        path,
        subject: `${object.kind} ${object.metadata.name} in ${entry.replace(/^@/, "")} `,
        object,
      }));
  });
}

/** Returns the Pod Security Standard that a file sets for the add-on's namespace. */
export function podSecurityInFiles(
  namespace: string,
  { manifestFiles = {} }: ClusterAddon,
): ClusterAddon["podSecurity"] {
  const objects: KubernetesObject[] = Object.values(manifestFiles).flat();
  const { labels } = objects.find((object) => isNamespace(object, namespace))?.metadata ?? {};
  const level = labels?.["pod-security.kubernetes.io/enforce"];
  return (["privileged", "baseline", "restricted"] as const).find((each) => each === level);
}

function isNamespace({ kind, metadata }: KubernetesObject, name: string): boolean {
  return kind === "Namespace" && metadata.name === name;
}
