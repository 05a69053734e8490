/** Finds the nodes that run the user's patch files, so that the stack file can refer to them. */
import { isObject } from "../../config/is-object.ts";
import { type PatchReader, withPatchesRead } from "../../config/patch-sources.ts";
import { plainSecretProblems } from "../../config/plain-secrets.ts";
import { messageOf } from "../../facts/message.ts";
import { fixedProblems } from "../../machines/config/kept-problems.ts";
import { documentId, listAt, type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import { differencesOf, isSame } from "../../operations/import/differences.ts";
import { isLinkSetting } from "../../operations/import/link-settings.ts";
import { nameOf, type Setting, settingsFor } from "../../operations/import/other-settings.ts";
import { UsageError } from "../command-line/arguments.ts";
import { baseline } from "./baseline.ts";
import type { Description } from "./describe-cluster.ts";
import type { FoundNode } from "./describe-network.ts";
import { placeOf } from "./patch-places.ts";

export interface GivenFile {
  /** Path in the project. */
  name: string;
  documents: Plain[];
}

export interface UsedFile extends GivenFile {
  nodes: FoundNode[];
  place: (typeof places)[number];
  /** Of the settings that it changes. */
  names: string[];
}

/** In the order in which Orrery applies them. */
const places = ["kept", "all", "controlplane", "worker", "node"] as const;

/** @throws UsageError if the file is not a patch that a stack file can name */
export function readGivenFile(name: string, read: PatchReader): GivenFile {
  const { value, problems } = withPatchesRead({ machine: { patches: [{ file: name }] } }, read);
  const [{ message = "", allowed = "" } = {}] = problems;
  if (message)
    throw new UsageError(
      `--patch: ${message.includes(name) ? "" : `${name} `}${message}${allowed && `; allowed: ${allowed}`}`,
    );
  return { name, documents: listAt<Plain | Plain[]>(value, "machine.patches").flat() };
}

/** Returns the files that nodes run, in the order in which they apply. Adds a warning for each other file. */
export function placeFiles(
  description: Description,
  nodes: readonly FoundNode[],
  format: string,
  given: readonly GivenFile[],
) {
  const used: UsedFile[] = [];
  for (const file of given) {
    const placed = placeFile(description, nodes, format, file, used);
    if (typeof placed !== "string") used.push(...placed);
    else description.warnings.push(`the stack file does not use ${file.name}, because ${placed}`);
  }
  return used.toSorted((a, b) => places.indexOf(a.place) - places.indexOf(b.place));
}

/** Returns the reason if the stack file cannot use the file. */
function placeFile(
  description: Description,
  nodes: readonly FoundNode[],
  format: string,
  file: GivenFile,
  earlier: readonly UsedFile[],
): UsedFile[] | string {
  if (plainSecretProblems(file.documents).length > 0) return "it contains a secret in plain text";
  if (file.documents.some((each) => "sops" in each)) return "it is encrypted";
  const reasons: string[] = [];
  const matches = nodes.flatMap((node, index) => {
    const before = earlier.flatMap((each) => (each.nodes.includes(node) ? each.documents : []));
    try {
      const [without = [], patched = []] = [before, [...before, ...file.documents]].map((patches) =>
        baseline(description, node, format, patches),
      );
      const changes = differencesOf(patched, without);
      const missing = changes.find(({ path, running: wanted, planned }) => {
        const id = path.length > 0 ? "" : documentId((wanted ?? planned) as Plain);
        return !has(
          settingAt(
            node.documents.find((each) => documentId(each) === id),
            path,
          ),
          wanted,
        );
      });
      if (missing)
        throw new Error(
          `${node.name} has another ${nameOf({ ...missing, value: missing.running ?? missing.planned })}`,
        );
      // A file for control planes has no effect on workers.
      const settings: Setting[] = [...settingsFor(changes), ...repeatedSettings(file)];
      const hasOwnLinks = description.entries[index]?.ownLinks === true;
      const place = placeOf(settings, node, hasOwnLinks);
      const names = settingsFor(changes).map(nameOf);
      const [fixed] = place === "kept" ? file.documents.flatMap((each) => fixedProblems("", each)) : [];
      if (fixed) throw new Error(`${fixed.path.slice(1)} ${fixed.message}`);
      if (place === "kept" && hasOwnLinks && names.some(isLinkSetting)) {
        throw new Error("it has links together with settings that Orrery manages; split it");
      }
      return changes.length > 0 ? [{ node, place, names }] : [];
    } catch (error) {
      reasons.push(messageOf(error));
      return [];
    }
  });
  if (matches.length === 0) return reasons[0] ?? "it changes nothing";
  return [...Map.groupBy(matches, ({ place }) => place)].map(([place, group]) => {
    const own = group.map(({ node }) => node);
    const names = group.flatMap((each) => each.names);
    return { ...file, nodes: own, names, place: place === "shared" ? widestPlace(own, nodes) : place };
  });
}

/** Returns all settings of a file, including those that repeat a default. */
function repeatedSettings({ documents }: GivenFile): Setting[] {
  return documents.flatMap((document) => settingsFor(differencesOf([document], [])));
}

/** Returns whether a node has what a file sets. Later patches can have added to it. */
function has(running: unknown, wanted: unknown): boolean {
  if (Array.isArray(running) && Array.isArray(wanted)) return wanted.every((each, index) => has(running[index], each));
  if (isObject(running) && isObject(wanted)) return Object.keys(wanted).every((key) => has(running[key], wanted[key]));
  return isSame(running, wanted);
}

function widestPlace(own: readonly FoundNode[], all: readonly FoundNode[]): UsedFile["place"] {
  const roles = (["controlplane", "worker"] as const).filter((role) => own.some((node) => node.role === role));
  const [role = "worker"] = roles;
  if (all.some((node) => roles.includes(node.role) && !own.includes(node))) return "node";
  return roles.length === 2 ? "all" : role;
}
