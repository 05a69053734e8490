/**
 * Decides which lists of patches refer to one of the user's files. New nodes get neither `kept` nor the patches of other nodes, so
 * a file in these places must not have a setting that they need. Pure functions.
 */
import { isObject } from "../../../config/is-object.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { withOlderKeys } from "../../../talos/config/forms/fold.ts";
import { fixedProblems } from "../../../talos/config/kept-problems.ts";
import { patchProblems } from "../../../talos/config/patches/patch-problems.ts";
import { documentId, type Plain, placedPatches, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { repeatedIn } from "../../../talos/config/repeated-settings.ts";
import { type Difference, differencesOf, isSame } from "../operations/differences.ts";
import { isLinkSetting } from "../operations/link-settings.ts";
import { isForEveryNode, isOfOneNode, nameOf, settingsFor } from "../operations/other-settings.ts";
import type { FoundNode } from "./found-nodes.ts";
import { clusterOf, isManaged, type Place, placeOf } from "./patch-places.ts";

/** In the order in which Orrery applies them. */
export const filePlaces = ["kept", "all", "controlplane", "worker", "node"] as const;

export type FilePlace = (typeof filePlaces)[number];

/** A node that runs a file. */
export interface Match {
  node: FoundNode;
  /** Effect of the file, whose values are the running ones. */
  changes: Difference[];
  hasOwnLinks: boolean;
}

const copied = "the import has copied its settings";

/** Returns the nodes for each place of a file, or the reason why it has none. */
export function placesFor(
  documents: Plain[],
  matches: readonly Match[],
  nodes: readonly FoundNode[],
  plan?: ClusterPlan,
): Map<FilePlace, Match[]> | string {
  const roles = new Set(matches.map(({ node }) => node.role));
  const list = roles.size > 1 ? "patches" : roles.has("worker") ? "workerPatches" : "controlPlanePatches";
  const placed = matches.map((match) => ({ ...match, ...placeOn(match, documents, `machine.${list}`, plan) }));
  const reason = placed.find((each) => each.reason)?.reason;
  if (reason) return `${reason}; ${copied}`;
  const sharing = placed.filter(({ place }) => place === "shared");
  const places = Map.groupBy(placed, ({ place = "kept" }) =>
    place === "shared" ? widestPlace(sharing, nodes) : place,
  );
  for (const { node, changes, hasOwnLinks } of places.get("node") ?? []) {
    const common = changes.filter((change) => nodes.every((other) => other.role !== node.role || runs(other, change)));
    const needed = settingsFor(common).find((setting) => placeOf(setting, node, hasOwnLinks) === "shared");
    if (needed) return `it only fits single nodes, but new nodes also need its ${nameOf(needed)}; ${copied}`;
  }
  return places;
}

/** Returns whether a node has a value of a file. Later patches can have added to it. */
export function runs({ documents }: FoundNode, { path, running: wanted, planned }: Difference): boolean {
  const id = path.length > 0 ? "" : documentId((wanted ?? planned) as Plain);
  const document = documents.find((each) => documentId(each) === id);
  return has(settingAt(document, path), wanted);
}

/** @param list path of the patches whose rules apply */
function placeOn(
  { node, changes, hasOwnLinks }: Match,
  documents: Plain[],
  list: string,
  plan?: ClusterPlan,
): { place?: Place; reason?: string } {
  const other = settingsFor(changes).find((setting) => placeOf(setting, node, hasOwnLinks) !== "kept");
  if (!other) {
    const [fixed] = documents.flatMap((each) => fixedProblems("", each));
    return fixed ? { reason: `${fixed.path.slice(1)} ${fixed.message}` } : { place: "kept" };
  }
  const patches = placedPatches(list, documents);
  const planned = plan?.facts.nodes.find(({ name }) => name === node.name);
  const repeated = plan && planned ? repeatedIn({ ...plan, requirements: [] }, planned, patches) : [];
  const refused = patchProblems(list, documents, clusterOf(node)).find(({ path }) => !repeated.includes(path));
  if (refused) return { reason: `${refused.path.replace(/^.*?]\.?/, "") || "it"} ${refused.message}` };
  // Including those that repeat a default.
  const written = withOlderKeys(patches).flatMap(({ content }) => settingsFor(differencesOf([content], [])));
  const { links, others } = Object.groupBy(written, (each) => (isLinkSetting(nameOf(each)) ? "links" : "others"));
  if (links && !hasOwnLinks) return { reason: `it has links, which Orrery manages, together with ${nameOf(other)}` };
  // The node's own value is in `kept`, which the file would override.
  const overridden = others
    ?.filter(isManaged)
    .find(({ path, value }) => path.length > 0 && !isSame(settingAt(node.main, path) ?? value, value));
  if (overridden) return { reason: `${node.name} has another ${nameOf(overridden)}` };
  const hasName = written.some((each) => /^(machine\.network\.hostname|HostnameConfig)$/.test(nameOf(each)));
  return { place: links || hasName || written.some(isOfOneNode) ? "node" : "shared" };
}

function has(running: unknown, wanted: unknown): boolean {
  if (Array.isArray(running) && Array.isArray(wanted)) return wanted.every((each, index) => has(running[index], each));
  if (isObject(running) && isObject(wanted)) return Object.keys(wanted).every((key) => has(running[key], wanted[key]));
  return isSame(running, wanted);
}

function widestPlace(matches: readonly Match[], all: readonly FoundNode[]): FilePlace {
  const own = matches.map(({ node }) => node);
  const roles = (["controlplane", "worker"] as const).filter((role) => own.some((node) => node.role === role));
  const [role = "worker"] = roles;
  if (all.some((node) => roles.includes(node.role) && !own.includes(node))) return "node";
  const isForFirstWorker =
    own.length === all.length && matches.every(({ changes }) => settingsFor(changes).every(isForEveryNode));
  return roles.length === 2 || isForFirstWorker ? "all" : role;
}
