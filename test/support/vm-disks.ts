/** The disks of VM 100, as its configuration and its record have them. */

export const volume = (number: number, storage = "lvm", vmId = 100) => `${storage}:vm-${vmId}-disk-${number}`;

/** A disk that was attached by hand. */
export const disk = (number: number, sizeGiB: number, ...place) => `${volume(number, ...place)},size=${sizeGiB}G`;

/** A disk that the provider has attached. */
export const ours = (number: number, sizeGiB: number, ...place) =>
  `${disk(number, sizeGiB, ...place)},aio=io_uring,backup=1,cache=none,discard=on,iothread=0,replicate=1,ssd=1`;

export const system = { interface: "scsi0", storage: "lvm", sizeGiB: 40 };
export const data = { interface: "scsi1", storage: "lvm", sizeGiB: 100 };
export const scsi0 = ours(0, 40);

export const record = {
  vmId: 100,
  host: "a",
  disks: [
    { ...system, volume: volume(0) },
    { ...data, volume: volume(1) },
  ],
};

/** A record of version 1.8, which also has a user's disk. */
export const mistaken = {
  ...record,
  disks: [...record.disks, { ...data, interface: "scsi5", volume: volume(5), sizeGiB: 500 }],
};
