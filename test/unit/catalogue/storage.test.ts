import assert from "node:assert/strict";
import type { Values } from "../../../src/addons/addon.ts";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import rookCephCluster from "../../../src/catalogue/rook-ceph-cluster.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { at, type Cluster, planned, refused, storage } from "./planned.ts";

describe("catalogue: cloudnative-pg", () => {
  it("is installed after the storage for databases", () => {
    const proxmox = {
      settings: {
        url: "https://pve01.example.net:8006/api2/json",
        storageClasses: [{ name: "fast", storage: "rbd-vm" }],
      },
    };
    const addon = planned("sol", "cloudnative-pg", true, { "proxmox-csi": proxmox });
    assert.deepEqual(addon.after, ["proxmox-csi"]);
    assert.equal(at(addon.values, "crds", "create"), true);
  });
});

describe("the add-on proxmox-csi", () => {
  it("adds the path of the API to a URL without a path", () => {
    const urlOf = (url: string) => {
      const settings = { url, storageClasses: [{ name: "fast", storage: "rbd-vm" }] };
      const { addons } = planAddons(configOf({ addons: { "proxmox-csi": { settings } } }), factsOf("sol"));
      const { secrets } = addons.find(({ name }) => name === "proxmox-csi") ?? assert.fail();
      return JSON.parse(secrets[0].keys["config.yaml"]).clusters[0].url;
    };
    assert.equal(urlOf("https://pve01:8006"), "https://pve01:8006/api2/json");
    assert.equal(urlOf("https://proxy/pve/api2/json"), "https://proxy/pve/api2/json");
  });

  it("suggests the URL of the API in place of another path", () => {
    const settings = { url: "https://pve01:8006/api2", storageClasses: [{ name: "fast", storage: "rbd-vm" }] };
    assert.deepEqual(planned("sol", "proxmox-csi", { settings }).warnings, [
      "settings.url: does not end with /api2/json, the path of the API; write https://pve01:8006/api2/json",
    ]);
  });
});

const toleration = { key: "dedicated", operator: "Exists", effect: "NoSchedule" };

/** Returns the chart values of an add-on in a cluster whose named nodes have a taint. */
function valuesWithTaints(addon: string, tainted: string[], configured: unknown = true): Values {
  const facts = factsOf("sol");
  const settings = { taints: [{ key: "dedicated", effect: "NoSchedule" as const }] };
  const nodes = facts.nodes.map((node) => (tainted.includes(node.name) ? { ...node, settings } : node));
  const { addons } = planAddons(configOf({ addons: { [addon]: configured } }), { ...facts, nodes });
  return addons.find(({ name }) => name === addon)?.values ?? {};
}

describe("catalogue: volumes on nodes with taints", () => {
  const onControlPlanes = { ...toleration, key: "node-role.kubernetes.io/control-plane" };
  const table: [string, string[], unknown][] = [
    ["rook-ceph", ["csi", "pluginTolerations"], [toleration]],
    ["longhorn", ["global", "tolerations"], [toleration]],
    ["longhorn", ["defaultSettings", "taintToleration"], "dedicated:NoSchedule"],
    ["harvester-csi", ["tolerations"], [onControlPlanes, toleration]],
  ];
  for (const [addon, path, expected] of table) {
    it(`are mounted by ${addon} because of ${path.join(".")}`, () => {
      assert.deepEqual(at(valuesWithTaints(addon, ["solwk03"]), ...path), expected);
      assert.equal(at(valuesWithTaints(addon, []), ...path), typeof expected === "string" ? "" : undefined);
    });
  }
});

describe("catalogue: rook-ceph and its cluster", () => {
  const filter = at(rookCephCluster.example, "disks", "filter") as string;
  const operator = { "rook-ceph": true };
  const byPath = { settings: { disks: { by: "path", filter } } };

  it("has an example that selects the second disk of a VM on Proxmox", () => {
    const [system, data] = [0, 1].map((lun) => `/dev/disk/by-path/pci-0000:00:05.0-scsi-0:0:0:${lun}`);
    assert.match(String(data), new RegExp(filter));
    assert.doesNotMatch(String(system), new RegExp(filter));
  });

  it("runs its daemons on nodes with disks, even if they have taints", () => {
    const devices = Object.fromEntries(["solwk01", "solwk02", "solwk03"].map((name) => [name, ["/dev/sdb"]]));
    const spec = (tainted: string[]) =>
      valuesWithTaints("rook-ceph-cluster", tainted, { settings: { disks: { by: "node", devices } } }).cephClusterSpec;
    assert.equal(at(spec([]), "placement"), undefined);
    assert.deepEqual(at(spec(["solwk02", "solwk03"]), "placement"), { all: { tolerations: [toleration] } });
    assert.equal(at(spec(["solwk02", "solwk03"]), "mon", "count"), 3);
  });

  it("asks for one monitor if two nodes remain", () => {
    const devices = { solwk01: ["/dev/sdb"], solwk02: ["/dev/sdb"] };
    const settings = { disks: { by: "node", devices }, blockPools: [{ name: "double", copies: 2 }] };
    const values = valuesWithTaints("rook-ceph-cluster", ["solwk03"], { settings });
    assert.equal(at(values, "cephClusterSpec", "mon", "count"), 1);
  });

  it("only starts on reserved control planes if the stack file allows it", () => {
    const devices = Object.fromEntries(["solcp01", "solwk01", "solwk02"].map((name) => [name, ["/dev/sdb"]]));
    const plan = (more: object) =>
      planned("sol", "rook-ceph-cluster", { settings: { disks: { by: "node", devices }, ...more } }, operator);
    const [usual, allowed] = [plan({}), plan({ onControlPlanes: true })];
    assert.equal(at(usual.values, "cephClusterSpec", "placement"), undefined);
    assert.match(String(usual.warnings), /does not start on solcp01, .*onControlPlanes: true/);
    const [tolerated] = at(allowed.values, "cephClusterSpec", "placement", "all", "tolerations") as Values[];
    assert.deepEqual([tolerated?.key, allowed.warnings], ["node-role.kubernetes.io/control-plane", undefined]);
  });

  const families: [Cluster, string][] = [
    ["sol", "IPv6"],
    ["terra", "IPv4"],
  ];
  for (const [cluster, ipFamily] of families) {
    it(`has a quorum and listens on the first address family of ${cluster}`, () => {
      const { values, after } = planned(cluster, "rook-ceph-cluster", byPath, operator);
      const { healthCheck: _, cephConfig, ...spec } = Object(values.cephClusterSpec);
      assert.deepEqual(spec, {
        mon: { count: 3, allowMultiplePerNode: false },
        mgr: { count: 2, allowMultiplePerNode: false },
        network: { ipFamily },
        storage: { useAllNodes: true, useAllDevices: false, devicePathFilter: filter },
      });
      assert.deepEqual(cephConfig.global, { osd_pool_default_size: "3", mon_warn_on_pool_no_redundancy: "true" });
      assert.deepEqual(after, ["rook-ceph"]);
    });
  }

  it("only mutes warnings with a chart that has this field", () => {
    const mutes = (version: string) => {
      const { values } = planned("sol", "rook-ceph-cluster", { ...byPath, chart: { version } }, operator);
      return at(values, "cephClusterSpec", "healthCheck") !== undefined;
    };
    assert.deepEqual(["v1.19.9", "v1.19.10"].map(mutes), [false, true]);
  });

  it("has no lasting warning about its size on fewer than three nodes", () => {
    const configOf = (copies: number, ...nodes: string[]) => {
      const devices = Object.fromEntries(nodes.map((name) => [name, ["/dev/sdb"]]));
      const settings = { disks: { by: "node", devices }, blockPools: [{ name: "small", copies }] };
      return at(planned("sol", "rook-ceph-cluster", { settings }, operator).values, "cephClusterSpec", "cephConfig");
    };
    assert.deepEqual(configOf(2, "solwk01", "solwk02"), {
      global: { osd_pool_default_size: "2", mon_warn_on_pool_no_redundancy: "true" },
    });
    assert.deepEqual(configOf(1, "solwk01"), {
      global: { osd_pool_default_size: "1", mon_warn_on_pool_no_redundancy: "false" },
    });
  });

  it("only uses the configured disks", () => {
    const devices = { solwk02: ["/dev/disk/by-id/b"], solwk01: ["/dev/disk/by-id/a", "/dev/disk/by-id/c"] };
    const blockPools = [{ name: "pairs", copies: 2 }];
    const configured = { settings: { disks: { by: "node", devices }, blockPools, encrypted: true } };
    const { values } = planned("sol", "rook-ceph-cluster", configured, operator);
    assert.deepEqual(at(values, "cephClusterSpec", "storage"), {
      useAllNodes: false,
      useAllDevices: false,
      nodes: [
        { name: "solwk01", devices: [{ name: "/dev/disk/by-id/a" }, { name: "/dev/disk/by-id/c" }] },
        { name: "solwk02", devices: [{ name: "/dev/disk/by-id/b" }] },
      ],
      config: { encryptedDevice: "true" },
    });
  });

  it("rejects unknown nodes, and more replicas than nodes with disks", () => {
    const devices = { solwk01: ["/dev/sdb"], solwk9: ["/dev/sdb"] };
    const settings = { disks: { by: "node", devices }, fileSystem: true };
    assert.deepEqual(refused("sol", { ...operator, "rook-ceph-cluster": { settings } }), [
      'addons.rook-ceph-cluster.settings.disks.devices.solwk9: node does not exist; solcp01, solcp02, solcp03, solwk01, solwk02 or solwk03; did you mean "solwk01"?',
      "addons.rook-ceph-cluster.settings.blockPools[0].copies: exceeds the number of nodes with disks; 1 to 2",
      "addons.rook-ceph-cluster.settings.fileSystem: stores three replicas, each on a different node; false",
    ]);
  });

  it("has one class per pool, one of them the default, and no object stores", () => {
    const { values } = planned("sol", "rook-ceph-cluster", byPath, operator);
    const [pool] = values.cephBlockPools as unknown[];
    assert.deepEqual(at(pool, "spec"), {
      failureDomain: "host",
      replicated: { size: 3, requireSafeReplicaSize: true },
    });
    assert.equal(at(pool, "storageClass", "isDefault"), true);
    assert.equal(
      at(pool, "storageClass", "parameters", "csi.storage.k8s.io/node-stage-secret-name"),
      "rook-csi-rbd-node",
    );
    assert.deepEqual(values.cephFileSystems, []);
    assert.deepEqual(values.cephObjectStores, []);
  });

  it("creates snapshot classes if a snapshot controller is installed", () => {
    const configured = { settings: { ...byPath.settings, snapshots: true } };
    assert.deepEqual(refused("sol", { ...operator, "rook-ceph-cluster": configured }), [
      "addons.rook-ceph-cluster: needs crd:snapshot.storage.k8s.io, which no enabled add-on provides; enable snapshot-controller, or set addons.rook-ceph-cluster.settings.snapshots to false",
    ]);
    const { values } = planned("sol", "rook-ceph-cluster", configured, { ...operator, "snapshot-controller": true });
    assert.deepEqual(values.cephBlockPoolsVolumeSnapshotClass, { enabled: true, isDefault: true });
    assert.deepEqual(values.cephFileSystemVolumeSnapshotClass, { enabled: false, isDefault: false });
  });

  it("rejects pools with the names of the file system's class and pools", () => {
    const pools = ["ceph-filesystem", "ceph-filesystem-data0", "fast"].map((name) => ({ name }));
    const settings = (fileSystem: boolean) => ({ ...byPath.settings, blockPools: pools, fileSystem });
    const path = "addons.rook-ceph-cluster.settings.blockPools";
    assert.deepEqual(refused("sol", { ...operator, "rook-ceph-cluster": { settings: settings(true) } }), [
      `${path}[0].name: is a name that the file system uses; another name`,
      `${path}[1].name: is a name that the file system uses; another name`,
    ]);
    assert.deepEqual(refused("sol", { ...operator, "rook-ceph-cluster": { settings: settings(false) } }), []);
  });

  it("requires a selection of disks", () => {
    const [problem] = refused("sol", { ...operator, "rook-ceph-cluster": true });
    assert.match(problem ?? "", /^addons\.rook-ceph-cluster\.settings\.disks/);
  });
});

describe("catalogue: openebs", () => {
  it("creates volumes in a folder that the kubelet mounts", () => {
    const { values, machine, namespace } = planned("terra", "openebs", {
      settings: { path: "/var/mnt/local", defaultClass: true },
    });
    assert.equal(at(values, "localpv", "basePath"), "/var/mnt/local");
    assert.deepEqual(values.hostpathClass, {
      name: "openebs-hostpath",
      isDefaultClass: true,
      reclaimPolicy: "Delete",
    });
    assert.deepEqual(at(machine[0]?.patch, "machine", "kubelet", "extraMounts", 0), {
      destination: "/var/mnt/local",
      type: "bind",
      source: "/var/mnt/local",
      options: ["bind", "rshared", "rw"],
    });
    assert.equal(namespace.podSecurity, "privileged");
  });

  it("rejects folders that are read-only in Talos", () => {
    const [problem] = refused("sol", { openebs: { settings: { path: "/opt/local" } } });
    assert.match(problem ?? "", /^addons\.openebs\.settings\.path: .*a folder below \/var/);
  });
});

describe("catalogue: longhorn", () => {
  const names = ["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"];
  const extensions = names.map((name) => ({ name, image: `ghcr.io/${name}:v1` }));

  it("requires missing system extensions", () => {
    const remedy = "add it to `extensions` of the pools or nodes that need it, or of the release (orrery:shared)";
    assert.deepEqual(
      refused("sol", { longhorn: true }),
      names.map(
        (name) => `addons.longhorn: needs extension:${name}, which is missing on solwk01, solwk02, solwk03; ${remedy}`,
      ),
    );
  });

  it("only requires them on the nodes that run its manager", () => {
    const sol = factsOf("sol");
    const nodes = sol.nodes.map((node) =>
      node.name === "solwk01" ? { ...node, settings: { extensions: names, labels: { storage: "yes" } } } : node,
    );
    const lacking = (values: Values, podsOnControlPlanes?: boolean) =>
      planAddons(configOf({ addons: { longhorn: { values } } }), {
        ...sol,
        nodes,
        podsOnControlPlanes,
      }).problems[0]?.message.replace(/.* missing on /, "");
    const all = "solcp01, solcp02, solcp03, solwk02, solwk03";
    assert.equal(lacking({}), "solwk02, solwk03");
    assert.equal(lacking({}, true), all);
    assert.equal(lacking({ longhornManager: { tolerations: [{ operator: "Exists" }] } }), all);
    assert.equal(lacking({ global: { nodeSelector: { storage: "yes" } } }), undefined);
    assert.equal(lacking({ global: { nodeSelector: { "set-by-hand": "yes" } } }), "solwk02, solwk03");
  });

  const table: [number, number][] = [
    [6, 3],
    [5, 2],
    [4, 1],
    [3, 3],
  ];
  for (const [nodes, copies] of table) {
    it(`stores ${copies} replicas on ${nodes} nodes, three of them control planes`, () => {
      const facts = factsOf("sol");
      const { addons, problems } = planAddons(configOf({ addons: { longhorn: true } }), {
        ...facts,
        release: { ...facts.release, extensions },
        nodes: facts.nodes.slice(0, nodes),
      });
      assert.deepEqual(problems, []);
      const longhorn = addons.find(({ name }) => name === "longhorn");
      assert.equal(at(longhorn?.values, "persistence", "defaultClassReplicaCount"), copies);
      assert.equal(at(longhorn?.values, "defaultSettings", "defaultDataPath"), "/var/lib/longhorn");
      const policy = copies === 1 ? "allow-if-replica-is-stopped" : "block-if-contains-last-replica";
      assert.equal(at(longhorn?.values, "defaultSettings", "nodeDrainPolicy"), policy);
      assert.equal(
        at(longhorn?.machine[0]?.patch, "machine", "kubelet", "extraMounts", 0, "destination"),
        "/var/lib/longhorn",
      );
    });
  }

  it("allows nodes to be drained with volumes of one copy", () => {
    const facts = factsOf("sol");
    const { addons } = planAddons(configOf({ addons: { longhorn: { settings: { copies: 1 } } } }), {
      ...facts,
      release: { ...facts.release, extensions },
    });
    const longhorn = addons.find(({ name }) => name === "longhorn");
    assert.equal(at(longhorn?.values, "defaultSettings", "nodeDrainPolicy"), "allow-if-replica-is-stopped");
  });

  it("is a version that supports dual-stack clusters and Kubernetes before 1.34", () => {
    const facts = factsOf("sol");
    const { addons } = planAddons(configOf({ addons: { longhorn: true } }), facts);
    assert.match(addons.find(({ name }) => name === "longhorn")?.version ?? "", /^1\.12\./);
  });
});

describe("catalogue: volsync", () => {
  it("is installed after the definitions of snapshots", () => {
    const { values, after, namespace } = planned("luna", "volsync", true, { "snapshot-controller": true });
    assert.deepEqual(after, ["snapshot-controller"]);
    assert.equal(values.manageCRDs, true);
    assert.deepEqual(namespace, { name: "volsync-system", podSecurity: "restricted" });
    assert.deepEqual(refused("luna", { volsync: true }), [
      "addons.volsync: needs crd:snapshot.storage.k8s.io, which no enabled add-on provides; enable snapshot-controller",
    ]);
  });

  it("can only be enabled once: the project's own version, or the fork with Kopia", () => {
    const both = { volsync: true, "volsync-kopia": true, "snapshot-controller": true };
    assert.deepEqual(refused("luna", both), [
      "addons: volsync and volsync-kopia both provide crd:volsync.backube, but a cluster can only have one; disable one of them: set `volsync-kopia: false` under `addons`",
    ]);
  });

  it("configures maintenance of Kopia's repositories, in pods that the namespace allows", () => {
    const configured = { settings: { maintenance: [{ repository: "kopia-repository" }] } };
    const { chart, objects } = planned("luna", "volsync-kopia", configured, { "snapshot-controller": true });
    assert.deepEqual(chart, {
      repository: "https://perfectra1n.github.io/volsync/charts",
      name: "volsync",
      version: "0.18.5",
    });
    assert.deepEqual(
      objects.map(({ kind, metadata }) => [kind, metadata.namespace, metadata.name]),
      [["KopiaMaintenance", "volsync-system", "kopia-repository"]],
    );
    assert.deepEqual(at(objects[0], "spec", "trigger"), { schedule: "0 2 * * *" });
    assert.equal(at(objects[0], "spec", "podSecurityContext", "seccompProfile", "type"), "RuntimeDefault");
  });
});

describe("catalogue: minio", () => {
  it("has only the root user, with a password from a Secret", () => {
    const { values, secrets, workloads } = planned("sol", "minio", true, storage);
    assert.deepEqual([at(values, "users"), at(values, "existingSecret")], [[], "minio-root"]);
    assert.deepEqual(
      secrets.map(({ configKey }) => configKey),
      ["minioRootPassword"],
    );
    assert.deepEqual(workloads, [{ kind: "StatefulSet", name: "minio" }]);
  });

  it("creates buckets, and never deletes them", () => {
    const configured = { settings: { servers: 1, buckets: [{ name: "backups", versioning: true }] } };
    const { values, workloads } = planned("sol", "minio", configured, storage);
    assert.deepEqual(at(values, "buckets"), [{ name: "backups", versioning: true, policy: "none", purge: false }]);
    assert.deepEqual(workloads, [{ kind: "Deployment", name: "minio" }]);
  });

  it("has routes for its API and its console, with names that the certificate of one wildcard contains", () => {
    const gateway = { name: "public", namespace: "gateways" };
    const { objects } = planned("luna", "minio", { settings: { gateway } }, storage, ["gateway:gateways/public"]);
    assert.deepEqual(
      objects.map(({ metadata, spec }) => [metadata.name, at(spec, "hostnames"), at(spec, "rules", 0, "backendRefs")]),
      [
        ["minio", ["s3.luna.example.net"], [{ name: "minio", port: 9000 }]],
        ["minio-console", ["console-s3.luna.example.net"], [{ name: "minio-console", port: 9001 }]],
      ],
    );
    const timeouts = objects.map(({ spec }) => at(spec, "rules", 0, "timeouts"));
    assert.deepEqual(timeouts, [{ request: "0s" }, { request: "0s" }], "downloads can take longer than 15 seconds");
  });

  it("stops a single server before the next one starts, because only one can use the volume", () => {
    const { values } = planned("sol", "minio", { settings: { servers: 1 } }, storage);
    assert.deepEqual(at(values, "deploymentUpdate"), { type: "Recreate" });
  });

  it("rejects several volumes for a single server, which the chart ignores", () => {
    assert.deepEqual(refused("sol", { ...storage, minio: { settings: { servers: 1, drivesPerServer: 4 } } }), [
      "addons.minio.settings.drivesPerServer: has no effect with one server, which has a single volume; 1; for more space, set driveGiB",
    ]);
  });

  it("rejects a number of servers without redundancy", () => {
    assert.deepEqual(refused("sol", { ...storage, minio: { settings: { servers: 2 } } }), [
      "addons.minio.settings.servers: cannot store data redundantly; 1, or 4 to 16",
    ]);
  });
});
