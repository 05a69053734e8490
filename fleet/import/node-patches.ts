/** Finds the patches with which each node keeps its configuration, and their places in the stack file. */
import { type Plain, settingAt } from "../../machines/config/stack-patches.ts";
import { differencesOf } from "../../operations/import/differences.ts";
import {
  isForEveryNode,
  nameOf,
  patchesOf,
  type Setting,
  settingsFor,
  takeCommon,
} from "../../operations/import/other-settings.ts";
import { withoutSecrets } from "../../operations/import/setting-secrets.ts";
import { baseline, closestFormat } from "./baseline.ts";
import type { Description } from "./describe-cluster.ts";
import type { FoundNode } from "./describe-network.ts";
import { type GivenFile, placeFiles, type UsedFile } from "./given-files.ts";
import { placeOf } from "./patch-places.ts";

/**
 * Adds the patches to a description, in place: the user's files, and after them what these lack.
 * @param secrets receives the values that the patches refer to
 */
export function addPatches(
  description: Description,
  nodes: readonly FoundNode[],
  given: readonly GivenFile[],
  secrets: Map<string, string>,
): void {
  const { settings, entries } = description;
  const format = closestFormat(description, nodes[0] as FoundNode);
  const files = placeFiles(description, nodes, format, given);
  const found = nodes.map((node, index) => {
    const used = files.filter((file) => file.nodes.includes(node));
    const patches = used.flatMap(({ documents }) => documents);
    const differences = differencesOf(node.documents, baseline(description, node, format, patches));
    const all = withoutSecrets(withInstallDisk(settingsFor(differences), node), secrets);
    const places = Object.groupBy(all, (setting) => {
      const place = placeOf([setting], node, entries[index]?.ownLinks === true);
      // A shared patch would precede the file that it adds to.
      return place === "shared" && used.some(({ names }) => names.includes(nameOf(setting))) ? "node" : place;
    });
    return { node, used, kept: places.kept ?? [], own: places.node ?? [], shared: places.shared ?? [] };
  });
  const ofRole = (role: string) => found.flatMap(({ node, shared }) => (node.role === role ? [shared] : []));
  const listOf = (key: string, place: UsedFile["place"], list: Setting[], used = files) => {
    const patches = [...used.flatMap((file) => (file.place === place ? `@${file.name}` : [])), ...patchesOf(list)];
    return patches.length > 0 ? { [key]: patches } : {};
  };
  // Without workers, only the settings that every node of a cluster needs also apply to the first one.
  const isForAll = ofRole("worker").length > 0 ? undefined : isForEveryNode;
  Object.assign(
    settings.machine,
    listOf("patches", "all", takeCommon([...ofRole("controlplane"), ...ofRole("worker")], isForAll)),
    listOf("controlPlanePatches", "controlplane", takeCommon(ofRole("controlplane"))),
    listOf("workerPatches", "worker", takeCommon(ofRole("worker"))),
  );
  for (const [index, { own, shared, used }] of found.entries()) {
    Object.assign(entries[index] as Plain, listOf("patches", "node", [...own, ...shared], used));
  }
  const kept = found.map(({ node, kept, used }) => [node.name, listOf("patches", "kept", kept, used)]);
  settings.kept = { format, nodes: Object.fromEntries(kept) };
}

/**
 * Names the system disk if the node's configuration has no disk, or selects it with an expression, for which Orrery has no key.
 * An installed node reads neither, but the default would let a new installation overwrite another disk.
 */
function withInstallDisk(settings: Setting[], { main, systemDisk }: FoundNode): Setting[] {
  const { disk, diskSelector } = (settingAt(main, "machine.install") ?? {}) as Plain;
  if (settingAt(diskSelector, "match") === undefined && (disk || diskSelector)) return settings;
  const others = settings.filter((setting) => !/^machine\.install\.disk/.test(nameOf(setting)));
  return systemDisk ? [...others, { path: ["machine", "install", "disk"], value: systemDisk }] : others;
}
