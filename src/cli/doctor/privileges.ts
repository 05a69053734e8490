/** Compares the privileges of the credentials with those that the stack files need. */

import { needsRealCluster, orrery } from "../../config/command-name.ts";
import { imageStorageOf } from "../../config/shared.ts";
import { bridgeOf } from "../../model/addressing.ts";
import { observe } from "../../model/observation.ts";
import { shellWord } from "../../model/shell-word.ts";
import { reachOfOwnToken } from "../../program/guards/proxmox/storage-reach.ts";
import type { Guest } from "../../program/plan/guards/proxmox/vm-id-conflicts.ts";
import { volumeStorages } from "../../program/plan/volume-storages.ts";
import { isSilence } from "../../proxmox/connection.ts";
import { readOptions } from "./datacenter-options.ts";
import { doctorParts, otherVmsOf } from "./doctor.ts";
import { cannotCheck, type Diagnosis, error, type Get, type Planned, plannedVms, warning } from "./findings.ts";
import { type Need, on, Permissions } from "./missing-privileges.ts";
import { tokensOf } from "./pod-tokens.ts";
import { grantCommands, type Role, rolePrivileges, vmPrivileges } from "./roles.ts";

/**
 * @param account `user@realm`, or `user@realm!token`
 * @param version of Proxmox VE, such as `[9, 2]`
 */
export async function checkPrivileges(planned: Planned, get: Get, account: string, version: number[], guests: Guest[]) {
  const isToken = account.includes("!");
  if (isToken && Object.keys(await get<object>("/access/permissions")).length === 0) {
    return [
      error(
        `the token ${account} has no privileges`,
        `run the script of \`${orrery(`tokens --token-id ${shellWord(account)}`)}\` on a host`,
      ),
    ];
  }
  const needs = ownNeeds(planned, version);
  const existing = plannedVms(planned)
    .filter(({ vmId, node, isImported }) =>
      guests.some((guest) => guest.vmId === vmId && (isImported || guest.name === node.name)),
    )
    .map(({ vmId }) => vmId);
  const permissions = new Permissions(get, account);
  const outside = await permissions.checkMembers(planned.files.shared.proxmox.pool, existing, vmPrivileges);
  const excess = await checkImageDeletion(planned, get, account);
  const options = isToken ? await readOptions(get) : undefined;
  const policy = options?.isKnown ? options.value["token-policy"] : undefined;
  const missing = await permissions.check(needs, Number(policy?.["require-privilege-separation"]) === 1);
  // The policy only changes the commands that grant the missing privileges.
  if (missing.length > 0 && options?.isKnown === false)
    missing.push(cannotCheck("whether these roles must be granted to the token too", options));
  return [...missing, ...outside, ...excess];
}

/** Reports the role that older token scripts granted on the image storage, if it reaches backups or disks there. */
async function checkImageDeletion(planned: Planned, get: Get, account: string) {
  const { proxmox, retiredImages } = planned.files.shared;
  const user = account.replace(/!.*/, "");
  const isForPods = Object.values(planned.plans)
    .flatMap(tokensOf)
    .some((token) => token.account.startsWith(`${user}!`));
  if (retiredImages === "remove" || isForPods) return [];
  const hosts = Object.keys(proxmox.hosts).filter((host) => !proxmox.hosts[host]?.offline);
  const findings: Diagnosis[] = [];
  for (const [storage, members] of Map.groupBy(hosts, (each) => imageStorageOf(proxmox, each))) {
    const path = `/storage/${storage}`;
    const reach = await observe(() => reachOfOwnToken({ call: (_, asked) => get(asked) }, storage, members));
    // The checks of the hosts and the storages report a host that does not answer.
    if (!reach.isKnown && !isSilence(reach.cause))
      findings.push(cannotCheck(`whether ${account} can delete backups on ${storage}`, reach));
    if (!reach.isKnown || reach.value.length === 0) continue;
    const roles = await get<Role[]>("/access/roles");
    const grant = grantCommands([path, "OrreryUploads"], user, rolePrivileges.OrreryUploads ?? [], roles);
    findings.push(
      warning(
        `${account} can read and delete all backups and disks on ${storage}, which only \`images --prune\` and \`retiredImages: remove\` need`,
        `${grant} && ${needsRealCluster(`pveum acl delete ${path} --users ${user} --roles OrreryImages`)}`,
      ),
    );
  }
  return findings;
}

/** Returns the privileges that Orrery's own token needs. */
export function ownNeeds(planned: Planned, version: number[]): Need[] {
  return [
    ...vmNeeds(planned, version),
    ...podVolumeNeeds(planned),
    ...Object.values(planned.plans).flatMap((plan) => doctorParts().flatMap((part) => part.privileges?.(plan) ?? [])),
    ...hostNeeds(planned),
    ...networkNeeds(planned),
  ];
}

function isFrom92([major = 0, minor = 0]: number[]): boolean {
  return major > 9 || (major === 9 && minor >= 2);
}

/** Returns the path of Orrery's pool, if it has one, and the grant for its VMs. */
function ownPlace({ files }: Planned): { inPool: string[]; own: Need["grant"] } {
  const { pool } = files.shared.proxmox;
  const inPool = pool === undefined ? [] : [`/pool/${pool}`];
  return { inPool, own: [inPool[0] ?? "/vms", "OrreryVMs"] };
}

/** Returns the privileges to create a VM. @param path of the VM */
export function creationNeeds(planned: Planned, version: number[], path: string, storages: string[]): Need[] {
  const { pool } = planned.files.shared.proxmox;
  const { inPool, own } = ownPlace(planned);
  const guests: Need["grant"] = ["/vms", "OrreryGuests"];
  const paths = [...inPool, path];
  return [
    { privileges: vmPrivileges, paths, purpose: "create VMs", grant: own },
    { privileges: pool ? ["Pool.Audit"] : [], paths: inPool, purpose: "read the resource pool", grant: own },
    {
      privileges: pool && isFrom92(version) ? ["VM.Config.Options"] : [],
      paths: [path],
      purpose: "set the tags of new VMs",
      grant: guests,
    },
    { privileges: ["VM.Audit"], paths: ["/vms"], purpose: "find used VM IDs", grant: guests, isLater: true },
    ...storages.map((storage) =>
      on(`/storage/${storage}`, ["Datastore.AllocateSpace", "Datastore.Audit"], "create disks", "OrreryDisks"),
    ),
  ];
}

function vmNeeds(planned: Planned, version: number[]): Need[] {
  const { inPool, own } = ownPlace(planned);
  const ofNodes = plannedVms(planned).flatMap(({ vmId, disks, node, cpuType }): Need[] => {
    const paths = [...inPool, `/vms/${vmId}`];
    const storages = disks.map(({ storage }) => storage);
    const [, model] = /^custom-([\w.-]+)/.exec(cpuType) ?? [];
    return [
      ...creationNeeds(planned, version, `/vms/${vmId}`, storages),
      { privileges: ["VM.Migrate"], paths, purpose: "move nodes", grant: own, isLater: true },
      { privileges: ["Sys.Audit"], paths: ["/"], purpose: "move nodes", grant: ["/", "PVEAuditor"], isLater: true },
      on("/", node.settings.ha ? ["Sys.Audit", "Sys.Console"] : [], "configure high availability", "OrreryHA"),
      {
        ...on(
          "/mapping/cpu",
          isFrom92(version) && model ? ["Mapping.Use"] : [],
          "use custom CPU types",
          "PVEMappingUser",
        ),
        paths: [`/mapping/cpu/${model}`],
        isLater: true,
      },
    ];
  });
  // Only warnings, because deployed clusters already have their templates.
  const ofTemplates = Object.values(planned.plans)
    .flatMap(otherVmsOf)
    .flatMap(({ templateStorages }) => templateStorages)
    .flatMap((storage) => creationNeeds(planned, version, "/vms", [storage]))
    .filter(({ grant }) => !ofNodes.some((need) => need.grant.join() === grant.join()))
    .map((need) => ({ ...need, isLater: true }));
  return [...ofNodes, ...ofTemplates];
}

/**
 * When the provider reads a VM, it asks for the format of each disk without a file extension. That includes the volumes of
 * proxmox-csi, which belong to the VM ID 9999.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/disk/disk.go (`Read`);
 * github.com/proxmox/pve-storage, 9.1.7: src/PVE/Storage.pm (`check_volume_access`).
 */
function podVolumeNeeds({ plans }: Planned): Need[] {
  const purpose = "read VMs with volumes of proxmox-csi";
  return Object.values(plans)
    .flatMap(volumeStorages)
    .flatMap((storage) => [
      on("/vms/9999", ["VM.Config.Disk"], purpose, "OrreryVolumes"),
      on(`/storage/${storage}`, ["Datastore.Audit"], purpose, "OrreryDisks"),
    ])
    .map((need) => ({ ...need, isLater: true }));
}

function hostNeeds({ files: { shared } }: Planned): Need[] {
  const { hosts, pciMappings, usbMappings } = shared.proxmox;
  const isDownloaded = Object.values(shared.releases).some(({ image }) => image.source === "factory");
  const ofHosts = Object.keys(hosts).flatMap((name): Need[] => {
    const storage = `/storage/${imageStorageOf(shared.proxmox, name)}`;
    const node = { paths: [`/nodes/${name}`], grant: ["/nodes", "OrreryHosts"] as Need["grant"] };
    return [
      on(storage, ["Datastore.AllocateTemplate", "Datastore.Audit"], "store boot images", "OrreryUploads"),
      {
        ...on(
          storage,
          shared.retiredImages === "remove" ? ["Datastore.Allocate"] : [],
          "delete boot images",
          "OrreryImages",
        ),
        isLater: true,
      },
      { ...node, privileges: ["Sys.Audit"], purpose: "read hosts" },
      { ...node, privileges: isDownloaded ? ["Sys.AccessNetwork"] : [], purpose: "download boot images" },
    ];
  });
  const ofDevices = Object.entries({ pci: pciMappings, usb: usbMappings })
    .filter(([, mappings]) => Object.keys(mappings).length > 0)
    .map(([kind]) =>
      on(`/mapping/${kind}`, ["Mapping.Audit", "Mapping.Modify", "Mapping.Use"], "map devices", "OrreryMappings"),
    );
  return [...ofHosts, ...ofDevices];
}

function networkNeeds(planned: Planned): Need[] {
  const { sdn, firewall } = planned.files.shared;
  const ofCards = plannedVms(planned).flatMap(({ node, host, plan: { facts } }) =>
    [{ ...facts.addresses, bridge: bridgeOf(facts.addresses, host) }, ...(node.settings.networkDevices ?? [])].map(
      ({ bridge, vlanId }): Need => {
        const zone = bridge === facts.addresses.sdn?.vnet ? sdn?.zone : "localnetwork";
        return bridgeNeed(zone, { bridge, vlanId });
      },
    ),
  );
  return [
    ...ofCards,
    ...(sdn ? [on("/sdn", ["SDN.Allocate", "SDN.Audit"], "create the SDN zone and its networks", "PVESDNAdmin")] : []),
    ...(firewall.enabled ? [on("/", ["Sys.Audit", "Sys.Modify"], "configure the firewall", "OrreryFirewall")] : []),
  ];
}

export function bridgeNeed(zone: string | undefined, { bridge, vlanId }: { bridge: string; vlanId?: number }): Need {
  return {
    privileges: ["SDN.Use"],
    paths: [`/sdn/zones/${zone}/${bridge}${vlanId === undefined ? "" : `/${vlanId}`}`],
    purpose: `connect VMs to ${bridge}`,
    grant: ["/sdn", "OrreryNetworks"],
  };
}
