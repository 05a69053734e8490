/**
 * Checks whether Proxmox VE would delete a VM, and which volumes would be deleted with it. The plan, Pulumi's hooks and
 * the commands all use this class.
 */

import { cliWithoutStack } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import type { Deployed } from "../../model/facts.ts";
import { type Finding, finding, refusals } from "../../model/findings.ts";
import { observe } from "../../model/observation.ts";
import type { Client } from "../../proxmox/group-access.ts";
import { attachedDisks, storageOf, unusedVolumes, volumesIn } from "../../proxmox/vms/attached-disks.ts";
import { type ConfiguredGuest, GuestConfigs } from "../../proxmox/vms/guest-configs.ts";
import {
  gapIn,
  type Inventory,
  isHostOffline,
  isSameVm,
  type ListedGuest,
  readInventory,
} from "../../proxmox/vms/vm-inventory.ts";
import { deletionProblem } from "../../proxmox/vms/vm-lock.ts";
import { describeGuest } from "../../proxmox/vms/vm-ownership.ts";
import type { VmValues } from "../../proxmox/vms/vm-volumes.ts";
import type { DiskEncryption } from "../../talos/config/disk-key.ts";
import {
  type Cause,
  type DeletedVm,
  deletes,
  disksDeletedWith,
  lentVolumes,
  unreferencedProblems,
  type VolumeSizes,
} from "./deleted-disks.ts";
import type { OwnedVm } from "./owned-vms.ts";
import { ownDisksOf } from "./vm-records.ts";

interface Deletion {
  cause: Cause;
  deployed: Deployed;
  /** The VM in Pulumi's state, which tells its provider how to delete it. @default Orrery deletes the VM itself */
  stored?: VmValues;
  /** Whether the run refreshes the state before the deletion. @default false */
  isRefreshed?: boolean;
}

interface Storage {
  storage: string;
  shared?: number;
  active?: number;
}

interface Guests {
  inventory: Inventory;
  guests: ConfiguredGuest[];
}

export class VmDeletions {
  private readonly api: Client;
  private readonly allowDataLoss: readonly string[];
  private readonly diskEncryption?: DiskEncryption;
  /** The running request for all guests, which concurrent deletions share. */
  private reading?: Promise<Guests>;

  constructor(api: Client, allowDataLoss: readonly string[], diskEncryption?: DiskEncryption) {
    this.diskEncryption = diskEncryption;
    this.api = api;
    this.allowDataLoss = allowDataLoss;
  }

  /** Returns the findings about deleting a VM that is ours or lost. The ownership check handles all other VMs. */
  async findings({ claim, ownership }: OwnedVm, deletion: Deletion): Promise<Finding[]> {
    const { stored, isRefreshed } = deletion;
    const { name, vmId } = claim;
    const guest = ownership.kind === "own" ? ownership.guest : undefined;
    const deletesUnreferenced = stored !== undefined && stored.deleteUnreferencedDisksOnDestroy !== false;
    const host = guest?.host ?? claim.host;
    // Check a missing VM too: its deletion can still delete the volumes that have its ID.
    const isMissing = ownership.kind === "lost" && !ownership.other;
    if (host === undefined || !(guest || (isMissing && deletesUnreferenced))) return [];
    if (guest && stored && !isRefreshed && (stored.nodeName ?? host) !== host) {
      const refresh = `${cliWithoutStack("pulumi")} refresh -s ${hintedStack()}`;
      return [
        finding.refusal(`cannot delete the VM of ${name}, because it was moved to ${host}; run \`${refresh}\` first`),
      ];
    }
    const found = await observe(() =>
      this.read(
        { name, vmId, host, config: guest?.config ?? {}, deletesUnreferenced, diskEncryption: this.diskEncryption },
        deletion,
      ),
    );
    const problem = guest && deletionProblem({ vmId, host }, guest.config);
    const ofVm = refusals(problem && `cannot delete ${name}, because ${problem}`);
    if (found.isKnown) return [...ofVm, ...found.value];
    return [
      ...ofVm,
      finding.unknown(
        `cannot check which volumes are deleted with the VM of ${name}: ${found.reason}; fix the cause, then try again`,
      ),
    ];
  }

  private async read(vm: DeletedVm, { deployed, cause }: Deletion): Promise<Finding[]> {
    this.reading ??= readGuests(this.api).finally(() => {
      this.reading = undefined;
    });
    const seen = await this.reading;
    const gap = gapIn(seen.inventory, vm.host);
    if (gap) throw new Error(gap);
    // Nothing is deleted on a host that is down.
    if (isHostOffline(seen.inventory, vm.host)) return [];
    const storages = await this.api.call<Storage[]>("GET", `/nodes/${vm.host}/storage?content=images&enabled=1`);
    const sizes = await this.volumesOf(vm, storages);
    const neighbors = seen.guests.filter(
      (guest) => guest.vmId !== vm.vmId && isSameVm(guest, { ...vm, vmId: guest.vmId }),
    );
    // A volume on a local storage only matters to guests on the same host. A storage that the API token can't see
    // counts as shared.
    const reaches = (guest: ConfiguredGuest, volume: string): boolean =>
      guest.host === vm.host || !storages.some(({ storage, shared }) => storage === storageOf(volume) && !shared);
    const lent = neighbors.flatMap((guest) => lentVolumes(vm, guest).filter(({ volume }) => reaches(guest, volume)));
    const doomed = [...volumesIn(vm.config).map(({ volume }) => volume), ...sizes.keys()].filter((volume) =>
      deletes(vm, volume),
    );
    const ownIds = Object.values(deployed.vmRecords?.vms ?? {}).map(({ vmId }) => vmId);
    const isOwnOnLostHost = ({ vmId, host }: ConfiguredGuest): boolean =>
      ownIds.includes(vmId) && isHostOffline(seen.inventory, host);
    const unread = neighbors.filter(
      (guest) => !guest.config && !isOwnOnLostHost(guest) && doomed.some((volume) => reaches(guest, volume)),
    );
    // An interrupted deletion, or the loss of its host, can leave the disks of a VM without their configuration.
    const left = attachedDisks(vm.config).length === 0 ? ownDisksOf(deployed, vm.name) : [];
    const known = [...lent, ...left].flatMap(({ volume }) => volume ?? []);
    return [
      ...disksDeletedWith(vm, sizes, deployed, cause),
      ...refusals(...lent.map(({ problem }) => problem), ...unreferencedProblems(vm, sizes, known)),
      ...this.unreadFindings(vm, unread),
    ];
  }

  /**
   * Returns the sizes of the volumes with the VM's ID, from the storages on which its deletion can delete extra ones.
   */
  private async volumesOf(vm: DeletedVm, storages: readonly Storage[]): Promise<VolumeSizes> {
    const { vmId, host, config, deletesUnreferenced } = vm;
    const unused = unusedVolumes(config).map(({ volume }) => storageOf(volume));
    const lists = storages
      .filter(({ storage, active }) => active && (deletesUnreferenced || unused.includes(storage)))
      .map(({ storage }) =>
        this.api.call<{ volid: string; size: number }[]>(
          "GET",
          `/nodes/${host}/storage/${storage}/content?content=images&vmid=${vmId}`,
        ),
      );
    return new Map((await Promise.all(lists)).flat().map(({ volid, size }) => [volid, size]));
  }

  private unreadFindings({ name, vmId }: DeletedVm, [first, ...others]: readonly ConfiguredGuest[]): Finding[] {
    const entry = `${name}/volumes`;
    if (!first || this.allowDataLoss.includes(entry)) return [];
    const more = others.length > 0 ? `, or one of ${others.length} more,` : "";
    return [
      finding.unknown(
        `cannot check whether ${describeGuest(first)}${more} uses a volume that is deleted with the VM of ${name}: ${first.problem}; ` +
          `try again when it answers, or if \`grep -rl vm-${vmId}- /etc/pve/nodes\` on a host only finds ${vmId}.conf, set \`allowDataLoss: [${entry}]\``,
      ),
    ];
  }
}

/**
 * Reads all guests with their configurations. A guest can be deleted or migrated in between, so a failed read is
 * retried once. The retry only reads the missing configurations, because a destroy keeps deleting other guests.
 */
async function readGuests(api: Client, earlier?: readonly ConfiguredGuest[]): Promise<Guests> {
  const inventory = await readInventory(api);
  const known = (guest: ListedGuest): ConfiguredGuest | undefined =>
    earlier?.find(({ config, vmId, host }) => config && vmId === guest.vmId && host === guest.host);
  const read = await new GuestConfigs(api, inventory).read(inventory.guests.filter((guest) => !known(guest)));
  const guests = [...inventory.guests.flatMap((guest) => known(guest) ?? []), ...read];
  const hasFailure = read.some(({ config, host }) => !config && !isHostOffline(inventory, host));
  return hasFailure && !earlier ? readGuests(api, guests) : { inventory, guests };
}
