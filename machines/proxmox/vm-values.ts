/** Formats the old and the new values of a VM for a preview. Only known settings appear, because a transform can add secrets. */
import { isObject } from "../../config/is-object.ts";

type Block = Record<string, unknown>;

/** Returns lines such as `memoryMiB: 4096 -> 8192`. @param given previous inputs, without the defaults of `old` */
export function changedVmValues(old: Block = {}, next: Block = {}, given: Block = {}): string[] {
  const [before, after] = [settingsOf(old), settingsOf(next)];
  return Object.keys({ ...settingsOf(given), ...after }).flatMap((name) => {
    // The provider treats missing values, zero, false and empty text as equal.
    if (String(before[name] || "") === String(after[name] || "")) return [];
    const [from, to] = [before[name], after[name]].map((value) =>
      isObject(value) ? "[hidden]" : (JSON.stringify(value) ?? "nothing"),
    );
    return `${name}: ${from} -> ${to}`;
  });
}

function settingsOf(vm: Block): Block {
  const pick = (block: unknown, prefix: string, names: Record<string, string>) =>
    Object.entries(names).map(([key, name]) => [prefix + name, isObject(block) ? block[key] : undefined]);
  const each = (list: unknown, prefix: string, names: Record<string, string>) =>
    Array.isArray(list) ? list.flatMap((one, index) => pick(one, `${one?.interface ?? prefix + index}.`, names)) : [];
  const storage = { datastoreId: "storage" };
  const settings = [
    ...pick(vm, "", { name: "name", nodeName: "host", onBoot: "onBoot", tags: "tags" }),
    ...pick(vm.cpu, "", { cores: "cores per socket", sockets: "sockets", type: "cpuType", numa: "numa" }),
    ...pick(vm.memory, "", { dedicated: "memoryMiB", floating: "balloonMiB" }),
    ...pick(vm.startup, "startup.", { order: "order", upDelay: "upSeconds", downDelay: "downSeconds" }),
    ...each(vm.disks, "disk", { ...storage, size: "sizeGiB", iothread: "iothread", backup: "backup" }),
    ...pick(vm.efiDisk, "efidisk0.", storage),
    ...pick(vm.tpmState, "tpmstate0.", storage),
    ...pick(vm.initialization, "cloud-init.", storage),
    ...each(vm.networkDevices, "net", { bridge: "bridge", vlanId: "vlanId", mtu: "mtu", firewall: "firewall" }),
    ...each(vm.hostpcis, "hostpci", { mapping: "mapping" }),
    ...each(vm.usbs, "usb", { mapping: "mapping" }),
  ];
  return Object.fromEntries(settings.filter(([, value]) => value !== undefined));
}
