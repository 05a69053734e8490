import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { talosctlPath } from "../../../machines/tools/required-tools.ts";
import { run } from "../../../machines/tools/run-tool.ts";
import { driver } from "./support/driver.ts";
import { bootMachine, hardwareOf, machineName } from "./support/metal.ts";
import { deployForSuite, ipv4Network, realCluster } from "./support/suite.ts";

const suffixes = { one: 11, two: 12, three: 13, worker: 21 };
const spare = 33;
const metal = Object.entries(suffixes).map(([name, suffix]) => {
  return { name, suffix, role: name === "worker" ? "worker" : "controlplane", ...hardwareOf(suffix) };
});
const cluster = await realCluster({ network: ipv4Network, controlPlanes: { count: 0 }, workers: {}, metal });
const up = "up luna --only";

function editNode(name: string, settings: object): void {
  cluster.edit((config) => Object.assign(config.metal[Object.keys(suffixes).indexOf(name)], settings));
}

async function memberOf(name: string) {
  const rows = (await cluster.talosctl("one", "etcd", "members")).split("\n").map((row) => row.split(/\s+/));
  const [, id, , peerUrl] = rows.find((row) => row[2] === name) ?? assert.fail(`${name} is no member`);
  return { id, peerUrl };
}

/** Runs the Orrery CLI, and returns the nodes that have rebooted. */
async function rebootedBy(line: string): Promise<string[]> {
  const before = await cluster.boots();
  await cluster.succeed(line);
  const after = await cluster.boots();
  return cluster.facts.nodes.filter((_, index) => before[index] !== after[index]).map(({ name }) => name);
}

async function assertSettled(): Promise<void> {
  await cluster.saveCredentials();
  await cluster.assertComplete();
  assert.deepEqual(await cluster.secrets(), ["before"]);
  assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
}

(cluster.driver.canReboot ? describe : describe.skip)("changes to bare metal with real Talos", () => {
  deployForSuite(cluster, [...Object.values(suffixes), spare].map(machineName), async () => {
    for (const serial of Object.values(suffixes)) await bootMachine(cluster, serial);
    await cluster.succeed("up luna");
    for (const { name } of metal) editNode(name, { maintenanceAddress: undefined });
    await cluster.succeed(up);
    await cluster.saveCredentials();
    await cluster.createSecret("before");
  });

  it("gives a reader credentials that read, but change nothing", async () => {
    const files = await cluster.dataCenter.command("credentials luna alice --role reader --talos --hours 1");
    const kubectl = (line: string) => run("kubectl", ["--kubeconfig", files.kubeconfig, ...line.split(" ")]);
    const target = ["--talosconfig", files.talosconfig, "-n", cluster.addressOf("worker")];
    const talosctl = (line: string) =>
      run(talosctlPath(cluster.facts.release.talos, true), [...target, ...line.split(" ")]);

    assert.match((await kubectl("get nodes")).stdout, /worker/);
    assert.match((await kubectl("get pods -A")).stdout, /kube-apiserver-one/);
    assert.match((await talosctl("services")).stdout, /kubelet\s+Running/);
    for (const line of ["get secrets", "create configmap a", "label node worker a=b", "delete node worker"]) {
      assert.match((await kubectl(line)).stderr, /User "orrery:reader:alice:\w{7}" cannot/, line);
    }
    for (const line of ["get machineconfig", "reboot --wait=false", "service kubelet restart"]) {
      assert.match((await talosctl(line)).stderr, /not authorized/, line);
    }
    await cluster.kubectl("delete", "clusterrolebindings", "-l", "orrery/user=alice");
    assert.match((await kubectl("get nodes")).stderr, /Forbidden/);
  });

  it("replaces a dead control plane with a machine at another address", async () => {
    const before = await memberOf("three");
    await driver("remove", machineName(suffixes.three));
    await bootMachine(cluster, spare);
    editNode("three", hardwareOf(spare));
    await cluster.succeed("replace luna three");
    assert.notEqual((await memberOf("three")).id, before.id);
    await assertSettled();
    editNode("three", { maintenanceAddress: undefined });
    assert.deepEqual(await rebootedBy(up), []);
  });

  it("moves a control plane and its member of etcd to another address", async () => {
    const { id } = await memberOf("two");
    editNode("two", { addresses: ["10.102.0.52"] });
    await cluster.succeed(up);
    assert.deepEqual(await memberOf("two"), { id, peerUrl: "https://10.102.0.52:2380" });
    assert.deepEqual(await cluster.nodesWith("10.102.0.12/", "get", "addresses"), []);
    await assertSettled();
    assert.equal((await cluster.nodes()).two.status.addresses[0].address, "10.102.0.52");
  });

  it("changes the endpoint and the VIP without a reboot, and still accepts older tokens", async () => {
    const token = (await cluster.kubectl("create", "token", "default", "--duration=24h")).trim();
    cluster.edit(({ network }) => Object.assign(network, { vip: "10.102.0.9" }));
    assert.deepEqual(await rebootedBy(up), []);
    await assertSettled();
    assert.match(await cluster.kubectl("config", "view"), /server: https:\/\/10\.102\.0\.9:6443/);
    assert.deepEqual(await cluster.nodesWith(`${ipv4Network.vip}/`, "get", "addresses"), []);
    for (const name of ["one", "two", "three"]) {
      const server = [`--server=https://${cluster.addressOf(name)}:6443`, "--insecure-skip-tls-verify"];
      const { stdout, stderr } = await run("kubectl", [
        "--kubeconfig=/dev/null",
        ...server,
        `--token=${token}`,
        "auth",
        "whoami",
      ]);
      assert.match(stdout, /system:serviceaccount:default:default/, stderr);
    }
  });

  it("upgrades a canary past a blocking budget once that is listed, and then the other nodes", async () => {
    const pods = () => cluster.kubectl("get", "pods", "-l", "app=db", "-o", "name");
    const available = () => cluster.kubectl("wait", "--for=condition=Available", "deployment/db");
    await cluster.kubectl("create", "deployment", "db", "--image=registry.k8s.io/pause:3.10");
    await cluster.kubectl("create", "poddisruptionbudget", "db", "--selector=app=db", "--min-available=1");
    await available();
    const [pod, boots] = [await pods(), await cluster.boots()];
    cluster.editRelease((release) => release.extensions.push({ name: "siderolabs/iscsi-tools" }));
    cluster.edit(({ rollout }) => Object.assign(rollout, { canaries: ["worker"], drainTimeoutSeconds: 45 }));
    await cluster.succeed("up shared");
    assert.match((await cluster.succeed("preview luna --only")).warnings.join("\n"), /default\/db/);
    assert.match(await cluster.fail(up), /overrideBudgets/);
    assert.deepEqual([await pods(), await cluster.boots()], [pod, boots]);

    cluster.edit(({ rollout }) => Object.assign(rollout, { overrideBudgets: ["default/db"] }));
    assert.deepEqual(await rebootedBy(up), ["worker"]);
    await available();
    assert.notEqual(await pods(), pod);
    const [schematic = "?"] = (await cluster.configurationOf("worker")).match(/(?<=installer\/)\w{64}/) ?? [];
    const upgraded = () => cluster.nodesWith(schematic, "get", "extensions");
    assert.deepEqual(await upgraded(), ["worker"]);
    const { summary } = await cluster.succeed("status luna");
    assert.deepEqual(summary?.kind === "cluster" && summary.canaries?.remaining.toSorted(), ["one", "three", "two"]);

    cluster.edit(({ rollout }) => Object.assign(rollout, { canaries: undefined }));
    assert.deepEqual(await rebootedBy(up), ["one", "two", "three"]);
    assert.deepEqual(await upgraded(), Object.keys(suffixes));
    await assertSettled();
  });

  it("writes a support bundle with the logs of the nodes, and without their keys and tokens", async () => {
    const { file, missing } = await cluster.dataCenter.command("support luna");
    assert.deepEqual(missing, []);
    const bundle = readFileSync(file, "utf8");
    assert.match(bundle, /"caller":"etcdserver/);
    for (const { name } of metal)
      assert.ok(bundle.includes(`${name}: logs kubelet <==\n${cluster.addressOf(name)}: `), name);
    const configuration = await cluster.configurationOf("one");
    // Talos writes some keys as base64, and others as PEM.
    const secrets = configuration.match(/(?<=(key|token|secret): |PRIVATE KEY-----\s+)[\w+/.=]{20,}/gi) ?? [];
    assert.ok(secrets.length >= 9, `found ${secrets.length} secrets`);
    assert.deepEqual(
      secrets.filter((secret) => bundle.includes(secret)),
      [],
    );
  });
});
