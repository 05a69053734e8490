import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { findDrift } from "../../../src/cli/drift/find-drift.ts";
import { startForeignMetal } from "../support/foreign-metal.ts";
import { changesOf, events, importOf } from "../support/import.ts";
import { previewedUp } from "../support/previewed-up.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("import of bare metal with a bond, a VLAN, a lease and extensions", () => {
  const site = new TestSite(["shared"]);
  after(() => site.remove());

  const vlan = {
    vlanId: 30,
    addresses: ["192.168.1.50/24"],
    routes: [{ network: "0.0.0.0/0", gateway: "192.168.1.1" }],
  };
  const bond = { interface: "bond0", bond: { mode: "802.3ad", interfaces: ["eth0", "eth1"] }, vlans: [vlan] };
  // Orrery sorts extensions, so its schematic has another ID.
  const officialExtensions = ["siderolabs/util-linux-tools", "siderolabs/iscsi-tools"];
  const schematic = { customization: { extraKernelArgs: ["iommu=pt"], systemExtensions: { officialExtensions } } };
  const contents = `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: large }\ndata: { text: ${"x".repeat(5000)} }\n`;
  const reboots = (mark: number) =>
    events(site, mark).filter((event) => /^node\.(reboot|upgrade|install|running)/.test(event));

  it("reboots nothing in the next up, and only does once `kept` is removed", async function () {
    this.timeout(600_000);
    await site.deploy("shared");
    const talosconfig = await startForeignMetal(site, [
      {
        ...{ role: "controlplane", address: "192.168.1.50", schematic },
        patches: [
          { machine: { network: { interfaces: [bond] } } },
          { cluster: { inlineManifests: [{ name: "large", contents }] } },
        ],
      },
      { role: "worker", address: "192.168.1.60", patches: [{ machine: { sysctls: { "vm.nr_hugepages": "64" } } }] },
    ]);
    const mark = site.mark();
    const request = { talosconfig, nodes: ["192.168.1.50"], patches: [join(site.folder, "talos/192.168.1.60-0.yaml")] };
    const { warnings } = await importOf(site, "home", { ...request, dryRun: true });
    const kill = { kind: "kill", operation: "read", token: "Secrets" } as const;
    await assert.rejects(importOf(site, "home", request, [kill]), /failed while storing the secrets/);
    await site.withEngine("home", async (stack) => {
      await stack.cancel();
      // Like a new stack in Pulumi Cloud, the state has no secrets provider.
      await stack.state.replace(await stack.state.read(), { ...stack.opened, deployment: { resources: [] } });
    });
    const text = site.read("Pulumi.home.yaml");
    site.edit("home", (config) => delete (config.machine as Record<string, unknown>).workerPatches);
    const lacking = await importOf(site, "home", { ...request, dryRun: true });
    assert.match(
      lacking.warnings.join(),
      /changes machine\.sysctls\["vm\.nr_hugepages"\] from "64" to nothing, with a reboot$/,
    );
    writeFileSync(join(site.folder, "Pulumi.home.yaml"), text);
    assert.deepEqual(await importOf(site, "home", request), { stacks: ["home"], warnings: [] });
    const { metal, machine } = parse(site.read("Pulumi.home.yaml")).config["orrery:cluster"];
    const [first, second] = metal;
    assert.deepEqual(warnings, [
      `${second.name} has 192.168.1.60 from DHCP and must keep it: reserve it in the DHCP server`,
    ]);
    assert.deepEqual(
      [first.bond.mode, first.bond.links.length, first.vlanId, first.extensions, first.kernelArguments, second.dhcp],
      ["802.3ad", 2, 30, officialExtensions.toSorted(), ["iommu=pt"], true],
    );
    assert.deepEqual(
      [machine.controlPlanePatches, machine.workerPatches],
      [["@patches/home/large.yaml"], ["@talos/192.168.1.60-0.yaml"]],
    );

    site.edit("home", (config) => Object.assign(config, { rollout: { canaries: [second.name] } }));
    const { home } = await site.succeed("up home --only");
    assert.deepEqual(reboots(mark), []);
    assert.ok(home?.summary?.kind === "cluster" && home.summary.nodes.every(({ state }) => state === "ready"));
    const refreshed = (await site.succeed("preview home --only --refresh")).home;
    assert.deepEqual(changesOf(refreshed), []);
    const status = (await site.succeed("status home")).home;
    assert.doesNotMatch([refreshed?.warnings, status?.warnings].join(), /runs the schematic|another installer/);
    const search = { stacks: ["home"], only: true, lab: true, json: false, parallel: 2, folder: site.folder };
    const { failures, drift } = await findDrift(search, { display: () => silent, stop: neverStopped });
    assert.deepEqual([failures, drift], [[], []]);

    site.edit("home", (config) => delete config.kept);
    await previewedUp(site, "home");
    for (const { name } of metal) assert.ok(reboots(mark).includes(`node.running ${name}`), name);
  });
});
