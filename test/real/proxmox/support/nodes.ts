/** Gives each real VM of the test a simulated Talos node, which has its hardware and follows its power. */
import { talosImage } from "../../../../lab/proxmox/vm-config.ts";
import type { MachineHardware, MachinePower } from "../../../../lab/talos/interface.ts";
import type { Open } from "./client.ts";
import type { Target } from "./target.ts";

interface Seen {
  host: string;
  /** Process of QEMU; undefined while the VM is off. */
  pid?: number;
  /** Volume of the system disk at the last start. */
  system?: string;
}

export class Nodes {
  private readonly target: Target;
  readonly power: MachinePower;
  private readonly seen = new Map<number, Seen>();
  /** Machines of the VMs that have exchanged them. */
  private readonly keys = new Map<number, string>();
  private last: Promise<void> = Promise.resolve();
  private next?: Promise<void>;

  constructor(target: Target, power: MachinePower) {
    this.target = target;
    this.power = power;
  }

  /** Resolves once the nodes match VMs that were read after this call. */
  follow(): Promise<void> {
    this.next ??= this.last.then(() => {
      this.next = undefined;
      return this.compare();
    });
    this.last = this.next.catch(() => {});
    return this.next;
  }

  /** Gives the node of a stopped VM, with its disks, to the VM that a restore is about to create. */
  async handOver(vmId: number, newId: number): Promise<void> {
    await this.follow();
    const [key, other] = [this.keyOf(vmId), this.keyOf(newId)];
    this.keys.set(newId, key).set(vmId, other);
  }

  /** Lets a node keep its system although its volume has another name on the same storage, as after a restore. */
  async keepSystem(vmId: number): Promise<void> {
    await this.follow();
    delete this.seen.get(vmId)?.system;
  }

  private keyOf(vmId: number): string {
    return this.keys.get(vmId) ?? `vm/${vmId}`;
  }

  private async compare(): Promise<void> {
    const { api, firstVmId, lastVmId } = this.target;
    const resources: Open[] = await api.get("/cluster/resources");
    const own = resources.filter(({ vmid }) => vmid >= firstVmId && vmid <= lastVmId);
    for (const vmId of this.seen.keys()) {
      if (own.some(({ vmid }) => vmid === vmId)) continue;
      this.seen.delete(vmId);
      this.power.destroyed(this.keyOf(vmId));
    }
    const ofHost = async (host: string) => {
      const isOffline = resources.some(({ id, status }) => id === `node/${host}` && status === "offline");
      // The cluster's list has the power state only after some seconds. A host that has just failed keeps its state.
      const vms: Open[] | undefined = isOffline ? [] : await api.get(`/nodes/${host}/qemu`).catch(() => undefined);
      for (const { vmid } of vms ? own.filter(({ node }) => node === host) : []) {
        const vm = vms?.find((each) => each.vmid === vmid);
        if (vm || isOffline) await this.update(vmid, host, vm?.pid);
      }
    };
    await Promise.all([...new Set(own.map(({ node }) => node))].map(ofHost));
  }

  private async update(vmId: number, host: string, pid?: number): Promise<void> {
    const key = this.keyOf(vmId);
    const before = this.seen.get(vmId);
    const isMigrated = before?.pid !== undefined && pid !== undefined && before.host !== host;
    // A live migration can rename the volume.
    if (isMigrated) return void this.seen.set(vmId, { host, pid, system: systemOf(await this.configOf(vmId, host)) });
    if (before?.pid === pid) return void this.seen.set(vmId, { ...before, host, pid });
    this.power.powerOff(key);
    if (pid === undefined) return void this.seen.set(vmId, { ...before, host, pid });
    const config = await this.configOf(vmId, host);
    const system = systemOf(config);
    // Another volume on the same storage is empty. One on another storage was moved there with its data.
    if (before?.system !== system && before?.system?.split(":")[0] === system.split(":")[0]) this.power.destroyed(key);
    this.seen.set(vmId, { host, pid, system });
    this.power.powerOn(hardwareOf(key, config));
  }

  private configOf(vmId: number, host: string): Promise<Record<string, string>> {
    return this.target.api.get(`/nodes/${host}/qemu/${vmId}/config?current=1`);
  }
}

function systemOf(config: Record<string, string>): string {
  return String(config.scsi0 ?? config.virtio0).split(",")[0];
}

function hardwareOf(key: string, config: Record<string, string>): MachineHardware {
  const disks = Object.keys(config).filter((name) => /^(scsi|virtio)\d+$/.test(name));
  const controller = "/pci0000:00/0000:00:05.0/0000:01:01.0/virtio2";
  return {
    key,
    uuid: /uuid=([^,]+)/.exec(config.smbios1 ?? "")?.[1],
    cores: Number(config.cores ?? 1) * Number(config.sockets ?? 1),
    memoryMiB: Number(config.memory ?? 512),
    disks: disks.sort().map((name, index) => ({
      name: `${name.startsWith("scsi") ? "sd" : "vd"}${String.fromCharCode(97 + index)}`,
      sizeGiB: Number(/size=(\d+)G/.exec(config[name])?.[1]),
      busPath: name.startsWith("scsi") ? `${controller}/host2/target2:0:0/2:0:0:${name.slice(4)}` : controller,
      ...(index > 0 ? { isData: true } : {}),
    })),
    macAddress: /([0-9A-F]{2}:){5}[0-9A-F]{2}/i.exec(config.net0 ?? "")?.[0],
    addresses: [...String(config.ipconfig0).matchAll(/ip6?=([^/,]+)\//g)].map(([, address]) => address),
    devices: /^1|enabled=1/.test(config.agent ?? "") ? ["org.qemu.guest_agent.0"] : [],
    bootImage: talosImage(config.ide0),
  };
}
