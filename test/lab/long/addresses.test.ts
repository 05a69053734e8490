import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { Talosctl } from "../../../src/operations/clients/talosctl.ts";
import { runCommand } from "../support/command-line.ts";
import { assumedDefaults, importOf } from "../support/import.ts";
import { changed, fewestApiServers, fewestMembers, rebootOrder } from "../support/judge.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { type Mishaps, silent, TestSite } from "../support/site.ts";

const talos = "v1.14.1";
const faults: Mishaps["faults"] = [{ provider: "talosctl", operation: "reboot", kind: "lost", times: 1 }];

function networkOf(prefix: string, more: object = { vip: `${prefix}.10` }) {
  const ranges = { podSubnets: ["10.244.0.0/16"], serviceSubnets: ["10.96.0.0/16"] };
  const loadBalancerRanges = [`${prefix}.200-${prefix}.220`];
  return {
    mode: "external",
    nodeSubnets: [`${prefix}.0/24`],
    gateways: [`${prefix}.1`],
    loadBalancerRanges,
    ...ranges,
    ...more,
  };
}

function machine(name: string, suffix: number, address?: string) {
  const role = suffix < 20 ? "controlplane" : "worker";
  const own = address ? { addresses: [address] } : {};
  return { name, role, suffix, macAddress: `02:00:00:00:00:${suffix}`, installDisk: "/dev/nvme0n1", ...own };
}

/** Deploys a cluster for the tests of a suite. */
function deployed(first: object) {
  const site = new TestSite();
  const set = (value: object) => site.edit("luna", (config) => Object.assign(config, value));
  before(async () => {
    const versions = { talos, kubernetes: "1.36.4", cilium: "1.20.5", gatewayApi: "1.6.1" };
    site.edit("shared", ({ releases }) => Object.assign(Object(releases).stable, versions));
    set({ addons: { cilium: true }, workers: {}, ...first });
    await site.deploy("luna");
  });
  after(() => site.remove());
  return {
    site,
    set,
    up: async () => (await site.succeed("up luna --only")).luna,
    failure: async (flags = "", mishaps: Mishaps = { previewFirst: false }) =>
      JSON.stringify((await site.run(`up luna --only${flags}`, silent, mishaps)).stacks[0]?.failure ?? "succeeded"),
    peers: () =>
      Object.values(site.world().parts.talos?.etcd ?? {})
        .at(-1)
        ?.members.map(({ address }) => address)
        .sort(),
    issuers: () =>
      Object.values(site.world().parts.talos?.machines ?? {}).flatMap(
        ({ active }) =>
          site.read(`.orrery/lab/talos/configurations/${active?.hash}`).match(/issuerURL: (.*)/)?.[1] ?? [],
      ),
  };
}

describe("addresses of bare-metal machines", () => {
  const [one, two] = [machine("one", 11), machine("two", 12)];
  const { site, set, up, failure, peers } = deployed({
    network: networkOf("192.168.7"),
    controlPlanes: { count: 0 },
    metal: [one, two, machine("three", 13), machine("box", 21)],
  });

  it("change one at a time while etcd has its quorum, also after a lost response", async () => {
    const mark = site.mark();
    set({
      metal: [
        one,
        machine("two", 12, "192.168.7.52"),
        machine("three", 13, "192.168.7.53"),
        machine("box", 21, "192.168.7.61"),
      ],
    });
    const { luna } = await site.succeed("preview luna --only");
    assert.match(JSON.stringify(luna), /three moves from 192.168.7.13 to 192.168.7.53, with a drain and a reboot/);
    assert.doesNotMatch(JSON.stringify(luna), /without a reboot|not known/);
    assert.match(await failure("", { faults }), /injected fault/);
    await up();
    assert.deepEqual(peers(), ["192.168.7.11", "192.168.7.52", "192.168.7.53"]);
    assert.deepEqual(rebootOrder(site.recordsSince(mark)), ["two", "three", "box"]);
    assert.equal(fewestMembers(site.recordsSince(mark)), 2);
    assert.deepEqual(site.recordsSince(mark, "etcd.leave"), []);
    assert.match(site.read(".orrery/lab/luna/talosconfig"), /192\.168\.7\.53/);
    assert.equal((await site.succeed("preview luna --only")).luna?.result, "unchanged");
  });

  it("change for the only control plane, and are not reverted halfway", async () => {
    set({ metal: [one] });
    await up();
    const moved = { metal: [machine("one", 11, "192.168.7.51")] };
    set(moved);
    assert.match(await failure("", { faults }), /injected fault/);
    set({ metal: [one] });
    assert.match(await failure(), /an interrupted run has already moved one to 192.168.7.51/);
    set(moved);
    await up();
    assert.deepEqual(peers(), ["192.168.7.51"]);
  });

  it("move to another subnet after a reset, with a snapshot", async () => {
    const { snapshot } = await runCommand(site, 0, "backup", "luna");
    set({ metal: [one], network: networkOf("192.168.20") });
    assert.match(await failure(), /one still has the address 192.168.7.51.*docs\/networks.md#another-subnet/);
    await site.withEngine("luna", () =>
      new Talosctl(talos, site.read(".orrery/lab/luna/talosconfig")).reset({
        name: "one",
        address: "192.168.7.51",
      }),
    );
    await site.pass(60);
    assert.match(await failure(), /192.168.7.51.*at the planned address: .*192.168.20.11.*`maintenanceAddress`/);
    set({ allowDataLoss: ["cilium/ciliumloadbalancerippool/default"] });
    assert.match(await failure(), /one answers neither at 192.168.7.51 nor at 192.168.20.11/);
    set({ allowDataLoss: [] });
    const maintenanceAddress = "192.168.20.140";
    site.changeWorld(({ parts }) =>
      Object.assign(parts.talos?.machines[`metal/${one.macAddress}`]?.hardware ?? {}, {
        addresses: [maintenanceAddress],
      }),
    );
    set({ metal: [{ ...one, maintenanceAddress }] });
    assert.match(await failure(" --refresh"), /has lost its data/);
    await runCommand(site, 0, "restore", "luna", "--from", snapshot);
    await site.succeed("up luna --only --refresh");
    assert.deepEqual(peers(), ["192.168.20.11"]);
  });
});

describe("the address of a machine with DHCP", () => {
  const at = (address: string, more = {}) => ({ metal: [{ ...machine("one", 11, address), dhcp: true, ...more }] });
  const { site, set, up, peers } = deployed({
    network: networkOf("192.168.7"),
    controlPlanes: { count: 0 },
    ...at("192.168.7.11"),
  });
  const key = "metal/02:00:00:00:00:11";
  const reserve = (reservation: string) =>
    site.changeWorld(({ parts }) => Object.assign(parts.talos?.machines[key]?.hardware ?? {}, { reservation }));

  it("changes with a reboot, although the configuration stays", async () => {
    reserve("192.168.7.51");
    set(at("192.168.7.51"));
    assert.match(JSON.stringify(await site.succeed("preview luna --only")), /its address, with a reboot/);
    await up();
    assert.deepEqual(peers(), ["192.168.7.51"]);
  });

  it("changes together with its extensions", async () => {
    const image = () => site.world().parts.talos?.machines[key]?.installed?.image;
    const before = image();
    set(at("192.168.7.52", { dhcp: false, extensions: ["siderolabs/intel-ucode"] }));
    await up();
    assert.deepEqual(peers(), ["192.168.7.52"]);
    assert.notEqual(image(), before);
  });
});

describe("the endpoint of a cluster of VMs", () => {
  const first = "https://192.168.7.11:6443";
  const { site, set, up, failure, peers, issuers } = deployed({
    network: networkOf("192.168.7", {}),
    controlPlanes: { count: 1 },
    workers: { wk: { count: 1 } },
  });
  const server = () => site.read(".orrery/lab/luna/kubeconfig").match(/server: (.*)/)?.[1];

  it("becomes a VIP when the only control plane gets two more", async () => {
    set({ network: networkOf("192.168.7"), controlPlanes: { count: 3 } });
    await up();
    assert.deepEqual([server(), peers()?.length, issuers()], ["https://192.168.7.10:6443", 3, [first, first, first]]);
  });

  it("does not become a name that does not answer", async () => {
    const mark = site.mark();
    set({ network: networkOf("192.168.7", { vip: "192.168.7.10", endpoint: "https://k8s.invalid:6443" }) });
    assert.match(await failure(), /was not changed, because the Kubernetes API does not answer at the new endpoint/);
    assert.deepEqual(site.recordsSince(mark, "node.configure"), []);
  });

  for (const [endpoint, more] of [
    ["https://k8s.example.net:6443", { vip: "192.168.7.10", endpoint: "https://k8s.example.net:6443" }],
    ["https://192.168.7.9:6443", { vip: "192.168.7.9" }],
  ] as const) {
    it(`becomes ${endpoint} with the first issuer, and replaces nothing`, async () => {
      const mark = site.mark();
      set({ network: networkOf("192.168.7", more) });
      const { luna: preview } = await site.succeed("preview luna --only");
      const outcome = await up();
      assert.ok(changed(preview, "update").includes("kubernetes luna-kubernetes"));
      assert.deepEqual(changed(outcome, "update"), changed(preview, "update"));
      assert.deepEqual(
        outcome?.changes.filter(({ operation }) => operation !== "update"),
        [],
      );
      assert.deepEqual([server(), issuers()], [endpoint, [first, first, first]]);
      assert.deepEqual(rebootOrder(site.recordsSince(mark)), []);
      assert.equal(fewestApiServers(site.recordsSince(mark)), 2);
    });
  }

  it("keeps its first issuer in machine-config and in later runs", async () => {
    const documents = await runCommand(site, 0, "machine-config", "luna", "lunacp01");
    assert.ok(JSON.stringify(documents).includes(`"issuerURL":"${first}"`));
    assert.equal((await site.succeed("preview luna --only")).luna?.result, "unchanged");
  });

  it("keeps its first issuer after the state was lost", async () => {
    rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
    assert.deepEqual((await importOf(site, "luna")).warnings, [assumedDefaults("luna")]);
    const mark = site.mark();
    await site.succeed("up luna");
    assert.deepEqual(site.recordsSince(mark, "node.configure"), []);
  });

  it("stays while a control plane is exchanged to get another address", async () => {
    const addresses = ["192.168.7.53"];
    set({ overrides: { lunacp03: { addresses } } });
    assert.match(await failure(), /overrides.lunacp03.addresses.*#exchange-a-control-plane/);
    set({ controlPlanes: { suffixes: [11, 12, 16] }, overrides: { lunacp06: { addresses } } });
    await up();
    assert.deepEqual(peers(), ["192.168.7.11", "192.168.7.12", ...addresses]);
  });

  it("moves to another subnet and VLAN with a snapshot and the same keys", async () => {
    const authority = () => site.read(".orrery/lab/luna/kubeconfig").match(/authority-data: .*/)?.[0];
    const before = authority();
    const { snapshot } = await runCommand(site, 0, "backup", "luna");
    set({ network: networkOf("192.168.20"), overrides: {} });
    assert.match(await failure(), /docs\/networks.md#another-subnet/);
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01", "lunacp02", "lunacp06", "lunawk01"], "delete"));
    set({ network: { ...networkOf("192.168.20"), vlanId: 20 } });
    assert.match(await failure(" --refresh", {}), /has lost its data/);
    await runCommand(site, 0, "restore", "luna", "--from", snapshot);
    const { luna } = await site.succeed("up luna --only --refresh", silent, true);
    assert.deepEqual(changed(luna, "create"), []);
    assert.deepEqual(peers(), ["192.168.20.11", "192.168.20.12", "192.168.20.16"]);
    assert.deepEqual([server(), authority(), issuers()], ["https://192.168.20.10:6443", before, [first, first, first]]);
  });
});
