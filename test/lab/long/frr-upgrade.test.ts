import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { callInFolder } from "../../../lab/tools/folder.ts";
import type { FaultRule } from "../../../lab/world/faults.ts";
import type { WorldState } from "../../../lab/world/state.ts";
import { fewestApiServers, fewestMembers } from "../support/judge.ts";
import { TestSite } from "../support/site.ts";

const driver = "csi.proxmox.sinextra.dev";

/** A database with three replicas, of which one may be absent. */
const workload = [
  { apiVersion: "storage.k8s.io/v1", kind: "CSIDriver", metadata: { name: driver }, spec: { attachRequired: true } },
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "rbd" },
    provisioner: driver,
    parameters: { storage: "rbd-vm" },
    reclaimPolicy: "Delete",
  },
  {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: { name: "db", namespace: "default" },
    spec: { maxUnavailable: 1, selector: { matchLabels: { app: "db" } } },
  },
  {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "db", namespace: "default" },
    spec: {
      replicas: 3,
      template: { metadata: { labels: { app: "db" } } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { storageClassName: "rbd" } }],
    },
  },
];

/** The stack files of examples/frr, from their first deployment to the release that this project ships. */
describe("an upgrade of the example with its own FRR image in the lab", () => {
  const site = new TestSite(["shared", "luna"], "frr");
  after(() => site.remove());

  const shipped = parse(readFileSync(join(import.meta.dirname, "../../../examples/fleet/Pulumi.shared.yaml"), "utf8"))
    .config["orrery:shared"].releases.stable as { talos: string; kubernetes: string; cilium: string };

  async function kubectl(args: string[], object = {}): Promise<void> {
    const kubeconfig = site.read(".orrery/lab/luna/kubeconfig");
    const { stderr, code } = await callInFolder(join(site.folder, ".orrery/lab"), "kubectl", {
      args: ["--kubeconfig", "kubeconfig", ...args],
      files: { kubeconfig, "object.json": JSON.stringify(object) },
      env: {},
    });
    assert.equal(code, 0, stderr);
  }

  /** Returns what an upgrade must keep: the cluster's authorities, and its volumes. */
  function kept({ parts }: WorldState): object {
    const [cluster] = Object.values(parts.kubernetes?.clusters ?? {});
    const volumes = Object.values(cluster?.objects ?? {}).filter(({ kind }) => /^PersistentVolume/.test(kind));
    const facts = Object.values(parts.talos?.machines ?? {}).map(({ active }) => active);
    return {
      clusters: [...new Set(facts.map((active) => `${active?.clusterId} ${active?.osCa} ${active?.kubernetesCa}`))],
      etcd: Object.keys(parts.talos?.etcd ?? {}),
      volumes: volumes.map(({ kind, metadata }) => `${kind} ${metadata.name} ${metadata.uid}`),
      disks: Object.keys(parts.proxmox?.volumes ?? {}).sort(),
    };
  }

  it("reaches the shipped release without a moment of downtime, although the program is killed twice", async () => {
    await site.succeed("up luna");
    for (const object of workload) await kubectl(["create", "--filename", "object.json"], object);
    await kubectl(["wait", "statefulset", "db", "--for=jsonpath={.status.readyReplicas}=3", "--timeout=300s"]);
    const before = kept(site.world());
    assert.equal((before as { disks: string[] }).disks.length, 3);

    const publish = (more: (stable: object) => Record<string, object>) =>
      site.edit("shared", (config) => {
        const { stable } = config.releases as { stable: object };
        const { talos, kubernetes, cilium } = shipped;
        config.releases = { stable: { ...stable, talos, kubernetes, cilium }, ...more(stable) };
      });
    publish(() => ({}));
    await assert.rejects(
      site.upgrade("luna"),
      /the upgrade needs images for Talos v1\.12\.12; add a release with Talos 1\.12/,
    );
    publish((stable) => ({
      second: { ...stable, talos: "v1.12.11", kubernetes: "1.32.13" },
      third: { ...stable, talos: "v1.13.9", kubernetes: "1.33.13" },
    }));
    const mark = site.mark();
    for (const killed of [
      { operation: "upgrade", subject: "fd00:102::12" },
      { operation: "upgrade-k8s", token: "kubelet", subject: "lunawk01" },
    ]) {
      const faults: FaultRule[] = [{ provider: "talosctl", ...killed, kind: "kill" }];
      await assert.rejects(site.upgrade("luna", { faults }), /the engine exited unexpectedly; it may have been killed/);
    }
    const steps = await site.upgrade("luna");
    assert.deepEqual(steps, [
      "step 1 of 4: Talos v1.12.11, Kubernetes 1.32.13, Cilium 1.18.4",
      "step 2 of 4: Talos v1.13.9, Kubernetes 1.33.13, Cilium 1.18.4",
      "step 3 of 4: Talos v1.14.1, Kubernetes 1.34.13, Cilium 1.19.11",
      "step 4 of 4: Talos v1.14.1, Kubernetes 1.35.12, Cilium 1.20.5",
    ]);

    const world = site.world();
    const records = world.records.slice(mark);
    assert.equal(fewestMembers(records), 2);
    assert.equal(fewestApiServers(records), 2, "the API is always ready");
    const replicas = records.filter(({ kind }) => kind === "statefulset.ready").map(({ details }) => details?.ready);
    assert.deepEqual([...new Set(replicas)].sort(), [2, 3], "the disruption budget is respected");
    assert.deepEqual(kept(world), before);
    for (const { active, installed } of Object.values(world.parts.talos?.machines ?? {})) {
      assert.deepEqual([installed?.talosVersion, active?.kubeletVersion], [shipped.talos, `v${shipped.kubernetes}`]);
      assert.match(installed?.image ?? "", /^registry\.example\.net\/talos\/installer:v1\.14\.1-/);
      assert.ok(active?.extensionServices.includes("frr"));
    }
    assert.equal((await site.succeed("up luna")).luna?.result, "unchanged");
  }).timeout(900_000);
});
