/**
 * Finds a host to which a running VM can migrate.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm (`migrate_vm_precondition`) and
 * src/PVE/QemuMigrate.pm (`prepare`, `scan_local_volumes`).
 */
import { orrery } from "../../../config/command-name.ts";
import { memoryMiBOf, type Preconditions, type VmConfig, type VmControl } from "../../../proxmox/vms/vm-control.ts";
import { bootDrive, isBootImage } from "../../../proxmox/vms/vm-drive.ts";
import { type Inventory, unavailableHosts } from "../../../proxmox/vms/vm-inventory.ts";
import { foreignVolumes, localVolumes } from "../../../proxmox/vms/vm-snapshots.ts";
import type { PlacedNode } from "./hosted-cluster.ts";

export type Destination = { target: string; reason?: undefined } | { target?: undefined; reason: string };

/** Chooses the targets of one plan. Each choice uses up memory of its host. */
export class MigrationTargets {
  private readonly vms: VmControl;
  private readonly freeMiB: Map<string, number>;

  constructor(vms: VmControl, inventory: Inventory) {
    const unavailable = unavailableHosts(inventory);
    const usable = inventory.hosts.filter(({ name, status }) => status === "online" && !unavailable.has(name));
    this.vms = vms;
    this.freeMiB = new Map(usable.map(({ name, freeMiB }) => [name, freeMiB]));
  }

  /** @param avoided hosts of the nodes that should not fail together with this one, once for each node */
  async choose({ node, vm }: PlacedNode, avoided: readonly string[]): Promise<Destination> {
    if (vm.group?.length === 1) return { reason: "its host is in no Proxmox cluster" };
    const [config, preconditions] = await Promise.all([this.vms.config(vm), this.vms.preconditions(vm)]);
    const { names, replicas, jobTargets } = await localVolumes(this.vms.api, vm, preconditions);
    const snapshots = `its snapshots (${names.join(", ")})`;
    if (names.length > 0 && replicas.length === 0) return { reason: `${snapshots} are on a local storage` };
    const tie = tieOf(vm.vmId, config, preconditions);
    if (tie) return { reason: tie };
    const memoryMiB = memoryMiBOf(config);
    const free = (host: string) => this.freeMiB.get(host) ?? 0;
    const crowd = (host: string) => avoided.filter((each) => each === host).length;
    const candidates = (node.hosts ?? [])
      .filter((host) => host !== vm.host && this.freeMiB.has(host) && (vm.group?.includes(host) ?? true))
      .sort((a, b) => crowd(a) - crowd(b) || free(b) - free(a));
    const reasons: string[] = [];
    for (const host of candidates) {
      const reason =
        refusalOf(preconditions.not_allowed_nodes?.[host]) ??
        (names.length > 0 && !replicas.includes(host) ? `has no replica of ${snapshots}` : undefined) ??
        (jobTargets.length > 0 && !jobTargets.includes(host) ? "is not a target of its replication" : undefined) ??
        (free(host) < memoryMiB ? "has too little free memory" : await this.cpuProblem(config.cpu, vm.host, host));
      if (reason === undefined) {
        this.freeMiB.set(host, free(host) - memoryMiB);
        return { target: host };
      }
      reasons.push(`${host} ${reason}`);
    }
    return { reason: reasons.join(", ") || "its pool has no other available host" };
  }

  /** Proxmox VE does not check this, and the guest can crash. */
  private async cpuProblem(type: unknown, source: string, target: string): Promise<string | undefined> {
    if (!/(^|cputype=)(host|max)(,|$)/.test(String(type))) return undefined;
    const [own, other] = await Promise.all([this.vms.cpuModel(source), this.vms.cpuModel(target)]);
    return own === other ? undefined : "has another CPU model";
  }
}

/** Returns what keeps a running VM from migrating to any host. */
function tieOf(vmId: number, config: VmConfig, preconditions: Preconditions): string | undefined {
  const { local_resources: local = [], "mapped-resources": mapped = [] } = preconditions;
  if (local.length + mapped.length > 0) return "it uses devices of its host";
  const foreign = foreignVolumes(vmId, preconditions);
  const images = foreign.filter(({ cdrom }) => cdrom);
  // The boot image can still be in the drive. The machines of Cluster API keep theirs in another one.
  if (images.some(({ volid }) => isBootImage(volid) && String(config[bootDrive]).startsWith(volid))) {
    return `its CD drive still contains the boot image, which \`${orrery("up")}\` takes out without a restart`;
  }
  if (images.length > 0) return "its CD drive contains an image on a local storage";
  return foreign.length > 0 ? `the volume ${foreign[0]?.volid} is on a local storage` : undefined;
}

function refusalOf(problems: Record<string, unknown> = {}): string | undefined {
  if (problems["blocking-ha-resources"]) return "is excluded by a rule for high availability";
  if (problems["guest-identity-unsupported"]) return "runs an older Proxmox VE";
  return Object.keys(problems).length > 0 ? "lacks a storage or device of the VM" : undefined;
}
