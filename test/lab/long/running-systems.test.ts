import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { findDrift } from "../../../src/cli/drift/find-drift.ts";
import { callInFolder } from "../../../src/lab/tools/folder.ts";
import { withPulumi } from "../support/automation.ts";
import { byHand } from "../support/by-hand.ts";
import { importOf } from "../support/import.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

const [agent, iscsi] = ["siderolabs/qemu-guest-agent", "siderolabs/iscsi-tools"];
const [plane, worker] = ["192.168.7.11", "192.168.7.21"];
const url = (file: string) => `https://git.example.net/${file}`;

describe("nodes that run something else than the state has stored", () => {
  const site = new TestSite();
  const stable = {
    talos: "v1.12.11",
    kubernetes: "1.33.13",
    cilium: "1.19.11",
    image: { source: "factory" },
    extensions: [agent],
  };
  const release = (changes: Partial<typeof stable>) =>
    site.edit(
      "shared",
      (config) => void Object.assign(config, { releases: { stable: Object.assign(stable, changes) } }),
    );
  const set = (settings: object) => site.edit("luna", (config) => void Object.assign(config, settings));
  const manifests = (cni: string, extraManifests: string[]) =>
    set({
      machine: {
        controlPlanePatches: [{ cluster: { network: { cni: { name: "custom", urls: [url(cni)] } }, extraManifests } }],
      },
    });
  const plainUp = async () => (await withPulumi(site, "luna", (stack, options) => stack.up(options))).join();
  const machine = (world = site.world()) => world.parts.talos?.machines["vm/102021"] ?? assert.fail();
  const drift = async () => {
    const request = { stacks: ["luna"], only: true, lab: true, json: false, parallel: 2, folder: site.folder };
    const found = await findDrift(request, { display: () => silent, stop: neverStopped });
    return [...found.failures, ...found.drift].join("\n");
  };

  async function subjects(kind: string, work: () => Promise<unknown>): Promise<string[]> {
    const mark = site.mark();
    await work();
    return site.recordsSince(mark, kind).map(({ subject }) => subject);
  }
  const upgradedBy = (line: string) => subjects("node.upgrade", () => site.succeed(line));

  async function talosctl(node: string, line: string): Promise<void> {
    const files = { talosconfig: site.read(".orrery/lab/luna/talosconfig") };
    const args = `--talosconfig talosconfig -n ${node} -e ${node} ${line}`.split(" ");
    const { stderr, code } = await callInFolder(join(site.folder, ".orrery/lab"), "talosctl", { args, files, env: {} });
    assert.equal(code, 0, stderr);
  }

  /** Returns a function that rolls the worker's VM back. */
  function snapshot(): () => void {
    const { installed, persisted, active } = machine();
    return () => site.changeWorld((world) => void Object.assign(machine(world), { installed, persisted, active }));
  }
  let withoutIscsi: () => void;

  before(async () => {
    site.edit("luna", (config) => {
      for (const key of Object.keys(config)) delete config[key];
    });
    const ranges = { nodeSubnets: ["192.168.7.0/24"], podSubnets: ["10.244.0.0/16"], serviceSubnets: ["10.96.0.0/12"] };
    set({
      id: 102,
      release: "stable",
      network: { mode: "external", gateways: ["192.168.7.1"], vip: "192.168.7.10", ...ranges },
      controlPlanes: { count: 1 },
      workers: { wk: { count: 1 } },
      provided: ["cni"],
      addons: { cilium: false, "gateway-api": false, "cert-manager": { settings: { gatewayApi: false } } },
      rollout: { canaries: ["lunawk01"] },
    });
    manifests("cilium-1.18.yaml", [url("argocd-2.14.yaml")]);
    release({});
    const faults = [{ provider: "kubernetes", operation: "create", kind: "error", message: "no add-on" }];
    assert.match(JSON.stringify(await site.run("up luna", undefined, { faults })), /no add-on/);
    set({ addons: { cilium: false, "gateway-api": false } });
    withoutIscsi = snapshot();
  });
  after(() => site.remove());

  const cannotPause = /cannot pause the upgrade.*lunacp01 lacks the extension siderolabs\/iscsi-tools/;

  it("upgrades no other node than a canary after a first `up` that has failed", async () => {
    release({ extensions: [agent, iscsi] });
    assert.match(JSON.stringify(await site.run("preview luna")), cannotPause);
    release({ extensions: [agent] });
    assert.deepEqual(await upgradedBy("up luna --only"), []);
    release({ extensions: [agent, iscsi] });
    assert.deepEqual(await upgradedBy("up luna"), ["lunawk01"]);
  });

  it("refuses an empty list of canaries during a pause", async () => {
    set({ rollout: { canaries: [] } });
    assert.match(await plainUp(), /is empty while the upgrade pauses.*set the previous release/s);
    release({ extensions: [agent] });
    assert.deepEqual(await upgradedBy("up luna"), ["lunawk01"]);
  });

  it("upgrades no other node than a canary after an import", async () => {
    set({ rollout: { canaries: ["lunawk01"] } });
    release({ extensions: [agent, iscsi] });
    await site.succeed("up shared");
    for (const file of site.files().filter((path) => path.includes("/stacks/orrery/luna."))) rmSync(file);
    await importOf(site, "luna");
    assert.match(await plainUp(), cannotPause);
    set({ rollout: {} });
    assert.deepEqual(await upgradedBy("up luna --only"), ["lunacp01", "lunawk01"]);
  });

  it("gives a VM that was rolled back its extension again with --refresh", async () => {
    withoutIscsi();
    const { luna } = await site.succeed("status luna");
    assert.match(luna?.warnings.join() ?? "", /lunawk01 .* lacks the extension siderolabs\/iscsi-tools/);
    const { effects = [] } = (await site.succeed("preview luna --only --refresh")).luna ?? {};
    assert.equal(effects.filter(({ kind, node }) => kind === "reboot" && node === "lunawk01").length, 1);
    assert.deepEqual(await upgradedBy("up luna --only --refresh"), ["lunawk01"]);
  });

  it("accepts the versions of an upgrade by hand through two minor versions", async () => {
    const image = machine().installed?.image.replace(/:v1.*/, "");
    for (const node of [plane, worker]) await talosctl(node, `upgrade --image ${image}:v1.14.1`);
    for (const version of ["1.34.13", "1.35.12"]) await talosctl(plane, `upgrade-k8s --to ${version}`);
    release({ talos: "v1.14.1", kubernetes: "1.35.12" });
    const upgraded = await subjects("node.upgrade", async () => assert.equal((await site.upgrade("luna")).length, 1));
    assert.deepEqual(upgraded, []);
  });

  let beforeUpgrade: () => void;

  it("reports an extension that was added by hand, and keeps it with --refresh", async () => {
    beforeUpgrade = snapshot();
    const id = "a".repeat(64);
    const text = `customization: { systemExtensions: { officialExtensions: [${agent}, ${iscsi}, siderolabs/btrfs] } }`;
    site.changeWorld(({ parts }) => void Object.assign(parts.talos?.schematics ?? {}, { [id]: text }));
    await talosctl(worker, `upgrade --image factory.talos.dev/nocloud-installer/${id}:v1.14.1`);
    const { luna } = await site.succeed("up luna --only --refresh");
    assert.match(luna?.warnings.join() ?? "", /lunawk01 also has the extension siderolabs\/btrfs; `up` leaves it/);
    assert.ok(machine().installed?.image.includes(id));
  });

  it("names the extensions and manifests that an upgrade affects, and only applies the planned manifests", async () => {
    release({ talos: "v1.14.2", kubernetes: "1.36.4" });
    manifests("cilium-1.19.yaml", []);
    const { upgrade = "" } = (await site.succeed("preview luna")).luna ?? {};
    assert.match(upgrade, /Removes +the extension siderolabs\/btrfs from lunawk01:/);
    assert.match(upgrade, /Manifests .*: https:\/\/git.example.net\/cilium-1.19.yaml$/m);
    assert.deepEqual(await subjects("kubernetes.manifest", () => site.succeed("up luna")), ["cilium-1.19.yaml"]);
  });

  it("upgrades a VM that was rolled back to older versions only on request, also with plain Pulumi", async () => {
    beforeUpgrade();
    assert.match(await drift(), /lunawk01: runs Talos v1.14.1 instead of v1.14.2, and runs Kubernetes 1.35.12 instead/);
    assert.deepEqual(await subjects("node.upgrade", async () => assert.equal(await plainUp(), "")), []);
    await byHand(site, "luna", ({ shell }) => shell("kubectl annotate node lunawk01 orrery/catching-up=true"));
    assert.deepEqual(await subjects("node.upgrade", async () => assert.equal(await plainUp(), "")), ["lunawk01"]);
    assert.equal(await drift(), "");
  });

  it("reports a configuration that was rolled back, and applies it again as the hint says", async () => {
    const rollBack = snapshot();
    set({ workers: { wk: { count: 1, sysctls: { "vm.max_map_count": "262144" } } } });
    const warnings = async (line: string) => (await site.succeed(line)).luna?.warnings.join("\n") ?? "";
    const differs = /not in effect on lunawk01: the machine configuration differs/;
    assert.doesNotMatch(await warnings("up luna --only"), /machine configuration differs/);
    rollBack();
    const status = await warnings("status luna");
    assert.match(status, /lunawk01: the machine configuration differs from the deployed one in .*max_map_count/);
    assert.match(await warnings("up luna --only --refresh"), differs);
    let output = "";
    await withPulumi(site, "luna", async (stack, options) => {
      output = (await stack.up({ ...options, refresh: true })).stdout;
    });
    assert.match(output, differs);
    assert.match(await warnings("status luna"), differs);
    const [annotate = ""] = status.match(/annotate node [^`]+/) ?? [];
    await byHand(site, "luna", ({ shell }) => shell(`kubectl ${annotate}`));
    assert.doesNotMatch(await warnings("up luna --only --refresh"), differs);
    assert.doesNotMatch(await warnings("status luna"), differs);
  });
});
