import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describeUpgrade } from "../../../../src/model/effects.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { waitForLeaders } from "../../../../src/operations/health/leader-election.ts";
import { address } from "./helpers.ts";
import { installerOf, openRig, type Rig, schematic } from "./operations-rig.ts";

describe("an upgrade of nodes with Talos 1.13", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.13.8");
  });
  afterEach(() => rig.close());

  const to = "v1.13.9";
  const subjects = (kind: string) => rig.lab.records(kind).map(({ subject }) => subject);
  const versions = () => rig.options.cluster.nodes.map(({ name }) => rig.machineOf(name).installed?.talosVersion);
  const failDrain = (skip: number) =>
    rig.lab.world.faults.add({ provider: "kubectl", operation: "drain", kind: "error", message: "error: no", skip });
  const talosctl = (suffix: number, ...args: string[]) =>
    new LiveCluster(rig.options.cluster)
      .connect()
      .then((tools) => tools.talosctl.call({ name: `node${suffix}`, address: address(suffix) }, args));

  it("installs an image with a digest, which Talos does not find together with its tag", async () => {
    const [tagged, digest] = [`registry.example.net:5000/installer:${to}`, `sha256:${"1".repeat(64)}`];
    rig.lab.world.part("registries", () => ({}))[tagged] = digest;
    const installer = `${tagged}@${digest}`;
    await assert.rejects(
      talosctl(21, "upgrade", "--image", installer),
      /failed: error during upgrade: .* not found in containerd store$/,
    );
    await rig.upgrade({ to, installer }).run();
    assert.deepEqual(versions(), Array(5).fill(to));
    assert.ok(rig.logged.includes("node21: Talos v1.13.8 -> v1.13.9"), rig.logged.join("\n"));
  });

  it("reports another image of the same version as such", async () => {
    const other = "1".repeat(64);
    rig.lab.talos.api.part.schematics[other] = "customization:\n  extraKernelArgs: [quiet]\n";
    const release = { installer: installerOf("v1.13.8").replace(schematic, other) };
    const plan = describeUpgrade(await rig.upgrade(release).preview());
    assert.match(plan, /Talos +another image of v1\.13\.8 +5 nodes reboot/);
    await rig.upgrade(release).run();
    assert.ok(rig.logged.includes("node21: another image of Talos v1.13.8"), rig.logged.join("\n"));
  });

  it("pulls on all nodes first, writes each system before the drain, and reboots the holder of the VIP last", async () => {
    assert.match(
      await rig.upgrade({ to }).preview().then(describeUpgrade),
      /: node12, node13, node11, node21, node22$/,
    );
    await rig.upgrade({ to }).run();
    const events = rig.events("node.pull", "node.upgrade", "node.cordon", "node.reboot", "node.uncordon");
    assert.ok(events.slice(0, 5).every((event) => event.startsWith("node.pull")));
    assert.deepEqual(subjects("node.reboot"), ["node12", "node13", "node11", "node21", "node22"]);
    const isBefore = (first: string, second: string) =>
      events.indexOf(`node.${first}`) < events.indexOf(`node.${second}`);
    for (const name of subjects("node.reboot")) assert.ok(isBefore(`upgrade ${name}`, `cordon ${name}`), name);
    assert.ok(isBefore("uncordon node13", "upgrade node11"), "no control plane writes while another one is away");
    assert.ok(isBefore("upgrade node22", "uncordon node21"), "the next worker writes in the meantime");
    assert.deepEqual(
      rig
        .kubernetes()
        .all("nodes")
        .flatMap(({ metadata }) => Object.keys(metadata.annotations ?? {})),
      [],
    );
  });

  describe("whose first control plane is the leader", () => {
    const handovers = () => subjects("leader.evicted").filter((name) => name.endsWith("node12"));
    beforeEach(() =>
      new LiveCluster(rig.options.cluster).connect().then((tools) => waitForLeaders(rig.options, tools, "node11")),
    );

    it("hands over during the pull, and still waits for the new leaders", async () => {
      rig.calls.length = 0;
      failDrain(0);
      await assert.rejects(rig.upgrade({ to }).run(), /drain/);
      const order = rig.calls.flatMap((call) => /patch leases|etcd snapshot/.exec(call) ?? []);
      assert.deepEqual(order, ["patch leases", "patch leases", "etcd snapshot"]);
      assert.equal(handovers().length, 2);
      const writtenMs = rig.lab.records("node.upgrade")[0]?.atMs ?? assert.fail();
      for (const { node, sinceMs } of Object.values(rig.kubernetes().state.leaders ?? assert.fail()))
        assert.ok(node === "node13" && writtenMs - sinceMs >= 35_000);
    });

    it("keeps the leaders until a leaving node is drained, because they replace its pods", async () => {
      const removeNodes = () => Promise.reject(new Error("the drain begins"));
      await assert.rejects(rig.upgrade({ to }, { leaving: ["node23"], removeNodes }).run(), /the drain begins/);
      assert.deepEqual(handovers(), []);
    });

    it("hands over only once if the pull keeps failing", async () => {
      rig.calls.length = 0;
      for (let run = 0; run < 2; run++) {
        rig.lab.world.faults.add({ provider: "talosctl", operation: "image", kind: "error", message: "no such host" });
        await assert.rejects(rig.upgrade({ to }).run(), /pull/);
        await new LiveCluster(rig.options.cluster).connect().then((tools) => waitForLeaders(rig.options, tools));
      }
      assert.equal(rig.calls.filter((call) => call.includes("patch leases")).length, 2);
    });

    it("keeps the leaders while the health of etcd is unknown", async () => {
      const call = { provider: "talosctl", operation: "etcd", subject: address(13) };
      rig.lab.world.faults.add({ ...call, kind: "error", message: "connection refused" });
      await assert.rejects(rig.upgrade({ to }).run(), /not healthy: node13/);
      assert.deepEqual(handovers(), []);
    });
  });

  it("changes no node if one cannot pull the installer", async () => {
    const message = "error from node: failed to pull image: no such host";
    rig.lab.world.faults.add({
      provider: "talosctl",
      operation: "image",
      subject: address(22),
      kind: "error",
      message,
    });
    await assert.rejects(rig.upgrade({ to }).run(), /talosctl image pull on node22 .* no such host; the next/);
    assert.deepEqual(rig.events("node.upgrade", "node.cordon"), []);
  });

  it("shows the error of the installer, and does not drain the node", async () => {
    await assert.rejects(
      rig.upgrade({ to, installer: installerOf("v1.16.0") }).run(),
      /upgrade failed with exit code 1; host version v1\.13\.8 is too old to upgrade to Talos v1\.16\.0; /,
    );
    assert.deepEqual(subjects("node.cordon"), []);
  });

  it("continues without writing a system twice, and keeps the snapshot from before", async () => {
    failDrain(0);
    await assert.rejects(rig.upgrade({ to }).run(), /node12 starts the new system at its next reboot/);
    const folder = join(rig.lab.folder, "snapshots");
    const name = "luna-talos-v1.13.8-kubernetes-1.31.4";
    const first = readFileSync(join(folder, `${name}.db.enc`));
    rig.lab.world.faults.clear();
    await rig.upgrade({ to }).run();
    assert.deepEqual(subjects("node.upgrade"), ["node12", "node13", "node11", "node21", "node22"]);
    assert.deepEqual(readdirSync(folder).sort(), [`${name}-2.db.enc`, `${name}.db.enc`]);
    assert.deepEqual(readFileSync(join(folder, `${name}.db.enc`)), first);
  });

  it("writes the previous system again if the upgrade is reverted before the reboot", async () => {
    failDrain(0);
    await assert.rejects(rig.upgrade({ to }).run());
    rig.lab.world.faults.clear();
    assert.equal(await rig.upgrade({}).isComplete(), false);
    await rig.upgrade({}).run();
    assert.deepEqual(subjects("node.reboot"), ["node12"]);
    assert.deepEqual(versions(), Array(5).fill("v1.13.8"));
  });

  it("stops at the first node on which the new system does not start", async () => {
    rig.machineOf("node12").bootFault = { talosVersion: to, reason: "no disk" };
    await assert.rejects(
      rig.upgrade({ to }).run(),
      /node12 returned to Talos v1\.13\.8, because v1\.13\.9 did not start/,
    );
    assert.deepEqual(subjects("node.upgrade"), ["node12"]);
  });

  it("loses the connection if Kubernetes is upgraded through the holder of the VIP", async () => {
    await assert.rejects(talosctl(11, "upgrade-k8s", "--to", "1.32.10"), /read: connection timed out/);
  });

  it("upgrades Kubernetes through another control plane, prunes nothing, and repeats after a connection error", async () => {
    const message = "rpc error: code = Unavailable desc = read: connection reset by peer";
    rig.lab.world.faults.add({
      operation: "upgrade-k8s",
      token: "kubelet",
      subject: "node12",
      kind: "error",
      message,
      times: 1,
    });
    await rig.upgrade({ kubernetes: "1.32.10" }).run();
    const through = rig.calls.filter((call) => call.includes("upgrade-k8s")).map((call) => call.split(" ")[2]);
    assert.deepEqual(through, [address(12), address(11)], "the VIP has moved in between");
    assert.deepEqual(rig.events("kubernetes.pruned", "kubernetes.upgrade"), ["kubernetes.upgrade luna"]);
  });
});
