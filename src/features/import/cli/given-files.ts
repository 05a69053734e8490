/** Finds the nodes that run the user's patch files, so that the stack file can refer to them. */

import { UsageError } from "../../../cli/command-line/arguments.ts";
import { type PatchReader, withPatchesRead } from "../../../config/patch-sources.ts";
import { plainSecretProblems } from "../../../config/plain-secrets.ts";
import { sitePath } from "../../../config/site-files.ts";
import { messageOf } from "../../../model/message.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { listAt, type Plain } from "../../../talos/config/patches/stack-patches.ts";
import { differencesOf } from "../operations/differences.ts";
import { nameOf, type Setting, settingsFor } from "../operations/other-settings.ts";
import { baseline } from "./baseline.ts";
import type { Description } from "./describe-cluster.ts";
import { type FilePlace, filePlaces, type Match, placesFor, runs } from "./file-places.ts";
import type { FoundNode } from "./found-nodes.ts";

interface GivenFile {
  /** Path in the project. */
  name: string;
  documents: Plain[];
}

export interface UsedFile extends GivenFile {
  nodes: FoundNode[];
  place: FilePlace;
  /** That it changes. */
  settings: Setting[];
}

export interface GivenFiles {
  files: readonly GivenFile[];
  /** Of the stack file without patches; undefined if that is invalid. */
  plan?: ClusterPlan;
}

/** @throws UsageError if the file is not a patch that a stack file can name */
export function readGivenFile(name: string, read: PatchReader): GivenFile {
  const { value, problems } = withPatchesRead({ machine: { patches: [{ file: name }] } }, read);
  const [{ message = "", allowed = "" } = {}] = problems;
  if (message)
    throw new UsageError(
      `--patch: ${sitePath(name).problem ? `${name} ` : ""}${message}${allowed && `; allowed: ${allowed}`}`,
    );
  return { name, documents: listAt<Plain | Plain[]>(value, "machine.patches").flat() };
}

/** Returns the files that nodes run, in the order in which they apply. Adds a warning for each other file. */
export function placeFiles(
  description: Description,
  nodes: readonly FoundNode[],
  format: string,
  { files, plan }: GivenFiles,
): UsedFile[] {
  const used: UsedFile[] = [];
  for (const file of files) {
    const matches = unreadableReason(file) ?? matchesOf(description, nodes, format, file, used);
    const placed = typeof matches === "string" ? matches : placesFor(file.documents, matches, nodes, plan);
    if (typeof placed === "string") {
      description.warnings.push(`the stack file does not use ${file.name}, because ${placed}`);
      continue;
    }
    for (const [place, group] of placed) {
      const settings = group.flatMap(({ changes }) => settingsFor(changes));
      used.push({ ...file, nodes: group.map(({ node }) => node), settings, place });
    }
  }
  return used.toSorted((a, b) => filePlaces.indexOf(a.place) - filePlaces.indexOf(b.place));
}

function unreadableReason({ documents }: GivenFile): string | undefined {
  if (documents.some((each) => "sops" in each)) return "it is encrypted";
  if (documents.some((each) => "op" in each && "path" in each)) return "it is a JSON patch";
  return plainSecretProblems(documents).length > 0 ? "it contains a secret in plain text" : undefined;
}

/** Returns the nodes that run a file, or the reason why none does. */
function matchesOf(
  description: Description,
  nodes: readonly FoundNode[],
  format: string,
  file: GivenFile,
  earlier: readonly UsedFile[],
): Match[] | string {
  const reasons: string[] = [];
  const matches = nodes.flatMap((node, index): Match[] => {
    const before = earlier.flatMap((each) => (each.nodes.includes(node) ? each.documents : []));
    try {
      const [without = [], patched = []] = [before, [...before, ...file.documents]].map((patches) =>
        baseline(description, node, format, patches),
      );
      const changes = differencesOf(patched, without);
      const missing = changes.find((change) => !runs(node, change));
      if (missing)
        throw new Error(
          `${node.name} has another ${nameOf({ ...missing, value: missing.running ?? missing.planned })}`,
        );
      // A file for control planes has no effect on workers.
      return changes.length > 0 ? [{ node, changes, hasOwnLinks: description.entries[index]?.ownLinks === true }] : [];
    } catch (error) {
      reasons.push(messageOf(error));
      return [];
    }
  });
  return matches.length > 0 ? matches : (reasons[0] ?? "it changes nothing");
}
