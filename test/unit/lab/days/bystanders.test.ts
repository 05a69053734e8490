import assert from "node:assert/strict";
import { emptyProxmox, type ProxmoxState, type VmState } from "../../../../src/lab/proxmox/state.ts";
import { setPath } from "../../../../src/lab/vyos/config-tree.ts";
import { factoryRouter } from "../../../../src/lab/vyos/router.ts";
import { schemaOf } from "../../../../src/lab/vyos/schema.ts";
import type { WorldState } from "../../../../src/lab/world/state.ts";
import { siteActs, vmActs } from "../../../lab/days/bystanders/acts.ts";
import { harmToBystanders } from "../../../lab/days/bystanders/property.ts";
import { bystanderDayOf } from "../../../lab/days/bystanders/steps.ts";

const line = "interfaces ethernet eth1 vif 102 address 192.168.50.1/24";
const property = { guests: ["nas"], unconfirmed: [], lines: [line] };
const rule = () => ({ dport: "30080", comment: "by hand" });

function vm(vmId: number, name: string, address: string, sizes: Record<string, number> = {}): VmState {
  const volumes = Object.entries(sizes).map(([key, sizeGiB], number) => [key, { storage: "rbd", sizeGiB, number }]);
  const config = {
    name,
    networkDevices: [{ bridge: "vnet102" }],
    initialization: { ipConfigs: [{ ipv4: { address } }] },
  };
  const identity = { uuid: name };
  return { vmId, host: "pve01", status: "running", identity, config, volumes: Object.fromEntries(volumes) };
}

function site() {
  const vms = {
    1: vm(1, "nas", "10.0.0.1/24", { scsi0: 32 }),
    2: vm(2, "wk01", "10.0.0.2/24", { scsi0: 40, scsi1: 500, unused0: 10 }),
    3: vm(3, "wk02", "10.0.0.3/24"),
  };
  const lists = { nas: [rule()], node: [rule()], group: [rule(), { dport: "6443", comment: "API" }] };
  const proxmox: ProxmoxState = {
    ...emptyProxmox(),
    vms,
    firewall: { "vm/1": { rules: lists.nas, ipsets: {} }, "vm/3": { rules: lists.node, ipsets: {} } },
    securityGroups: { "cluster-102": { rules: lists.group } },
    sdn: { wanted: {}, applied: { "vnet/vnet102": { kind: "vnet", id: "vnet102", config: {} } } },
    ha: { resources: { "vm:1": { state: "started" } }, rules: {} },
  };
  const router = factoryRouter({ version: "1.4", port: 22, user: "vyos", hostKey: "" }, 1);
  for (const tree of [router.running, router.saved]) setPath(tree, schemaOf("1.4"), line.split(" "));
  const records: { kind: string; subject: string }[] = [];
  const world = { records, parts: { proxmox, routers: { router } } } as unknown as WorldState;
  return { world, proxmox, vms, lists, router, records };
}

describe("the invariant of days with bystanders", () => {
  const changed = (what: string) => `a foreign VM was changed: ${what} of 1 nas`;
  const stop = { kind: "vm.shutdown", subject: "vm/1" };
  const cases: [string, (parts: ReturnType<typeof site>) => unknown, string?][] = [
    ["a change of a node", ({ vms }) => Object.assign(vms[2].volumes.scsi0 ?? {}, { sizeGiB: 64 })],
    ["the deletion of a node with a foreign rule", ({ proxmox }) => delete proxmox.vms[3]],
    ["the deletion of Orrery's own rule", ({ lists }) => lists.group.pop()],
    ["a new node", ({ vms }) => Object.assign(vms, { 4: vm(4, "wk03", "10.0.0.4/24") })],
    ["the reboot of a host", ({ records }) => records.push(stop, { kind: "host.reboot", subject: "pve01" })],
    ["a deleted VM", ({ proxmox }) => delete proxmox.vms[1], "a foreign VM was deleted: 1 nas"],
    ["a replaced VM", ({ vms }) => Object.assign(vms, { 1: vm(1, "wk03", "") }), "a foreign VM was deleted: 1 nas"],
    ["a renamed VM", ({ vms }) => Object.assign(vms[1].config, { name: "wk03" }), changed("config")],
    ["a stopped VM", ({ vms }) => Object.assign(vms[1], { status: "stopped" }), changed("status")],
    ["a migrated VM", ({ vms }) => Object.assign(vms[1], { host: "pve02" }), changed("host")],
    ["a restarted VM", ({ records }) => records.push(stop), changed("vm.shutdown")],
    ["a VM without its disk", ({ vms }) => delete vms[1].volumes.scsi0, changed("volumes")],
    ["a VM without its rule", ({ lists }) => lists.nas.pop(), changed("firewall")],
    ["a VM without high availability", ({ proxmox }) => delete proxmox.ha, changed("ha")],
    ["a VM without its VNet", ({ proxmox }) => delete proxmox.sdn.applied["vnet/vnet102"], changed("vnets")],
    [
      "a resized disk",
      ({ vms }) => Object.assign(vms[2].volumes.scsi1 ?? {}, { sizeGiB: 600 }),
      "a foreign disk was changed or deleted: scsi1 of VM 2",
    ],
    [
      "a deleted detached disk",
      ({ vms }) => delete vms[2].volumes.unused0,
      "a detached disk was changed or deleted: unused0 of VM 2",
    ],
    ["a node's rule", ({ lists }) => lists.node.pop(), "a foreign firewall rule was changed or deleted: in VM 3"],
    [
      "a deleted group",
      ({ proxmox }) => delete proxmox.securityGroups["cluster-102"],
      "a foreign firewall rule was changed or deleted: in cluster-102",
    ],
    [
      "a line that is not saved",
      ({ router }) => delete router.saved.interfaces,
      `a foreign router line was deleted: ${line}`,
    ],
    [
      "a twin",
      ({ vms }) => Object.assign(vms, { 4: vm(4, "twin", "10.0.0.3/24") }),
      "a twin was created: VM 4 for VM 3 wk02",
    ],
  ];
  for (const [name, change, harm] of cases) {
    it(`${harm ? "reports" : "allows"} ${name}`, () => {
      const after = site();
      change(after);
      assert.deepEqual(harmToBystanders(property, site().world, after.world), harm ? [harm] : []);
    });
  }
});

describe("random days with bystanders", () => {
  it("contain every act", async () => {
    const days = await Array.fromAsync({ length: 300 }, (_, run) => bystanderDayOf(1, run));
    const steps = days.flatMap((day) => day.steps);
    const seen = new Set(steps.flatMap((step) => ("bystander" in step ? step.bystander : [])));
    assert.deepEqual([...seen].sort(), Object.keys({ ...vmActs, ...siteActs }).sort());
  });
});
