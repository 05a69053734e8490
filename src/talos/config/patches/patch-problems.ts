/**
 * Problems in patches that can be detected without Talos: misplaced keys and objects, and settings that Orrery manages.
 */

import { firstProblems } from "../../../config/limits.ts";
import { joinPath, type Problem, pathOf } from "../../../config/problems.ts";
import { either, suggestion } from "../../../config/suggest.ts";
import { restrictedLabels } from "../../nodes/node-labels.ts";
import { documentKindProblems } from "../document-kinds.ts";
import { foldedPatch, pathIn } from "../forms/fold.ts";
import { kindOf } from "../forms/sections.ts";
import { machineKeysAt } from "../machine-keys.ts";
import { type Freedoms, reservedSettingProblems } from "../reserved-settings.ts";
import { fileProblems, manifestProblems } from "./patch-files.ts";
import { patchPlaceholderProblems } from "./patch-placeholders.ts";
import { type PatchEntry, type Plain, placedPatches } from "./stack-patches.ts";

/** Top-level keys of the machine configuration that a patch can change. */
const machineKeys = ["version", "debug", "persist", "machine", "cluster"];

/** The cluster that gets the patches. */
export interface PatchedCluster extends Freedoms {
  talos: string;
}

/** @param cluster undefined for a downstream cluster, whose patches Cluster API applies as they are written */
export function patchProblems(path: string, patches: readonly PatchEntry[] = [], cluster?: PatchedCluster): Problem[] {
  return placedPatches(path, patches).flatMap(({ path: place, content: patch }) => {
    const unknown = /^v1$|\//.test(String(patch.apiVersion))
      ? []
      : documentKindProblems(place, patch.kind, cluster?.talos);
    if (unknown.length > 0) return unknown;
    const reserved = cluster ? reservedProblems(place, patch, cluster) : reservedSettingProblems(place, patch);
    const own = [...reserved, ...firstProblems(patchPlaceholderProblems(place, patch), place)];
    if (patch.kind === undefined && patch.apiVersion === undefined) {
      return [
        ...firstProblems(keyProblems(place, patch), place),
        ...own,
        ...firstProblems([...fileProblems(place, patch), ...manifestProblems(place, patch)], place),
        ...firstProblems(idleProblems(place, patch, cluster !== undefined), place),
      ];
    }
    if (!/^v1$|\//.test(String(patch.apiVersion))) return own;
    const hint = "objects of Kubernetes belong in cluster.inlineManifests of machine.controlPlanePatches";
    return [{ path: `${place}.kind`, value: patch.kind, message: "is not a configuration document of Talos", hint }];
  });
}

/** Reports settings that Orrery manages. A Talos 1.14 document is first converted to the equivalent v1alpha1 keys. */
function reservedProblems(place: string, patch: Plain, free: Freedoms): Problem[] {
  if (!kindOf(patch.kind)) return reservedSettingProblems(place, patch, free);
  return reservedSettingProblems(place, foldedPatch(patch).older, free).map((problem) => ({
    ...problem,
    path: joinPath(place, pathIn(patch, problem.path.slice(place.length + 1))),
  }));
}

function keyProblems(path: string, patch: Record<string, unknown>): Problem[] {
  if ("op" in patch && "path" in patch) {
    const allowed = "a strategic merge patch such as { machine: { ... } }";
    return [{ path, message: "is a JSON patch", allowed, hint: mergePatchFor(patch) }];
  }
  return Object.entries(patch).flatMap(([key, value]): Problem | [] => {
    const place = joinPath(path, pathOf([key]));
    if (value === null)
      return { path: place, message: "is empty", keyFault: "empty", hint: "indent the keys below it further" };
    if (machineKeys.includes(key)) return [];
    const parent = ["machine", "cluster"].find((name) => machineKeysAt(name)?.includes(key));
    return {
      path: place,
      message: `"${key}" is not a key of Talos' machine configuration`,
      allowed: `${either(machineKeys)}, or a document with apiVersion and kind`,
      hint: parent ? `"${key}" belongs in ${parent}` : suggestion(key, machineKeys),
    };
  });
}

/** Suggests the same change as a merge patch. Talos rejects JSON patches for configurations with several documents. */
function mergePatchFor({ op, path }: Record<string, unknown>): string | undefined {
  const keys = String(path).split("/").slice(1);
  const isPlain = keys.length > 0 && keys.every((key) => /^[a-z][\w.~-]*$/i.test(key));
  if (!isPlain || !["add", "replace", "remove"].includes(String(op))) return undefined;
  const nest = (inner: string, key: string) => `{ ${key.replaceAll("~1", "/")}: ${inner} }`;
  return `write ${keys.reduceRight(nest, op === "remove" ? "{ $patch: delete }" : "<value>")}`;
}

/** Reports settings without effect on workers: those of the control plane, and restricted labels. */
function idleProblems(place: string, { cluster, machine }: Record<string, unknown>, isOwn: boolean): Problem[] {
  const { nodeLabels } = (machine ?? {}) as { nodeLabels?: object };
  const forWorkers = /^(machine\.(workerP|p)atches|nodes|workers)\b/.test(place);
  const instead = isOwn
    ? "move it to `labels` of the pool or the node, which Orrery sets as an administrator"
    : undefined;
  const restricted = forWorkers ? restrictedLabels(`${place}.machine.nodeLabels`, nodeLabels, instead) : [];
  if (restricted.length > 0) return restricted;
  if (!/^(machine\.workerPatches|workers\.)/.test(place) || typeof cluster !== "object" || cluster === null) return [];
  const idle = ["apiServer", "controllerManager", "scheduler", "extraManifests", "inlineManifests"];
  return idle
    .filter((key) => key in cluster)
    .map((key) => ({
      path: `${place}.cluster.${key}`,
      message: "has no effect on workers",
      hint: "move it to machine.controlPlanePatches",
    }));
}
