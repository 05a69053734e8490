import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import type { FaultRule } from "../../../../src/lab/world/faults.ts";
import type { WorldState } from "../../../../src/lab/world/state.ts";
import { fleet } from "../../../support/fleet.ts";
import { fewestApiServers, fewestMembers } from "../../support/judge.ts";
import { TeamSite } from "../../support/team-site.ts";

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

describe("examples/frr, deployed by commits", function () {
  this.timeout(1_800_000);
  const site = new TeamSite("frr");
  // A newer Kubernetes would only add another step of the same kind.
  const shipped = { ...(readStackFiles(fleet).shared.releases.stable ?? assert.fail()), kubernetes: "1.35.12" };
  const marsFile = join(site.folder, "Pulumi.mars.yaml");
  after(() => site.remove());

  const machinesOf = (cluster: string) =>
    Object.values(site.world().parts.talos?.machines ?? {}).filter(({ active }) => active?.clusterName === cluster);
  const kubelets = (cluster: string) =>
    [...new Set(machinesOf(cluster).map(({ active }) => active?.kubeletVersion))].join();
  const states = (stack?: StackOutcome) =>
    stack?.summary?.kind === "cluster" && stack.summary.nodes.map(({ state }) => state);
  const setWorkers = (stack: string, count: number) =>
    site.edit(stack, (config) => Object.assign(config, { workers: { wk: { count } } }));

  /** Returns what an upgrade must keep: the cluster's authorities, and its volumes. */
  function kept({ parts }: WorldState): object {
    const objects = Object.values(parts.kubernetes?.clusters ?? {}).flatMap((each) => Object.values(each.objects));
    const volumes = objects.filter(({ kind }) => /^PersistentVolume/.test(kind));
    const facts = Object.values(parts.talos?.machines ?? {}).map(({ active }) => active);
    return {
      clusters: [...new Set(facts.map((active) => `${active?.clusterId} ${active?.osCa} ${active?.kubernetesCa}`))],
      etcd: Object.keys(parts.talos?.etcd ?? {}),
      volumes: volumes.map(({ kind, metadata }) => `${kind} ${metadata.name} ${metadata.uid}`),
      disks: Object.keys(parts.proxmox?.volumes ?? {}).sort(),
    };
  }

  it("deploys staging and production, with FRR on each node", async () => {
    const transcript = await site.followPage();
    for (const name of ["luna", "sol", "terra"]) {
      assert.ok(transcript.includes(`${name}: healthy, 6 of 6 nodes ready`), transcript);
      assert.equal(machinesOf(name).filter(({ active }) => active?.extensionServices.includes("frr")).length, 6);
    }
    for (const object of workload) await site.kubectl("luna", "create --filename object.json", object);
    await site.kubectl("luna", "wait statefulset db --for=jsonpath={.status.readyReplicas}=3 --timeout=300s");
  });

  it("assigns the GPU to the node in the stack file", () => {
    const { vms } = site.world().parts.proxmox as unknown as {
      vms: Record<string, { config: { hostpcis?: { mapping: string }[] } }>;
    };
    const assigned = Object.entries(vms).flatMap(([vmId, { config }]) =>
      (config.hostpcis ?? []).map(({ mapping }) => [vmId, mapping]),
    );
    assert.deepEqual(assigned, [["101021", "igpu"]]);
  });

  it("gives a new version to staging after a push, and to production when its job is started", async () => {
    site.edit("shared", (config) => Object.assign(config.releases.stable, { kubernetes: "1.31.14" }));
    assert.deepEqual(Object.keys(await site.merge(["staging"])), ["shared", "luna", "terra"]);
    assert.deepEqual(["luna", "terra", "sol"].map(kubelets), ["v1.31.14", "v1.31.14", "v1.31.4"]);
    // The soak uses the real time.
    site.edit("sol", (config) => Object.assign(config, { soak: "0m" }));
    await site.merge(["production"]);
    assert.equal(kubelets("sol"), "v1.31.14");
  });

  it("deploys a copy of a cluster with another name and ID, from the same boot image", async () => {
    writeFileSync(
      marsFile,
      site.read("Pulumi.luna.yaml").replace("id: 102", "id: 104").replaceAll("count: 3", "count: 1"),
    );
    const { luna, mars } = await site.merge(["staging"]);
    assert.deepEqual([luna?.changes, states(mars)], [[], ["ready", "ready"]]);
    assert.match(JSON.stringify(mars?.summary), /"fd00:104::21"/);
    const { counters, parts } = site.world();
    assert.match(JSON.stringify(parts.proxmox?.vms[104021]?.config), /"vnet104"/);
    assert.equal(counters["proxmox.POST /nodes/{node}/storage/{storage}/upload"], 1, "one release, one storage");
    assert.equal(counters["proxmox.POST /nodes/{node}/qemu"], 20, "one request creates a VM");
    assert.equal(counters["proxmox.POST /nodes/{node}/qemu/{vmid}/status/start"], 20);
  });

  it("bootstraps every cluster once", () => {
    const bootstraps = site.recordsSince(0, "etcd.bootstrap");
    assert.deepEqual(bootstraps.map(({ details }) => details?.cluster).sort(), ["luna", "mars", "sol", "terra"]);
    assert.ok(bootstraps.every(({ details }) => details?.etcdClusters === 1));
  });

  it("continues with the others if one cluster fails", async () => {
    setWorkers("sol", 4);
    setWorkers("mars", 2);
    const outcome = await site.run("up sol mars", undefined, {
      faults: [
        { provider: "proxmoxve", operation: "create", subject: "solwk04", kind: "error", message: "no space left" },
      ],
    });
    const { sol, mars } = Object.fromEntries(outcome.stacks.map((each) => [each.stack, each]));
    assert.equal(outcome.ok, false);
    assert.equal(sol?.result, "failed");
    assert.deepEqual(
      sol.failure?.causes.map(({ message }) => message),
      ["no space left"],
    );
    assert.equal(mars?.result, "changed", JSON.stringify(mars?.failure));
  });

  it("reaches the shipped Talos version without a moment of downtime, although the program is killed twice", async () => {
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
      "step 3 of 4: Talos v1.14.1, Kubernetes 1.34.13, Cilium 1.19.12",
      "step 4 of 4: Talos v1.14.1, Kubernetes 1.35.12, Cilium 1.20.5",
    ]);

    const world = site.world();
    const records = world.records.slice(mark);
    assert.equal(fewestMembers(records), 2);
    assert.equal(fewestApiServers(records), 2, "the API is always ready");
    const replicas = records.filter(({ kind }) => kind === "statefulset.ready").map(({ details }) => details?.ready);
    assert.deepEqual([...new Set(replicas)].sort(), [2, 3], "the disruption budget is respected");
    assert.deepEqual(kept(world), before);
    for (const { active, installed } of machinesOf("luna")) {
      assert.deepEqual([installed?.talosVersion, active?.kubeletVersion], [shipped.talos, `v${shipped.kubernetes}`]);
      assert.match(installed?.image ?? "", /^registry\.example\.net\/talos\/installer:v1\.14\.1-/);
      assert.ok(active?.extensionServices.includes("frr"));
    }
    assert.equal((await site.succeed("up luna")).luna?.result, "unchanged");
  });

  it("keeps what clusters share while one of them exists, even without its stack file", async () => {
    rmSync(marsFile);
    const { stacks } = await site.run("destroy shared --yes");
    assert.deepEqual(
      stacks.map(({ failure }) => [failure?.causes[0]?.message, failure?.state]),
      [
        [
          'stack "shared" is used by luna, sol, terra, clusters without a stack file (VMs marscp01, marswk01, marswk02); restore the missing stack files unless a program defines their clusters, then destroy these clusters first; to keep a VM whose cluster is gone, remove its tag `talos`',
          "nothing was changed",
        ],
      ],
    );
  });
});
