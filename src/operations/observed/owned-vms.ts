/**
 * Checks whether the VMs that a stack expects in Proxmox VE are its own. A "claim" describes one expected VM. If the
 * VM's configuration leaves a doubt, the node is asked for its SMBIOS UUID.
 */

import type { Deployed } from "../../model/facts.ts";
import type { Observation } from "../../model/observation.ts";
import { observe } from "../../model/observation.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import type { Client } from "../../proxmox/group-access.ts";
import { GuestConfigs } from "../../proxmox/vms/guest-configs.ts";
import { identifyWith } from "../../proxmox/vms/identify-vms.ts";
import type { Inventory } from "../../proxmox/vms/vm-inventory.ts";
import {
  type IdentifiedVms,
  isRecorded,
  ownershipOf,
  type VmClaim,
  type VmOwnership,
} from "../../proxmox/vms/vm-ownership.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import { clusterInState } from "./deployed-nodes.ts";

export interface OwnedVm<Claim extends VmClaim = VmClaim> {
  claim: Claim;
  ownership: VmOwnership;
}

export interface ObservedVms<Claim extends VmClaim> {
  owned: OwnedVm<Claim>[];
  /** The VMs that were read; absent if Proxmox VE does not answer. */
  seen?: IdentifiedVms;
}

interface OwnershipSources {
  api: Client;
  inventory: Observation<Inventory>;
  /** Returns the cluster with its credentials. It is only called if a node must be queried. */
  cluster: () => Promise<Deployed>;
  /**
   * Whether the caller will store the VMs' identities in Pulumi's state. A node without a stored identity is then
   * queried even if its VM has the planned MAC address.
   */
  writesRecords: boolean;
}

/** Time limit for one batch of nodes. It is short, because previews often run without access to the nodes. */
const answerSeconds = 4;
const parallelNodes = 8;

/** Judges each claim by its VM's configuration, and then again with the UUIDs of the nodes that leave a doubt. */
export async function observeOwnership<Claim extends VmClaim>(
  claims: readonly Claim[],
  { api, inventory, cluster, writesRecords }: OwnershipSources,
): Promise<ObservedVms<Claim>> {
  if (!inventory.isKnown)
    return { owned: claims.map((claim) => ({ claim, ownership: { kind: "unknown", reason: inventory.reason } })) };
  const configs = new GuestConfigs(api, inventory.value);
  const judge = async (all: readonly Claim[]): Promise<ObservedVms<Claim>> => {
    const seen = await identifyWith(api, all, configs);
    return { seen, owned: all.map((claim) => ({ claim, ownership: ownershipOf(claim, seen) })) };
  };
  const first = await judge(claims);
  const doubtful = first.owned.filter((each) => needsAnswer(each, writesRecords)).map(({ claim }) => claim);
  if (doubtful.length === 0) return first;
  const reported = await reportedUuids(doubtful, cluster);
  return judge(claims.map((claim) => ({ ...claim, reportedUuid: reported.get(claim) })));
}

/** Returns why a VM that only resembles ours cannot be changed or deleted; undefined for any other verdict. */
export function unprovenProblem({ claim, ownership }: OwnedVm, verb: "changed" | "deleted"): string | undefined {
  if (ownership.kind !== "unproven") return undefined;
  const { name, vmId, template } = claim;
  const proof = template
    ? "delete it in Proxmox VE"
    : `start it so that the node can identify it, or run \`up\` once while the stack file has the node with its \`macAddress\``;
  const other = template ? "rename it and remove its tags" : "rename it";
  return `VM ${vmId} cannot be ${verb} as that of ${name}, because ${ownership.reason}; if it belongs to this cluster, ${proof}; otherwise, ${other}`;
}

function needsAnswer({ claim, ownership }: OwnedVm, writesRecords: boolean): boolean {
  if (claim.address === undefined || ownership.kind === "unknown") return false;
  if (ownership.kind === "own") return writesRecords && claim.record === undefined;
  if (ownership.kind === "unproven") return true;
  const guest = "other" in ownership ? ownership.other : undefined;
  return guest?.status === "running" && (ownership.kind === "copied" || !isRecorded(claim));
}

/**
 * Returns the SMBIOS UUIDs that the nodes report. Leaves out nodes that don't answer, and all if `talosctl` is missing.
 */
async function reportedUuids(claims: VmClaim[], cluster: OwnershipSources["cluster"]): Promise<Map<VmClaim, string>> {
  const found = new Map<VmClaim, string>();
  const seconds = answerSeconds * Math.ceil(claims.length / parallelNodes);
  const tools = await observe(async () => new LiveCluster(clusterInState(await cluster()), { seconds }).connect());
  if (!tools.isKnown) return found;
  const { talosctl } = tools.value;
  await mapConcurrently(claims, parallelNodes, async (claim) => {
    const uuid = await observe(() => talosctl.systemUuid({ name: claim.name, address: claim.address ?? "" }));
    if (uuid.isKnown && uuid.value) found.set(claim, uuid.value);
  });
  return found;
}
