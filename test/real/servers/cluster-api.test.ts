/**
 * Cluster API with the providers for Talos, addresses and Proxmox, on a real API server and real Proxmox VE. Talos does
 * not boot: support/talos-guests.ts replaces it, with the addresses of the example moved to loopback.
 * Needs etcd, kube-apiserver, kubectl, kube-controller-manager, pulumi, bsdtar, and the controllers capi, cabpt,
 * cacppt, ipam and capmox. It also needs the variables of test/real/proxmox/main.ts, and these:
 * - `ORRERY_PROXMOX_CLUSTER_API_TOKEN`: the token of Cluster API, see docs/security.md#create-the-proxmox-api-tokens. Without it, the test is
 *   skipped.
 * - `ORRERY_PROXMOX_MACHINE_POOL`: the resource pool of that token. The default is `downstream`.
 *
 * `--grep "with pools"` needs neither pulumi nor shared storage.
 *
 * test/real/talos/downstream.test.ts has real nodes and upgrades.
 * @manual it needs Proxmox VE hosts
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { DownstreamPlan } from "../../../components/downstream-clusters/cluster-plan.ts";
import { isRemovedPool } from "../../../components/downstream-clusters/removed-pools.ts";
import { readStackFiles } from "../../../config/load.ts";
import { vmIdRange } from "../../../machines/proxmox/cluster-api.ts";
import { waitUntilListed } from "../../../machines/proxmox/vms/vm-template.ts";
import { talosctlPath } from "../../../machines/tools/required-tools.ts";
import { requireWithin } from "../../../machines/wait.ts";
import { secretPlaceholder } from "../../../model/facts.ts";
import { type Kubectl, kubectlFor, watch } from "../../../operations/clients/kubectl.ts";
import { deleteCluster } from "../../../operations/downstream/delete-cluster.ts";
import { machinesOf } from "../../../operations/downstream/machines.ts";
import { replaceMachines } from "../../../operations/downstream/replace-machines.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { certificate } from "../../unit/machines/proxmox/test-certificate.ts";
import { Client } from "../proxmox/support/client.ts";
import { openRelay, type Relay } from "../proxmox/support/relay.ts";
import { target as findTarget, type Target } from "../proxmox/support/target.ts";
import { applyAll, downstream, folder, named, replaced, sol } from "./example.ts";
import { Servers } from "./servers.ts";
import { startProviders } from "./support/cluster-api-providers.ts";
import { assertReady, credentialsOf } from "./support/downstream-objects.ts";
import {
  clonesOf,
  createTemplate,
  createTemplateByApi,
  deleteClones,
  ImageRecorder,
} from "./support/proxmox-clones.ts";
import { type Guest, Guests } from "./support/talos-guests.ts";

const { PROXMOX_VE_ENDPOINT: endpoint, ORRERY_PROXMOX_CLUSTER_API_TOKEN: token = "" } = process.env;
const [tokenId, secret] = token.split("=");
const pool = process.env.ORRERY_PROXMOX_MACHINE_POOL || "downstream";
const skipped = endpoint && token ? "" : " (skipped: set PROXMOX_VE_ENDPOINT and ORRERY_PROXMOX_CLUSTER_API_TOKEN)";
const timeoutSeconds = 900;

(skipped ? describe.skip : describe)(`Cluster API, with real controllers and real Proxmox VE${skipped}`, function () {
  this.timeout(2000 * timeoutSeconds).bail(true);
  let servers: Servers;
  let guests: Guests;
  let target: Target;
  let relay: Relay;
  let kubectl: Kubectl;
  const templateDeletions: (() => Promise<void>)[] = [];
  let following: Promise<void> | undefined;
  let isOver = false;

  before(async () => {
    target = await findTarget();
    servers = new Servers();
    guests = new Guests(servers);
    const recorder = new ImageRecorder(target.api.endpoint, token);
    relay = await openRelay({ ...target, api: recorder }, async () => {});
    await servers.startKubernetes();
    kubectl = kubectlFor(`${servers.env.KUBECONFIG}`);
    await startProviders(servers);
    following = (async () => {
      for (; !isOver; await sleep(1000)) await guests.follow(recorder.running);
    })();
  });

  after(async () => {
    isOver = true;
    await following?.catch(() => {});
    await guests?.stop();
    relay?.close();
    try {
      if (target) await deleteClones(target, token);
      await deleteTemplates();
    } finally {
      await servers?.stop();
    }
  });

  async function deleteTemplates(): Promise<void> {
    for (const deletion of templateDeletions.splice(0)) await deletion();
  }

  /** Returns the example with other settings for a cluster. */
  function siteWith(name: string, settings: object, access: object, lan: object = {}) {
    const files = readStackFiles(folder);
    const { clusters, network, proxmox } = files.clusters.sol?.downstream ?? assert.fail();
    Object.assign(clusters[name], settings);
    Object.assign(network, { bridge: target.bridge }, lan);
    Object.assign(proxmox ?? {}, { url: relay.url, authority: certificate, tokenId, pool }, access);
    return files;
  }

  /** Applies a cluster, and waits for the conditions that Pulumi waits for. */
  async function apply({ name, secrets, cluster, steps }: DownstreamPlan): Promise<void> {
    const { id: number } = sol.config.downstream?.clusters[name] ?? assert.fail();
    const [ids, own] = [sol.config.id, target.id].map((id) => JSON.stringify(vmIdRange(id, number)));
    const local = <T>(value: T): T =>
      replaced(value, {
        "10.10.40.": "127.0.40.",
        '"rbd-vm"': JSON.stringify(target.diskStorage.name),
        '["pve01","pve02","pve03"]': JSON.stringify(target.hosts),
        [ids]: own,
        [secretPlaceholder]: secret,
      });
    applyAll(servers, local([...credentialsOf({ secrets }), cluster]));
    for (const step of local(steps)) {
      servers.apply(...step);
      for (const object of step) await eventually(() => assertReady(kubectl, object));
    }
  }

  /** Repeats a check until it passes, unless a guest has failed. */
  function eventually(check: () => Promise<void>): Promise<void> {
    return Promise.race([requireWithin(timeoutSeconds, check), following]);
  }

  async function cloudInitImages(): Promise<string[]> {
    const lists = target.hosts.map((host) =>
      target.api.get(`/nodes/${host}/storage/${target.imageStorage.name}/content`),
    );
    const volumes: string[] = (await Promise.all(lists)).flat().map(({ volid }) => volid);
    return volumes.filter((volume) => volume.includes(`user-data-${target.id}`));
  }

  /** Waits until a cluster has only ready machines, each with a VM, and the control planes are the members of etcd. */
  function settled(name: string, controlPlanes: number, workers: number): Promise<void> {
    return eventually(async () => {
      const machines = await machinesOf(kubectl, name);
      const roles = [...Array(controlPlanes).fill([true, true]), ...Array(workers).fill([false, true])];
      assert.deepEqual(
        machines.map(({ controlPlane, ready }) => [controlPlane, ready]),
        roles,
      );
      assert.equal((await clonesOf(target)).length, machines.length);
      const planes = [...guests.running.values()].filter(({ config }) => config.machine.type === "controlplane");
      assert.deepEqual([...guests.etcdOf(name).members.values()].sort(), planes.map(({ hostname }) => hostname).sort());
    });
  }

  async function remove(name: string): Promise<void> {
    await deleteCluster(kubectl, { name, timeoutSeconds, report: () => {} });
    await kubectl("delete", "namespace", name, "--timeout=200s");
    await eventually(async () => assert.deepEqual([await clonesOf(target), await cloudInitImages()], [[], []]));
    await guests.stop();
  }

  function assertValid({ config, userData }: Pick<Guest, "config" | "userData">): void {
    const talosctl = talosctlPath(config.machine.install.image.split(":")[1]);
    servers.run([
      talosctl,
      "validate",
      "--strict",
      "--mode",
      "cloud",
      "--config",
      servers.file("machine.yaml", userData),
    ]);
  }

  function assertNothingRefused(): void {
    // The provider also works without the status of the Proxmox cluster. It asks for the status of a VM while that is
    // being cloned or deleted, and therefore not in the pool.
    const isHarmless = (line: string) =>
      line === "GET /cluster/status 403" ||
      (line.endsWith("/status/current 403") && relay.requests.includes(line.replace(/403$/, "200")));
    const refused = relay.requests.filter((line) => / 40[13]$/.test(line) && !isHarmless(line));
    assert.deepEqual([...new Set(refused)], []);
  }

  describe("the clusters of the example", () => {
    before(async () => {
      const plain = downstream.templates.find(({ release }) => release.bgpSpeaker === "none") ?? assert.fail();
      templateDeletions.push(await createTemplate(target, plain, servers.folder));
    });

    after(deleteTemplates);

    const up = (name: string, settings: object = {}, access: object = {}) =>
      apply(named(planCluster("sol", siteWith(name, settings, access)).downstream?.clusters, name));

    it("clones the machines of a cluster into their pool", async () => {
      await up("media");
      await settled("media", 1, 2);
      const { start } = vmIdRange(target.id, 1);
      assert.deepEqual(
        (await clonesOf(target)).map(({ vmid }) => vmid),
        [start, start + 1, start + 2],
      );
      // Orrery's token cannot see the pool of the machines. That of Cluster API only reads VMs in one of the two pools.
      const api = new Client(`${endpoint}`, token);
      for (const { node, vmid, pool: actual } of await clonesOf(target)) {
        assert.notEqual(actual, target.pool);
        const vm = await api.get(`/nodes/${node}/qemu/${vmid}/config`);
        const { hostname, metadata, link } = guests.running.get(vmid) ?? assert.fail();
        assert.deepEqual([vm.name, vm.cores, Number(vm.memory)], [hostname, 4, 8192]);
        assert.match(vm.scsi0, /\bsize=40G\b/);
        assert.match(vm.boot, /^order=scsi0;ide2\b/);
        assert.equal(vm.net0, `virtio=${link.match.macaddress},bridge=${target.bridge},mtu=1500,tag=40`);
        assert.equal(metadata["provider-id"], `proxmox://${/uuid=([\w-]+)/.exec(vm.smbios1)?.[1]}`);
      }
    });

    it("gives each machine an address and a configuration that Talos accepts", () => {
      const all = [...guests.running.values()];
      assert.deepEqual(all.flatMap(({ link }) => link.addresses).sort(), [
        "127.0.40.17/24",
        "127.0.40.18/24",
        "127.0.40.19/24",
      ]);
      for (const { link, userData, config } of all) {
        assert.deepEqual(link.routes, [{ to: "0.0.0.0/0", via: "127.0.40.1", metric: 100 }]);
        assert.deepEqual(link.nameservers.addresses, config.machine.network.nameservers);
        assert.equal(config.cluster.controlPlane.endpoint, "https://127.0.40.16:6443");
        assert.deepEqual(config.cluster.network, {
          ...{ cni: { name: "none" }, dnsDomain: "cluster.local" },
          ...{ podSubnets: ["172.17.0.0/17"], serviceSubnets: ["172.17.128.0/20"] },
        });
        assertValid({ config, userData });
      }
    });

    it("deletes the images with the cluster's keys when the machines are nodes", () =>
      eventually(async () => assert.deepEqual(await cloudInitImages(), [])));

    it("adds control planes, which stay in etcd, and removes a worker", async () => {
      await up("media", { controlPlanes: 3, workers: 1 });
      await settled("media", 3, 1);
      assert.deepEqual([...guests.etcdOf("media").evicted], []);
    });

    it("replaces a control plane on request", async () => {
      const [{ name }] = await machinesOf(kubectl, "media");
      await kubectl(
        "wait",
        "taloscontrolplanes",
        "--all",
        "-A",
        "--for=condition=EtcdClusterHealthyCondition",
        "--timeout=200s",
      );
      assert.deepEqual(await replaceMachines(kubectl, { cluster: "media", machines: [name], timeoutSeconds }), [name]);
      await settled("media", 3, 1);
      assert.equal(guests.etcdOf("media").evicted.size, 1);
    });

    it("deletes the cluster with its VMs", () => remove("media"));

    it("tries to remove a control plane from etcd if it has the name of its Machine", async () => {
      await up("dev", {}, { controlPlaneNames: "machine" });
      await settled("dev", 1, 1);
      const [{ name }] = await machinesOf(kubectl, "dev");
      await eventually(async () => assert.deepEqual([...guests.etcdOf("dev").evicted], [name]));
    });

    it("renames it with the steps of the manual", async () => {
      const manual = readFileSync(join(import.meta.dirname, "../../../docs/downstream-clusters.md"), "utf8");
      servers.run(["sh", "-ec", /### Rename control planes.*?```sh\n(.*?)```/s.exec(manual)?.[1] ?? assert.fail()]);
      const [{ name }] = await machinesOf(kubectl, "dev");
      await watch(kubectl, ["machine", name, "--namespace", "dev"], `jsonpath={.status.addresses[0].address}=${name}`);
      await sleep(5000);
      guests.etcdOf("dev").evicted.clear();
      await up("dev", {}, { controlPlaneNames: "vm" });
      await settled("dev", 1, 1);
      const { members, evicted } = guests.etcdOf("dev");
      assert.deepEqual([[...members.values()].includes(name), [...evicted]], [false, []]);
      await remove("dev");
    });

    it("needs no other privileges than those of the manual", assertNothingRefused);
  });

  describe("a cluster with pools, on an untagged /24 and local disks", () => {
    const taints = [{ key: "dedicated", value: "big", effect: "NoSchedule" }];
    const big = { count: 1, memoryMiB: 6144, diskGiB: 20, labels: { size: "big" }, taints };
    const workers: Record<string, object> = { wk: { count: 2 }, big };
    const network = {
      vip: "10.10.40.90",
      nodeRange: "10.10.40.101-10.10.40.108",
      loadBalancerRanges: ["10.10.40.200-10.10.40.220"],
    };
    const settings = {
      cores: 1,
      memoryMiB: 3072,
      diskGiB: 12,
      controlPlanes: { count: 1, cores: 2, memoryMiB: 4096 },
      workers,
      network,
    };

    /** Plans for up to two hosts, and gives them their real names. */
    function plan(): typeof downstream {
      const hosts = ["pve01", "pve02"].slice(0, target.hosts.length);
      const files = siteWith("media", settings, { hosts, memoryPercent: 400 }, { vlanId: false, announcements: "l2" });
      delete files.clusters.sol?.downstream?.clusters.dev;
      files.shared.proxmox.storages["rbd-vm"].shared = false;
      const text = JSON.stringify(planCluster("sol", files).downstream);
      return JSON.parse(text, (_, value) => target.hosts[hosts.indexOf(value)] ?? value);
    }

    const up = () => apply(named(plan().clusters, "media"));

    /** Returns the machines with their VMs and guests: the control plane, then the pools big and wk. */
    async function inventory() {
      const clones = await clonesOf(target);
      const all = (await machinesOf(kubectl, "media")).map(async ({ name, hostName, controlPlane, group }) => {
        const { node: host, vmid } = named(clones, `${hostName}`);
        const vm = await target.api.get(`/nodes/${host}/qemu/${vmid}/config`);
        const rank = controlPlane ? 0 : group === "media-workers-big" ? 1 : 2;
        return { name, rank, host, vm, guest: guests.running.get(vmid) ?? assert.fail(name) };
      });
      return (await Promise.all(all)).sort((a, b) => a.rank - b.rank);
    }

    /** Checks that a change deletes the machine of the pool big, and no other one. */
    async function assertOnlyBigGoes(workersLeft: number, change: (machine: string) => Promise<unknown>) {
      const earlier = (await inventory()).map(({ name }) => name);
      await change(earlier[1]);
      await settled("media", 1, workersLeft);
      const now = (await inventory()).map(({ name }) => name);
      assert.deepEqual(
        earlier.filter((name) => !now.includes(name)),
        [earlier[1]],
      );
    }

    before(async () => {
      for (const [index, template] of plan().templates.entries()) {
        const place = { ...target, hosts: [template.host], firstVmId: target.firstVmId + index };
        templateDeletions.push(await createTemplateByApi(place, template));
        await waitUntilListed({ call: (_, path) => target.api.get(path) }, place.firstVmId);
      }
    });

    it("sizes the machines by role and pool", async () => {
      await up();
      await settled("media", 1, 3);
      assert.deepEqual(
        (await inventory()).map(({ vm }) => `${vm.cores} ${vm.memory} ${/size=(\w+)/.exec(vm.scsi0)?.[1]}`),
        ["2 4096 12G", "1 6144 20G", "1 3072 12G", "1 3072 12G"],
      );
    });

    it("spreads a pool over the hosts", async function () {
      if (target.hosts.length < 2) this.skip();
      assert.deepEqual(
        (await inventory())
          .slice(2)
          .map(({ host }) => host)
          .sort(),
        target.hosts.slice(0, 2),
      );
    });

    it("connects the machines without a tag, with addresses of the cluster's own range", async () => {
      for (const { vm, guest } of await inventory()) {
        assert.equal(vm.net0, `virtio=${guest.link.match.macaddress},bridge=${target.bridge},mtu=1500`);
        assert.match(guest.link.addresses.join(), /^127\.0\.40\.10[1-4]\/24$/);
        assert.equal(guest.config.cluster.controlPlane.endpoint, "https://127.0.40.90:6443");
      }
    });

    it("gives labels and taints only to their pool, in a configuration that Talos accepts", async () => {
      for (const { rank, guest } of await inventory()) {
        const { nodeLabels = {}, kubelet } = guest.config.machine;
        assert.deepEqual(
          [nodeLabels.size, nodeLabels["orrery/pool"], kubelet.extraConfig?.registerWithTaints],
          rank === 1 ? ["big", "big", taints] : [undefined, undefined, undefined],
        );
        assertValid(guest);
      }
    });

    it("replaces only the machines of a changed pool", async () => {
      big.memoryMiB = 5120;
      await assertOnlyBigGoes(3, up);
      assert.equal(Number((await inventory())[1].vm.memory), 5120);
    });

    it("replaces the only machine of a pool on request", () =>
      assertOnlyBigGoes(3, (name) => replaceMachines(kubectl, { cluster: "media", machines: [name], timeoutSeconds })));

    it("deletes the VMs of a removed pool, even if its templates are deleted at once", async () => {
      const earlier = named(plan().clusters, "media").steps.flat();
      delete workers.big;
      const later = named(plan().clusters, "media");
      const kept = later.steps.flat().map(({ metadata }) => metadata.name);
      const removed = earlier.filter(({ metadata }) => !kept.includes(metadata.name)).reverse();
      assert.equal(removed.filter((object) => isRemovedPool(later, object)).length, 1);
      await assertOnlyBigGoes(2, async () => {
        await apply(later);
        for (const { kind, metadata } of removed) {
          await kubectl("delete", kind, metadata.name, "--namespace=media", "--cascade=background", "--wait=false");
        }
      });
    });

    it("uses a larger range for new machines, and keeps the others", async () => {
      const earlier = (await inventory()).map(({ name }) => name);
      // The provider takes the lowest free address.
      network.nodeRange = "10.10.40.91-10.10.40.120";
      workers.wk = { count: 3 };
      await up();
      await settled("media", 1, 3);
      const added = (await inventory()).filter(({ name }) => !earlier.includes(name));
      assert.deepEqual(
        added.map(({ guest }) => guest.address),
        ["127.0.40.91"],
      );
    });

    it("deletes the cluster with its VMs", () => remove("media"));

    it("needs no other privileges than those of the manual", assertNothingRefused);
  });
});
