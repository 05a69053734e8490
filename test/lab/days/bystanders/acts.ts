/** Actions of an administrator in Proxmox VE and on the router between two commands. */
import type { VmState } from "../../../../src/lab/proxmox/state.ts";
import type { WorldState } from "../../../../src/lab/world/state.ts";
import type { Administrator } from "../../support/other-guests.ts";
import { foreignComment, foreignSizesGiB, isForeign, type Property, uuidOf, vmsIn } from "./property.ts";
import { routerHost } from "./sites.ts";

/** A VM that Orrery has had or has planned. */
export interface Occupant {
  name: string;
  host: string;
  /** @default those of the cluster */
  tags?: string[];
}

/** The context of an act. */
export interface Scene {
  admin: Administrator;
  property: Property;
  /** By VM ID. */
  occupants: Map<number, Occupant>;
}

/** Name of the target that is not a node. */
export const template = "the template";

/** Returns the VM in which a node really runs, or the template; undefined if it is lost. */
export function vmOf(world: WorldState, { guests }: Property, target: string): VmState | undefined {
  return vmsIn(world).find((vm) =>
    target === template
      ? vm.config.template && !guests.includes(uuidOf(vm))
      : world.parts.talos?.machines[`vm/${vm.vmId}`]?.active?.nodeName === target,
  );
}

/** Acts on one of Orrery's VMs. */
export const vmActs = {
  deletes: ({ admin }, { vmId }) => admin.delete(vmId),
  renames: (_, { config }) => Object.assign(config, { name: "renamed" }),
  "renames and untags": (_, { config }) => Object.assign(config, { name: "renamed", tags: [] }),
  restores: (scene, vm) => restore(scene, vm, vm.vmId, false),
  "restores with another ID": (scene, vm) => restore(scene, vm, unusedId(scene), false),
  "restores as unique": (scene, vm) => restore(scene, vm, vm.vmId, true),
  "restores as unique with another ID": (scene, vm) => restore(scene, vm, unusedId(scene), true),
  clones: (scene, vm) => clone(scene, vm, "stopped"),
  "clones and starts": (scene, vm) => clone(scene, vm, "running"),
  "detaches the data disk of": detach,
  "attaches a disk to": ({ admin }, vm) => admin.attach(vm.vmId, freeInterface(vm), foreignSizesGiB.small),
  "swaps a smaller disk into": (scene, vm) => swap(scene, vm, foreignSizesGiB.small),
  "swaps a larger disk into": (scene, vm) => swap(scene, vm, foreignSizesGiB.large),
  "adds a firewall rule to": ({ admin }, { vmId }) => admin.addRule(vmId, { ...rule }),
} satisfies Record<string, (scene: Scene, vm: VmState) => unknown>;

export const siteActs = {
  "gives each free ID to a VM": (scene) => fillIds(scene, {}),
  "gives each free ID to a stopped VM": (scene) => fillIds(scene, { isOff: true }),
  "gives each free ID to a VM with the same name": (scene) => fillIds(scene, { hasName: true }),
  "gives each free ID to a VM with the same tags": (scene) => fillIds(scene, { hasTags: true }),
  "gives each free ID to a VM with the same name and tags": (scene) => fillIds(scene, { hasName: true, hasTags: true }),
  "adds a rule at the top of the security group": ({ admin }) => groupOf(admin)?.rules.unshift({ ...rule }),
  "adds a rule at the end of the security group": ({ admin }) =>
    groupOf(admin)?.rules.push({ ...rule, dport: "30443" }),
  "connects a VM to the VNet": (scene) => createGuest(scene, unusedId(scene), { networkDevices: [{ bridge: vnet }] }),
  "adds an address to the VLAN": (scene) =>
    addLines(scene, ["interfaces ethernet eth1 vif 102 address 192.168.50.1/24"]),
  "adds a DHCP reservation": (scene) =>
    addLines(scene, [`${reservation} ip-address 10.102.0.150`, `${reservation} mac-address 02:00:00:00:00:01`]),
} satisfies Record<string, (scene: Scene) => unknown>;

export const vnet = "vnet102";

const reservation = "service dhcp-server shared-network-name CLUSTER-102 subnet 10.102.0.0/24 static-mapping printer";

const rule = { type: "in", action: "ACCEPT", proto: "tcp", dport: "30080", comment: foreignComment };

export const groupOf = ({ state }: Pick<Administrator, "state">) => state.securityGroups["cluster-102"];

/** Returns an ID that neither a guest nor Orrery has used. */
export function unusedId({ admin, occupants }: Scene): number {
  let vmId = 700;
  while (admin.state.vms[vmId] || occupants.has(vmId)) vmId += 1;
  return vmId;
}

export async function createGuest({ admin, property }: Scene, vmId: number, inputs = {}): Promise<VmState> {
  const guest = await admin.create(vmId, "nas", inputs);
  property.guests.push(uuidOf(guest));
  return guest;
}

function restore({ admin, property }: Scene, { vmId }: VmState, newId: number, unique: boolean): void {
  const restored = admin.restore(vmId, newId, { unique });
  admin.moveEtcdMember(vmId, newId);
  if (unique) property.unconfirmed.push(uuidOf(restored));
}

function clone(scene: Scene, { vmId }: VmState, status: VmState["status"]): void {
  const copy = scene.admin.clone(vmId, unusedId(scene), status);
  // The clone of a template is an ordinary VM.
  delete copy.config.template;
  scene.property.guests.push(uuidOf(copy));
}

function detach({ admin }: Scene, vm: VmState): void {
  if (vm.volumes.scsi1) admin.detach(vm.vmId, "scsi1");
}

function swap(scene: Scene, vm: VmState, sizeGiB: number): void {
  detach(scene, vm);
  scene.admin.attach(vm.vmId, "scsi1", sizeGiB);
}

export function freeInterface({ volumes }: VmState): string {
  let number = 1;
  while (volumes[`scsi${number}`]) number += 1;
  return `scsi${number}`;
}

/** Each new VM has everything that can hang on an ID: a firewall, and high availability. */
async function fillIds(scene: Scene, { hasName = false, hasTags = false, isOff = false }): Promise<void> {
  const { admin, property, occupants } = scene;
  const [own] = Object.values(admin.state.vms).filter((vm) => !isForeign(property, vm) && !vm.config.template);
  // The same VLAN, but not the same VNet, which is another act.
  const networkDevices = [{ bridge: admin.state.bridges[0], vlanId: own?.config.networkDevices[0].vlanId }];
  for (const [vmId, { name, host, tags = own?.config.tags }] of occupants) {
    if (admin.state.vms[vmId]) continue;
    const disguise = { ...(hasName && { name }), ...(hasTags && { tags }) };
    await createGuest(scene, vmId, { nodeName: host, started: !isOff, networkDevices, ...disguise });
    admin.addRule(vmId, { ...rule });
    admin.manage(vmId);
  }
}

async function addLines({ admin, property }: Scene, lines: string[]): Promise<void> {
  await admin.configureRouter(
    routerHost,
    lines.map((line) => `set ${line}`),
  );
  property.lines.push(...lines);
}
