/**
 * A downstream cluster through `orrery up`, with the real Kubernetes provider and the real controllers of Cluster API. A
 * Talos container boots in place of each VM, from its cloud-init data.
 *
 * It needs the programs of test/real/servers/cluster-api.test.ts and `pulumi plugin install resource kubernetes`. The driver
 * must connect its nodes to 10.10.40.0/24, in which this machine is 10.10.40.1. With `ORRERY_TALOS_KEEP=1`, the
 * controllers and nodes run until you interrupt the test. Meanwhile, another process can run further steps, with `--grep`
 * and the `ORRERY_TALOS_SITE` that the first one prints.
 *
 * These parts are stand-ins:
 * - The management cluster is a real API server whose machine is in the lab. Its charts are empty, and the test reports its
 *   pods and add-ons as ready. The controllers and the loop for machines are processes with their own service accounts.
 * - The test commits the files of `orrery render` to the lab's repository, and applies them in place of Argo CD.
 * - Orrery itself uses the lab's Proxmox VE. Cluster API uses support/stand-in-proxmox.ts, or real hosts if the variables
 *   of test/real/servers/cluster-api.test.ts are set.
 * - Unless the driver has `canRunCilium`, a bridge on each node replaces Cilium, and the cluster has no DNS, Services or
 *   cloud controller manager. With it, the test also needs `helm` and Sveltos' addon-controller, which downloads Cilium.
 *
 * @manual it needs a driver whose nodes are in 10.10.40.0/24, and the Talos providers of Cluster API
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { lastCopyHook } from "../../../operations/downstream/machines.ts";
import type { Open } from "../proxmox/support/client.ts";
import { Application } from "./support/application.ts";
import { DownstreamCluster } from "./support/downstream-cluster.ts";
import { describeDriver } from "./support/driver.ts";
import { startManagement, token } from "./support/management.ts";
import { ManagementNode } from "./support/management-node.ts";
import { ManagementSite } from "./support/management-site.ts";
import { within } from "./support/wait.ts";

const { ORRERY_TALOS_SITE: earlier, ORRERY_TALOS_KEEP } = process.env;
const { canRunCilium, kubernetes, slowdown } = await describeDriver();
/** The first upgrade goes to this version, so that a second one remains for Git. */
const firstPatch = kubernetes[1].replace(/\d+$/, "0");

describe("a downstream cluster on real Talos", () => {
  const cleanUp: (() => unknown)[] = [];
  let cluster: DownstreamCluster;
  let web: Application;
  let management: ManagementSite;
  let node: ManagementNode;

  before("starts the servers of the management cluster", async () => {
    cluster = new DownstreamCluster(earlier);
    web = new Application(cluster, "web");
    const { folder } = cluster.site;
    if (!earlier) {
      cleanUp.push(() => cluster.site.remove());
      await startManagement(folder, cleanUp);
      if (ORRERY_TALOS_KEEP) console.log(`ORRERY_TALOS_SITE=${folder} uses this cluster.`);
    }
    management = await ManagementSite.open(folder);
    node = new ManagementNode(folder);
    await node.start(management.lab);
  });

  after(async function () {
    await node?.stop();
    await management?.lab.close();
    if (ORRERY_TALOS_KEEP && !earlier && management) {
      // Mocha only prints errors at its end.
      console.log(this.test?.parent?.tests.find(({ err }) => err)?.err ?? "");
      await once(process, "SIGINT");
    }
    const results = [];
    for (const step of cleanUp.toReversed()) results.push(...(await Promise.allSettled([(async () => step())()])));
    assert.deepEqual(
      results.filter(({ status }) => status === "rejected"),
      [],
    );
  });

  /** The first request needs the cluster's DNS and a Service. The second goes from the control plane to the worker. */
  async function assertAnswers(): Promise<void> {
    await web.waitUntilReady();
    if (!canRunCilium) return web.expect(["http://127.0.0.1:8080"], /^web$/);
    await web.expect(["http://web.web.svc.cluster.local"], /^web$/);
    assert.equal(await cluster.kubectl("get", "--raw", "/api/v1/namespaces/web/services/web:80/proxy/"), "web");
  }

  const names = async () => (await cluster.machines()).map(({ name }) => name);

  async function holdOf(machine = ""): Promise<string | undefined> {
    const text = await cluster.management("get", resourceTypes.machine, machine, "--namespace=media", "--output=json");
    return JSON.parse(text).metadata.annotations?.[lastCopyHook];
  }

  function setKubernetes(version: string): void {
    cluster.site.edit("shared", (config: Open) => Object.assign(config.releases.media, { kubernetes: version }));
  }

  async function push(): Promise<void> {
    const repository = join(cluster.site.folder, "gitops");
    await management.succeed(`render sol --to ${repository}`);
    await management.commit(repository);
    await cluster.sync(repository);
  }

  const status = async (): Promise<string> => JSON.stringify(await management.run("status sol"));

  it("deploys the management cluster", async () => {
    let downstream: unknown;
    cluster.site.edit("sol", (config) => {
      downstream = config.downstream;
      delete config.downstream;
    });
    try {
      // The lab's machines need no real time.
      await management.succeed("up sol", { ORRERY_POLL_INTERVAL_MS: "200" });
    } finally {
      cluster.site.edit("sol", (config) => Object.assign(config, { downstream }));
    }
    await management.setSecret("downstreamProxmoxToken", token.split("=")[1] ?? "");
  });

  it("gets a ready control plane and worker, and an application answers", async () => {
    await management.succeed("up sol");
    await cluster.assertComplete(kubernetes[0]);
    await web.create();
    await assertAnswers();
  });

  it("names a disruption budget before an upgrade", async () => {
    const before = await names();
    await cluster.create([budget], "apply");
    await web.kubectl("wait", "pdb/web", "--for=jsonpath={.status.currentHealthy}=1");
    setKubernetes(firstPatch);
    const { stacks } = await management.succeed("preview sol");
    assert.match(stacks.at(-1).warnings.join("\n"), /web\/web.*overrideBudgets/);
    assert.deepEqual(await names(), before);
  });

  it("replaces both machines with an override of that budget, after a snapshot", async () => {
    const before = await names();
    cluster.edit((config) => Object.assign(config, { rollout: { overrideBudgets: ["web/web"] } }));
    await management.succeed("up sol");
    assert.deepEqual(
      (await names()).map((name) => before.includes(name)),
      [false, false],
    );
    await cluster.assertComplete(firstPatch);
    assert.ok(readdirSync(join(cluster.site.folder, ".orrery/snapshots/sol/media")).length > 0);
    await assertAnswers();
    await web.kubectl("delete", "pdb/web");
  });

  /** Runs `up` with a wrong flag, and reverts the stack file. @param deliver runs before `up` */
  async function survivesWrongFlag(deliver?: () => Promise<void>): Promise<void> {
    const before = await names();
    const patches = [{ cluster: { apiServer: { extraArgs: { "request-timeuot": "2m" } } } }];
    const rollout = { healthTimeoutSeconds: 60 * slowdown };
    cluster.edit((config) => Object.assign(config, { controlPlanes: { count: 1, patches }, rollout }));
    try {
      await deliver?.();
      assert.deepEqual(await names(), before);
      assert.match(await management.fail("up sol"), /does not work: the API server .*it was removed/);
    } finally {
      cluster.edit((config) => Object.assign(config, { controlPlanes: 1, rollout: {} }));
    }
    await cluster.assertComplete(firstPatch);
    assert.deepEqual(await names(), before);
    await assertAnswers();
  }

  it("keeps its machines if the API server of a new control plane has a wrong flag", async () => {
    const before = await names();
    await survivesWrongFlag();
    await management.succeed("up sol");
    assert.deepEqual(await names(), before);
  });

  it("refuses to replace a worker with a local volume", async () => {
    const before = await cluster.machines();
    await cluster.create(localVolume(`${before[1]?.node}`), "apply");
    await cluster.kubectl("wait", "pvc/files", "--namespace=web", "--for=jsonpath={.status.phase}=Bound");
    cluster.edit((config) => Object.assign(config, { renewal: 1 }));
    try {
      assert.match(await management.fail("up sol"), /will not delete machines of the cluster media .*web\/files/);
    } finally {
      cluster.edit((config) => delete config.renewal);
    }
    assert.deepEqual(await cluster.machines(), before);
  });

  it("keeps that worker if another tool deletes its Machine, until the volume is gone", async () => {
    const [, worker = ""] = await names();
    await cluster.management("delete", resourceTypes.machine, worker, "--namespace=media", "--wait=false");
    await within(60, async () => assert.match(`${await holdOf(worker)}`, /web\/files/));
    await assertAnswers();
    assert.deepEqual(
      (await cluster.get("nodes")).map(({ spec }) => spec.unschedulable),
      [undefined, undefined],
    );
    await cluster.kubectl("delete", "pvc/files", "pv/files", "--namespace=web", "--ignore-not-found");
    await cluster.assertComplete(firstPatch);
    assert.ok(!(await names()).includes(worker));
    await assertAnswers();
  });

  it("is handed over to Git without new machines", async () => {
    const before = await names();
    cluster.site.edit("sol", (config: Open) =>
      Object.assign(config.downstream, { delivery: "git", controlPlaneUpdates: "up" }),
    );
    await push();
    await management.succeed("up sol");
    assert.deepEqual(await names(), before);
  });

  it("keeps working if a wrong flag arrives by Git, also after `up`", () =>
    survivesWrongFlag(async () => {
      await push();
      assert.match(await status(), waitsForUp);
      await assertAnswers();
    }));

  it("has nothing left to do after the revert in Git", async () => {
    const before = await names();
    await push();
    assert.doesNotMatch(await status(), waitsForUp);
    await management.succeed("up sol");
    assert.deepEqual(await names(), before);
    const list = (kinds: string, output: string) => cluster.management("get", kinds, "--namespace=media", output);
    // In the pools of the Proxmox provider, a deleted claim keeps its address for a minute: `addressReuseGracePeriodSeconds`.
    await within(90, async () => {
      const objects = await list("proxmoxmachines,talosconfigs,ipaddressclaims", "--output=name");
      // The status of a TalosConfig contains keys.
      const details = await list("proxmoxmachines,ipaddressclaims,ipaddresses.ipam.cluster.x-k8s.io", "--output=yaml");
      assert.equal(objects.trim().split("\n").length, 3 * before.length, `${objects}\n${details}`);
    });
  });

  it("holds back the workers of an upgrade by Git until `up` has replaced the control plane", async () => {
    const before = await names();
    setKubernetes(kubernetes[1]);
    await push();
    await within(60, async () => {
      const sets = await cluster.management("get", "machinesets", "--namespace=media", "--output=jsonpath={..message}");
      assert.match(sets, /media-control-plane is upgrading/);
    });
    assert.match(await status(), waitsForUp);
    assert.deepEqual(await names(), before);
    await management.succeed("up sol");
    await cluster.assertComplete(kubernetes[1]);
    await assertAnswers();
  });

  it("shows its nodes and etcd in `status`, and saves a snapshot with `backup`", async () => {
    const nodes = (await cluster.machines()).map(({ node }) => node);
    const [media] = (await management.run("status media")).stacks[0].summary.downstream;
    assert.deepEqual([media.machines, media.problems], [{ ready: 2, total: 2 }, []]);
    assert.deepEqual(
      media.nodes.map(({ name, state }: Open) => [name, state]),
      nodes.map((name) => [name, "ready"]),
    );
    assert.deepEqual(
      media.etcd.members.map(({ node }: Open) => node),
      [nodes[0]],
    );
    assert.deepEqual(
      new Set(media.addons.map(({ state }: Open) => state)),
      new Set([canRunCilium ? "delivered" : "pending"]),
    );
    assert.ok(statSync((await management.succeed("backup media")).snapshot).size > 500_000);
  });
});

const waitsForUp = /waits? for `up`/;

/** Like that of a database with one instance, it allows no eviction. */
const budget = {
  ...{ apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata: { name: "web", namespace: "web" } },
  spec: { minAvailable: 1, selector: { matchLabels: { app: "web" } } },
};

function localVolume(node: string): object[] {
  const shared = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
  const size = { storage: "1Mi" };
  const onNode = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }] };
  const place = { local: { path: "/var/files" }, nodeAffinity: { required: { nodeSelectorTerms: [onNode] } } };
  return [
    {
      ...{ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "files" } },
      spec: { ...shared, ...place, capacity: size },
    },
    {
      ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "files", namespace: "web" } },
      spec: { ...shared, volumeName: "files", resources: { requests: size } },
    },
  ];
}
