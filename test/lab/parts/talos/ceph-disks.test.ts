import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { listType } from "../../../../src/operations/clients/kubectl.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { controllerProblem } from "../../../../src/operations/observed/platform/controller-status.ts";
import type { SeenObject } from "../../../../src/operations/observed/platform/types.ts";
import { openRig } from "./operations-rig.ts";

it("a new Ceph cluster is not healthy on an old disk, until the manual's wipe has freed it", async () => {
  const rig = await openRig("v1.13.9", [11, 21]);
  const api = rig.kubernetes();
  const metadata = { name: "ceph", namespace: "default" };
  const guide = readFileSync(new URL("../../../../docs/volumes.md", import.meta.url), "utf8");
  const [, command = ""] = /### Erase a Ceph disk.*?(wipe disk [^\n]*) --insecure/s.exec(guide) ?? [];
  rig.machineOf("node21").hardware.disks.push({ name: "sdb", sizeGiB: 200, contents: { format: "bluestore" } });
  api.define({ "ceph.rook.io/v1/CephCluster": true });
  const spec = { storage: { useAllNodes: true }, cephConfig: { global: { osd_pool_default_size: 1 } } };
  api.create({ apiVersion: "ceph.rook.io/v1", kind: "CephCluster", metadata, spec });
  api.define({ "ceph.rook.io/v1/CephBlockPool": true });
  api.create({ apiVersion: "ceph.rook.io/v1", kind: "CephBlockPool", metadata, spec: { replicated: { size: 1 } } });
  const problemAfter = (wipe: string) =>
    new LiveCluster(rig.options.cluster).connect().then(async ({ talosctl, kubectl }) => {
      await talosctl.call(rig.options.cluster.nodes[1] ?? assert.fail(), wipe.split(" "));
      await rig.lab.world.clock.sleep(120_000);
      const [cluster] = await listType<SeenObject>(kubectl, "cephclusters.ceph.rook.io");
      return controllerProblem(cluster ?? assert.fail());
    });
  try {
    assert.match(JSON.stringify(await problemAfter("wipe disk sdb")), /Ceph reports PG_AVAILABILITY/);
    assert.equal(await problemAfter(command), undefined);
  } finally {
    rig.close();
  }
});
