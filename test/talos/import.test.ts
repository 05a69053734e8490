import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse, stringify } from "yaml";
import { registriesPatch } from "../../machines/config/common.ts";
import { talosctlPath } from "../../machines/tools/required-tools.ts";
import { requireWithin } from "../../machines/wait.ts";
import { secretsBundleOf } from "../../operations/import/secrets-bundle.ts";
import { driver } from "./support/driver.ts";
import { inMaintenance, realCluster } from "./support/suite.ts";

const cluster = await realCluster();
const { folder } = cluster.site;
const { talos, kubernetes } = cluster.facts.release;
const [node, address, password] = ["plain", "10.102.0.51", "password-of-the-registry"];
const itWithReboot = cluster.driver.canReboot ? it : it.skip;

async function inFolder(program: string, line: string): Promise<string> {
  const options = { cwd: folder, env: { ...process.env, ...cluster.dataCenter.env } };
  return (await promisify(execFile)(program, line.split(" "), options)).stdout;
}

const talosctl = (line: string) => inFolder(talosctlPath(talos, true), line);
const configuration = () => cluster.talosctl(address, "get", "machineconfig", "v1alpha1", "-o", "jsonpath={.spec}");
const bootId = () => cluster.talosctl(address, "read", "/proc/sys/kernel/random/boot_id");
const importCluster = () =>
  cluster.dataCenter.command(`import luna --talosconfig ${folder}/talosconfig --node ${address}`);

/** Returns what changes if the cluster is lost or created again. */
async function identity() {
  const uid = await cluster.kubectl("get", "namespace", "kube-system", "-o", "jsonpath={.metadata.uid}");
  return [uid, await cluster.talosctl(address, "etcd", "members"), secretsBundleOf(await configuration(), node)];
}

describe("a cluster from plain talosctl on real Talos", () => {
  let before: string[];

  it("is created without Orrery", async () => {
    await cluster.open();
    rmSync(join(folder, "Pulumi.luna.yaml"));
    // `RealCluster` reads the stack file, which only the import writes.
    Object.defineProperty(cluster, "facts", { value: { nodes: [], release: { talos } } });
    const {
      registryMirrors = {},
      dnsServers,
      ntpServers,
      patches = [],
    } = cluster.driver.machine as Record<string, never>;
    const own = [
      {
        machine: {
          network: { nameservers: dnsServers },
          time: { servers: ntpServers },
          sysctls: { "net.ipv4.tcp_keepalive_time": "600" },
        },
      },
      // Talos' default range of services contains the address of the node.
      { cluster: { network: { serviceSubnets: ["10.200.0.0/16"] }, allowSchedulingOnControlPlanes: true } },
      registriesPatch(registryMirrors, { "registry.example.net": { username: "me", password } }),
      ...patches,
    ];
    for (const [index, patch] of own.entries()) writeFileSync(join(folder, `${index}.patch`), stringify(patch));
    const flags = own.map((_, index) => `--config-patch @${index}.patch`).join(" ");
    await talosctl(`gen config luna https://${address}:6443 --kubernetes-version ${kubernetes} ${flags}`);
    await driver("start", node, "bc:24:11:00:00:51", `${address}/24`, "10.102.0.254", "", talos);
    await inMaintenance(cluster, address);
    await talosctl(`apply-config --insecure -n ${address} --file controlplane.yaml`);
    await requireWithin(300, async () => void (await cluster.talosctl(address, "bootstrap")));
    await cluster.talosctl(address, "kubeconfig", join(folder, "kubeconfig"));
    await requireWithin(600, async () => void (await cluster.kubectl("wait", "--for=condition=Ready", `node/${node}`)));
    before = await identity();
  });

  it("is imported without any change, and the preview shows what differs", async () => {
    const [running, boot] = [await configuration(), await bootId()];
    await cluster.succeed("up shared");
    assert.deepEqual(await importCluster(), { ok: true, stacks: ["luna"], file: "Pulumi.luna.yaml", warnings: [] });
    assert.ok(!cluster.site.read("Pulumi.luna.yaml").includes(password));
    const { changes, upgrade } = await cluster.succeed("preview luna --only");
    const planned = changes.map(({ operation, urn }) => `${operation} ${urn.split(":").at(-1)}`);
    assert.deepEqual(planned, [`update ${node}`]);
    assert.doesNotMatch(upgrade ?? "", /reboot/);
    assert.deepEqual([await configuration(), await bootId()], [running, boot]);
  });

  itWithReboot("keeps its data, keys and settings in the first up", async () => {
    await cluster.succeed("up luna --only");
    assert.deepEqual(await identity(), before);
    const running = await configuration();
    for (const text of [password, "tcp_keepalive_time"]) assert.ok(running.includes(text), text);
    await cluster.kubectl("get", "daemonset", "-n", "kube-system", "kube-flannel", "kube-proxy");
    assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
  });

  itWithReboot("leaves Orrery as docs/import.md describes, and gets its lost state back", async () => {
    const boot = await bootId();
    const own = `--talosconfig .orrery/luna/talosconfig -n ${address}`;
    writeFileSync(join(folder, "node.yaml"), await talosctl(`${own} get machineconfig v1alpha1 -o jsonpath={.spec}`));
    await talosctl("gen secrets --from-controlplane-config node.yaml");
    assert.deepEqual(parse(readFileSync(join(folder, "secrets.yaml"), "utf8")), parse(before[2] ?? ""));
    for (const stack of ["luna", "shared"])
      await inFolder("pulumi", `stack rm ${stack} --force --preserve-config --yes`);
    assert.ok(existsSync(join(folder, "Pulumi.luna.yaml")));
    await talosctl(`${own} apply-config --file node.yaml --dry-run`);

    assert.deepEqual(await importCluster(), { ok: true, stacks: ["shared", "luna"], warnings: [] });
    assert.deepEqual((await cluster.succeed("preview luna")).changes, []);
    assert.deepEqual([await identity(), await bootId()], [before, boot]);
  });

  after(async function () {
    await cluster.dataCenter.close();
    if (process.env.ORRERY_TALOS_KEEP || this.test?.parent?.tests.some((test) => test.isFailed())) {
      console.log(`The node keeps running; its site is ${folder}.`);
      return;
    }
    await driver("remove", node);
    cluster.site.remove();
  });
});
