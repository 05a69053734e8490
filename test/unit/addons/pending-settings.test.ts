import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { retainExistingVolumes } from "../../../src/addons/delivery/retained-volumes.ts";
import { entryOf } from "../../../src/addons/versions/upgrade-rules.ts";
import { withDefaults } from "../../../src/model/defaults/defaults.ts";
import { describeRemaining, grouped } from "../../../src/operations/pending-settings/finding.ts";
import { fakeKubectl } from "../../support/kubectl.ts";
import { planned, storage } from "../catalogue/planned.ts";
import { factsOf } from "./facts.ts";

const volume = (
  name: string,
  driver: string,
  storageClassName: string,
  { phase = "Bound", policy = "Delete", csi = {} } = {},
) => ({
  metadata: { name: `pv-${name}` },
  spec: {
    storageClassName,
    persistentVolumeReclaimPolicy: policy,
    csi: { driver, volumeHandle: name, ...csi },
    claimRef: { namespace: "shop", name },
  },
  status: { phase },
});
const storageClass = (name: string, provisioner: string, reclaimPolicy: string, parameters?: object) => ({
  metadata: { name },
  provisioner,
  reclaimPolicy,
  parameters,
});

async function remaining(name: string, objects: Record<string, object[]>, { values, nodes = [], disks = [] } = {}) {
  const view = {
    stack: "luna",
    kubectl: "kubectl",
    nodes,
    list: async (type) => objects[type] ?? [],
    disks: async () => disks,
  };
  const found = await Promise.all(
    entryOf(name).remaining.map((check) => check(view, { name, namespace: "own", values })),
  );
  return grouped(found.flat()).map(describeRemaining).join("\n");
}

describe("a change of the reclaim policy", () => {
  const kubectl = fakeKubectl();
  const {
    url,
    storageClasses: [fast],
  } = storage["proxmox-csi"].settings;
  const disks = { by: "path", filter: "^/dev/sdb$" };
  const addons = [
    ["openebs", "openebs.io/local", "openebs-hostpath", (reclaimPolicy) => ({ reclaimPolicy })],
    ["longhorn", "driver.longhorn.io", "longhorn"],
    [
      "proxmox-csi",
      "csi.proxmox.sinextra.dev",
      "fast",
      (reclaimPolicy) => ({ url, storageClasses: [{ ...fast, reclaimPolicy }] }),
    ],
    [
      "rook-ceph-cluster",
      "rook-ceph.rbd.csi.ceph.com",
      "fast",
      (reclaimPolicy) => ({ disks, blockPools: [{ name: "fast", reclaimPolicy }] }),
    ],
  ];
  for (const [name, driver, className, settingsOf] of addons) {
    const valuesOf = (reclaimPolicy: string) =>
      settingsOf
        ? planned(
            "sol",
            name,
            { settings: settingsOf(reclaimPolicy) },
            name.startsWith("rook") ? { "rook-ceph": true } : {},
          ).values
        : entryOf(name).values({ nodes: [], release: {} }, { reclaimPolicy, copies: 3 });
    const items = [
      volume("a", driver, className),
      volume("kept", driver, className, { policy: "Retain" }),
      volume("released", driver, className, { phase: "Released" }),
      volume("foreign", "nfs.csi.k8s.io", className),
      volume("other", driver, "other"),
    ];
    const edit = async (from: string, to: string, isPreview = false) => {
      const warnings: string[] = [];
      const options = { isPreview, kubeconfig: async () => "kubeconfig", warn: (text) => warnings.push(text) };
      await retainExistingVolumes({ name, values: valuesOf(from) }, { name, values: valuesOf(to) }, options);
      return [kubectl.commands.flatMap((line) => /^patch \S+ (\S+) .*"Retain"/.exec(line)?.[1] ?? []), warnings];
    };

    describe(`of ${name}`, () => {
      beforeEach(() => {
        kubectl.respond = () => JSON.stringify({ items });
      });
      const says = `the existing volumes of the storage class ${className} also get the reclaim policy Retain: PVC shop/a`;

      it("patches its volumes after a preview that only lists them", async () => {
        assert.deepEqual(await edit("Delete", "Retain", true), [[], [says]]);
        assert.deepEqual(await edit("Delete", "Retain"), [["pv-a"], [says]]);
      });

      it("asks nothing without that edit", async () => {
        assert.deepEqual(await edit("Retain", "Retain"), [[], []]);
        assert.match((await edit("Retain", "Delete"))[1].join(), /keep the reclaim policy Retain/);
        assert.deepEqual(kubectl.commands, []);
      });

      it("lists volumes that lack it", async () => {
        const objects = (policy: string) => ({
          persistentvolumes: items,
          storageclasses: [storageClass(className, driver, policy), storageClass("other", driver, "Delete")],
        });
        const listed = /^not in effect for PVC shop\/a: .*kubectl patch pv pv-a --type merge/;
        assert.equal(await remaining(name, objects("Delete")), "");
        assert.match(await remaining(name, objects("Retain")), listed);
        // Git or Sveltos has not applied the values yet.
        const early = await remaining(name, objects("Delete"), { values: valuesOf("Retain") });
        assert.match(early, listed);
        assert.equal(early.includes(`delete storageclass ${className}`), name !== "longhorn");
      });

      it("repairs the volumes and the class that Git delivers, but only for Retain", async () => {
        const metadata = { name: className, annotations: { "meta.helm.sh/release-name": name } };
        const live = (policy: string) => ({
          ...storageClass(className, driver, policy, { a: "b" }),
          metadata: { ...metadata, uid: "1" },
        });
        async function repairs(from: string, to: string) {
          const objects = { persistentvolumes: items, storageclasses: [live(from)] };
          const view = { kubectl: "kubectl", list: async (type) => objects[type] };
          const calls: unknown[] = [];
          const run = async (verb, _type, target) => {
            if (verb !== "get")
              calls.push(verb === "create" ? JSON.parse(readFileSync(target, "utf8")) : `${verb} ${target}`);
            return "";
          };
          for (const { repair } of await entryOf(name).remaining[0](view, { values: valuesOf(to) }))
            await repair?.(run);
          return calls;
        }
        const created = { ...live("Retain"), apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata };
        const ofClass = name === "longhorn" ? [] : [`delete ${className}`, created];
        assert.deepEqual(await repairs("Delete", "Retain"), ["patch pv-a", ...ofClass]);
        assert.deepEqual([await repairs("Retain", "Delete"), await repairs("Delete", "Delete")], [[], []]);
      });
    });
  }

  it("stops `up`, but not a preview, if the volumes cannot be read", async () => {
    kubectl.respond = () => {
      throw new Error("connection refused");
    };
    const [before, after] = ["Delete", "Retain"].map((reclaimPolicy) => ({
      name: "longhorn",
      values: { persistence: { reclaimPolicy } },
    }));
    const warnings: string[] = [];
    const options = { kubeconfig: async () => "kubeconfig", warn: (text) => warnings.push(text) };
    await assert.rejects(
      retainExistingVolumes(before, after, { ...options, isPreview: false }),
      /cannot list the volumes/,
    );
    await retainExistingVolumes(before, after, { ...options, isPreview: true });
    assert.match(warnings.join(), /but the preview cannot list the volumes of the storage class longhorn/);
  });

  it("is listed for the volumes of a renamed class, and for snapshots", async () => {
    const driver = "openebs.io/local";
    const renamed = {
      persistentvolumes: [volume("a", driver, "old")],
      storageclasses: [storageClass("new", driver, "Retain")],
    };
    assert.match(await remaining("openebs", renamed), /PVC shop\/a: .* the storage class new has Retain/);
    const content = (name: string, volumeSnapshotClassName: string) => ({
      metadata: { name: `content-${name}` },
      spec: { deletionPolicy: "Delete", volumeSnapshotClassName, volumeSnapshotRef: { namespace: "shop", name } },
    });
    const snapshots = {
      "volumesnapshotclasses.snapshot.storage.k8s.io": [{ metadata: { name: "kept" }, deletionPolicy: "Retain" }],
      "volumesnapshotcontents.snapshot.storage.k8s.io": [content("a", "kept"), content("b", "other")],
    };
    assert.match(
      await remaining("snapshot-controller", snapshots),
      /^not in effect for VolumeSnapshot shop\/a: .* content-a --type/,
    );
  });
});

describe("volumes that differ from their class", () => {
  for (const [created, count, isListed] of [
    [1, 1, true],
    [3, 1, true],
    [3, 3, true],
    [2, 3, false],
    [1, 2, false],
  ]) {
    it(`${isListed ? "include" : "exclude"} one of Longhorn that had ${created} and has ${count} of 2 replicas`, async () => {
      const driver = "driver.longhorn.io";
      const text = await remaining("longhorn", {
        storageclasses: [storageClass("longhorn", driver, "Delete", { numberOfReplicas: "2" })],
        persistentvolumes: [
          volume("a", driver, "longhorn", { csi: { volumeAttributes: { numberOfReplicas: `${created}` } } }),
        ],
        "volumes.longhorn.io": [{ metadata: { name: "a" }, spec: { numberOfReplicas: count } }],
      });
      assert.match(text, isListed ? /patch volumes.longhorn.io a --namespace own .*"numberOfReplicas":2/ : /^$/);
    });
  }

  it("include a detached one of Longhorn until it has the added replicas", async () => {
    const csi = { volumeAttributes: { numberOfReplicas: "1" } };
    const withReplicas = (count: number, robustness: string) =>
      remaining("longhorn", {
        persistentvolumes: [volume("a", "driver.longhorn.io", "longhorn", { csi })],
        "volumes.longhorn.io": [{ metadata: { name: "a" }, spec: { numberOfReplicas: 3 }, status: { robustness } }],
        "replicas.longhorn.io": Array(count).fill({ spec: { volumeName: "a" } }),
      });
    assert.match(await withReplicas(1, "unknown"), /1 of its 3 replicas.*"offlineRebuilding":"enabled"/);
    assert.deepEqual([await withReplicas(3, "unknown"), await withReplicas(1, "degraded")], ["", ""]);
  });

  it("include those of Proxmox CSI with other parameters, which the plugin stores in its own notation", async () => {
    const driver = "csi.proxmox.sinextra.dev";
    const csi = { fsType: "ext4", volumeAttributes: { storage: "rbd", ssd: "1", cache: "none", backup: "0" } };
    const withClass = (more: object) =>
      remaining("proxmox-csi", {
        persistentvolumes: [volume("a", driver, "fast", { csi })],
        storageclasses: [
          storageClass("fast", driver, "Delete", { storage: "rbd", ssd: "true", cache: "none", ...more }),
        ],
      });
    assert.equal(await withClass({}), "");
    assert.match(
      await withClass({ storage: "zfs", "csi.storage.k8s.io/fstype": "xfs" }),
      /keeps `storage: rbd` instead of zfs and `filesystem: ext4` instead of xfs;/,
    );
  });
});

describe("the data locality of a Longhorn volume", () => {
  for (const [created, current, wanted, expected] of [
    [
      "disabled",
      "disabled",
      "best-effort",
      /get best-effort; run `kubectl patch volumes.longhorn.io a .*"best-effort"/,
    ],
    ["strict-local", "strict-local", "disabled", /once it is detached, run/],
    ["disabled", "best-effort", "best-effort", /^$/],
    ["disabled", "best-effort", "disabled", /^$/],
  ]) {
    it(`is judged if it was ${created}, is ${current}, and its class has ${wanted}`, async () => {
      const driver = "driver.longhorn.io";
      const text = await remaining("longhorn", {
        storageclasses: [storageClass("longhorn", driver, "Delete", { dataLocality: wanted })],
        persistentvolumes: [volume("a", driver, "longhorn", { csi: { volumeAttributes: { dataLocality: created } } })],
        "volumes.longhorn.io": [{ metadata: { name: "a" }, spec: { dataLocality: current } }],
      });
      assert.match(text, expected);
    });
  }
});

describe("the scheduled backup of a volume", () => {
  const proxmox = "csi.proxmox.sinextra.dev";
  for (const [what, copyMethod, policy, snapshots, expected, driver = "csi"] of [
    ["an unchanged storage", "Snapshot", "Delete", { added: "Delete", snap: "Delete" }, /^$/],
    ["Retain", "Snapshot", "Retain", { snap: "Delete" }, /leaves a volume behind.*backup luna.*live volume$/],
    ["Retain, after the step", "Direct", "Retain", { snap: "Delete" }, /^$/],
    ["retained snapshots", "Snapshot", "Delete", { snap: "Retain" }, /leaves a snapshot behind/],
    [
      "a renamed snapshot class",
      "Snapshot",
      "Delete",
      { other: "Delete" },
      /backups fail.* to the snapshot class other/,
    ],
    ["a removed storage class", "Snapshot", undefined, { snap: "Delete" }, /storage class that no longer exists/],
    ["a first snapshot class", "Direct", "Delete", { snap: "Delete" }, /still read the live volume/],
    ["a class for Proxmox CSI", "Direct", "Delete", { snap: "Delete" }, /^$/, proxmox],
    ["snapshots of Proxmox CSI", "Snapshot", "Delete", { snap: "Delete" }, /fail.*API token.*live volume$/, proxmox],
  ]) {
    it(`is judged with ${what}`, async () => {
      const metadata = { name: "data", namespace: "shop" };
      const restic = { copyMethod, volumeSnapshotClassName: "snap" };
      const text = await remaining("volsync", {
        "replicationsources.volsync.backube": [{ metadata, spec: { sourcePVC: "data", restic } }],
        persistentvolumeclaims: [{ metadata, spec: { storageClassName: "fast" } }],
        storageclasses: policy ? [storageClass("fast", driver, policy)] : [],
        "volumesnapshotclasses.snapshot.storage.k8s.io": Object.entries(snapshots).map(([name, deletionPolicy]) => ({
          metadata: { name },
          driver,
          deletionPolicy,
        })),
      });
      assert.match(text, expected);
    });
  }
});

describe("the disks of Ceph", () => {
  const disk = (name: string, format = "") => ({
    dev_path: `/dev/${name}`,
    symlinks: [`/dev/disk/by-id/ata-${name.slice(2)}`],
    contents: format ? [format] : [],
    volumes: [{ format }],
  });
  const osd = { spec: { template: { spec: { nodeSelector: { "kubernetes.io/hostname": "wk" } } } } };
  const used = disk("sdb", "bluestore");
  const shared = { storage: { config: { osdsPerDevice: "2" } } };
  const logical = disk("sdb", "lvm2-pv");
  const table = [
    ["more OSDs per disk", 1, [used], shared, /1 OSD for 1 selected disk, because `osdsPerDevice: 2` only/],
    ["two OSDs on a disk, and a purged one", 2, [logical, disk("sdd", "bluestore")], shared, /^$/],
    ["two OSDs on a disk, and a new one", 2, [logical, disk("sdc")], shared, /rollout restart/],
    [
      "a deselected encrypted disk",
      2,
      [logical, disk("sdd", "lvm2-pv")],
      { storage: { config: { encryptedDevice: "true" } } },
      /OSD on \/dev\/sdd still runs/,
    ],
    ["a second disk", 1, [used, disk("sdc")], {}, /1 OSD for 2 selected disks; .*rollout restart/],
    ["a first disk", 0, [disk("sdb")], {}, /no OSD for 1 selected disk;/],
    ["a wiped disk", 0, [disk("sdb")], {}, /earlier Ceph cluster, which survive a plain wipe/],
    ["a disk of an earlier cluster", 0, [used], {}, /no OSD for 1 .*another Ceph cluster.*app=rook-ceph-osd-prepare/],
    ["such a disk beside an OSD", 1, [used, disk("sdc", "bluestore")], {}, /1 OSD for 2 .*erase it only if/],
    ["an encrypted disk of an earlier cluster", 0, [logical], {}, /no OSD for 1 .*or of LVM/],
    ["a disk that Rook is preparing", 0, [used], { phase: "Progressing" }, /^(?!.*erase).*wait until Rook/],
    ["a purged disk on a cordoned node", 0, [used], { node: { unschedulable: true } }, /^$/],
    ["a metadata device", 1, [logical, disk("sdc", "lvm2-pv")], {}, /^$/],
    ["a disk beside an encrypted OSD", 1, [disk("sdb", "lvm2-pv"), disk("sdc")], {}, /1 OSD for 2/],
    ["an OSD that Talos has not seen yet", 2, [used, disk("sdc")], {}, /^$/],
    ["disks with a file system, or that are not selected", 1, [used, disk("sdc", "xfs"), disk("sdd")], {}, /^$/],
    ["a mapped volume", 1, [used, disk("rbd0")], { storage: { devicePathFilter: "." } }, /^$/],
    ["a cordoned node", 0, [disk("sdb")], { node: { unschedulable: true } }, /^$/],
    ["a tainted node", 0, [disk("sdb")], { node: { taints: [{ key: "a", effect: "NoSchedule" }] } }, /^$/],
    ["a search in progress", 0, [disk("sdb")], { phase: "Progressing" }, /wait until Rook has finished/],
    [
      "a named disk",
      0,
      [disk("sdd")],
      { storage: { useAllNodes: false, nodes: [{ name: "wk", devices: [{ name: "/dev/sdd" }] }] } },
      /no OSD/,
    ],
    [
      "later encryption",
      1,
      [used],
      { storage: { config: { encryptedDevice: "true" } } },
      /OSD on \/dev\/sdb is not encrypted/,
    ],
    ["a deselected disk", 2, [used, disk("sdd", "bluestore")], {}, /OSD on \/dev\/sdd still runs/],
    ["a deselected disk that Talos lists as empty", 2, [used, disk("sdd")], {}, /an OSD still runs on a disk/],
    ["a removed node", 1, [disk("sdb")], { storage: { useAllNodes: false } }, /an OSD still runs on a disk/],
    ...[{ devicePathFilter: "^/dev/sd[bc]$" }, { devices: [{ name: "sdb" }] }].map((storage) => [
      `a disk that has lost its name in ${JSON.stringify(storage)}`,
      1,
      [disk("sdb", "xfs"), disk("sdd", "bluestore")],
      { storage },
      /^(?!.*purge).*names can change between boots; .* \/dev\/disk\/by-id\/ata-d \(now \/dev\/sdd\)$/s,
    ]),
    ["a purged disk", 1, [used, disk("sdd", "bluestore")], {}, /^$/],
  ];
  for (const [what, count, disks, { storage: more, node, phase }, expected] of table) {
    it(`are judged with ${what}`, async () => {
      const spec = { storage: { useAllNodes: true, devicePathFilter: "^/dev/disk/by-id/ata-[bc]$", ...more } };
      const objects = {
        "cephclusters.ceph.rook.io": [{ spec, status: { phase } }],
        deployments: Array(count).fill(osd),
      };
      assert.match(
        await remaining("rook-ceph-cluster", objects, { nodes: [{ metadata: { name: "wk" }, spec: node }], disks }),
        expected,
      );
    });
  }
});

describe("another ACME server", () => {
  const order = (revision: number, host: string, { state = "valid", namespace = "shop", name = "web" } = {}) => ({
    metadata: {
      namespace,
      annotations: { "cert-manager.io/certificate-name": name, "cert-manager.io/certificate-revision": `${revision}` },
    },
    status: { state, url: `https://${host}/order/1` },
  });
  const listed = (
    orders: object[],
    { revision = 1, kind = "ClusterIssuer", account = "new.test", observedGeneration = 2 } = {},
  ) =>
    remaining("cert-manager", {
      "clusterissuers.cert-manager.io": [
        {
          metadata: { name: "acme", generation: 2 },
          spec: { acme: { server: "https://new.test/directory" } },
          status: { acme: { uri: `https://${account}/account/1` }, conditions: [{ observedGeneration }] },
        },
      ],
      "certificates.cert-manager.io": [
        {
          metadata: { name: "web", namespace: "shop" },
          spec: { issuerRef: { name: "acme", kind } },
          status: { revision },
        },
      ],
      "orders.acme.cert-manager.io": orders,
    });
  const old = order(1, "old.test");

  it("lists a certificate until its renewal has succeeded", async () => {
    const expected = /Certificate shop\/web: .* issued by old.test, but the issuer acme now uses new.test; renew it/;
    assert.match(await listed([old], { account: "old.test", observedGeneration: 1 }), expected);
    assert.match(await listed([order(2, "new.test", { state: "pending" }), old]), expected);
    assert.equal(await listed([old, order(2, "new.test")], { revision: 2 }), "");
  });

  it("ignores other issuers, and the orders of other certificates", async () => {
    assert.equal(await listed([old], { kind: "Issuer" }), "");
    assert.equal(
      await listed([order(1, "old.test", { namespace: "blog" }), order(1, "old.test", { name: "api" })]),
      "",
    );
  });

  it("accepts a directory that points to another host", async () => {
    assert.equal(await listed([order(1, "api.test")], { account: "api.test" }), "");
  });
});

describe("cacheSeconds of CoreDNS", () => {
  for (const [cacheSeconds, parameters] of [
    [0, []],
    [5, [5]],
  ]) {
    it(`applies ${cacheSeconds}, even with the oldest defaults`, () => {
      const { values } = entryOf("coredns");
      const args = [withDefaults(factsOf("luna"), "v1.4"), { cacheSeconds }];
      const caches = values(...args).servers[0].plugins.filter(({ name }) => name === "cache");
      assert.deepEqual(
        caches.map((plugin) => plugin.parameters),
        parameters,
      );
    });
  }
});

describe("another authority for Proxmox CSI", () => {
  it("changes the pods of its controller, even with the oldest defaults", () => {
    const controllerOf = (defaults: string, authority: string) =>
      entryOf("proxmox-csi").values({ nodes: [], release: { defaults } }, { authority, storageClasses: [] }).controller;
    assert.notDeepEqual(controllerOf("v1.4", "a"), controllerOf("v1.4", "b"));
  });
});

describe("what add-ons keep after an edit", () => {
  const claim = (name: string, storageClassName: string) => ({
    metadata: { name },
    spec: { storageClassName, resources: { requests: { storage: "5Gi" } } },
  });

  for (const name of ["powerdns", "zitadel"]) {
    it(`includes the class and the size of the database of ${name}`, async () => {
      const database = `${name}-database`;
      const withStorage = (wanted: object) =>
        remaining(name, {
          "clusters.postgresql.cnpg.io": [{ metadata: { name: database }, spec: { storage: wanted } }],
          persistentvolumeclaims: [claim(`${database}-1`, "old"), claim(`${database}-2`, "new"), claim("x-1", "old")],
          storageclasses: [{ metadata: { name: "new" }, allowVolumeExpansion: true }],
        });
      assert.equal(await withStorage({ size: "5120Mi" }), "");
      assert.match(await withStorage({ storageClass: "new" }), /^[^,]*database-1: .* class old instead of new;.*$/);
      assert.match(await withStorage({ size: "10Gi" }), /^[^,]*database-1: .* 5Gi instead of 10Gi.*$/);
    });
  }

  it("includes the class of Prometheus, but not of other software in its namespace", async () => {
    const withClass = (wanted: string) =>
      remaining("kube-prometheus-stack", {
        statefulsets: ["prometheus-a", "loki"].map((name) => ({
          metadata: { name },
          spec: { volumeClaimTemplates: [claim("db", wanted)] },
        })),
        persistentvolumeclaims: [claim("db-prometheus-a-0", "old"), claim("db-loki-0", "old")],
      });
    assert.equal(await withClass("old"), "");
    assert.match(await withClass("new"), /^not in effect for PVC own\/db-prometheus-a-0: .* loses its metrics/);
  });

  it("includes the size of Prometheus, but not of Alertmanager", async () => {
    const withSize = (size: string) =>
      remaining("kube-prometheus-stack", {
        statefulsets: ["prometheus-a", "alertmanager-a"].map((name) => ({
          metadata: { name },
          spec: {
            volumeClaimTemplates: [{ ...claim("db", ""), spec: { resources: { requests: { storage: size } } } }],
          },
        })),
        persistentvolumeclaims: [claim("db-prometheus-a-0", "old"), claim("db-alertmanager-a-0", "old")],
      });
    assert.equal(await withSize("5120Mi"), "");
    assert.match(await withSize("3Gi"), /^not in effect for PVC own\/db-prometheus-a-0: .* 5Gi instead of 3Gi.*$/);
    assert.match(await withSize("9Gi"), /5Gi instead of 9Gi/);
  });

  it("includes Harvester volumes that are older than the host's class", async () => {
    const on = (day: number, name: string) => ({ name, creationTimestamp: `2027-01-0${day}T00:00:00Z` });
    const revisionOf = (day: number, revision: number, args: string[]) => ({
      metadata: on(day, `harvester-csi-driver-${day}`),
      revision,
      data: { spec: { template: { spec: { containers: [{ args }] } } } },
    });
    const withFirstAs = (revision: number) =>
      remaining("harvester-csi", {
        "controllerrevisions.apps": [revisionOf(2, revision, []), revisionOf(4, 2, ["--host-storage-class=ssd"])],
        persistentvolumes: [1, 3, 5].map((day) => ({
          ...volume(`day${day}`, "driver.harvesterhci.io", "harvester"),
          metadata: on(day, "pv"),
        })),
      });
    assert.match(await withFirstAs(1), /^not in effect for PVC shop\/day3: .* set to ssd/);
    assert.equal(await withFirstAs(3), "");
  });

  it("includes the previous certificate of an OpenBAO server", async () => {
    const pod = (name: string, container: string, startedAt: string) => ({
      metadata: { name },
      status: { containerStatuses: [{ name: container, state: { running: { startedAt } } }] },
    });
    const text = await remaining("openbao", {
      "certificates.cert-manager.io": [{ spec: { secretName: "openbao-server-tls" }, status: { notBefore: "2027" } }],
      pods: [pod("openbao-0", "openbao", "2026"), pod("openbao-1", "openbao", "2028"), pod("a", "injector", "2026")],
    });
    assert.match(text, /^not in effect for pod own\/openbao-0: the server started before/);
  });

  it("includes a single copy in Ceph that no block pool explains", async () => {
    const withPool = (size: number, details: object = { POOL_NO_REDUNDANCY: {} }) =>
      remaining("rook-ceph-cluster", {
        "cephclusters.ceph.rook.io": [{ status: { ceph: { details } } }],
        "cephblockpools.ceph.rook.io": [{ spec: { replicated: { size } } }],
      });
    assert.match(await withPool(3), /osd pool set .mgr size 3/);
    assert.deepEqual([await withPool(1), await withPool(3, {})], ["", ""]);
  });
});
