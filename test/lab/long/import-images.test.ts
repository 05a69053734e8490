import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { resourcesOf } from "../../../src/cli/state/format.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { types } from "../../../src/model/resource-types.ts";
import { emptySchematic } from "../../../src/operations/observed/configured-versions.ts";
import type { Open } from "../../support/foreign.ts";
import { startForeignCluster } from "../support/foreign-cluster.ts";
import { type ForeignMachine, startForeignMetal } from "../support/foreign-metal.ts";
import { events, importOf } from "../support/import.ts";
import { TestSite } from "../support/site.ts";

describe("import of machines with every kind of image", function () {
  this.timeout(900_000);
  const site = new TestSite(["shared"]);
  after(() => site.remove());

  const overlay = { name: "rpi_generic", image: "siderolabs/sbc-raspberrypi" };
  const customization = {
    extraKernelArgs: ["net.ifnames=0"],
    systemExtensions: { officialExtensions: ["siderolabs/iscsi-tools"] },
  };
  const machines: ForeignMachine[] = [
    { schematic: { customization }, secureBoot: true },
    { schematic: { overlay, customization: {} } },
    { installer: "registry.example.net/own-secureboot/installer" },
    { installer: "ghcr.io/siderolabs/installer" },
  ].map((image, index) => ({
    ...{ ...image, role: index === 0 ? "controlplane" : "worker", address: `192.168.1.5${index}` },
    patches: [{ apiVersion: "v1alpha1", kind: "HostnameConfig", auto: "off", hostname: `node${index}` }],
  }));
  const setSecureBoot = (secureBoot: boolean) =>
    site.edit("home", ({ metal }: Open) => Object.assign(metal[0], { secureBoot }));

  it("records what they run, refuses a file that differs, and reboots none in the next up", async () => {
    await site.deploy("shared");
    const request = { talosconfig: await startForeignMetal(site, machines), nodes: ["192.168.1.50"] };
    const mark = site.mark();
    // The user confirms an own installer by saving the file.
    const { text = "" } = await importOf(site, "home", { ...request, dryRun: true });
    const [signed, board, own, plain] = parse(text).config["orrery:cluster"].metal;
    assert.deepEqual(
      [signed.secureBoot, signed.kernelArguments, board.overlay, own.installer, own.secureBoot, plain.secureBoot],
      [true, ["net.ifnames=0"], overlay, machines[2]?.installer, true, undefined],
    );
    writeFileSync(join(site.folder, "Pulumi.home.yaml"), text);
    setSecureBoot(false);
    await assert.rejects(
      importOf(site, "home", request),
      /node0 was installed with Secure Boot.*set secureBoot: true/s,
    );
    setSecureBoot(true);
    assert.deepEqual(await importOf(site, "home", request), { stacks: ["home"], warnings: [] });
    await site.succeed("up home --only");
    assert.deepEqual(
      events(site, mark).filter((event) => /^node\.(reboot|upgrade|install)/.test(event)),
      [],
    );
  });

  it("refuses an unsigned upgrade although the state denies Secure Boot, and accepts the correction", async () => {
    await site.withEngine("home", async ({ state }) => {
      await state.edit((current) => {
        const copy = structuredClone(current);
        const cluster: Open = resourcesOf(copy).find(({ type }) => type === types.talosCluster);
        delete cluster.outputs.nodes.node0.image.secureBoot;
        return copy;
      });
    });
    setSecureBoot(false);
    site.edit("home", ({ metal }: Open) => metal[0].kernelArguments.push("iommu=pt"));
    await assert.rejects(site.succeed("up home --only"), /node0 was installed with Secure Boot.*set secureBoot: true/s);
    setSecureBoot(true);
    const mark = site.mark();
    await site.succeed("up home --only");
    assert.ok(events(site, mark).includes("node.upgrade node0"));
  });
});

describe("import into a release with Secure Boot", () => {
  const site = new TestSite(["shared"]);
  after(() => site.remove());

  it("takes a VM that has it and a machine that does not", async function () {
    this.timeout(600_000);
    site.edit("shared", ({ releases }: Open) =>
      Object.assign(releases.stable, { image: { source: "factory", secureBoot: true } }),
    );
    await site.deploy("shared");
    const { talos } = readStackFiles(site.folder).shared.releases.stable ?? {};
    const image = `factory.talos.dev/nocloud-installer-secureboot/${emptySchematic}:${talos}`;
    const talosconfig = await startForeignCluster(site, [{ machine: { install: { image } } }]);
    const mark = site.mark();
    await importOf(site, "home", { talosconfig, nodes: ["192.168.1.50"] });
    assert.equal(parse(site.read("Pulumi.home.yaml")).config["orrery:cluster"].metal[0].secureBoot, false);
    await site.succeed("up home --only");
    assert.doesNotMatch(events(site, mark).join(), /node\.(reboot|upgrade|install)|vm\.(create|delete|stop)/);
  });
});
