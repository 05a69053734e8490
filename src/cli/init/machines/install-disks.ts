/** Chooses the disk on which a machine gets Talos. */
import { basename } from "node:path";
import type { EmptyMachine } from "../../../operations/observed/empty-machine.ts";
import { isWritable } from "../../../operations/observed/install-disk.ts";
import { describeDisk, type SeenDisk } from "../../../operations/observed/storage/disk-contents.ts";
import { listOf, type Question, valueOn } from "../answers.ts";

/** Talos needs 10 GiB. Images and logs soon fill a disk below `comfortableBytes`, which a 32 GB disk just exceeds. */
const smallestBytes = 10 * 1024 ** 3;
const comfortableBytes = 30e9;

function nameOf({ dev_path }: SeenDisk): string {
  return basename(dev_path);
}

/** An installed Talos stays on its disk, whatever `installDisk` selects. */
function candidatesOf({ disks }: EmptyMachine): SeenDisk[] {
  const installed = disks.filter(({ hasTalos }) => hasTalos);
  if (installed.length > 0) return installed;
  return disks.filter((disk) => isWritable(disk) && !disk.isBootMedium && disk.size >= smallestBytes);
}

/** Returns whether a disk is too slow for etcd. */
export function isSlow({ rotational, transport = "" }: SeenDisk): boolean {
  return rotational === true || ["mmc", "usb"].includes(transport);
}

/**
 * Returns the smallest fast disk that is empty, which leaves the larger ones for volumes. A USB disk is never proposed,
 * because it also looks empty with a format that has no signature.
 */
function proposedDisk(machine: EmptyMachine): SeenDisk | undefined {
  const rank = (disk: SeenDisk) => 2 * Number(disk.size < comfortableBytes) + Number(isSlow(disk));
  return candidatesOf(machine)
    .filter(({ hasTalos, contents, transport }) => hasTalos || (contents?.length === 0 && transport !== "usb"))
    .toSorted((a, b) => rank(a) - rank(b) || a.size - b.size)[0];
}

/** Returns the disk that an answer such as `nvme0n1,192.168.1.52=sda` gives a machine. Without one, it gets the proposed disk. */
export function chosenDisk(machine: EmptyMachine, answer: string | undefined): SeenDisk | undefined {
  const name = basename(valueOn(machine.address, answer));
  return name === "" ? proposedDisk(machine) : candidatesOf(machine).find((disk) => nameOf(disk) === name);
}

/**
 * Returns whether a disk name that applies to several machines selects a USB disk, which can have taken that device
 * name from an internal disk. `up` would not notice, because the stack file then has the USB disk's serial number.
 */
function selectsStrayDisk(machine: EmptyMachine, answer: string): boolean {
  const isOwn = listOf(answer).some((part) => part.startsWith(`${machine.address}=`));
  const hasInternal = candidatesOf(machine).some(({ transport }) => transport !== "usb");
  return !isOwn && hasInternal && chosenDisk(machine, answer)?.transport === "usb";
}

/** @throws Error if a machine has no disk that Talos can use */
export function diskQuestion(all: EmptyMachine[]): Partial<Question> {
  const machines = all.filter(({ isContainer }) => !isContainer);
  const diskless = machines.find((machine) => candidatesOf(machine).length === 0);
  if (diskless) {
    throw new Error(
      `the machine at ${diskless.address} has no disk of at least 10 GiB apart from its boot medium; connect one, or switch its controller from RAID to AHCI, then run init again`,
    );
  }
  const offers = (some: EmptyMachine[]) =>
    some.map((machine) => `${machine.address} has ${candidatesOf(machine).map(describeDisk).join(", ")}`).join("; ");
  const proposed = machines.map((machine) => ({ machine, disk: proposedDisk(machine) }));
  const undecided = proposed.flatMap(({ machine, disk }) => (disk ? [] : machine));
  const names = proposed.map(({ machine, disk }) => [machine.address, disk && nameOf(disk)]);
  const [, usual = "none"] = names[0] ?? [];
  const others = names.filter(([, name]) => name !== usual).map((pair) => pair.join("="));
  return {
    suggest: () => (undecided.length > 0 ? "" : [usual, ...others].join(",")),
    unknown: `init only proposes empty internal disks, and ${offers(undecided)}; name the disk to use as <address>=<disk>`,
    check(answer) {
      const rest = listOf(answer).filter((part) => !machines.some(({ address }) => part.startsWith(`${address}=`)));
      const isUsable = machines.every((machine) => chosenDisk(machine, answer));
      const stray = machines.length > 1 ? machines.filter((machine) => selectsStrayDisk(machine, answer)) : [];
      if (stray.length > 0)
        return `a list with <address>=<disk> for each machine on which ${rest[0]} is a USB disk (${offers(stray)})`;
      if (isUsable && rest.length <= 1 && !rest[0]?.includes("=")) return undefined;
      return `a disk such as sda, and <address>=<disk> for each machine that differs (${offers(machines)})`;
    },
  };
}
