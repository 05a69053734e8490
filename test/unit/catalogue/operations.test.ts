import assert from "node:assert/strict";
import { containerdPatch } from "../../../src/talos/config/containerd.ts";
import { at, planned } from "./planned.ts";

describe("catalogue: snapshot-controller", () => {
  it("runs two controllers as unprivileged pods", () => {
    const { values, namespace } = planned("sol", "snapshot-controller");
    assert.equal(at(values, "controller", "replicaCount"), 2);
    assert.deepEqual(at(values, "controller", "pdb"), { maxUnavailable: 1 });
    assert.deepEqual(namespace, { name: "kube-system" });
    assert.deepEqual(values.volumeSnapshotClasses, []);
  });

  it("creates classes after the chart, which contains their definitions", () => {
    const classes = [
      { name: "rbd", driver: "rook-ceph.rbd.csi.ceph.com", default: true, parameters: { clusterID: "rook-ceph" } },
      { name: "kept", driver: "rook-ceph.rbd.csi.ceph.com", deletionPolicy: "Retain" },
    ];
    const { objects, values } = planned("terra", "snapshot-controller", { settings: { classes } });
    assert.deepEqual(values.volumeSnapshotClasses, []);
    const kind = { apiVersion: "snapshot.storage.k8s.io/v1", kind: "VolumeSnapshotClass" };
    // Engines would otherwise delete existing classes, which were part of the chart, after Pulumi has adopted them.
    const kept = {
      "helm.sh/resource-policy": "keep",
      "argocd.argoproj.io/sync-options": "Prune=false",
      "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
    };
    assert.deepEqual(objects, [
      {
        ...kind,
        metadata: {
          name: "rbd",
          annotations: { ...kept, "snapshot.storage.kubernetes.io/is-default-class": "true" },
        },
        driver: "rook-ceph.rbd.csi.ceph.com",
        deletionPolicy: "Delete",
        parameters: { clusterID: "rook-ceph" },
      },
      {
        ...kind,
        metadata: { name: "kept", annotations: kept },
        driver: "rook-ceph.rbd.csi.ceph.com",
        deletionPolicy: "Retain",
      },
    ]);
  });
});

describe("catalogue: reloader", () => {
  const table: [number, boolean, unknown][] = [
    [2, true, { enabled: true, maxUnavailable: 1 }],
    [1, false, { enabled: false }],
  ];
  for (const [replicas, elected, budget] of table) {
    it(`with ${replicas} of it ${elected ? "uses leader election" : "needs no leader election"}`, () => {
      const { values } = planned("sol", "reloader", { settings: { replicas } });
      assert.equal(at(values, "reloader", "enableHA"), elected);
      assert.deepEqual(at(values, "reloader", "podDisruptionBudget"), budget);
    });
  }

  it("only restarts workloads with an annotation by default", () => {
    assert.equal(at(planned("luna", "reloader").values, "reloader", "autoReloadAll"), false);
    const all = planned("luna", "reloader", { settings: { all: true } });
    assert.equal(at(all.values, "reloader", "autoReloadAll"), true);
  });
});

describe("catalogue: spegel", () => {
  it("writes to the registry folder of Talos' containerd, and keeps the mirrors of the machine configuration", () => {
    const { values, namespace } = planned("sol", "spegel");
    assert.deepEqual(values.spegel, {
      debugWebEnabled: false,
      containerdRegistryConfigPath: "/etc/cri/conf.d/hosts",
      mirroredRegistries: [],
      prependExisting: true,
    });
    assert.deepEqual(namespace, { name: "spegel", podSecurity: "privileged" });
  });

  it("relies on unpacked layers, which all nodes keep", () => {
    const [file] = at(containerdPatch(), "machine", "files") as { content: string }[];
    assert.match(file?.content ?? "", /discard_unpacked_layers = false/);
  });
});
