import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { Repositories } from "../../../../src/lab/git/repositories.ts";
import { openKubernetes } from "../../../../src/lab/kubernetes/open.ts";
import { talosconfigOf } from "../../../../src/lab/talos/generate.ts";
import { openLabTools } from "../../../../src/lab/tools/register.ts";
import type { ToolServer } from "../../../../src/lab/tools/server.ts";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { stageOf } from "../../../../src/operations/health/absence.ts";
import { vipHolder } from "../../../../src/operations/health/vip.ts";
import { Rejoin } from "../../../../src/operations/nodes/rejoin.ts";
import { Removal } from "../../../../src/operations/nodes/removal.ts";
import { FirstBoots } from "../../../../src/operations/nodes/vms/first-boot.ts";
import { Arrival } from "../../../../src/operations/nodes/wait-for-install.ts";
import { alone } from "../../../support/plain-operations.ts";
import {
  addNode,
  address,
  cluster,
  configuration,
  hardware,
  openTestLab,
  type TestLab,
  testSecrets,
} from "./helpers.ts";

/** The program's operations on nodes, with the lab's own `talosctl` and `kubectl` and without an engine. */
describe("nodes that come back into a cluster of the lab", () => {
  const suffixes = [11, 12, 13];
  const nodes = suffixes.map(
    (suffix): GateNode => ({
      name: `node${suffix}`,
      role: "controlplane",
      address: address(suffix),
    }),
  );
  const before = { ...process.env };
  let lab: TestLab;
  let tools: ToolServer;
  let logged: string[];
  /** Kubernetes version of the release. */
  let kubernetes: string;

  beforeEach(async () => {
    lab = openTestLab();
    logged = [];
    kubernetes = "1.31.4";
    const repositories = new Repositories(join(lab.folder, "repositories"));
    const { clusters } = openKubernetes(lab.world, lab.talos.clusters, repositories);
    clusters.cniRunning = () => true;
    lab.talos.connectKubernetes(clusters);
    await cluster(lab, suffixes);
    tools = openLabTools(lab.world, lab.talos);
    process.env.ORRERY_LAB = await tools.listen();
    process.env.ORRERY_POLL_INTERVAL_MS = "1";
    process.env.PATH = `${resolve(import.meta.dirname, "../../../../src/lab/bin")}:${before.PATH}`;
  });

  afterEach(() => {
    tools.close();
    lab.remove();
    for (const name of ["ORRERY_LAB", "ORRERY_POLL_INTERVAL_MS", "PATH"]) {
      if (before[name] === undefined) delete process.env[name];
      else process.env[name] = before[name];
    }
  });

  async function options(plan: GateNode[]) {
    const talosconfig = talosconfigOf("luna", (await testSecrets(lab)).clientConfiguration, []);
    return {
      ...alone,
      cluster: { name: "luna", talos: "v1.11.5", nodes: plan, talosconfig: async () => talosconfig },
      machineConfiguration: async (name: string) =>
        (await configuration(lab, Number(name.slice(4)), "controlplane")).replaceAll(":v1.31.4", `:v${kubernetes}`),
      healthTimeoutSeconds: 300,
      drainTimeoutSeconds: 60,
      requireReady: true,
      log: (message: string) => void logged.push(message),
    };
  }

  async function rejoin(machines: string[] = [], plan = nodes): Promise<Rejoin> {
    return new Rejoin({
      ...(await options(plan)),
      created: { machines: new Set(machines), configurations: new Set() },
    });
  }

  const members = () =>
    lab.talos.api.etcd
      .of(lab.talos.api.machines.get("vm/102011")?.active?.clusterId ?? "")
      .flatMap((each) => each.members.filter((member) => lab.talos.api.etcd.runs(member)).map(({ name }) => name))
      .sort();

  it("finds nothing to do in a whole cluster", async () => {
    await (await rejoin()).run();
    assert.deepEqual(logged, []);
  });

  it("configures a machine that was lost and created again", async () => {
    lab.talos.power.destroyed(hardware(12).key);
    lab.talos.power.powerOn(hardware(12));
    await (await rejoin(["node12"])).run();
    assert.deepEqual(logged, ["node12 has no configuration: `up` applies it, and the node joins cluster luna again"]);
    assert.deepEqual(members(), ["node11", "node12", "node13"]);
  });

  describe("a VM that a resumed first `up` has created again", () => {
    const vm = { vmId: 102012, host: "pve01" };
    let resets: number;

    /** Returns the first boots of that run, whose probe gets no answer until the VM is reset. */
    async function waitForBootstrap(role: GateNode["role"]): Promise<FirstBoots> {
      lab.talos.power.destroyed(hardware(12).key);
      lab.talos.power.powerOn(hardware(12));
      resets = 0;
      const firstBoots = new FirstBoots({
        createProbe: async () => async () => ({ kind: resets > 0 ? "error" : "closed", reason: "refused" }),
        newVms: { hasCreated: (name) => name === "node12", proveCreated: async () => vm },
        vms: { reset: async () => void resets++ },
        vmOf: () => vm,
        healthTimeoutSeconds: 60,
        log: () => {},
      });
      const plan = nodes.map((node) => (node.name === "node12" ? { ...node, role } : node));
      const created = { machines: new Set(["node12"]), configurations: new Set<string>() };
      const given = await options(plan);
      await new LiveCluster(given.cluster)
        .connect()
        .then(({ talosctl }) => stageOf(plan[1] ?? assert.fail(), talosctl, 300));
      await new Arrival({ ...given, created, firstBoots }).beforeBootstrap();
      assert.match(logged.join("\n"), /node12 is in maintenance mode: it gets its configuration again/);
      return firstBoots;
    }

    it("is not reset while it installs the configuration that it got before the bootstrap", async () => {
      const firstBoots = await waitForBootstrap("worker");
      await firstBoots.requireIfCreated({ name: "node12", address: address(12) });
      assert.equal(resets, 0);
    });

    it("is reset if it hangs, and the bootstrap needs it", async () => {
      await waitForBootstrap("controlplane");
      assert.equal(resets, 1);
    });
  });

  it("does not install bare metal on a data disk, from `kept`, or with a bond whose ports it lacks", async () => {
    const disks = [
      { name: "sda", sizeGiB: 40 },
      { name: "sdb", sizeGiB: 900, isData: true },
    ];
    lab.talos.power.destroyed(hardware(12).key);
    lab.talos.power.powerOn(hardware(12, { disks }));
    const run = async (metal: Partial<GateNode>) => {
      const plan = nodes.map((node) => ({ ...node, macAddresses: [], ...metal }));
      await (await rejoin(["node12"], plan)).run();
    };
    await assert.rejects(run({ installDisk: "/dev/sdb" }), /would erase \/dev\/sdb \(966 GB, sata, contains u-data\)/);
    await assert.rejects(run({ bondLinks: ["eno1", "eno2"] }), /no port of `bond.links`; available: eth0/);
    await assert.rejects(run({ installDisk: "/dev/sda", isKept: true }), /remove node12 from `kept.nodes` first/);
    assert.equal(lab.records("node.install").length, 3);
    await run({ installDisk: "/dev/sda", bondLinks: ["eth0", "eth1"] });
    assert.deepEqual(members(), ["node11", "node12", "node13"]);
  });

  it("keeps the Kubernetes version of the cluster until it is upgraded", async () => {
    kubernetes = "1.32.10";
    lab.talos.power.destroyed(hardware(12).key);
    lab.talos.power.powerOn(hardware(12));
    await (await rejoin(["node12"])).runBefore("configurations");
    const { api } = lab.talos;
    const running = api.activeConfiguration(api.machines.get(hardware(12).key) ?? assert.fail());
    assert.match(running ?? "", /\/kubelet:v1\.31\.4\n/);
    assert.doesNotMatch(running ?? "", /:v1\.32/);
  });

  const remove = async (suffix: number) => {
    const removal = new Removal(await options(nodes.filter(({ name }) => name !== `node${suffix}`)));
    await removal.leave({ name: `node${suffix}`, address: address(suffix), keepsRunning: false });
  };

  it("restores the holder of the VIP, which has given it up before it left", async () => {
    await remove(11);
    assert.deepEqual(logged, []);
    await (await rejoin()).run();
    assert.deepEqual(members(), ["node11", "node12", "node13"]);
  });

  it("finds the VIP behind a name, and takes it from a control plane that leaves", async () => {
    const endpoint = "https://k8s.example.net:6443";
    const interfaces = [{ deviceSelector: { physical: true }, vip: { ip: address(10) } }];
    const patch = JSON.stringify({ machine: { network: { interfaces } }, cluster: { controlPlane: { endpoint } } });
    for (const suffix of suffixes) {
      await addNode(lab, suffix, "controlplane", { patch });
      await lab.world.clock.sleep(180_000);
    }
    const clients = new LiveCluster((await options(nodes)).cluster);
    const holder = await clients.connect().then(({ talosctl }) => vipHolder(nodes, endpoint, talosctl));
    assert.equal(holder, "node11");
    await remove(11);
    assert.deepEqual(logged, []);
  });

  it("finishes a removal whose request to leave got no answer", async () => {
    // The first request is `forfeit-leadership`.
    lab.world.faults.add({ operation: "etcd", subject: address(13), kind: "lost", skip: 1 });
    await remove(13);
    assert.match(logged.join(), /node13 could not leave etcd, so node11 removes it/);
    assert.deepEqual(members(), ["node11", "node12"]);
  });

  it("explains how to wipe a removed member that still has its data", async () => {
    const { etcd, machines } = lab.talos.api;
    const machine = machines.get(hardware(13).key) ?? assert.fail();
    etcd.remove(etcd.at(machine) ?? assert.fail(), machine.etcd?.memberId ?? "");
    const [absence] = await (await rejoin()).preview();
    assert.equal(absence?.remedy, "wipe");
    await assert.rejects(
      (await rejoin()).run(),
      /node13 is not an etcd member.* --system-labels-to-wipe EPHEMERAL.* back those up first/,
    );
    assert.ok(machine.etcd);
  });

  it("waits until added control planes vote, but not for one without a machine", async () => {
    const plan = [
      ...nodes,
      ...[14, 15, 16].map((suffix) => ({ ...nodes[0], name: `node${suffix}`, address: address(suffix) })),
    ];
    for (const suffix of [14, 15]) await addNode(lab, suffix, "controlplane");
    const { etcd, machines } = lab.talos.api;
    const votes = () => [14, 15].map((suffix) => etcd.votes(machines.get(hardware(suffix).key) ?? assert.fail()));
    assert.equal(votes()[1], false);
    const configurations = new Set(["node14", "node15", "node16"]);
    const created = { machines: configurations, configurations };
    await new Rejoin({ ...(await options(plan as GateNode[])), created }).run((name) => name !== "node16");
    assert.deepEqual(votes(), [true, true]);
  });

  it("reboots a control plane that has left etcd", async () => {
    const staying = nodes.filter(({ name }) => name !== "node13");
    const removal = new Removal(await options(staying));
    await removal.leave({ name: "node13", address: address(13), keepsRunning: false });
    logged = [];
    assert.deepEqual(members(), ["node11", "node12"]);
    await (await rejoin()).run();
    assert.deepEqual(logged, ["node13 has left cluster luna: `up` reboots it, and it joins again"]);
    assert.deepEqual(members(), ["node11", "node12", "node13"]);
  });
});
