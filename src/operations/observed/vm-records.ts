/**
 * Computes the VM records: entries in Pulumi's state that note the identity, disks and devices of each VM that a stack
 * owns. The VM resources in the state can refer to the wrong VM, so a VM only gets a record once it is proven to be
 * ours. Pure functions.
 */
import { isDeepStrictEqual } from "node:util";
import type { Deployed } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { noVmRecords, type RecordedDisk, type VmRecord, type VmRecords } from "../../model/vm-record.ts";
import { type DiskEvidence, describedDisks, provenDisks } from "../../proxmox/vms/disk-ownership.ts";
import { ownDevices } from "../../proxmox/vms/host-devices.ts";
import type { VmAddress, VmConfig } from "../../proxmox/vms/vm-control.ts";
import { identityIn } from "../../proxmox/vms/vm-ownership.ts";
import type { VmValues } from "../../proxmox/vms/vm-volumes.ts";
import type { OwnedVm } from "./owned-vms.ts";
import type { StackClaim } from "./vm-claims.ts";

/** A node's VM or a template according to the plan. */
export interface PlannedVm {
  disks: readonly RecordedDisk[];
  /** The planned devices, in the format of {@link VmRecord}. @default none */
  devices?: readonly string[];
  /** @default false */
  isImported?: boolean;
  /** The host of a template, which Pulumi replaces if it is on another host. @default the VM can migrate */
  fixedHost?: string;
}

interface Evidence extends DiskEvidence {
  before?: VmRecord;
  /** The planned devices, in the format of the record. */
  devices: readonly string[];
}

export function recordOf({ vmId, host }: VmAddress, config: VmConfig, evidence: Evidence): VmRecord {
  const own = evidence.isImported ? [] : ownDevices(config, evidence.before?.devices ?? [], evidence.devices);
  const devices = own.length > 0 ? own : undefined;
  return asStored({ vmId, host, ...identityIn(config), ...provenDisks(config, evidence), devices });
}

/**
 * Returns the records with which a run begins. They are the stored ones if nothing has changed.
 * @param planned by the name of the resource
 */
export function recordsAtStart(
  deployed: Deployed,
  owned: readonly OwnedVm<StackClaim>[],
  planned: ReadonlyMap<string, PlannedVm>,
): VmRecords {
  const stored = deployed.vmRecords ?? noVmRecords;
  const vms: Record<string, VmRecord> = {};
  // A node appears twice while its firewall resource still has the ID of a lost VM. Its real VM comes last and wins.
  for (const { claim, ownership } of owned.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const { name, record: before, isStored } = claim;
    const { disks: wanted = [], devices = [], isImported = false, fixedHost } = planned.get(name) ?? {};
    const guest = ownership.kind === "own" ? ownership.guest : undefined;
    const evidence = { before, wanted, devices, stored: storedDisks(deployed, name), isImported };
    const record = guest ? recordOf(guest, guest.config, evidence) : before;
    const isMoved = fixedHost !== undefined && fixedHost !== claim.host;
    const mayBeCreated = planned.has(name) && (!isStored || isMoved || ownership.kind === "lost");
    if (record) vms[name] = mayBeCreated ? { ...record, mayBeReplaced: true } : record;
  }
  return isDeepStrictEqual(vms, stored.vms) ? stored : { revision: stored.revision + 1, vms };
}

/**
 * Removes the `mayBeReplaced` flags that this run has set at its start, because it has since recorded every VM that it
 * created. Flags from earlier runs stay.
 */
export function recordsAfterSuccess({ revision, vms }: VmRecords, stored: VmRecords | undefined): VmRecords {
  const unmarked = Object.entries(vms).map(([name, record]): [string, VmRecord] => [
    name,
    stored?.vms[name]?.mayBeReplaced ? record : asStored({ ...record, mayBeReplaced: undefined }),
  ]);
  return { revision, vms: Object.fromEntries(unmarked) };
}

/** Returns the disks that count as ours. Until they are recorded, these are the ones in the state. */
export function ownDisksOf(deployed: Deployed, name: string): RecordedDisk[] {
  return deployed.vmRecords?.vms[name]?.disks ?? storedDisks(deployed, name);
}

/** Returns the outputs of a node's VM or a template in the state. */
export function storedVm({ resources }: Deployed, name: string): VmValues | undefined {
  return resources.ofType(types.vm).find((each) => each.name === name)?.outputs;
}

export function storedDisks(deployed: Deployed, name: string): RecordedDisk[] {
  return deployed.nodes.get(name)?.disks ?? describedDisks(storedVm(deployed, name));
}

function rankOf({ ownership }: OwnedVm): number {
  return Number(ownership.kind === "own");
}

/** Drops undefined fields, as Pulumi's state does, so that a record equals its stored copy. */
function asStored(record: VmRecord): VmRecord {
  return JSON.parse(JSON.stringify(record));
}
