import assert from "node:assert/strict";
import { parse } from "yaml";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

describe("nodes with their own images and identifiers in the lab", () => {
  const site = new TestSite();
  after(() => site.remove());

  const agent = "siderolabs/qemu-guest-agent";
  const nvidia = ["siderolabs/nonfree-kmod-nvidia-production", "siderolabs/nvidia-container-toolkit-production"];
  const own = { name: "ctrl-00", vmId: 800, macAddress: "bc:24:11:00:00:01" };
  const pool = { count: 1, firstSuffix: 31, pciDevices: ["rtx"], dataDisksGiB: [{ sizeGiB: 400, storage: "tank" }] };
  const overlay = {
    name: "rpi_generic",
    image: "siderolabs/sbc-raspberrypi",
    options: { configTxtAppend: "a=1\nb=2\n" },
  };

  /** Returns the kind of installer, the overlay and the extensions of each node whose boot has finished. */
  function systems() {
    const { machines = {}, schematics = {} } = site.world().parts.talos ?? {};
    const booted = Object.values(machines).filter(({ bootFinished }) => bootFinished);
    return Object.fromEntries(
      booted.map(({ active, installed }) => {
        const [, installer, id = ""] = installed?.image.split(/[/:]/) ?? [];
        const { overlay, customization } = parse(schematics[id] ?? "");
        const extensions = customization.systemExtensions?.officialExtensions ?? [];
        return [active?.nodeName, [installer, ...(overlay ? [overlay.name] : []), ...extensions]];
      }),
    );
  }

  it("are installed with Secure Boot or an overlay, and only with extensions that can start", async () => {
    site.edit("shared", (config) => {
      const { proxmox, releases } = config as { proxmox: { storages: object }; releases: { stable: object } };
      Object.assign(proxmox, { pciMappings: { rtx: [{ host: "pve02", id: "10de:2504", path: "0000:01:00.0" }] } });
      Object.assign(proxmox.storages, { tank: { content: ["images"] } });
      const image = { source: "factory", url: "https://images.example.net", secureBoot: true };
      Object.assign(releases.stable, { image });
    });
    site.edit("luna", (config) => {
      const metal = [{ name: "pi", role: "worker", suffix: 51, installDisk: "/dev/mmcblk0", overlay }];
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { "gpu-workers": pool }, metal, addons: {} });
      config.overrides = { lunacp01: own };
    });
    await site.deploy("luna");
    await site.pass(75 * 60);
    assert.deepEqual(systems(), {
      "ctrl-00": ["nocloud-installer-secureboot", agent],
      "lunagpu-workers01": ["nocloud-installer-secureboot", agent],
      pi: ["metal-installer", "rpi_generic"],
    });
    assert.deepEqual(site.recordsSince(0, "node.reboot"), []);
    const { vms = {} } = site.world().parts.proxmox ?? {};
    const { name, networkDevices, cdrom } = vms[800]?.config ?? {};
    assert.deepEqual([name, networkDevices[0].macAddress], ["ctrl-00", "BC:24:11:00:00:01"]);
    assert.equal(cdrom.fileId, "none");
    await withPulumi(site, "luna", async (stack) => {
      const { resources } = (await stack.exportStack()).deployment;
      const { inputs } = resources.find((resource: { inputs?: { vmId?: number } }) => resource.inputs?.vmId === 800);
      assert.match(inputs.cdrom.fileId, /-nocloud-amd64-secureboot\.iso$/);
    });
    const disks: { datastoreId: string }[] = vms[102_031]?.config.disks;
    assert.deepEqual(
      disks.map(({ datastoreId }) => datastoreId),
      ["rbd-vm", "tank"],
    );
  });

  it("get new extensions together with their settings, with one reboot of only these nodes", async () => {
    const service = { apiVersion: "v1alpha1", kind: "ExtensionServiceConfig", name: "tailscale", environment: ["A=b"] };
    site.edit("luna", (config) => {
      const extensions = [...nvidia, "siderolabs/tailscale"];
      config.workers = { "gpu-workers": { ...pool, extensions, patches: [service] } };
      config.addons = { "nvidia-device-plugin": true };
    });
    const mark = site.mark();
    await site.succeed("up luna");
    await site.pass(75 * 60);
    assert.deepEqual(systems()["lunagpu-workers01"], [
      "nocloud-installer-secureboot",
      ...nvidia,
      agent,
      "siderolabs/tailscale",
    ]);
    assert.deepEqual(
      site.recordsSince(mark, "node.reboot").map(({ subject }) => subject),
      ["lunagpu-workers01"],
    );
    assert.equal((await site.succeed("preview luna")).luna?.result, "unchanged");
  });

  it("return to their extensions if the stack file reverts a failed change", async () => {
    const before = systems();
    const setExtensions = (extensions?: string[]) =>
      site.edit("luna", (config) => Object.assign((config.metal as object[])[0] ?? {}, { extensions }));
    setExtensions(["siderolabs/crun"]);
    const faults: FaultRule[] = [{ provider: "talos", operation: "update", kind: "error" }];
    assert.equal((await site.run("up luna", undefined, { faults })).ok, false);
    assert.deepEqual(systems().pi, [...before.pi, "siderolabs/crun"]);
    setExtensions(undefined);
    await site.succeed("up luna");
    assert.deepEqual(systems(), before);
  });

  it("are upgraded alone to their own kernel arguments or installer", async () => {
    const installer = "registry.example.net/board/installer";
    const rebootsWith = async (settings: object) => {
      site.edit("luna", (config) => Object.assign((config.metal as object[])[0] ?? {}, settings));
      const mark = site.mark();
      await site.succeed("up luna");
      return site.recordsSince(mark, "node.reboot").map(({ subject }) => subject);
    };
    const installed = () =>
      Object.values(site.world().parts.talos?.machines ?? {}).find(({ active }) => active?.nodeName === "pi")
        ?.installed;
    assert.deepEqual(await rebootsWith({ overlay: undefined, secureBoot: false, installer }), ["pi"]);
    assert.equal(installed()?.image, `${installer}:${installed()?.talosVersion}`);
    const versioned = { image: `${installer}:r2`, talos: installed()?.talosVersion };
    assert.deepEqual(await rebootsWith({ installer: versioned }), ["pi"]);
    assert.deepEqual(await rebootsWith({ labels: { rack: "a" } }), []);
    assert.deepEqual(await rebootsWith({ overlay, installer: undefined, kernelArguments: ["pci=realloc"] }), ["pi"]);
    const schematic = site.world().parts.talos?.schematics[installed()?.image.split(/[/:]/)[2] ?? ""];
    assert.equal(parse(schematic ?? "").customization.extraKernelArgs.at(-1), "pci=realloc");
  });

  it("keep their names, VM IDs and overlays", async () => {
    site.edit("luna", (config) => {
      config.overrides = { lunacp01: { name: "ctrl-01", vmId: 801, addresses: ["10.102.0.99", "fd00:102::99"] } };
      config.metal = [{ name: "pi", role: "worker", suffix: 51, installDisk: "/dev/mmcblk0", secureBoot: false }];
    });
    const mark = site.mark();
    await assert.rejects(
      site.succeed("up luna"),
      /ctrl-01 would take the place of ctrl-00.*pi was installed with an overlay/,
    );
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^(vm|node)\./.test(kind)),
      [],
    );
  });
});
