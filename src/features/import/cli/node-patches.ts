/** Finds the patches with which each node keeps its configuration, and their places in the stack file. */
import { type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { differencesOf } from "../operations/differences.ts";
import {
  isForEveryNode,
  isOfHardware,
  nameOf,
  patchesOf,
  type Setting,
  settingsFor,
  takeCommon,
} from "../operations/other-settings.ts";
import { withoutSecrets } from "../operations/setting-secrets.ts";
import { baseline, closestFormat } from "./baseline.ts";
import type { Description } from "./describe-cluster.ts";
import type { FoundNode } from "./found-nodes.ts";
import { type GivenFiles, placeFiles, type UsedFile } from "./given-files.ts";
import { isManaged, placeOf } from "./patch-places.ts";

/**
 * Adds the patches to a description, in place: the user's files, and after them what these lack.
 * @param secrets receives the values that the patches refer to
 */
export function addPatches(
  description: Description,
  nodes: readonly FoundNode[],
  given: GivenFiles,
  secrets: Map<string, string>,
): void {
  const { settings, entries } = description;
  const format = closestFormat(description, nodes);
  const files = placeFiles(description, nodes, format, given);
  const found = nodes.map((node, index) => {
    const used = files.filter((file) => file.nodes.includes(node));
    const patches = used.flatMap(({ documents }) => documents);
    const differences = differencesOf(node.documents, baseline(description, node, format, patches));
    const all = withoutSecrets(withInstallDisk(settingsFor(differences), node), secrets);
    const places = Object.groupBy(all, (setting) => {
      const place = placeOf(setting, node, entries[index]?.ownLinks === true);
      // A shared patch would precede the file that it adds to.
      return place === "shared" && isInFile(setting, used, "node") ? "node" : place;
    });
    return { node, used, kept: places.kept ?? [], own: places.node ?? [], shared: places.shared ?? [] };
  });
  const ofRole = (role: string) => found.flatMap(({ node, shared }) => (node.role === role ? [shared] : []));
  const listOf = (key: string, place: UsedFile["place"], list: Setting[], used = files) => {
    const patches = [...used.flatMap((file) => (file.place === place ? `@${file.name}` : [])), ...patchesOf(list)];
    return patches.length > 0 ? { [key]: patches } : {};
  };
  // Without workers, the first one gets the common settings, except those of control planes and hardware.
  const hasWorkers = ofRole("worker").length > 0;
  const isForAll = (setting: Setting) =>
    (hasWorkers || isForEveryNode(setting)) && !isInFile(setting, files, "controlplane", "worker");
  // That worker does not get the files of the control planes, so it needs a copy of such settings.
  const forFirstWorker = takeCommon(
    hasWorkers || !files.some(({ place }) => place === "controlplane")
      ? []
      : nodes.map((node) => {
          const shared = files.flatMap(({ place, documents }) => (place === "all" ? documents : []));
          const lacking = settingsFor(differencesOf(node.documents, baseline(description, node, format, shared)));
          return withoutSecrets(
            lacking.filter((each) => isForEveryNode(each) && isInFile(each, files, "controlplane")),
            secrets,
          );
        }),
  );
  const common = [
    ...takeCommon(ofRole("controlplane").map((list) => [...list])),
    ...files.flatMap((file) => (file.place === "controlplane" ? file.settings : [])),
  ];
  const ofHardware = common
    .filter(isOfHardware)
    .map(nameOf)
    .filter((name) => !/^(machine\.install|Unattended)/.test(name));
  if (!hasWorkers && ofHardware.length > 0) {
    description.warnings.push(
      `workers that you add do not get ${[...new Set(ofHardware)].join(", ")}, because their hardware can differ; if they need that, copy it to \`machine.workerPatches\``,
    );
  }
  Object.assign(
    settings.machine,
    listOf("patches", "all", takeCommon([...ofRole("controlplane"), ...ofRole("worker")], isForAll)),
    listOf("controlPlanePatches", "controlplane", takeCommon(ofRole("controlplane"))),
    listOf("workerPatches", "worker", hasWorkers ? takeCommon(ofRole("worker")) : forFirstWorker),
  );
  for (const [index, { own, shared, used }] of found.entries()) {
    Object.assign(entries[index] as Plain, listOf("patches", "node", [...own, ...shared], used));
  }
  const kept = found.map(({ node, kept, used }) => [node.name, listOf("patches", "kept", kept, used)]);
  settings.kept = { format, nodes: Object.fromEntries(kept) };
  const onlyKept = [
    ...found.flatMap((each) => each.kept),
    ...files.flatMap((file) => (file.place === "kept" ? file.settings : [])),
  ];
  for (const name of new Set(onlyKept.filter((setting) => !isManaged(setting)).map(nameOf))) {
    description.warnings.push(
      `only the nodes in \`kept\` get ${name}, because Orrery refuses this value for other nodes`,
    );
  }
}

function isInFile(setting: Setting, files: readonly UsedFile[], ...places: UsedFile["place"][]): boolean {
  return files.some(({ place, settings }) => places.includes(place) && settings.map(nameOf).includes(nameOf(setting)));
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
