/**
 * `npm run test:real:proxmox -- cluster` takes one cluster through its whole life, with nothing simulated: plain `pulumi`, the
 * real plugins, and VMs that boot Talos from the Image Factory. It ends with a table for bug reports.
 *
 * In addition to what main.ts lists, it needs the official Pulumi CLI, kubectl, and the network of
 * docs/first-cluster.md for the cluster ID: VLAN 250, with a router that connects it to this machine and the Internet.
 * The nodes use the addresses that end with 10, 11, 21, 31 and 131.
 *
 * `ORRERY_PROXMOX_SETTINGS` names a YAML file with other settings. Each key is optional:
 *
 *     release: { talos: v1.14.0, image: { secureBoot: true } } # added to the release
 *     upgradeTo: v1.14.1
 *     cluster: # added to orrery:cluster
 *       machine: { diskEncryption: tpm }
 *       rollout: { healthTimeoutSeconds: 1800 }
 *
 * After a failure, the VMs stay, and the test prints the value of `ORRERY_PROXMOX_SITE` with which the next run continues.
 * Select its steps with `--grep`; the last one removes everything. That folder has the output of all commands.
 *
 * Without KVM, it needs two cores that are faster than 2.0 GHz, or containerd fails its health checks.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import manifest from "../../../package.json" with { type: "json" };
import type { Open } from "./support/client.ts";
import { configurationOf } from "./support/configuration.ts";
import { MetalMachine } from "./support/metal.ts";
import { assertReached, createPods, runIn, withProtectedPod } from "./support/pods.ts";
import { resultTable } from "./support/results.ts";
import { target } from "./support/suite.ts";
import { TalosSite } from "./support/talos-site.ts";

describe("a cluster of real Talos VMs", function () {
  this.bail(true);
  const site = new TalosSite(target, process.env.ORRERY_PROXMOX_SITE);
  const metal = new MetalMachine(site);
  const original = join(site.folder, "hosts.json");
  const [controlPlane, worker] = ["lunacp01", "lunawk01"];
  const { api } = target;
  let isDestroyed = false;

  const editWorker = (settings: object) => site.edit((config) => Object.assign(config.workers.wk, settings));
  const assertUnchanged = () => site.pulumi("preview --expect-no-changes --stack luna");
  const nodeOf = async (name: string) => JSON.parse(await site.kubectl("get", "node", name, "-o", "json"));
  const versionOf = async (name: string) =>
    (await site.talosctl(name, "version")).match(/Server:.*?Tag:\s+(\S+)/s)?.[1];
  const read = async (node: string, ...resource: string[]) =>
    JSON.parse(await site.talosctl(node, "get", ...resource, "-o", "json")).spec;

  async function assertWorking(): Promise<void> {
    await assertReached(site);
    for (const name of [controlPlane, worker]) assert.equal((await nodeOf(name)).spec.unschedulable, undefined);
  }

  async function assertEmptyDrives(): Promise<void> {
    for (const suffix of [11, 21]) {
      const { config, pending } = await site.hosts.vm(suffix);
      assert.deepEqual([config.ide0, pending], ["none,media=cdrom", []]);
    }
  }

  /** Takes a snapshot between two Secrets. Returns its file, and a check that only the first Secret exists. */
  async function backUp() {
    const [before, after] = ["before", "after"].map((name) => `${name}-${Date.now()}`);
    await site.kubectl("create", "secret", "generic", before, "--from-literal=key=kept");
    const [, file] = (await site.orrery("backup luna")).match(/saved an etcd snapshot as (\S+)/) ?? [];
    await site.kubectl("create", "secret", "generic", after);
    const assertRestored = async () => {
      await assertWorking();
      assert.equal(atob(await site.kubectl("get", "secret", before, "-o", "jsonpath={.data.key}")), "kept");
      assert.equal(await site.kubectl("get", "secret", after, "--ignore-not-found"), "");
    };
    return { file, assertRestored };
  }

  before("reads the configuration of the hosts", async () => {
    if (!existsSync(original)) writeFileSync(original, JSON.stringify(await configurationOf(target)));
  });

  after("prints the results", async () => {
    const { talos, kubernetes, cilium } = site.plan.facts.release;
    const versions = { Orrery: manifest.version, "Proxmox VE": (await api.get("/version")).version };
    console.log(`\n${resultTable(this, { ...versions, Talos: talos, Kubernetes: kubernetes, Cilium: cilium })}\n`);
    if (isDestroyed) site.hosts.files.remove();
    else console.log(`The VMs stay; ORRERY_PROXMOX_SITE=${site.folder} continues with them.`);
  });

  it("0a creates the cluster, in which one pod reaches another by its name", async () => {
    await site.orrery("setup");
    for (const stack of ["shared", "luna"]) {
      await site.pulumi(`stack select --create ${stack}`);
      await site.pulumi(`up --yes --stack ${stack}`);
    }
    await site.saveCredentials();
    await createPods(site);
    await assertWorking();
    await assertUnchanged();
  });

  it("0b has empty CD drives and encrypted disks, and ignores router advertisements", async () => {
    await assertEmptyDrives();
    const volumes = { [controlPlane]: ["STATE", "EPHEMERAL", "ETCD"], [worker]: ["STATE", "EPHEMERAL", "u-data"] };
    for (const [node, names] of Object.entries(volumes)) {
      for (const name of names) assert.equal((await read(node, "volumestatus", name)).encryptionProvider, "luks2");
      if (!site.plan.facts.addresses.nodeSubnets.some(({ family }) => family === "ipv6")) continue;
      assert.equal((await site.talosctl(node, "read", "/proc/sys/net/ipv6/conf/eth0/accept_ra")).trim(), "0");
    }
  });

  it("1a reboots the worker for a change that needs it", async () => {
    const before = await Promise.all([controlPlane, worker].map((name) => site.bootOf(name)));
    const file = { path: "/var/orrery-test", op: "create", permissions: 0o644, content: before[1] };
    editWorker({ patches: [{ machine: { files: [file] } }] });
    await site.up();
    assert.equal(await site.talosctl(worker, "read", file.path), file.content);
    assert.equal(await site.bootOf(controlPlane), before[0]);
    assert.notEqual(await site.bootOf(worker), before[1]);
    await assertWorking();
  });

  it("1b restarts the worker through its guest agent, with more memory", async () => {
    editWorker({ memoryMiB: 4096 });
    await site.up();
    const [, total] = (await site.talosctl(worker, "read", "/proc/meminfo")).match(/MemTotal:\s+(\d+) kB/) ?? [];
    assert.ok(Number(total) > 3072 * 1024, `the worker has ${total} kB`);
    assert.deepEqual((await site.hosts.vm(21)).pending, []);
    await assertWorking();
  });

  it("2a upgrades Talos", async () => {
    const { upgradeTo } = site.settings;
    assert.notEqual(await versionOf(worker), upgradeTo, "upgradeTo must differ from the version of the release");
    site.editRelease((release) => Object.assign(release, { talos: upgradeTo }));
    await site.orrery("setup");
    await site.pulumi("up --yes --stack shared");
    await site.up();
    assert.deepEqual(await Promise.all([controlPlane, worker].map(versionOf)), [upgradeTo, upgradeTo]);
    await assertWorking();
    await assertUnchanged();
  });

  it("2b reports a system that does not boot, and takes the upgrade back", async () => {
    // Talos refuses this value early in its boot.
    editWorker({ kernelArguments: ["talos.experimental.wipe=nothing"] });
    assert.match(await site.up("fails"), /lunawk01 returned to .* did not start on it/);
    assert.doesNotMatch(await site.talosctl(worker, "read", "/proc/cmdline"), /wipe/);
    editWorker({ kernelArguments: undefined });
    await site.up();
    await assertWorking();
    await assertUnchanged();
  });

  it("3a restores a backup after the loss of the control plane's disk", async () => {
    const { file, assertRestored } = await backUp();
    const { path, config } = await site.hosts.vm(11);
    await api.change("POST", `${path}/status/stop`);
    await api.change("PUT", `${path}/unlink`, { idlist: "scsi0", force: 1 });
    const disk = String(config.scsi0)
      .replace(/:[^,]+/, ":16,format=raw")
      .replace(/,size=\w+/, "");
    await api.change("POST", `${path}/config`, { scsi0: disk, boot: config.boot });
    await api.change("POST", `${path}/status/start`);
    const output = await site.orrery("up luna --only --refresh", "fails");
    assert.match(output, /the VM of lunacp01 runs no system/);
    assert.match(output, /has lost its data/);
    await site.orrery(`restore luna --from ${file}`);
    await site.orrery("up luna --only --refresh");
    await assertRestored();
    await assertEmptyDrives();
  });

  it("3b restores a damaged etcd with --wipe, and keeps the other volumes", async () => {
    const { file, assertRestored } = await backUp();
    const damage = 'for log in lib/etcd/member/wal/*.wal; do dd if=/dev/urandom of="$log" count=8 conv=notrunc; done';
    await runIn(site, controlPlane, "/var", `echo kept >orrery-test; ${damage}`);
    const boot = await site.bootOf(controlPlane);
    await site.talosctl(controlPlane, "reboot", "--wait=false");
    await site.eventually(async () => assert.notEqual(await site.bootOf(controlPlane), boot));
    assert.match(await site.orrery(`restore luna --from ${file}`, "fails"), /add --wipe lunacp01/);
    await site.orrery(`restore luna --from ${file} --wipe ${controlPlane}`);
    await site.up();
    await assertRestored();
    assert.equal(await site.talosctl(controlPlane, "read", "/var/orrery-test"), "kept\n");
  });

  it("4 replaces the worker, whose data disk keeps its files", async () => {
    await runIn(site, worker, "/var/mnt/data", "echo kept >file; sync");
    const { uuid } = await read(worker, "volumestatus", "EPHEMERAL");
    await site.orrery(`replace luna ${worker} --yes`);
    await assertWorking();
    assert.notEqual((await read(worker, "volumestatus", "EPHEMERAL")).uuid, uuid);
    assert.equal(await site.talosctl(worker, "read", "/var/mnt/data/file"), "kept\n");
    await assertEmptyDrives();
    await assertUnchanged();
  });

  it("4b stops the nodes cleanly although a disruption budget blocks a drain, and starts them again", async () => {
    const vms = await Promise.all([11, 21].map((suffix) => site.hosts.vm(suffix)));
    const tasks = async (): Promise<Open[]> => {
      const lists = vms.map(({ host, status }) => api.get(`/nodes/${host}/tasks?vmid=${status.vmid}&source=all`));
      return (await Promise.all(lists)).flat();
    };
    await withProtectedPod(site, worker, async () => {
      const earlier = new Set((await tasks()).map(({ upid }) => upid));
      const output = await site.orrery("shutdown luna --yes");
      assert.match(output, /^off: lunacp01, lunawk01$/m);
      assert.doesNotMatch(output, /lost power|may drain/);
      for (const { path } of vms) assert.equal((await api.get(`${path}/status/current`)).status, "stopped");
      // Only these tasks cut the power or ask the guest agent.
      const stops = (await tasks()).filter(({ upid, type }) => !earlier.has(upid) && /^qm(stop|shutdown)$/.test(type));
      assert.deepEqual(stops, []);
      assert.match(await site.orrery("power-on luna"), /^healthy: lunacp01, lunawk01$/m);
      for (const name of [controlPlane, worker]) assert.equal((await nodeOf(name)).spec.unschedulable, undefined);
    });
    await assertWorking();
    await assertUnchanged();
  });

  it("5a installs a bare-metal machine", async () => {
    await metal.remove();
    await metal.create();
    site.edit((config) => Object.assign(config, { metal: [metal.entry] }));
    await site.up();
    site.edit((config) => delete config.metal[0].maintenanceAddress);
    await site.up();
    await assertReached(site, site.plan.facts.nodes.find((node) => node.metal)?.name);
  });

  it("5b removes the machine, which returns to maintenance mode", async () => {
    const { name } = site.plan.facts.nodes.find((node) => node.metal) ?? assert.fail("5a has not run");
    site.edit((config) => delete config.metal);
    await site.up();
    assert.equal(await site.kubectl("get", "node", name, "--ignore-not-found"), "");
    await site.eventually(async () => assert.equal(await metal.stage(), "maintenance"));
    await metal.remove();
  });

  it("6 destroys the stacks, and leaves nothing on the hosts", async () => {
    for (const stack of ["luna", "shared"]) await site.pulumi(`destroy --yes --run-program --stack ${stack}`);
    await metal.remove();
    const wanted: Open = JSON.parse(readFileSync(original, "utf8"));
    assert.deepEqual(JSON.parse(JSON.stringify(await configurationOf(target))), wanted);
    isDestroyed = true;
  });
});
