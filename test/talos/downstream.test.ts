/**
 * A downstream cluster with the real controllers: Cluster API clones VMs on real Proxmox VE, and a Talos container boots
 * in place of each VM, from its cloud-init data. Sveltos installs Cilium, and Talos' cloud controller manager runs as a pod.
 *
 * It needs the programs and variables of test/services/cluster-api.test.ts except `pulumi`, and also `helm` and Sveltos'
 * addon-controller. The driver needs `canRunCilium`, and must connect its nodes to 10.10.40.0/24, in which this machine
 * is 10.10.40.1. With `ORRERY_TALOS_KEEP=1`, the controllers and nodes run until you interrupt the test, and another
 * process can use them with the `ORRERY_TALOS_SITE` that it prints.
 *
 * The management cluster is only an API server. In place of Pulumi, the test calls the operations of the hooks and
 * applies the objects. So far, Proxmox VE was one host whose VMs had no hardware, and the controllers were built with
 * newer libraries than their releases.
 * Not covered: Talos' installer and its platform nocloud, VLAN tags, Hubble, Envoy, and three control planes.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, statSync } from "node:fs";
import { resourceTypes } from "../../operations/clients/custom-objects.ts";
import { lastCopyHook } from "../../operations/downstream/machines.ts";
import type { Open } from "../proxmox/support/client.ts";
import { Servers } from "../services/servers.ts";
import { Application } from "./support/application.ts";
import { DownstreamCluster } from "./support/downstream-cluster.ts";
import { describeDriver } from "./support/driver.ts";
import { startManagement } from "./support/management.ts";
import { fleetFor } from "./support/management-stack.ts";
import { within } from "./support/wait.ts";

const { ORRERY_PROXMOX_CLUSTER_API_TOKEN: token = "", ORRERY_TALOS_SITE: earlier, ORRERY_TALOS_KEEP } = process.env;
const { canRunCilium, kubernetes, slowdown } = await describeDriver();

(canRunCilium && token ? describe : describe.skip)("a downstream cluster on real Talos", () => {
  const cleanUp: (() => unknown)[] = [];
  let cluster: DownstreamCluster;
  let web: Application;

  before("starts the management cluster", async () => {
    cluster = new DownstreamCluster(earlier);
    web = new Application(cluster, "web");
    if (earlier) return;
    cleanUp.push(() => cluster.site.remove());
    if (ORRERY_TALOS_KEEP) console.log(`ORRERY_TALOS_SITE=${cluster.site.folder} uses this cluster.`);
    await startManagement(cluster.site.folder, token, cleanUp);
  });

  after(async function () {
    if (ORRERY_TALOS_KEEP && !earlier && this.currentTest?.state) {
      // Mocha only prints errors at its end.
      console.log(this.currentTest.err ?? "");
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
    await web.expect(["http://web.web.svc.cluster.local"], /^web$/);
    assert.equal(await cluster.kubectl("get", "--raw", "/api/v1/namespaces/web/services/web:80/proxy/"), "web");
  }

  const names = async () => (await cluster.machines()).map(({ name }) => name);

  /** The loop only needs to run while a test deletes a worker. */
  async function withMachineLoop(work: () => Promise<void>): Promise<void> {
    const servers = new Servers();
    try {
      await cluster.startMachineLoop(servers);
      await within(60, async () => assert.ok(await holdOf((await names())[1])));
      await work();
    } finally {
      await servers.stop();
    }
  }

  async function holdOf(machine = ""): Promise<string | undefined> {
    const text = await cluster.management("get", resourceTypes.machine, machine, "--namespace=media", "--output=json");
    return JSON.parse(text).metadata.annotations?.[lastCopyHook];
  }

  it("gets a ready control plane and worker, and an application answers", async () => {
    await cluster.up();
    await cluster.assertComplete(kubernetes[0]);
    await web.create();
    await assertAnswers();
  });

  it("replaces both machines in an upgrade of Kubernetes, after a snapshot", async () => {
    const before = await names();
    cluster.site.edit("shared", (config: Open) => Object.assign(config.releases.media, { kubernetes: kubernetes[1] }));
    await withMachineLoop(async () => {
      await cluster.up();
      await cluster.assertComplete(kubernetes[1]);
    });
    assert.equal(new Set([...before, ...(await names())]).size, 4);
    assert.ok(readdirSync(cluster.snapshots).length > 0);
    await assertAnswers();
  });

  it("keeps its machines if the API server of a new control plane has a wrong flag", async () => {
    const before = await names();
    const wrong = { cluster: { apiServer: { extraArgs: { "request-timeuot": "2m" } } } };
    cluster.edit((config) => Object.assign(config, { patches: [...(config.patches ?? []), wrong] }));
    try {
      await assert.rejects(
        cluster.up(60 * slowdown),
        /does not work: the API server .*CrashLoopBackOff.*it was removed/,
      );
    } finally {
      cluster.edit((config) => config.patches.pop());
    }
    await cluster.assertComplete(kubernetes[1]);
    await assertAnswers();
    await cluster.up();
    assert.deepEqual(await names(), before);
  });

  it("refuses to replace a worker with a local volume", async () => {
    const before = await cluster.machines();
    await cluster.create(localVolume(`${before[1]?.node}`), "apply");
    await cluster.kubectl("wait", "pvc/files", "--namespace=web", "--for=jsonpath={.status.phase}=Bound");
    cluster.edit((config) => Object.assign(config, { renewal: 1 }));
    try {
      await assert.rejects(cluster.up(), /will not delete machines of the cluster media .*web\/files/);
    } finally {
      cluster.edit((config) => delete config.renewal);
    }
    assert.deepEqual(await cluster.machines(), before);
  });

  it("keeps that worker if another tool deletes its Machine, until the volume is gone", () =>
    withMachineLoop(async () => {
      const [, worker = ""] = await names();
      await cluster.management("delete", resourceTypes.machine, worker, "--namespace=media", "--wait=false");
      await within(60, async () => assert.match(`${await holdOf(worker)}`, /only copy .* web\/files/));
      await assertAnswers();
      assert.deepEqual(
        (await cluster.get("nodes")).map(({ spec }) => spec.unschedulable),
        [undefined, undefined],
      );
      await cluster.kubectl("delete", "pvc/files", "pv/files", "--namespace=web", "--ignore-not-found");
      await cluster.assertComplete(kubernetes[1]);
      assert.ok(!(await names()).includes(worker));
      await assertAnswers();
    }));

  it("shows its nodes and etcd in `status`, and saves a snapshot with `backup`", async () => {
    const fleet = await fleetFor(cluster.site.folder);
    const nodes = (await cluster.machines()).map(({ node }) => node);
    const [media] = (await fleet("status media")).stacks[0].summary.downstream;
    assert.deepEqual([media.machines, media.problems], [{ ready: 2, total: 2 }, []]);
    assert.deepEqual(
      media.nodes.map(({ name, state }: Open) => [name, state]),
      nodes.map((name) => [name, "ready"]),
    );
    assert.deepEqual(
      media.etcd.members.map(({ node }: Open) => node),
      [nodes[0]],
    );
    assert.deepEqual(new Set(media.addons.map(({ state }: Open) => state)), new Set(["delivered"]));
    assert.ok(statSync((await fleet("backup media")).snapshot).size > 1_000_000);
  });
});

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
