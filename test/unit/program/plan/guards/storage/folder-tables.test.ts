import { nodeFolder } from "../../../../../../src/addons/common-needs.ts";
import { describeFix } from "../../../../../../src/model/decisions.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../../src/model/urn.ts";
import { isFirstInstallation } from "../../../../../../src/program/plan/guards/addons/installed.ts";
import {
  canUseEmptyDisks,
  checkAddonFolders,
} from "../../../../../../src/program/plan/guards/storage/addon-folders.ts";
import { misplacedFolder } from "../../../../../../src/program/plan/guards/storage/misplaced-folders.ts";
import { table } from "../../../../../support/tables.ts";
import { check } from "../../images/site.ts";

describe("an add-on", () => {
  const urns = (...names: string[]) =>
    names.map((name) => urnOf({ project: "orrery", stack: "x" }, [types.platformAddons], name));
  const withNamespace = { urns: urns("x-namespace-other", "x-namespace-storage") };
  /** Returns the objects that deliver one add-on to the cluster `media`. */
  const delivering = (addon: string) => [
    { kind: "Cluster", metadata: { name: "media", labels: { cluster: "media" } } },
    {
      kind: "ClusterProfile",
      metadata: { name: `media-${addon}-objects` },
      spec: { clusterSelector: { matchLabels: { cluster: "media" } } },
    },
  ];
  const rendering = { target: "repository", objects: delivering("cilium"), fromGit: true };
  const ofChild = { ...rendering, child: "media", downstream: { delivery: "git" } };
  const recorded = (key: string) => ({ child: "media", known: { records: () => ({ addons: { [key]: {} } }) } });
  table(
    "is known to be new",
    ({ known, target, objects = [], downstream, fromGit, child }) =>
      isFirstInstallation(
        { known: known && { urns: [], ...known }, delivered: () => objects, existing: { target } },
        { facts: { name: "x" }, config: { downstream } },
        { name: "openebs", namespace: { name: "storage" }, fromGit },
        child,
      ),
    [
      ["beside another one", { known: { outputs: () => ({ addons: [{ name: "cilium" }] }) } }, true],
      ["not from Git after an unfinished `up`", { known: withNamespace, fromGit: true }, false],
      ["from Git beside another namespace", { known: { urns: urns("x-namespace-other") }, fromGit: true }, true],
      ["if Pulumi has only created its namespace", { known: withNamespace }, true],
      ["if the earlier rendering lacks it", rendering, true],
      ["not without an earlier rendering", { ...rendering, objects: [] }, false],
      ["not without a state outside `render`", { ...rendering, target: undefined }, false],
      ["if the rendering of its downstream cluster lacks it", ofChild, true],
      ["not if that has it", { ...ofChild, objects: delivering("openebs") }, false],
      ["not if Pulumi delivers that cluster", { ...ofChild, downstream: { delivery: "direct" } }, false],
      ["not without settings for downstream clusters", { ...ofChild, downstream: undefined }, false],
      ["not with a record, after a refresh has dropped its objects", recorded("media/openebs"), false],
      ["with the record of another cluster", recorded("dev/openebs"), true],
    ],
  );

  table("can use empty disks", (addon) => canUseEmptyDisks({ values: {}, provides: [], ...addon }), [
    ["if it is Ceph", { name: "rook-ceph-cluster" }, true],
    ["if it is the user's, with a storage class", { name: "mine", provides: ["storage-class"] }, true],
    ["not without one", { name: "mine" }, false],
    ["not if it is known to use folders", { name: "openebs", provides: ["storage-class"] }, false],
  ]);
});

describe("a data folder", () => {
  const volume = (name: string) => ({ kind: "UserVolumeConfig", name });
  const partition = (mountpoint: string) => ({ machine: { disks: [{ partitions: [{ mountpoint }] }] } });
  const node = (name: string, patches: object[] = [], more = {}) => ({
    ...{ name, role: "worker", settings: {}, place: "workers.wk", patches },
    ...{ vm: { disks: [{ sizeGiB: 20 }] }, ...more },
  });
  const addon = (name: string, more = {}) => ({
    name,
    values: {},
    objectsBefore: [],
    objects: [],
    machine: [],
    ...more,
  });
  const openebs = (basePath = "/var/openebs") => addon("openebs", { values: { localpv: { basePath } } });
  const mounting = (name: string, ...folders: string[]) =>
    addon(name, { machine: folders.map((folder) => nodeFolder(folder, "a test")) });
  function found([nodes, ...addons]) {
    const cluster = {
      ...{ facts: { nodes }, addons, usesEmptyDisks: false, settingOf: () => "addons.openebs.settings.path" },
      patchesOf: ({ patches }) => patches,
      placeOf: ({ place }) => place,
    };
    const result = misplacedFolder(cluster, addons[0]);
    return result && `${result.nodes}: ${result.risk}; ${describeFix(result.fix)}`;
  }
  const [a, data] = [node("a"), [volume("data")]];
  const withData = [node("a", data)];
  table("is on the system disk", found, [
    [
      "if the kubelet mounts it from a volume that some nodes lack",
      [[a, node("b", data), node("c")], mounting("mine", "/var/lib/mine", "/var/mnt/data")],
      /^a,c: mine stores its data in \/var\/mnt\/data on the system disk of a, c, where no user volume is mounted/,
    ],
    [
      "after a folder that has its volume",
      [withData, mounting("mine", "/var/mnt/data", "/var/mnt/logs")],
      /^a: mine stores its data in \/var\/mnt\/logs .*, where no user volume is mounted/,
    ],
    ["not if all nodes have that volume", [withData, mounting("mine", "/var/mnt/data")], undefined],
    [
      "not if it is the kubelet's, outside user volumes",
      [[a, node("b", [partition("/var/lib/mine")])], mounting("mine", "/var/lib/mine")],
      undefined,
    ],
    ["if only the kubelet's mount names it", [[a], mounting("openebs", "/var/mnt/data")], /^a: .* \/var\/mnt\/data on/],
    [
      "if only other nodes have a partition for it",
      [[a, node("b", [partition("/var/openebs")])], openebs()],
      /^a: .*; give a a disk that is mounted at \/var\/openebs:/,
    ],
    [
      "if one of the nodes has an empty disk",
      [[a, node("b", [], { vm: { disks: [{ sizeGiB: 20 }, { sizeGiB: 500 }] } })], openebs()],
      /^a,b: .*because the data disks have no user volume/,
    ],
  ]);

  const values = { path: "/var/mnt/data/mine" };
  table("is moved to a volume", found, [
    ["that nothing uses", [withData, openebs(), addon("mine")], /no add-on uses the volume at \/var\/mnt\/data;/],
    ["not that of another chart", [withData, openebs(), addon("mine", { values })], undefined],
    ["not that of a manifest", [withData, openebs(), addon("mine", { objects: [values] })], undefined],
    ["not one that the kubelet mounts for another", [withData, openebs(), mounting("mine", values.path)], undefined],
    [
      "that most nodes have",
      [[node("a", [volume("rare"), ...data]), node("b", data)], openebs()],
      /the volume at \/var\/mnt\/data;/,
    ],
  ]);

  // A `diskMatch` that selects the wrong disk would format it.
  const inWords = /; give a a user volume named \S+: docs/;
  const onVolume = (name: string, more = {}) => [[node("a", [], more)], openebs(`/var/mnt/${name}`)];
  table("gets the lines for a new volume", found, [
    ["on a VM without volumes", onVolume("data"), /userVolumes: \[\{ name: data, diskMatch: "!system_disk"/],
    ["not on bare metal", onVolume("data", { vm: undefined }), inWords],
    ["not without a place in the stack file", onVolume("data", { place: undefined }), inWords],
    ["not if its name starts with an invalid character", onVolume("_data"), inWords],
    ["not if it ends with one", onVolume("data_"), inWords],
  ]);
});

describe("the folder of an installed add-on", () => {
  const planned = (path: string, more = {}) =>
    check({ workers: { wk: { count: 2, dataDisksGiB: [500] } }, addons: { openebs: { settings: { path } } }, ...more });
  const [onVolume, usual] = ["/var/mnt/data", "/var/openebs"].map((path) => planned(path).plan);
  table(
    "leads to",
    ([plan, ...nodes]) => {
      const known = { isBootstrapped: true, nodes: new Map(nodes.map((name) => [name, {}])), chartOf: () => ({}) };
      const { folderDecisions, folderWarnings } = checkAddonFolders({ known }, plan);
      return [...folderDecisions.map(() => "decision"), ...folderWarnings.map(() => "warning")];
    },
    [
      ["a decision if only new nodes lack its volume", [onVolume], ["decision"]],
      ["a warning if one of them can have data", [onVolume, "xwk01"], ["warning"]],
      ["a warning beside empty disks", [usual], ["warning"]],
      [
        "nothing if the user's own storage can use them",
        [{ ...usual, config: { ...usual.config, provided: ["storage-class"] } }],
        [],
      ],
    ],
  );
});
