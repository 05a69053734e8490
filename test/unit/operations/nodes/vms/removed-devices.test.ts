import assert from "node:assert/strict";
import { lostDeviceWarnings } from "../../../../../src/operations/nodes/vms/removed-devices.ts";
import type { VmConfig } from "../../../../../src/proxmox/vms/vm-control.ts";
import type { VmValues } from "../../../../../src/proxmox/vms/vm-volumes.ts";

function warnings(old: VmValues, next: VmValues, value?: VmConfig, isImported = false): string[] {
  const config = value ? { isKnown: true as const, value } : { isKnown: false as const, reason: "no response" };
  return lostDeviceWarnings("wk", { stack: "luna", old, next, config, isImported }).map(({ text }) =>
    text.replace(/^the VM of wk |; to keep it.*/g, ""),
  );
}

const pci = (...names: string[]): VmValues => ({
  hostpcis: names.map((mapping, at) => ({ device: `hostpci${at}`, mapping })),
});
const cards = (...bridges: string[]): VmValues => ({ networkDevices: bridges.map((bridge) => ({ bridge })) });

describe("the devices that a VM loses", () => {
  it("are those that leave the stack file and those added by hand, but not those that move to another slot", () => {
    const config = { hostpci0: "mapping=gpu,pcie=1", hostpci1: "mapping=hba", hostpci5: "0000:03:00,pcie=1" };
    assert.deepEqual(warnings(pci("gpu", "hba"), pci("hba"), config), [
      "loses the PCI device hostpci0 (mapping=gpu)",
      "loses the PCI device hostpci5 (host=0000:03:00)",
    ]);
    assert.deepEqual(warnings(pci("gpu", "hba"), pci("hba"), config, true), []);
  });

  it("include one whose slot a new device takes, but none beyond the provider's slots", () => {
    assert.deepEqual(warnings({}, { usbs: [{ mapping: "zigbee" }] }, { usb0: "host=1-2", usb4: "spice" }), [
      "loses the USB device usb0 (host=1-2)",
    ]);
  });

  it("include one that a fifth USB device overwrites", () => {
    const usbs = [..."abcde"].map((mapping) => ({ mapping }));
    assert.deepEqual(warnings({ usbs: usbs.slice(0, 4) }, { usbs }, { usb4: "host=1-2", usb5: "spice" }), [
      "loses the USB device usb4 (host=1-2)",
    ]);
  });

  it("include all kinds that a refresh has stored", () => {
    const socket = { device: "socket" };
    const old = {
      serialDevices: [socket, socket],
      audioDevice: { device: "AC97" },
      virtiofs: [{ mapping: "media" }],
      watchdog: { enabled: true },
      disks: [{ interface: "scsi1", size: 8, datastoreId: "tank" }],
    };
    const config = {
      serial0: "socket",
      serial1: "socket",
      audio0: "device=AC97",
      virtiofs0: "media",
      watchdog: "ib700",
    };
    assert.deepEqual(warnings(old, { serialDevices: [socket] }, config), [
      "loses the serial port serial1 (device=socket)",
      "loses the audio device audio0 (device=AC97)",
      "loses the shared folder virtiofs0 (dirid=media)",
      "loses the device watchdog (model=ib700)",
      "loses the disk scsi1 (8 GiB on tank)",
    ]);
  });

  it("include a removed NIC, but not one with another bridge", () => {
    const config = { net0: "virtio=A,bridge=a", net1: "virtio=B,bridge=b", net2: "virtio=C,bridge=c" };
    assert.deepEqual(warnings(cards("a", "b", "c"), cards("a", "c"), config), ["loses the NIC net1 (bridge=b)"]);
    assert.deepEqual(warnings(cards("a", "b", "c"), cards("a", "d", "c"), config), []);
  });

  it("come from the state if the VM cannot be read", () => {
    assert.deepEqual(warnings(pci("gpu"), {}), ["loses the PCI device hostpci0 (mapping=gpu)"]);
  });

  it("are none if the update leaves their kind alone", () =>
    assert.deepEqual(warnings({}, { tags: ["new"] }, { usb0: "host=1-2" }), []));
});
