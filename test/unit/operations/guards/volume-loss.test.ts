import assert from "node:assert/strict";
import { observe } from "../../../../src/model/observation.ts";
import { diskOf, type Erasure, volumeLoss } from "../../../../src/operations/guards/volume-loss.ts";
import { readVolumeCopies } from "../../../../src/operations/observed/storage/volume-copies.ts";

describe("the disk of a local volume", () => {
  const userVolumes = [
    { name: "data", diskMatch: "!system_disk" },
    { name: "large", diskMatch: "disk.size > 100u * GB" },
    { name: "scratch", diskMatch: "system_disk" },
  ];
  const nodeWith = (disks: number) => ({ vm: { disks: Array(disks).fill({}) }, settings: { userVolumes } }) as never;

  for (const [path, disks, disk] of [
    ["/var/openebs/local/pvc-1", 2, "system"],
    ["/var/mnt/data/pvc-1", 2, "data"],
    ["/var/mnt/data", 2, "data"],
    ["/var/mnt/scratch/pvc-1", 2, "system"],
    ["/var/mnt/database/pvc-1", 2, "unknown"],
    ["/var/mnt/data/pvc-1", 1, "system"],
    ["/var/mnt/large/pvc-1", 2, "unknown"],
    [undefined, 1, "system"],
    [undefined, 2, "unknown"],
  ] as const) {
    it(`is ${disk} for ${path ?? "a driver's volume"} on a VM with ${disks} disks`, () => {
      assert.equal(diskOf({ path }, nodeWith(disks)), disk);
    });
  }

  for (const [diskMatch, disk] of [
    ["! system_disk", "data"],
    ["!disk.rotational&&system_disk", "system"],
  ]) {
    it(`is ${disk} for a user volume that selects ${diskMatch}`, () => {
      const node = { vm: { disks: [{}, {}] }, settings: { userVolumes: [{ name: "data", diskMatch }] } } as never;
      assert.equal(diskOf({ path: "/var/mnt/data/pvc-1" }, node), disk);
    });
  }

  it("is that of the innermost mount", () => {
    const mounts = { "/var/mnt/data/cache": "system", "/var/mnt/data": "data" };
    assert.equal(diskOf({ path: "/var/mnt/data/cache/pvc-1" }, { settings: {}, mounts }), "system");
  });

  it("is the system disk on a machine without user volumes", () => {
    assert.equal(diskOf({ path: "/var/openebs/local/pvc-1" }, { settings: {} }), "system");
  });
});

describe("the loss of volumes with a node", () => {
  type Objects = Record<string, object[] | Error>;
  const names = ["a", "b", "c", "d"];
  const namespace = "storage";
  const ready = (is = true) => ({ conditions: [{ type: "Ready", status: is ? "True" : "False" }] });
  const nodes = (down = "") =>
    names.map((name) => ({
      metadata: { name, labels: { "kubernetes.io/hostname": `host-${name}` } },
      status: ready(name !== down),
    }));
  const volume = (spec: object): Objects => ({
    persistentvolumes: [{ metadata: { name: "pv" }, spec }],
    persistentvolumeclaims: [{ metadata: { name: "db", namespace: "shop" }, spec: { volumeName: "pv" } }],
  });
  const pinned = (key: string, value: string) => ({
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: "In", values: [value] }] }] },
    },
  });
  const userVolumes = [{ name: "data", diskMatch: "!system_disk" }];
  const replaced = { keepsDataDisks: { vm: { disks: [{}, {}] }, settings: { userVolumes } } as never };
  const onlyCopy = /has the only copy of the volumes of shop\/db: (keep the node|move the replicas)/;
  const doubt = /^Orrery cannot tell whether .* shop\/db: check where the driver/;

  function check(
    title: string,
    objects: Objects,
    expected?: RegExp,
    erasure: Partial<Erasure> & { offline?: string[] } = {},
  ): void {
    it(`is ${expected ? "refused" : "no concern"} for ${title}`, async () => {
      const kubectl = async (_: string, type = "") => {
        const items = objects[type] ?? (type === "nodes" ? nodes() : []);
        if (items instanceof Error) throw items;
        return JSON.stringify({ items });
      };
      const loss = volumeLoss(await observe(() => readVolumeCopies(kubectl, erasure.offline)), {
        node: "a",
        ...erasure,
      });
      if (expected) assert.match(loss ?? "", expected);
      else assert.equal(loss, undefined);
    });
  }

  const local = { local: { path: "/var/a" }, ...pinned("kubernetes.io/hostname", "host-a") };
  const released = (persistentVolumeReclaimPolicy: string): Objects => ({
    persistentvolumes: [
      { metadata: { name: "pv" }, spec: { ...local, persistentVolumeReclaimPolicy }, status: { phase: "Released" } },
    ],
  });
  const csi = { driver: "csi.example.net" };
  const trusted = { trustedVolumeDrivers: [csi.driver] };
  const lvm = volume({ csi, ...pinned("openebs.io/nodename", "a") });
  const unreadable = { "replicas.longhorn.io": new Error("timeout") };
  it("is explained once for each driver", () => {
    const unlocated = [
      ["b", "one"],
      ["c", "two"],
      ["a", "one"],
    ].map(([label, driver]) => ({ label, driver }));
    const loss = volumeLoss({ isKnown: true, value: { holdings: [], unlocated } }, { node: "a" });
    assert.match(loss, /volumes of a, b: check where the driver one .*volumes of c: check where the driver two/);
  });
  check("a local volume, by the label of its node", volume(local), onlyCopy);
  check("a local volume of another node", volume(local), undefined, { node: "b" });
  check("a retained volume", released("Retain"), /pv \(no claim; delete this PersistentVolume/);
  check("a volume that is being deleted", released("Delete"));
  const retained = (name: string, phase: string): Objects => ({
    persistentvolumes: [
      { metadata: { name }, spec: { ...local, persistentVolumeReclaimPolicy: "Retain" }, status: { phase } },
    ],
    persistentvolumeclaims: [{ metadata: { name: "db", deletionTimestamp: "1" }, spec: { volumeName: "pv" } }],
  });
  check("a retained volume whose claim is being deleted", retained("pv", "Bound"), /pv \(no claim/);
  check("a retained volume that waits for another claim", retained("pvc-1", "Available"), /pvc-1 \(no claim/);
  check("a disk that waits for its first claim", retained("disk", "Available"));
  const labeled = [{ metadata: { name: "a", labels: { shelf: "1" } } }];
  check("a local volume, by any label", { ...volume({ ...local, ...pinned("shelf", "1") }), nodes: labeled }, onlyCopy);
  check("a user volume that only the stack file has", volume({ ...local, local: { path: "/var/mnt/data/a" } }), doubt, {
    keepsDataDisks: { settings: { userVolumes }, mounts: {} } as never,
  });
  check("a disk of Proxmox VE", volume({ csi: { driver: "csi.proxmox.sinextra.dev" } }));
  check("a folder on any node", volume({ hostPath: { path: "/var/a" } }), doubt);
  check("an unknown driver", volume({ csi }), /shop\/db: check where the driver csi.example.net keeps/);
  check("a trusted driver", volume({ csi }), undefined, trusted);
  check("a trusted driver's volume on the node", lvm, onlyCopy, trusted);
  check("an unknown disk of a replaced node", lvm, doubt, replaced);
  check("a trusted driver on a replaced node", lvm, undefined, { ...replaced, ...trusted });
  check("a failed request", unreadable, /^its volumes are unknown \(timeout\)/, trusted);
  check("a failed request if all drivers are trusted", unreadable, undefined, { trustedVolumeDrivers: ["*"] });

  const served = (volumeAttributes: object, driver = "org.democratic-csi.nfs", spec = {}): Objects => ({
    ...volume({ csi: { driver, volumeAttributes }, ...spec }),
    nodes: [
      {
        metadata: { name: "a" },
        spec: { podCIDRs: ["10.244.0.0/24"] },
        status: { addresses: ["a", "10.0.0.21", "fd00::21"].map((address) => ({ address })) },
      },
    ],
    services: [
      { metadata: { name: "files", namespace }, spec: { clusterIP: "None" } },
      {
        metadata: { name: "target", namespace },
        spec: { clusterIPs: ["10.96.0.7"] },
        status: { loadBalancer: { ingress: [{ ip: "10.0.0.200" }] } },
      },
    ],
  });
  const share = (server: string, volumes: object[], source: object = { nfs: { server } }, app = "nfs"): Objects => ({
    ...volume(source),
    services: [{ metadata: { name: "files", namespace }, spec: { clusterIP: "10.96.0.7", selector: { app: "nfs" } } }],
    pods: [
      { metadata: { name: "server", namespace, labels: { app } }, spec: { nodeName: "a", volumes } },
      { metadata: { name: "other", namespace: "shop", labels: { app: "nfs" } }, spec: { nodeName: "b" } },
    ],
  });
  const onNode = [{ hostPath: { path: "/var/exports" } }];
  for (const server of ["10.96.0.7", "files.storage", "files.storage.svc.cluster.local"]) {
    const ofDriver = { csi: { driver: "nfs.csi.k8s.io", volumeAttributes: { server } } };
    check(`an NFS server at ${server} that exports a folder of the node`, share(server, onNode), onlyCopy);
    check(`the CSI driver with that server at ${server}`, share(server, onNode, ofDriver), onlyCopy);
  }
  check("an NFS server on another node", share("10.96.0.7", onNode), undefined, { node: "b" });
  check("an NFS server with a PVC", share("10.96.0.7", [...onNode, { persistentVolumeClaim: { claimName: "x" } }]));
  check("an NFS server in the cluster without a pod", share("10.96.0.7", onNode, undefined, "web"), doubt);
  check("an NFS server outside the cluster", { ...share("192.0.2.5", onNode), pods: new Error("not needed") });
  const nas = { server: "192.0.2.5" };
  for (const attributes of [
    ...["192.0.2.5", "10.0.0.5", "fd00::5", "nas", "files.example.net"].map((server) => ({ server })),
    { portal: "[fd00::5]:3260", portals: "" },
    { targetPortal: "nas:3260", portals: "[]" },
    { portals: '["nas:3260", "192.0.2.5:3260"]' },
    { transport: "tcp://nas:4420" },
    { source: "//nas/films" },
  ]) {
    check(`a NAS with ${JSON.stringify(attributes)}`, served(attributes));
  }
  for (const attributes of [
    ...["10.0.0.21", "fd00:0::21", "10.244.0.9", "10.96.0.7", "10.0.0.200", "127.0.0.1"].map((server) => ({ server })),
    ...["A.lan", "files.storage", "x.y.svc.cluster.local", "localhost", "/run/x", ""].map((server) => ({ server })),
    { portal: "nas:3260", portals: "192.0.2.5:3260,10.0.0.21:3260" },
    { transport: "tcp", source: "sdb" },
  ]) {
    check(`a possible server in the cluster with ${JSON.stringify(attributes)}`, served(attributes), doubt);
  }
  check("a NAS and a replaced node", served(nas), undefined, replaced);
  check("the driver of an appliance", served({}, "csi.san.synology.com"));
  check("a node's volume that names a server", served(nas, csi.driver, pinned("example.net/node", "a")), onlyCopy);
  check("a server while Services are unknown", { ...served(nas), services: new Error("timeout") }, /are unknown/);
  const monitored = (clusterID: string, monitor: string): Objects => ({
    ...served({ clusterID: "pve" }, "rbd.csi.ceph.com"),
    configmaps: [{ data: { "config.json": JSON.stringify([{ clusterID, monitors: [monitor] }]) } }],
  });
  check("the Ceph of the hosts", monitored("pve", "192.0.2.5:6789"));
  check("a Ceph with a monitor on a node", monitored("pve", "10.0.0.21:6789"), doubt);
  check("a Ceph with unknown monitors", monitored("other", "192.0.2.5:6789"), doubt);

  const longhorn = (replicas: Record<string, object>, rejected = ""): Objects => ({
    ...volume({ csi: { driver: "driver.longhorn.io", volumeHandle: "v" } }),
    "nodes.longhorn.io": names.map((name) => ({
      metadata: { name, namespace },
      status: { diskStatus: { disk: { diskUUID: name, ...ready(name !== rejected) } } },
    })),
    "replicas.longhorn.io": Object.entries(replicas).map(([node, spec]) => ({
      metadata: { namespace },
      spec: {
        volumeName: "v",
        nodeID: node,
        diskID: node,
        diskPath: "/var/lib/longhorn/",
        active: true,
        healthyAt: "1",
        ...spec,
      },
    })),
  });
  check("a second replica on an offline node that is ready", longhorn({ a: {}, b: {} }), onlyCopy, { offline: ["b"] });
  const two = longhorn({ a: {}, b: {} });
  check("one of two replicas", two);
  check("both replicas in one run", two, /^without b, it has .*io a --namespace storage .*io b /, {
    leaving: ["a", "b"],
  });
  check("a second replica on a node that is down", { ...two, nodes: nodes("b") }, onlyCopy);
  check("a second replica on a rejected disk", longhorn({ a: {}, b: {} }, "b"), onlyCopy);
  for (const b of [
    { failedAt: "2" },
    { healthyAt: "" },
    { diskID: "emptied" },
    { active: false },
    { lastHealthyAt: "1", lastFailedAt: "2" },
  ]) {
    check(`a second replica with ${JSON.stringify(b)}`, longhorn({ a: {}, b }), onlyCopy);
  }
  check("a volume that was never attached", longhorn({ a: { healthyAt: "" }, b: { healthyAt: "" } }));
  check("a faulted volume", longhorn({ a: { failedAt: "3" }, b: { failedAt: "2" } }), /no healthy replica/);
  check("a replica on a data disk that stays", longhorn({ a: { diskPath: "/var/mnt/data" } }), undefined, replaced);
  check("a volume without replicas", longhorn({}), doubt);
  check(
    "a volume that only Longhorn has",
    { ...longhorn({ a: {} }), persistentvolumes: [] },
    /v \(no claim; delete it in Longhorn/,
  );

  const ceph = ({ mons = "bcd", size = 3, details = {}, spec = {}, pool = "block", ageMinutes = 1 } = {}): Objects => {
    const report = {
      health: "HEALTH_WARN",
      details,
      // A test can run many minutes after its file was loaded.
      get lastChecked() {
        return new Date(Date.now() - ageMinutes * 60_000).toISOString();
      },
    };
    const daemon = (app: string) => (node: string) => ({
      metadata: { labels: { app } },
      spec: { template: { spec: { nodeSelector: { "kubernetes.io/hostname": `host-${node}` } } } },
      status: { readyReplicas: 1 },
    });
    return {
      ...volume({ csi: { driver: "storage.rbd.csi.ceph.com", volumeAttributes: { clusterID: namespace, pool } } }),
      "cephclusters.ceph.rook.io": [{ metadata: { name: "c", namespace }, spec, status: { ceph: report } }],
      "cephblockpools.ceph.rook.io": [{ metadata: { name: "block", namespace }, spec: { replicated: { size } } }],
      deployments: [...[...mons].map(daemon("rook-ceph-mon")), ...names.map(daemon("rook-ceph-osd"))],
    };
  };
  const degraded = ceph({ details: { PG_DEGRADED: {} } });
  check("one node of a healthy Ceph", ceph({ mons: "abc" }));
  check("the only monitor", ceph({ mons: "a" }), /^its system disk has a monitor .*\(0 of 1 .* shop\/db/, replaced);
  check("a monitor while another is down", { ...ceph({ mons: "abc" }), nodes: nodes("b") }, /1 of 3/, replaced);
  check("the only monitor while it is down", { ...ceph({ mons: "a" }), nodes: nodes("a") }, /no quorum now/, replaced);
  check("a pool with one copy", ceph({ size: 1 }), /shop\/db: move the data off the OSDs of a,/);
  check("OSDs on data disks that stay", ceph({ size: 1 }), undefined, replaced);
  check("the OSDs of two nodes in one run", ceph(), /OSDs of a, b,/, { leaving: ["b"] });
  check("OSDs while others are down", { ...ceph(), nodes: nodes("d") }, /OSDs of a, d,/);
  check("degraded data", degraded, /Ceph has PG_DEGRADED/);
  const down = ceph({ details: { PG_DEGRADED: {}, OSD_DOWN: {} } });
  check("the lost node that has degraded the data", { ...down, nodes: nodes("a") });
  check("running OSDs on a node that is not ready", { ...degraded, nodes: nodes("a") }, /Ceph has PG_DEGRADED/);
  const old = ceph({ ageMinutes: 30 });
  const checks = (status: object) => ({ healthCheck: { daemonHealth: { status } } });
  check("an old report", old, /shop\/db: Rook has not checked .* since .*rook-ceph-operator --namespace storage/);
  check("an old report and a node without OSDs", old, undefined, { node: "e" });
  check("an old report and OSDs that stay", old, undefined, replaced);
  check("a report within a long interval", ceph({ ageMinutes: 30, spec: checks({ interval: "1h0m0s" }) }));
  check("disabled reports", ceph({ spec: checks({ disabled: true }) }), /status.disabled` of the CephCluster to false/);
  const conditions = [{ type: "Ready", status: "True", lastHeartbeatTime: new Date(Date.now() - 1_800_000) }];
  check("a computer whose clock is ahead", {
    ...old,
    nodes: nodes().map((each) => ({ ...each, status: { conditions } })),
  });
  check("a pool that Rook does not manage", ceph({ pool: "manual" }), /shop\/db: move the data/);
  check("an external Ceph", ceph({ size: 1, spec: { external: { enable: true } } }));
  check("a Ceph without Rook", volume({ csi: { driver: "rbd.csi.ceph.com" } }), doubt);
});
