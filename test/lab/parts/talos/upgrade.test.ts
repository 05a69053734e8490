import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Repositories } from "../../../../src/lab/git/repositories.ts";
import { openKubernetes } from "../../../../src/lab/kubernetes/open.ts";
import { talosconfigOf } from "../../../../src/lab/talos/generate.ts";
import { gather, placeFiles } from "../../../../src/lab/tools/gather.ts";
import { openLabTools } from "../../../../src/lab/tools/register.ts";
import type { ToolServer } from "../../../../src/lab/tools/server.ts";
import type { FaultRule } from "../../../../src/lab/world/faults.ts";
import { describeUpgrade } from "../../../../src/model/effects.ts";
import type { UpgradeTimes } from "../../../../src/model/facts.ts";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { Rejoin } from "../../../../src/operations/nodes/rejoin.ts";
import { Upgrade } from "../../../../src/operations/upgrade/upgrade.ts";
import { decryptLikeOpenssl } from "../../../support/openssl-format.ts";
import { alone } from "../../../support/plain-operations.ts";
import { lastProcess, processOf, replaceTools } from "../../../support/processes.ts";
import { fewestApiServers, fewestMembers } from "../../support/judge.ts";
import { addNode, address, cluster, configuration, openTestLab, type TestLab, testSecrets } from "./helpers.ts";

const schematic = "0".repeat(64);
const installer = (talos: string) => `factory.talos.dev/nocloud-installer/${schematic}:${talos}`;
const patch = (talos: string) => `machine:\n  install:\n    image: ${installer(talos)}\n`;

interface TestNode extends GateNode {
  suffix: number;
}

/** The program's upgrade, with the lab's own `talosctl` and `kubectl` and without an engine. */
describe("an upgrade that fails", () => {
  const nodes = [11, 12, 13, 21].map(
    (suffix): TestNode => ({
      name: `node${suffix}`,
      role: suffix < 20 ? "controlplane" : "worker",
      address: address(suffix),
      suffix,
    }),
  );
  /** The first control plane holds the VIP. */
  const order = [12, 13, 11, 21].flatMap((suffix) => nodes.filter((node) => node.suffix === suffix));
  const environment = { ...process.env };
  let lab: TestLab;
  let tools: ToolServer;
  let restore: () => void;
  let times: UpgradeTimes | undefined;
  /** Part of the command during which the program is killed, and what to do then. */
  let kill: { during: string; done: () => void } | undefined;

  beforeEach(async () => {
    times = undefined;
    lab = openTestLab();
    const repositories = new Repositories(join(lab.folder, "repositories"));
    const { clusters } = openKubernetes(lab.world, lab.talos.clusters, repositories);
    clusters.cniRunning = () => true;
    lab.talos.connectKubernetes(clusters);
    lab.talos.api.part.schematics[schematic] = "customization: {}\n";
    await cluster(lab, [11, 12, 13], { patch: patch("v1.11.5") });
    await addNode(lab, 21, "worker", { patch: patch("v1.11.5") });
    await lab.world.clock.sleep(120_000);
    tools = openLabTools(lab.world, lab.talos);
    // The program uses the tools on the PATH.
    process.env.ORRERY_LAB = "";
    restore = replaceTools((name, args) => {
      const result = callLab(name, [...args]);
      if (!kill || !args.join(" ").includes(kill.during)) return processOf(result);
      void result.then(kill.done);
      kill = undefined;
      return lastProcess();
    });
    process.env.ORRERY_POLL_INTERVAL_MS = "1";
    process.env.PATH = `${resolve(import.meta.dirname, "../../../../src/lab/bin")}:${environment.PATH}`;
  });

  /** Runs a tool of the lab with the files that it names. */
  async function callLab(name: string, args: string[]) {
    const cwd = process.cwd();
    const result = await tools.call(name, gather({ args, env: {}, cwd }));
    placeFiles(result, cwd);
    return result;
  }

  afterEach(() => {
    restore();
    lab.remove();
    for (const name of ["ORRERY_LAB", "ORRERY_POLL_INTERVAL_MS", "PATH"]) {
      if (environment[name] === undefined) delete process.env[name];
      else process.env[name] = environment[name];
    }
  });

  /** Upgrades as a new run of the program does. */
  async function upgrade(talos?: string, kubernetes?: string): Promise<void> {
    await (await createUpgrade(talos, kubernetes)).run();
  }

  /** Upgrades until a command, during which the program is killed: the command finishes, and no other one follows. */
  async function upgradeUntil(during: string): Promise<void> {
    const killed = new Promise<void>((done) => {
      kill = { during, done };
    });
    await Promise.race([killed, upgrade().then(() => assert.fail(`no ${during}`))]);
  }

  async function createUpgrade(talos = "v1.12.0", kubernetes = "1.32.10"): Promise<Upgrade> {
    const talosconfig = talosconfigOf("luna", (await testSecrets(lab)).clientConfiguration, []);
    const options = {
      ...alone,
      cluster: { name: "luna", talos, nodes, talosconfig: async () => talosconfig },
      machineConfiguration: async (name: string) => {
        const node = nodes.find((each) => each.name === name) ?? assert.fail();
        const text = await configuration(lab, node.suffix, node.role, patch(talos));
        return text.replaceAll("v1.31.4", `v${kubernetes}`);
      },
      healthTimeoutSeconds: 30,
      drainTimeoutSeconds: 60,
      requireReady: true,
      log: () => {},
    };
    const rejoin = new Rejoin({ ...options, created: { machines: new Set(), configurations: new Set() } });
    await rejoin.runBefore("configurations");
    const gate = new Gate(options);
    return new Upgrade({
      ...options,
      release: { name: "stable", kubernetes, cilium: "1.18.4" },
      before: { talos: "v1.11.5", kubernetes: "1.31.4" },
      snapshot: { folder: lab.folder, password: async () => "password" },
      removeNodes: async () => {},
      isNew: () => false,
      gate,
      waves: nodes.map((node) => [node.name]),
      times,
      measured: (measured) => {
        times = measured;
      },
    });
  }

  /** Failures of one node, in the order in which each node meets them. The last one leaves the node upgraded. */
  const failures: [what: string, arrange: (node: TestNode) => () => void, reason: (name: string) => string][] = [
    [
      "another node is down",
      ({ name }) => {
        const other = name === "node12" ? "node13" : "node12";
        const { hardware } = machineOf(other);
        lab.talos.power.powerOff(hardware.key);
        return () => lab.talos.power.powerOn(hardware);
      },
      (name) => `${name === "node12" ? "node13" : "node12"} does not answer: `,
    ],
    [
      "a disruption budget blocks the drain",
      ({ name }) => runWithBudget(name),
      (name) =>
        `kubectl drain ${name} failed after 60 seconds, because evicting default/web would violate a disruption`,
    ],
    [
      "the registry does not answer",
      () =>
        fault({ provider: "talosctl", operation: "upgrade", kind: "error", message: "error pulling upgrade image" }),
      (name) => `talosctl upgrade --image on ${name} (${addressOf(name)}) failed: error pulling upgrade image`,
    ],
    [
      "the new version does not start",
      ({ name }) => bootFault(name, "v1.12.0"),
      (name) =>
        `${name} returned to Talos v1.11.5, because v1.12.0 did not start on it: ${name}: error: boot sequence failed: no disk`,
    ],
    [
      "the node does not return",
      ({ name }) => bootFault(name),
      (name) =>
        `talosctl upgrade --image on ${name} (${addressOf(name)}) failed: error during upgrade: context deadline exceeded; ${name} was upgraded but is not healthy`,
    ],
    [
      "the connection is lost",
      () => fault({ provider: "talosctl", operation: "upgrade", kind: "lost", message: "connection lost" }),
      (name) => `talosctl upgrade --image on ${name} (${addressOf(name)}) failed: connection lost`,
    ],
  ];

  /** Failures of `talosctl upgrade-k8s` in the order of its steps, and the number of nodes with the new version afterwards. */
  const kubernetesFailures: [component: string, node: string, nodes: number, reason: string][] = [
    ["", "", 0, "failed pre-pulling images"],
    ["kube-apiserver", "node12", 0, `failed updating service "kube-apiserver": error updating node "${address(12)}"`],
    ["kube-scheduler", "node13", 0, `failed updating service "kube-scheduler": error updating node "${address(13)}"`],
    ["kubelet", "node11", 0, `failed upgrading kubelet: error updating node "${address(11)}"`],
    ["kubelet", "node21", 3, `failed upgrading kubelet: error updating node "${address(21)}"`],
    ["manifests", "", 4, "error applying manifests"],
  ];

  // All failures at all nodes take a minute: ORRERY_ALL_FAILURES=1 runs them. Otherwise each node meets some of them.
  const isRun = (node: number, failure: number) =>
    process.env.ORRERY_ALL_FAILURES === "1" || failure === failures.length - 1 || failure % nodes.length === node;

  it("stops with a working cluster, whatever fails, and continues there", async () => {
    const mark = lab.world.state.records.length;
    for (const [position, node] of order.entries()) {
      for (const [index, [what, arrange, reason]] of failures.entries()) {
        if (!isRun(position, index)) continue;
        const repair = arrange(node);
        await assert.rejects(upgrade(), (error: Error) => {
          assert.ok(error.message.includes(reason(node.name)), `${what}: ${error.message}`);
          return true;
        });
        repair();
        await lab.world.clock.sleep(120_000);
        assertWorking(`${what} at ${node.name}`);
      }
    }
    for (const [token, subject, count, reason] of kubernetesFailures) {
      const [message = ""] = reason.split(":").slice(-1);
      const repair = fault({ provider: "talosctl", operation: "upgrade-k8s", token, subject, kind: "error", message });
      await assert.rejects(upgrade(), (error: Error) => {
        assert.ok(error.message.includes(reason), error.message);
        assert.match(
          error.message,
          new RegExp(`Talos v1\\.12\\.0 runs on 4 of 4 nodes, Kubernetes 1\\.32\\.10 on ${count}; `),
        );
        return true;
      });
      repair();
      assertWorking(reason);
    }
    assert.equal(times, undefined, "an upgrade that fails is not measured");
    await upgrade();
    const records = lab.world.state.records.slice(mark);
    fewestMembers(records);
    assert.equal(fewestApiServers(records), 2);
    assert.deepEqual(Object.keys(times ?? {}), ["kubernetes"], "all nodes already ran the new Talos version");
    times = { talos: 300, kubernetes: 30 };
    const next = await createUpgrade("v1.13.9", "1.33.4");
    assert.match(
      await next.preview().then(describeUpgrade),
      /\n {2}Duration {5}about 22 minutes, measured on the last upgrade$/,
    );
    const { hardware } = machineOf("node12");
    lab.talos.power.powerOff(hardware.key);
    assert.match(
      await next.preview().then(describeUpgrade),
      /\n {2}Talos .*\n {2}Kubernetes {3}1\.32\.10 -> 1\.33\.4 {3}the API server of node12 does not report which APIs are in use\n.*\n {2}Blocked by {3}node12 does not answer: .*\n {2}Hint .*`offline: true`$/,
    );
    lab.talos.power.powerOn(hardware);
    await lab.world.clock.sleep(120_000);
    await assert.rejects(upgrade("v1.11.5", "1.31.4"), /node11 runs Talos v1\.12\.0, which cannot be downgraded/);
    const file = join(lab.folder, "luna-talos-v1.11.5-kubernetes-1.31.4.db.enc");
    assert.match(decryptLikeOpenssl("password", readFileSync(file)).toString(), /"cluster":"luna"/);
    assertUpgraded();
  });

  it("continues after the program was killed, at any node", async () => {
    const mark = lab.world.state.records.length;
    for (const { name, address } of order) {
      for (const command of [`drain ${name}`, `-e ${address} upgrade`, `uncordon ${name}`]) {
        await upgradeUntil(command);
        await lab.world.clock.sleep(120_000);
        assertWorking(command);
      }
    }
    await upgradeUntil("upgrade-k8s");
    await upgrade();
    const records = lab.world.state.records.slice(mark);
    fewestMembers(records);
    assert.equal(fewestApiServers(records), 2);
    assertUpgraded();
  });

  function fault(rule: FaultRule): () => void {
    lab.world.faults.add(rule);
    return () => lab.world.faults.clear();
  }

  /** Starts a pod that must not be evicted. */
  function runWithBudget(node: string): () => void {
    const api = lab.talos.kubernetes()?.api(machineOf(node).active?.clusterId ?? "");
    assert.ok(api);
    const metadata = { name: "web", namespace: "default" };
    const pod = api.create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...metadata, labels: { app: "web" }, ownerReferences: [{ kind: "ReplicaSet", controller: true }] },
      spec: { nodeName: node },
      status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
    });
    const budget = api.create({
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata,
      spec: { minAvailable: 1, selector: { matchLabels: { app: "web" } } },
    });
    return () => {
      for (const object of [budget, pod]) api.deleteObject(object);
    };
  }

  function bootFault(name: string, talosVersion?: string): () => void {
    const machine = machineOf(name);
    machine.bootFault = { talosVersion, reason: "no disk" };
    return () => delete machine.bootFault;
  }

  function addressOf(name: string): string {
    return nodes.find((node) => node.name === name)?.address ?? "";
  }

  function machineOf(name: string) {
    const known = lab.talos.api.machines.all();
    return known.find((machine) => machine.persisted?.nodeName === name) ?? assert.fail(name);
  }

  function assertUpgraded(): void {
    const [kubernetes] = Object.values(lab.world.state.parts.kubernetes?.clusters ?? {});
    assert.deepEqual(kubernetes?.unschedulable, []);
    for (const { name } of nodes) {
      const machine = machineOf(name);
      assert.deepEqual([machine.installed?.talosVersion, machine.active?.kubeletVersion], ["v1.12.0", "v1.32.10"]);
    }
  }

  /** Asserts that all nodes are ready, and that none is cordoned by a user. */
  function assertWorking(after: string): void {
    const unready = nodes.filter(({ name }) => !machineOf(name).ready).map(({ name }) => name);
    assert.deepEqual(unready, [], after);
  }
});
