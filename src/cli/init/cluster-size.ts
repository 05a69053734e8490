/** Chooses the largest first cluster that fits into the free memory and storage of the hosts. */
import type { FoundHost, FoundStorage } from "./survey.ts";

export interface PoolSize {
  /** Host of each node. */
  hosts: string[];
  cores: number;
  memoryMiB: number;
  diskGiB: number;
}

export interface ClusterSize {
  controlPlanes: PoolSize;
  workers: PoolSize;
}

type Capacity = Pick<FoundHost, "name" | "endpoint" | "threads" | "freeMiB"> & { disks: FoundStorage };

/** Values for a control plane and for a worker, from the defaults down to the smallest that Talos can use. */
type Steps = [controlPlane: number, worker: number][];
const memorySteps: Steps = [
  [4096, 8192],
  [4096, 4096],
  [3072, 2048],
  [2048, 2048],
];
/** With less, a control plane has no room for Cilium's operator and the add-ons. */
const withoutWorkersMiB = 3072;
const diskSteps: Steps = [
  [32, 64],
  [32, 32],
  [20, 20],
  [10, 10],
];

/** Memory that stays free on each host, for QEMU and for the host itself. */
const spareMiB = 1024;

/** @throws Error if not even one node fits */
export function clusterSize(all: Capacity[]): ClusterSize {
  const usable = all
    .filter((host) => host.threads >= 2 && sizeOn([host], []))
    .sort((a, b) => Math.round(b.freeMiB / 1024) - Math.round(a.freeMiB / 1024))
    .slice(0, 3);
  // Three control plane nodes need three hosts. With fewer, one host would hold the etcd quorum anyway.
  for (const controlPlanes of [...(usable.length === 3 ? [usable] : []), ...usable.slice(0, 1).map((host) => [host])]) {
    const others = usable.filter((host) => !controlPlanes.includes(host));
    const spread = usable.length === 1 ? [...usable, ...usable] : usable;
    const fewer = others.length > 0 ? [others] : [spread.slice(0, 2), spread.slice(0, 1)];
    const size = [spread, ...fewer, []]
      .map((workers) => sizeOn(controlPlanes, workers))
      .find((each) => each && (each.workers.hosts.length > 0 || each.controlPlanes.memoryMiB >= withoutWorkersMiB));
    if (size) return size;
  }
  const found = all.map(
    ({ name, threads, freeMiB, disks }) =>
      `${name} has ${threads}, ${Math.floor(freeMiB)} MiB and ${Math.floor(disks.freeGiB)} GiB on ${disks.name}`,
  );
  throw new Error(
    `a node needs a host with 2 threads, ${withoutWorkersMiB + spareMiB} MiB of free memory and 10 GiB of free storage, but ${found.join("; ")}; ` +
      "stop other guests, limit the cache of ZFS (it counts as used memory), or choose another storage",
  );
}

/** Returns a sentence about the memory that the VMs take from their hosts. */
export function memorySummary(vms: { host: string; memoryMiB: number }[]): string {
  const sum = (some: typeof vms) => `${some.reduce((total, { memoryMiB }) => total + memoryMiB, 0) / 1024} GiB`;
  const hosts = [...Map.groupBy(vms, ({ host }) => host)];
  const shares = hosts.map(([host, own]) => `${sum(own)} on ${host}`).join(", ");
  return `The cluster needs ${sum(vms)} of memory${hosts.length > 1 ? `: ${shares}` : ` on ${hosts[0]?.[0]}`}.`;
}

function sizeOn(controlPlanes: Capacity[], workers: Capacity[]): ClusterSize | undefined {
  const largest = (steps: Steps, placeOf: (host: Capacity) => string, free: (host: Capacity) => number) =>
    steps.find(([controlPlane, worker]) =>
      [...controlPlanes, ...workers].every((host) => {
        const count = (hosts: Capacity[]) => hosts.filter((each) => placeOf(each) === placeOf(host)).length;
        return count(controlPlanes) * controlPlane + count(workers) * worker <= free(host);
      }),
    );
  const memory = largest(
    memorySteps,
    ({ name }) => name,
    ({ freeMiB }) => freeMiB - spareMiB,
  );
  const storageOf = ({ name, endpoint, disks }: Capacity) => `${disks.isShared ? endpoint : name} ${disks.name}`;
  const disk = largest(diskSteps, storageOf, ({ disks }) => disks.freeGiB);
  if (!memory || !disk) return undefined;
  const pool = (hosts: Capacity[], cores: number, role: 0 | 1): PoolSize => ({
    hosts: hosts.map(({ name }) => name),
    cores: Math.min(cores, ...hosts.map(({ threads }) => threads)),
    memoryMiB: memory[role],
    diskGiB: disk[role],
  });
  return { controlPlanes: pool(controlPlanes, 2, 0), workers: pool(workers, 4, 1) };
}
