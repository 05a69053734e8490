/** An administrator's work on the disks of one VM, which is done on real hosts and in the lab. */
import type { Open } from "./client.ts";

/** `first` and `second` stand for two local storages. The VM runs between all actions, unless it was stopped. */
export interface DiskActions {
  config(): Promise<Open>;
  move(disk: string, storage: "first" | "second", source: "keep" | "delete"): unknown;
  resize(disk: string, sizeGiB: number): unknown;
  detach(disk: string): unknown;
  /** @param source the key of an unused disk, or the size of a new one */
  attach(disk: string, source: string | number): unknown;
  remove(unused: string): unknown;
  /** To the other of two hosts. */
  migrate(): unknown;
  stop(): unknown;
  backup(): unknown;
  restore(): unknown;
}

/** The VM starts with these, and with an EFI disk, all on `first`. The provider has attached them. */
export const firstDisks = [
  { interface: "scsi0", size: 3, backup: true },
  { interface: "scsi1", size: 1, backup: true },
  { interface: "scsi2", size: 1, backup: true },
  { interface: "scsi3", size: 1, backup: false },
];

const steps: Record<string, (vm: DiskActions) => unknown> = {
  create: () => {},
  resize: (vm) => vm.resize("scsi2", 2),
  "move, and keep the source": (vm) => vm.move("scsi1", "second", "keep"),
  "move, and delete the source": (vm) => vm.move("scsi0", "second", "delete"),
  "migrate live": (vm) => vm.migrate(),
  stop: (vm) => vm.stop(),
  "move back": (vm) => vm.move("scsi1", "first", "delete"),
  "migrate offline": (vm) => vm.migrate(),
  "remove the source": (vm) => vm.remove("unused0"),
  "back up": (vm) => vm.backup(),
  "attach a new disk": (vm) => vm.attach("scsi5", 4),
  "restore in place": (vm) => vm.restore(),
  detach: (vm) => vm.detach("scsi2"),
  "attach again": (vm) => vm.attach("scsi2", "unused2"),
};

/** Returns the disks after each step: `scsi1: second:disk-0,cache=none,size=1G`. */
export async function workOnDisks(vm: DiskActions): Promise<Record<string, string[]>> {
  const results: Record<string, string[]> = {};
  for (const [name, step] of Object.entries(steps)) {
    await step(vm);
    const disks = Object.entries(await vm.config()).filter(([key]) => /^(efidisk|scsi|unused)\d/.test(key));
    results[name] = disks.map(([key, value]) => `${key}: ${comparable(key, String(value))}`).sort();
  }
  return results;
}

/** Removes what depends on the VM's ID or the kind of storage. The lab has no options for an EFI disk. */
function comparable(key: string, value: string): string {
  const [volume = "", ...options] = value.split(",");
  const kept = key === "efidisk0" ? [] : options.filter((option) => !option.startsWith("format="));
  return [volume.replace(/:.*-(disk-\d+).*/, ":$1"), ...kept].join();
}
