import assert from "node:assert/strict";
import { describe as describeProblem } from "../../../../../../src/config/index.ts";
import { readStackFiles } from "../../../../../../src/config/load.ts";
import { repositoryObjects } from "../../../../../../src/features/downstream/resources/cluster-plan.ts";
import { describeFix } from "../../../../../../src/model/decisions.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { checkCluster } from "../../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { withAnswer } from "../../../../../support/answers.ts";
import { fleet } from "../../../../../support/fleet.ts";
import { platformConfig } from "../../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";
import { table } from "../../../../../support/tables.ts";
import { agent, clusterWith, deploy, sharedWith } from "../../images/site.ts";

const volume = (name: string, diskMatch = "!system_disk") => ({ name, diskMatch, minSizeGiB: 10 });
const pool = (...names: string[]) => ({
  count: 2,
  dataDisksGiB: names.map(() => 500),
  userVolumes: names.map((name) => volume(name)),
});
const longhorn = (dataPath?: string, values = {}) => ({ longhorn: { settings: { dataPath }, values } });
const openebs = (path?: string) => ({ openebs: { settings: { path } } });
const cluster = (wk: object, addons: object, pools = {}) => ({ workers: { wk, ...pools }, addons });
const compute = { compute: { count: 1, firstSuffix: 41 } };
const isOurs = ({ risk }: { risk: string }) => /system disk/.test(risk);
const fresh = { deployed: deployedIn(StoredResources.none) };

describe("the folder of an add-on", () => {
  const release = { extensions: [agent, "siderolabs/iscsi-tools", "siderolabs/util-linux-tools"] };
  function check(value, existing: object = fresh) {
    const site = { shared: sharedWith(release), clusters: { x: clusterWith(value) } };
    const { plan, problems } = checkCluster("x", site, existing);
    assert.deepEqual(problems.map(describeProblem), []);
    // The CLI plans without the state first, and refuses these for a new cluster, even one that adopts the add-on.
    assert.equal(plan.tolerated, undefined);
    return { decisions: (plan.decisions ?? []).filter(isOurs), warnings: plan.folderWarnings ?? [] };
  }
  const nothing = { decisions: [], warnings: [] };
  const ignored = cluster(pool("longhorn"), longhorn());
  const useVolume = 'set `dataPath: "/var/mnt/longhorn"` under `addons.longhorn.settings`';
  const newVolume = (place: string, name: string, size: number) =>
    `\`userVolumes: [{ name: ${name}, diskMatch: "!system_disk", minSizeGiB: ${size} }]\` under \`${place}\``;

  table(
    "needs a decision, and both answers work:",
    (value) => {
      const [decision, ...more] = check(value).decisions;
      assert.deepEqual(more, []);
      assert.deepEqual(check(withAnswer(value, decision.accept)), nothing);
      if (typeof decision.fix !== "string") assert.deepEqual(check(withAnswer(value, decision.fix)), nothing);
      return `${decision.risk}; ${describeFix(decision.fix)}`;
    },
    [
      [
        "next to its volume",
        ignored,
        `longhorn stores its data in /var/lib/longhorn on the system disk of xwk01, xwk02, although no add-on uses the volume at /var/mnt/longhorn; ${useVolume}`,
      ],
      [
        "in a misspelled volume",
        cluster(pool("longhorn"), longhorn("/var/mnt/storage")),
        /: "\/var\/mnt\/longhorn"` under `\S+`$/,
      ],
      [
        "in a volume with a longer name",
        cluster(pool("data"), longhorn("/var/mnt/data2")),
        /: "\/var\/mnt\/data"` under `\S+`$/,
      ],
      [
        "next to any unused volume",
        cluster(pool("bulk"), openebs()),
        /`path: "\/var\/mnt\/bulk"` under `addons.openebs.settings`$/,
      ],
      ["next to two", cluster(pool("media", "longhorn"), longhorn()), /: "\/var\/mnt\/longhorn"` under `\S+`$/],
      [
        "next to the volume of one of two add-ons",
        cluster(pool("longhorn"), { ...longhorn(), ...openebs() }),
        /^longhorn stores/,
      ],
      [
        "from a chart value",
        cluster(pool("longhorn"), longhorn("/var/mnt/longhorn", { defaultSettings: { defaultDataPath: "/var/a" } })),
        /in \/var\/a on .* set `defaultDataPath: "\/var\/mnt\/longhorn"` under `addons.longhorn.values.defaultSettings`$/,
      ],
      [
        "behind a mount that only the kubelet sees",
        cluster(
          {
            ...pool("data"),
            patches: [
              {
                machine: {
                  kubelet: {
                    extraMounts: [{ destination: "/var/lib/longhorn", source: "/var/mnt/data", type: "bind" }],
                  },
                },
              },
            ],
          },
          longhorn(),
        ),
        /: "\/var\/mnt\/data"` under `\S+`$/,
      ],
      [
        "next to a data disk without a volume",
        cluster({ count: 1, dataDisksGiB: [500] }, longhorn()),
        `longhorn stores its data in /var/lib/longhorn on the system disk of xwk01, because the data disks have no user volume; ${useVolume}, and ${newVolume("workers.wk", "longhorn", 450)}`,
      ],
      [
        "in a volume that one pool lacks",
        cluster(pool("bulk"), openebs("/var/mnt/bulk/local"), compute),
        `openebs stores its data in /var/mnt/bulk/local on the system disk of xcompute01, where no user volume is mounted; set \`dataDisksGiB: [100]\` and ${newVolume("workers.compute", "bulk", 90)} (adjust the sizes of the new disks to your data)`,
      ],
      ["next to a volume that one pool lacks", cluster(pool("longhorn"), longhorn(), compute), /dataPath.*compute/],
      [
        "in a volume that a node with other volumes lacks",
        cluster(pool("bulk"), openebs("/var/mnt/bulk"), { db: { ...pool("fast"), firstSuffix: 41 } }),
        /; give xdb01, xdb02 a user volume named bulk: docs\/volumes.md#user-volumes$/,
      ],
    ],
  );

  const ceph = (values = {}) => ({
    "snapshot-controller": true,
    "rook-ceph": true,
    "rook-ceph-cluster": { settings: { disks: { by: "path", filter: "^/dev/sdb$" } }, values },
  });
  const forCeph = { count: 3, memoryMiB: 16_384, dataDisksGiB: [500] };
  const labeled = { defaultSettings: { createDefaultDiskLabeledNodes: true } };
  const label = { labels: { "node.longhorn.io/create-default-disk": "true" } };
  const patched = (patch: object) => ({ count: 1, dataDisksGiB: [500], patches: [patch] });
  const provisioning = { diskSelector: { match: "!system_disk" }, minSize: "10GiB" };
  const smallEphemeral = {
    apiVersion: "v1alpha1",
    kind: "VolumeConfig",
    name: "EPHEMERAL",
    provisioning: { maxSize: "40GiB" },
  };
  table(
    "passes",
    check,
    Object.entries({
      "without data disks": cluster({ count: 2 }, { ...longhorn(), ...openebs() }),
      "on its volume, which the control plane lacks": cluster(pool("longhorn"), longhorn("/var/mnt/longhorn")),
      "on one of two volumes": cluster(pool("a", "b"), openebs("/var/mnt/b/local")),
      "next to the volume of another add-on": cluster(pool("bulk"), { ...longhorn("/var/mnt/bulk"), ...openebs() }),
      "next to a volume on the system disk": cluster(
        { count: 1, userVolumes: [volume("scratch", "system_disk")], patches: [smallEphemeral] },
        openebs(),
      ),
      "next to the disks of Ceph": cluster(forCeph, { ...ceph(), ...openebs() }),
      "next to a volume of another pool": {
        ...cluster({ count: 1 }, openebs()),
        controlPlanes: { ...pool("logs"), count: 1 },
      },
      "if only labeled nodes store replicas": cluster(
        { ...pool("longhorn"), ...label },
        longhorn("/var/mnt/longhorn", labeled),
        compute,
      ),
      "on a volume from a patch": cluster(
        patched({ apiVersion: "v1alpha1", kind: "UserVolumeConfig", name: "data", provisioning }),
        openebs("/var/mnt/data"),
      ),
      "on a partition from a patch": cluster(
        patched({ machine: { disks: [{ device: "/dev/sdb", partitions: [{ mountpoint: "/var/lib/longhorn" }] }] } }),
        longhorn(),
      ),
    }).map(([title, value]) => [title, value, nothing]),
  );

  it("is checked on the labeled nodes of Longhorn, and for Ceph's monitors", () => {
    const risks = (value) => check(value).decisions.map(({ risk }) => risk);
    assert.match(risks(cluster({ ...pool("longhorn"), ...label }, longhorn(undefined, labeled))).join(), /xwk01/);
    const monitors = ceph({ cephClusterSpec: { dataDirHostPath: "/var/mnt/rook" } });
    assert.match(risks(cluster(forCeph, monitors)).join(), /^rook-ceph-cluster stores its data in \/var\/mnt\/rook /);
  });

  const installed = (value) => ({ ...deploy(value, release), outputs: () => ({ addons: [{ name: "longhorn" }] }) });
  const onVolume = cluster(pool("longhorn"), longhorn("/var/mnt/longhorn"));
  const rendered = (name: string) => ({ target: "repository", delivered: () => [{ metadata: { name } }] });
  const repository = { url: "https://git.example.net/a.git", takesOver: true };
  const inGit = cluster(pool("longhorn"), { flux: { settings: { repository } }, longhorn: { delivery: "flux" } });
  table(
    "only stops a first installation:",
    ([value, existing]) => {
      const { decisions, warnings } = check(value, existing());
      return [...decisions.map(() => "decision"), ...warnings.map(() => "warning")];
    },
    [
      ["in a running cluster", [ignored, () => ({ deployed: deploy(ignored, release) })], ["decision"]],
      ["not an installed add-on", [ignored, () => ({ deployed: installed(ignored) })], ["warning"]],
      ["not an adopted one", [{ ...ignored, adopt: ["longhorn"] }, () => fresh], ["warning"]],
      ["not a recovery", [ignored, () => ({ deployed: { ...fresh.deployed, isRebuilt: true } })], ["warning"]],
      ["not without a state", [ignored, () => ({})], ["warning"]],
      [
        "or the first node without the volume",
        [cluster(pool("longhorn"), onVolume.addons, compute), () => ({ deployed: installed(onVolume) })],
        ["decision"],
      ],
      [
        "not another node like the others",
        [cluster({ ...pool("longhorn"), count: 3 }, longhorn()), () => ({ deployed: installed(ignored) })],
        ["warning"],
      ],
      [
        "not new nodes that would need another folder",
        [
          { workers: { big: { ...pool("longhorn"), firstSuffix: 41 } }, addons: longhorn() },
          () => ({ deployed: installed(cluster({ count: 2 }, longhorn())) }),
        ],
        ["warning"],
      ],
      ["in Git", [inGit, () => rendered("cilium")], ["decision"]],
      ["not one that Git already has", [inGit, () => rendered("longhorn")], ["warning"]],
      ["not a rendering of one that Pulumi applies", [ignored, () => rendered("cilium")], ["warning"]],
    ],
  );

  it("names both answers if the state is unknown", () => {
    const hintOf = (value) =>
      check(value, {})
        .warnings.join()
        .replace(/^addons\.longhorn: [^(]*\((.*)\)$/, "$1");
    const keep = "to keep the system disk, set `longhorn-on-system-disk: true` under `acceptRisks`";
    assert.equal(
      hintOf(ignored),
      `to fix it, ${useVolume}; if it is already installed, copy its data and remove it first; ${keep}`,
    );
    assert.match(
      hintOf(cluster(pool("longhorn"), onVolume.addons, compute)),
      /^if it has no data there yet, set `dataDisksGiB: .* under `workers.compute`/,
    );
  });
});

describe("the folder of an add-on in a downstream cluster", () => {
  function plan(value, existing: object = fresh) {
    const shared = { ...testShared(), releases: readStackFiles(fleet).shared.releases };
    return checkCluster("sol", { shared, clusters: { sol: testCluster(value) } }, existing).plan;
  }
  const decisionsOf = (value, existing?: object) => (plan(value, existing).decisions ?? []).filter(isOurs);
  const provisioning = { diskSelector: { match: "system_disk" }, minSize: "10GiB" };
  const patches = (name: string) => [{ apiVersion: "v1alpha1", kind: "UserVolumeConfig", name, provisioning }];
  const site = (path?: string, media = {}) =>
    platformConfig({ addons: openebs(path), clusters: { media: { id: 1, ...media } } });

  it("must be on a volume of each pool that runs pods", () => {
    const [{ risk, accept }] = decisionsOf(site("/var/mnt/data"));
    assert.equal(
      risk,
      "cluster media: openebs stores its data in /var/mnt/data on the system disk of pool wk, where no user volume is mounted",
    );
    assert.deepEqual(decisionsOf(withAnswer(site("/var/mnt/data"), accept)), []);
    assert.deepEqual(decisionsOf(site("/var/mnt/data", { workers: { wk: { patches: patches("data") } } })), []);
    assert.deepEqual(decisionsOf(site()), []);
  });

  it("gets lines for that cluster alone", () => {
    const value = site(undefined, { patches: patches("openebs") });
    const [{ fix }] = decisionsOf(value);
    assert.deepEqual(fix, { set: { "downstream.clusters.media.addons.openebs.settings.path": "/var/mnt/openebs" } });
    assert.deepEqual(decisionsOf(withAnswer(value, fix)), []);
  });

  it("does not stop a cluster that has the add-on", () => {
    const value = site("/var/mnt/data");
    const objectsOf = (each) => () => repositoryObjects(plan(each).downstream);
    assert.equal(decisionsOf(value, { ...fresh, delivered: objectsOf(value) }).length, 0);
    const without = platformConfig({ clusters: { media: { id: 1 } } });
    assert.equal(decisionsOf(value, { ...fresh, delivered: objectsOf(without) }).length, 1);
    const ofGit = { ...fresh.deployed, outputs: () => ({ downstream: { clusters: ["media"] } }) };
    assert.equal(decisionsOf(value, { deployed: ofGit }).length, 0);
  });
});
