import assert from "node:assert/strict";
import type { SdnObject } from "../../../../components/network/sdn-objects.ts";
import {
  leavingHostsProblem,
  storedGuestIds,
  usedVnetsProblem,
  usedZoneProblem,
} from "../../../../components/network/sdn-users.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { mediaIn } from "../../../../src/proxmox/guest-references.ts";
import { stateOf } from "../../../support/stored-state.ts";

const office: SdnObject = { kind: "vnet", id: "office", values: { zone: "evpn", tag: "200" } };
const zone: SdnObject = { kind: "zone", id: "evpn", values: { controller: "ctl", "vrf-vxlan": "4096" } };
const controller = { id: "ctl", urn: "", asn: 1, peers: [] };
const stored = {
  zone,
  controller,
  vnets: new Map([["vnet-office", office]]),
  subnets: [{ vnet: "office", cidr: "a" }],
};
const nas = { type: "qemu", vmid: 200, node: "pve01", name: "nas", status: "running" };
const [guests, config, hosts] = ["/cluster/resources?type=vm", "/nodes/pve01/qemu/200/config", "/nodes"];
const connected = {
  net0: "virtio=BC:24:11:00:00:01,bridge=vmbr0",
  net1: "virtio=BC:24:11:00:00:02,bridge=office,tag=3",
};
const offline = { [hosts]: [{ node: "pve01", status: "offline" }] };

function apiWith(changes: Record<string, unknown>) {
  const replies: Record<string, unknown> = {
    [hosts]: [{ node: "pve01", status: "online" }],
    [guests]: [nas],
    [config]: { net0: "virtio=BC:24:11:00:00:01,bridge=office2", description: "was on bridge=office" },
    [`${config}?current=1`]: {},
    "/access/permissions?path=/vms": { "/vms": { "VM.Audit": 1 } },
    "/cluster/sdn/zones": [{ zone: "evpn", controller: "ctl", "vrf-vxlan": 4096 }],
    "/cluster/sdn/vnets": [{ vnet: "office", zone: "evpn", tag: 200 }],
    "/cluster/sdn/vnets/office/subnets": [{ cidr: "a" }],
    ...changes,
  };
  const call = async (_method: string, path: string) =>
    replies[path] instanceof Error ? Promise.reject(replies[path]) : replies[path];
  return { call } as Parameters<typeof usedVnetsProblem>[0];
}

describe("the deletion of a VNet", () => {
  const used = (guest: string) => `it is used by ${guest}; connect them to another network first`;
  const unknown = (reason: string) => `its guests are unknown: ${reason}`;
  const unread = unknown(
    'VM 200 "nas" cannot be read (its host pve01 is offline); try again when all hosts answer, or remove a lost host from `proxmox.hosts` and deploy `shared`',
  );
  const zoneOn = (nodes: string) => ({ "/cluster/sdn/zones": [{ zone: "evpn", nodes }] });
  const cases: Record<string, [Record<string, unknown>, string?]> = {
    "guests on other bridges": [{}],
    "a VM": [{ [config]: connected }, used('VM 200 "nas"')],
    "a VM's eleventh NIC": [
      { [config]: { net0: "virtio=BC:24:11:00:00:01", net10: "bridge=office" } },
      used('VM 200 "nas"'),
    ],
    "a VM that fails to show its current NICs": [
      { [`${config}?current=1`]: new Error("timeout") },
      unread.replace("its host pve01 is offline", "timeout"),
    ],
    "a guest on an offline host of another zone": [
      { ...offline, "/cluster/sdn/zones": [{ zone: "lab", nodes: "pve02" }] },
      unread,
    ],
    "a stopped template": [
      { [guests]: [{ ...nas, template: 1, status: "stopped" }], [config]: connected },
      used('template 200 "nas"'),
    ],
    "a container": [
      {
        [guests]: [{ ...nas, type: "lxc", status: "stopped" }],
        "/nodes/pve01/lxc/200/config": { net0: "name=eth0,bridge=office" },
      },
      used('container 200 "nas"'),
    ],
    "a VM whose move to another bridge is pending": [{ [`${config}?current=1`]: connected }, used('VM 200 "nas"')],
    "guests of another VNet with its name": [
      { [config]: connected, "/cluster/sdn/vnets": [{ vnet: "office", zone: "evpn", tag: 300 }] },
    ],
    "a subnet of an administrator": [
      { "/cluster/sdn/vnets/office/subnets": [{ cidr: "a" }, { cidr: "b" }] },
      "it has subnets that Orrery did not create (b); move them to another VNet first",
    ],
    "an offline host with a guest": [offline, unread],
    "a guest on an offline host of the zone": [{ ...offline, ...zoneOn("pve02,pve01") }, unread],
    "a guest on an offline host outside the zone": [{ ...offline, ...zoneOn("pve02,pve010") }],
    "a guest of a host that has left Proxmox VE and the zone": [
      { [hosts]: [], [config]: new Error("hostname lookup 'pve01' failed"), ...zoneOn("pve02") },
    ],
    "an offline host without guests": [{ ...offline, [guests]: [] }],
    "a failed list": [{ [guests]: new Error("timeout") }, unknown("timeout")],
    "a token that only sees its pool": [
      { [guests]: [], "/access/permissions?path=/vms": { "/vms": {} } },
      unknown("the API token lacks `VM.Audit` on /vms; run the script of `npx orrery tokens` on a host"),
    ],
  };
  for (const [what, [replies, reason]] of Object.entries(cases)) {
    it(`is ${reason ? "refused" : "allowed"} with ${what}`, async () => {
      const problem = await usedVnetsProblem(apiWith(replies), [office], stored);
      assert.equal(problem, reason && `cannot delete the VNet office, because ${reason}`);
    });
  }

  it("only takes a subnet as Orrery's in the VNet in which it was created", async () => {
    const elsewhere = { vnet: "lab", cidr: "a" };
    assert.match(await usedVnetsProblem(apiWith({}), [office], { subnets: [elsewhere] }), /did not create \(a\)/);
    assert.equal(await usedVnetsProblem(apiWith({}), [office], { subnets: [elsewhere, ...stored.subnets] }), undefined);
  });

  it("takes the VMs and containers of a state as those that its destroy deletes", () => {
    const state = stateOf({
      node: { type: types.vm, outputs: { vmId: 1 } },
      container: { type: types.vm.replace(/\w+$/, "ContainerLegacy"), outputs: { vmId: 2 } },
      firewall: { type: types.firewallRules, outputs: { vmId: 3 } },
      otherCloud: { type: "cloud:index/vm:Vm", outputs: { vmId: 4 } },
    });
    assert.deepEqual([storedGuestIds(state), storedGuestIds(state, (urn) => urn === "node")], [[1, 2], [1]]);
  });

  it("does not wait for the guests that the same run deletes", async () => {
    const api = apiWith({ ...offline, [config]: connected });
    assert.equal(await usedVnetsProblem(api, [office], stored, ({ vmId }) => vmId === 200), undefined);
  });
});

describe("the zone", () => {
  it("is deleted with its own VNets, unless another zone uses its controller", async () => {
    assert.equal(await usedZoneProblem(apiWith({}), stored), undefined);
    const zones = ["evpn", "lab"].map((id) => ({ zone: id, controller: "ctl", "vrf-vxlan": 4096 }));
    assert.equal(
      await usedZoneProblem(apiWith({ "/cluster/sdn/zones": zones }), stored),
      "cannot delete the SDN controller ctl, because other zones use it (lab); keep `sdn` until they no longer do",
    );
  });

  it("stays while it has a VNet of another stack, unless it is not Orrery's zone", async () => {
    const vnets = [
      { vnet: "office", zone: "evpn", tag: 200 },
      { vnet: "dmz", zone: "evpn" },
      { vnet: "far", zone: "lab" },
    ];
    const problem = (replies: object, known = {}) =>
      usedZoneProblem(apiWith({ "/cluster/sdn/vnets": vnets, ...replies }), { ...stored, ...known });
    assert.match(await problem({}), /VNets that this stack did not create \(dmz\)/);
    assert.match(await problem({}, { vnets: new Map() }), /did not create \(office, dmz\)/);
    assert.deepEqual(
      [await problem({ "/cluster/sdn/zones": [] }), await problem({}, { zone: undefined })],
      [undefined, undefined],
    );
  });

  it("is deleted beside a zone with another controller", async () => {
    const zones = [
      { zone: "evpn", controller: "ctl", "vrf-vxlan": 4096 },
      { zone: "lab", controller: "other" },
    ];
    assert.equal(await usedZoneProblem(apiWith({ "/cluster/sdn/zones": zones }), stored), undefined);
  });

  it("only keeps a host that is online and has guests in it", async () => {
    const problem = (replies: object, host = "pve01") =>
      leavingHostsProblem(apiWith({ [config]: connected, ...replies }), zone, [host]);
    assert.match(String(await problem({})), /^cannot remove pve01 from the zone evpn, .* VM 200 "nas"; migrate/);
    assert.match(String(await problem({ [config]: new Error("timeout") })), /guests there are unknown/);
    assert.deepEqual([await problem(offline), await problem({}, "pve02")], [undefined, undefined]);
  });
});

describe("mediaIn", () => {
  it("returns the files in CD drives, and no disks", () => {
    const drives = {
      ide2: "a:iso/b.iso,media=cdrom,size=1M",
      scsi10: "file=c,media=cdrom",
      scsi0: "d,size=1G",
      description: "e,media=cdrom",
    };
    assert.deepEqual(mediaIn(drives), ["a:iso/b.iso", "c"]);
  });
});
