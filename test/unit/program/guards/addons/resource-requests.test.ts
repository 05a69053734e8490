import assert from "node:assert/strict";
import { resolve } from "node:path";
import { planAddons } from "../../../../../src/addons/plan/addon-plan.ts";
import { withCephSizes } from "../../../../../src/addons/plan/ceph-sizes.ts";
import { quantityOf } from "../../../../../src/addons/requests.ts";
import { clusterSize } from "../../../../../src/cli/init/cluster-size.ts";
import { readStackFiles } from "../../../../../src/config/index.ts";
import { fitWarnings } from "../../../../../src/program/guards/addons/resource-requests.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";

const root = resolve(import.meta.dirname, "../../../../..");

function planned(edit = (_) => {}) {
  const files = structuredClone(readStackFiles(resolve(root, "test/lab/cases/ceph-on-default-workers")));
  edit(files.clusters.x);
  return planCluster("x", files);
}
const warningsOf = ({ addons, facts }) => fitWarnings(addons, facts).join("\n");
const valuesOf = ({ addons }, name) => addons.find((addon) => addon.name === name).values;

describe("the requests of add-ons", () => {
  it("fit for a new Rook on the default workers, which gets no CephFS driver without a file system", () => {
    const plan = planned();
    assert.equal(warningsOf(plan), "");
    assert.equal(valuesOf(plan, "rook-ceph").csi.enableCephfsDriver, false);
  });

  const driverOf = ({ addons }) => {
    const { values, warnings = [] } = addons.find(({ name }) => name === "rook-ceph");
    return [values.csi.enableCephfsDriver, warnings.some((text) => text.includes("csi.enableCephfsDriver to true"))];
  };

  it("only omit the CephFS driver on small workers, with one warning, and keep that afterwards", () => {
    const small = planned();
    const large = planned(({ workers }) => Object.assign(workers.wk, { memoryMiB: 16_384 }));
    assert.deepEqual(driverOf(small), [false, true]);
    assert.deepEqual(driverOf(large), [undefined, false]);
    const deployed = { chartOf: (name) => ({ values: valuesOf(small, name) }) };
    const addons = withCephSizes(large.addons, large.config, large.facts, deployed);
    assert.deepEqual(driverOf({ addons }), [false, false]);
  });

  const metadata = { name: "shares" };
  const fileSystem = { apiVersion: "ceph.rook.io/v1", kind: "CephFilesystem", metadata };
  const provisioner = "rook-ceph.cephfs.csi.ceph.com";
  const chart = { repository: "https://charts.example.net", name: "raw", version: "1.0.0" };
  for (const [title, shares] of Object.entries({
    "file system": { manifests: [fileSystem] },
    class: { manifests: [{ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata, provisioner }] },
    "file system in chart values": { chart, values: { resources: [fileSystem] } },
  })) {
    it(`include the CephFS driver for the user's own ${title}, also if Rook runs without it`, () => {
      const plan = planned(({ addons }) => Object.assign(addons, { shares: { namespace: "rook-ceph", ...shares } }));
      assert.deepEqual(driverOf(plan), [undefined, false]);
      const deployed = { chartOf: () => ({ values: { csi: { enableCephfsDriver: false } } }) };
      const addons = withCephSizes(plan.addons, plan.config, plan.facts, deployed);
      assert.deepEqual(driverOf({ addons }), [undefined, false]);
    });
  }

  it("keep the defaults of Rook's charts on larger workers with a file system", () => {
    const plan = planned(({ workers, addons }) => {
      Object.assign(workers.wk, { memoryMiB: 16_384, cores: 6 });
      addons["rook-ceph-cluster"].settings.fileSystem = true;
    });
    assert.deepEqual(
      [
        warningsOf(plan),
        valuesOf(plan, "rook-ceph").csi.enableCephfsDriver,
        valuesOf(plan, "rook-ceph-cluster").cephClusterSpec.resources,
      ],
      ["", undefined, undefined],
    );
  });

  it("do not change for a Rook that runs, which gets a warning", () => {
    const { config, facts } = planned();
    const { addons } = planAddons(config, facts);
    const stateOf = (stored) => ({ chartOf: (name) => stored.find((addon) => addon.name === name) });
    assert.deepEqual(withCephSizes(addons, config, facts, stateOf(addons)), addons);
    assert.deepEqual(withCephSizes(addons, { ...config, adopt: ["rook-ceph", "rook-ceph-cluster"] }, facts), addons);
    assert.match(
      warningsOf({ addons, facts }),
      /at least 26\.\d GiB of the 22\.1 GiB for pods on all nodes \(rook-ceph-cluster 17\.1 GiB, rook-ceph 7\.9 GiB, .*`memoryMiB`.*\n.*`cores`/,
    );
    const small = withCephSizes(addons, config, facts);
    const allValues = (plans) => plans.map(({ values }) => values);
    assert.deepEqual(allValues(withCephSizes(addons, config, facts, stateOf(small))), allValues(small));
  });

  it("stay small when the workers get more memory", () => {
    const small = planned();
    const { config, facts } = planned(({ workers }) => Object.assign(workers.wk, { memoryMiB: 16_384 }));
    const deployed = { chartOf: (name) => ({ values: valuesOf(small, name) }) };
    const addons = withCephSizes(planAddons(config, facts).addons, config, facts, deployed);
    assert.equal(valuesOf({ addons }, "rook-ceph-cluster").cephClusterSpec.resources?.osd.requests.memory, "2Gi");
  });

  it("fit in the smallest clusters that init proposes", () => {
    const disks = { name: "lvm", freeGiB: 500 };
    const pool = ({ hosts, cores, memoryMiB }) => ({ count: hosts.length, cores, memoryMiB });
    for (const free of [[4], [5], [7], [3, 3], [3, 3, 3], [4, 4, 4], [5, 3, 3], [5, 5, 5]]) {
      const size = clusterSize(
        free.map((gib, index) => ({ name: `pve${index}`, threads: 2, freeMiB: gib * 1024, disks })),
      );
      const plan = planned((config) => {
        Object.assign(config.controlPlanes, pool(size.controlPlanes));
        Object.assign(config.workers.wk, pool(size.workers));
        const enabled = config.addons["rook-ceph"];
        config.addons = { coredns: enabled, "metrics-server": enabled, "kubelet-csr-approver": enabled };
      });
      assert.equal(warningsOf(plan), "", `${free} GiB`);
    }
  });

  it("are compared with the node that has the disks", () => {
    const plan = planned(({ workers, addons }) => {
      workers.wk.count = 6;
      const devices = { xwk01: ["/dev/sdb"], xwk02: [..."bcde"].map((disk) => `/dev/sd${disk}`), xwk03: ["/dev/sdb"] };
      addons["rook-ceph-cluster"].settings.disks = { by: "node", devices };
    });
    assert.match(warningsOf(plan), /of the 7\.4 GiB for pods on xwk02 /);
  });

  it("count the replicas and the values of any add-on", () => {
    const withValues = (values) =>
      warningsOf(
        planned((config) => {
          config.addons = { "cert-manager": { ...config.addons["rook-ceph-cluster"], settings: {}, values } };
        }),
      );
    const resources = { requests: { memory: "9Gi" } };
    assert.match(
      withValues({ replicaCount: 1, resources }),
      /a pod of cert-manager requests 9\.0 GiB, and the largest node has 7\.4/,
    );
    assert.match(withValues({ replicaCount: 3, resources }), /all nodes \(cert-manager 27\.\d GiB/);
    assert.equal(withValues({ cainjector: { enabled: false, resources } }), "");
  });

  it("fit in all examples", () => {
    for (const folder of [
      "examples/fleet",
      "examples/frr",
      "examples/harvester",
      "examples/home",
      "examples/sveltos-flux",
      "examples/platform",
      ".",
    ]) {
      const files = readStackFiles(resolve(root, folder));
      for (const stack of Object.keys(files.clusters)) assert.equal(warningsOf(planCluster(stack, files)), "", stack);
    }
  });

  it("can have any unit", () => {
    assert.deepEqual(["500m", 2, "1.5Gi", "1G", "1k", "1Ki", "much"].map(quantityOf), [
      0.5,
      2,
      1.5 * 2 ** 30,
      1e9,
      1000,
      1024,
      undefined,
    ]);
  });
});
