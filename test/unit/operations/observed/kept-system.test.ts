import assert from "node:assert/strict";
import { emptySchematic } from "../../../../src/operations/observed/configured-versions.ts";
import { keptDifference, keptTalosObstacle, readKeptSystem } from "../../../../src/operations/observed/kept-system.ts";

describe("the Talos that a machine has kept on its disk", () => {
  const goal = { talos: "v1.13.9", kubernetes: "1.35.12", form: "v1.13", isNewCluster: false };

  for (const [kept, role, changes, obstacle] of [
    ["v1.13.2", "controlplane", {}, undefined],
    ["v1.13.12", "controlplane", {}, undefined],
    ["v1.12.4", "controlplane", {}, undefined],
    ["v1.11.5", "worker", { kubernetes: "1.34.1" }, "one upgrade cannot get to v1.13.9"],
    ["v1.14.1", "worker", { talos: "v1.12.4" }, "one upgrade cannot get to v1.12.4"],
    ["v1.14.1", "worker", {}, undefined],
    ["v1.14.1", "controlplane", {}, "etcd cannot go back to v1.13.9"],
    ["v1.14.1", "controlplane", { isNewCluster: true }, undefined],
    [
      "v1.13.2",
      "controlplane",
      { hasEtcdPair: true },
      "one of two control plane nodes cannot reboot into the planned system",
    ],
    ["v1.13.2", "worker", { hasEtcdPair: true }, undefined],
    ["v1.13.9", "worker", { talos: "v1.14.1" }, undefined],
    ["v1.13.9", "worker", { talos: "v1.14.1", form: "v1.14" }, "it cannot read a configuration for v1.14.1"],
    ["v1.15.0", "worker", { talos: "v1.14.1", form: "v1.14" }, undefined],
    ["v1.12.4", "worker", { kubernetes: "1.36.8" }, "it does not support Kubernetes 1.36.8"],
  ]) {
    it(`${kept} on a ${role} with ${JSON.stringify(changes)}: ${obstacle ?? "is replaced"}`, () => {
      assert.equal(keptTalosObstacle(kept, role, { ...goal, ...changes }), obstacle);
    });
  }

  const [one, two] = ["1", "2"].map((digit) => digit.repeat(64));
  const factory = (schematic: string) => `factory.talos.dev/metal-installer/${schematic}:v1.13.9`;
  const quiet = "customization: { extraKernelArgs: [quiet] }";

  for (const [title, talos, schematic, installer, difference] of [
    ["the planned system", "v1.13.9", one, factory(one), undefined],
    ["a plain image", "v1.13.9", undefined, factory(emptySchematic), undefined],
    ["a newer version", "v1.13.12", one, factory(one), "runs Talos v1.13.12 instead of v1.13.9"],
    ["another kernel argument", "v1.13.9", two, factory(one), "also has the kernel argument quiet"],
    ["a plain image instead of a schematic", "v1.13.9", undefined, factory(one), "runs another image"],
    ["anything, for a custom installer", "v1.13.9", one, "example.net/installer:v1.13.9", "may run another image"],
  ]) {
    it(`is compared with the plan: ${title}`, async () => {
      const resources = {
        systemdisk: [{}],
        version: [{ version: talos }],
        extensions: schematic ? [{ metadata: { name: "schematic", version: schematic, extraInfo: quiet } }] : [],
      };
      const talosctl = { listFromAny: async (_, type) => resources[type].map((spec) => ({ spec })) };
      const node = { role: "worker", system: { ...goal, installer, content: { extensions: [], kernelArguments: [] } } };
      assert.deepEqual(await readKeptSystem(node, node, talosctl), { talos, difference, problem: undefined });
      resources.systemdisk = [];
      assert.equal(await readKeptSystem(node, node, talosctl), undefined);
    });
  }

  const [elsewhere, doubt] = [/^has not booted from its disk/, /^may have another system on its disk$/];
  const args = "talos.platform=metal console=tty0 pti=on";
  const [uefi, bios, signed] = [{ bootedWithUKI: true }, {}, { bootedWithUKI: true, secureBoot: true }];
  const pair = { system: { ...goal, installer: factory(one), hasEtcdPair: true } };

  for (const [title, cmdline, security, disk, changes, difference] of [
    ["systemd-boot", args, uefi, "kept", {}, /^$/],
    ["GRUB on its disk", `BOOT_IMAGE=/B/vmlinuz ${args}`, bios, "kept", {}, /^$/],
    ["GRUB on an ISO", `BOOT_IMAGE=/boot/vmlinuz ${args}`, bios, "kept", {}, elsewhere],
    ["PXELINUX", `${args} BOOT_IMAGE=talos/vmlinuz`, bios, "kept", {}, elsewhere],
    ["a loader that names the initramfs", `${args} initrd=initramfs.xz`, uefi, "kept", {}, elsewhere],
    ["iPXE with UEFI", `kernel-amd64 ${args}`, uefi, "kept", {}, elsewhere],
    ["iPXE, before an interruption", `kernel-amd64 ${args}`, uefi, undefined, {}, elsewhere],
    ["iPXE, after the disk was written", `kernel-amd64 ${args}`, uefi, "written", {}, /^$/],
    ["iPXE or kexec with a BIOS", args, bios, "kept", {}, doubt],
    ["kexec after an installation", args, bios, undefined, {}, /^$/],
    ["Secure Boot", args, signed, "kept", {}, doubt],
    ["Secure Boot, as a VM", args, signed, "kept", { macAddresses: undefined }, /^$/],
    ["Secure Boot, as one of two members", args, signed, "kept", pair, /^$/],
    ["Secure Boot, as a worker of two members", args, signed, "kept", { ...pair, role: "worker" }, doubt],
    ["iPXE, as one of two members", `kernel-amd64 ${args}`, uefi, "kept", pair, elsewhere],
    ["an unreported command line", undefined, uefi, "kept", {}, doubt],
  ]) {
    it(`runs the planned system, and has booted with ${title}`, async () => {
      const resources = { cmdline: cmdline ? [{ cmdline }] : [], securitystate: [security] };
      const talosctl = { listFromAny: async (_, type) => resources[type].map((spec) => ({ spec })) };
      const node = { role: "controlplane", macAddresses: [], system: { ...goal, installer: factory(one) }, ...changes };
      const seen = { talos: goal.talos, image: { schematic: one, extensions: [] }, at: node, disk };
      assert.match((await keptDifference(node, seen, talosctl)) ?? "", difference);
    });
  }
});
