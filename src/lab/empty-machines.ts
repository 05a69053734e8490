/** Bare-metal machines that no stack file describes yet, for `init`. */
import { schematicId } from "../../components/talos-image/schematic.ts";
import { sha256 } from "../util/checksums.ts";
import type { Site } from "./initial-site.ts";
import type { MachineHardware } from "./talos/interface.ts";

/** Returns a data center that only has these machines. */
export function siteWith(metal: MachineHardware[]): Site {
  return { hosts: {}, storages: {}, bridges: [], repositories: [], releases: [], routers: {}, metal };
}

/** Returns a small PC with two empty disks that has booted plain Talos. An IPv4 address always gets the same machine. */
export function emptyMachine(address: string, talosVersion: string, secureBoot = false): MachineHardware {
  const bytes = address.split(".").map((part) => Number(part).toString(16).padStart(2, "0"));
  const disk = (name: string, sizeGiB: number, model: string) => {
    const serial = `LAB-${name}-${bytes.join("")}`;
    // Talos reports the links of udev, which names a disk after its bus, model and serial number.
    const link = `/dev/disk/by-id/${name.startsWith("nvme") ? "nvme" : "ata"}-${model.replaceAll(" ", "_")}_${serial}`;
    return { name, sizeGiB, properties: { model, serial, symlinks: [link] } };
  };
  const schematic = schematicId({ extraKernelArguments: [], officialExtensions: [], extensionImages: [] });
  return {
    key: `metal/02:00:${bytes.join(":")}`,
    uuid: sha256(address).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, "$1-$2-$3-$4-$5"),
    productName: "Simulated PC",
    processor: "Intel(R) Corporation",
    cores: 8,
    memoryMiB: 32_768,
    disks: [disk("nvme0n1", 238, "Simulated NVMe"), disk("sda", 931, "Simulated SSD")],
    devices: ["8086:4680"],
    networkInterface: "enp1s0",
    addresses: [address],
    secureBoot,
    bootImage: { talosVersion, schematic, platform: "metal" },
  };
}
