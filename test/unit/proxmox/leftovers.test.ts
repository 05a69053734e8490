import assert from "node:assert/strict";
import { RulesLegacy } from "@muhlba91/pulumi-proxmoxve/firewall/rulesLegacy.js";
import { VmLegacy } from "@muhlba91/pulumi-proxmoxve/vmLegacy.js";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../../src/model/resource-types.ts";
import type { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { Leftovers } from "../../../src/proxmox/leftovers.ts";
import { emptied } from "../../../src/proxmox/vms/vm-changes.ts";
import { runMocked } from "../../support/mocks.ts";

/** Returns the requests before a resource is created. */
async function requestsBefore(type: string, newInputs: object, reply?: unknown): Promise<string[]> {
  const requests: string[] = [];
  const call = async (method: string, path: string) => {
    requests.push(`${method} ${path}`);
    return reply;
  };
  const hooks: pulumi.ResourceHook[] = [];
  const program = async () => {
    new Leftovers(["another resource"], { call } as ProxmoxApi, () => {});
    pulumi.runtime.registerStackTransformation(({ opts }) => void hooks.push(...(opts.hooks?.beforeCreate ?? [])));
    new RulesLegacy("rules", {});
  };
  await runMocked(() => pulumi.runtime.runInPulumiStack(program));
  const args = { urn: "rules", name: "rules", type, newInputs };
  await hooks.at(-1)?.callback(args as pulumi.ResourceHookArgs);
  return requests;
}

describe("Leftovers", () => {
  it("searches for the firewall rules of a VM, and never for those of the data center", async () => {
    const ofVm = await requestsBefore(types.firewallRules, { nodeName: "pve01", vmId: 102_011, rules: [] });
    assert.deepEqual(ofVm, ["GET /nodes/pve01/qemu/102011/firewall/rules"]);
    assert.deepEqual(await requestsBefore(types.firewallRules, { rules: [] }), []);
  });

  it("replaces the system disk of an emptied VM, also if a data disk comes first in the list", async () => {
    const changes: object[] = [];
    const api = { call: async () => ({}), run: async (_method, _path, change) => changes.push(change) };
    const hooks: pulumi.ResourceHook[] = [];
    const program = async () => {
      new Leftovers([], api as never, () => {});
      pulumi.runtime.registerStackTransformation(({ opts }) => void hooks.push(...(opts.hooks?.beforeUpdate ?? [])));
      new VmLegacy("vm", { nodeName: "a" });
    };
    await runMocked(() => pulumi.runtime.runInPulumiStack(program));
    const disks = ["scsi1", "scsi0"].map((name) => ({ interface: name, datastoreId: "lvm", size: 8 }));
    const oldOutputs = { nodeName: "a", vmId: 1, disks, ...emptied };
    await hooks.at(-1).callback({ oldOutputs, newInputs: { disks, started: true } });
    assert.deepEqual(changes, [{ scsi0: "lvm:8,format=raw" }]);
  });

  it("deletes no VM together with the volumes of pods", async () => {
    const volid = "lvm:vm-9999-pvc-1";
    const replies = { pending: [], storage: [{ storage: "lvm", active: 1 }], content: [{ volid }] };
    const call = async (_: string, path: string) => replies[path.replace(/.*\/|\?.*/g, "")];
    const hooks: pulumi.ResourceHook[] = [];
    const program = async () => {
      new Leftovers([], { call } as ProxmoxApi, () => {});
      pulumi.runtime.registerStackTransformation(({ opts }) => void hooks.push(...(opts.hooks?.beforeDelete ?? [])));
      new VmLegacy("vm", { nodeName: "a" });
    };
    await runMocked(() => pulumi.runtime.runInPulumiStack(program));
    const urn = `urn:pulumi:luna::site::${types.vm}::vm`;
    const remove = async (vmId: number, deleteUnreferencedDisksOnDestroy: boolean) =>
      hooks.at(-1).callback({ urn, oldOutputs: { nodeName: "a", vmId, deleteUnreferencedDisksOnDestroy } });
    await remove(9999, false);
    await assert.rejects(remove(9999, true), /qm destroy 9999.*refresh -s luna --target 'urn:.*::vm'.* tokens`/);
    replies.content = [{ volid: "lvm:vm-9999-disk-0" }];
    await remove(9999, true);
    replies.pending = [{ key: "unused0", value: volid }];
    await assert.rejects(remove(9999, false), /remove the lines unused0/);
    await remove(9998, true);
  });

  const rule = { pos: 0, type: "group", action: "luna", comment: "nodes", enable: 1 };
  const subnet = { subnet: "z-10.1.0.0-24", vnet: "v", cidr: "10.1.0.0/24", gateway: "10.1.0.254" };
  const cases = [
    {
      type: types.sdnController,
      inputs: { sdnControllerEvpnId: "c", asn: 65_000, peers: ["10.0.0.1", "10.0.0.2"] },
      own: { asn: 65_000, peers: "10.0.0.2,10.0.0.1" },
      foreign: [
        { asn: 65_000, peers: "10.0.0.1,10.0.0.9" },
        { asn: 1, peers: "10.0.0.1,10.0.0.2" },
      ],
      path: "/cluster/sdn/controllers/c",
    },
    {
      type: types.sdnZone,
      inputs: { resourceId: "z", controller: "c", vrfVxlan: 4000 },
      own: { controller: "c", "vrf-vxlan": 4000 },
      foreign: [{ controller: "c", "vrf-vxlan": 1 }],
      path: "/cluster/sdn/zones/z",
    },
    {
      type: types.subnet,
      inputs: { vnet: "v", cidr: subnet.cidr, gateway: subnet.gateway },
      own: [subnet],
      foreign: [[{ ...subnet, gateway: "10.1.0.1" }], [{ ...subnet, cidr: "10.1.0.0/16" }]],
      path: "/cluster/sdn/vnets/v/subnets/z-10.1.0.0-24",
    },
    {
      type: types.firewallRules,
      inputs: {
        nodeName: "pve01",
        vmId: 7,
        rules: [{ securityGroup: "luna", comment: "nodes", enabled: true, dport: "", __defaults: ["enabled"] }],
      },
      own: [rule],
      foreign: [[{ ...rule, comment: "mine" }], [rule, { pos: 1, type: "in", action: "ACCEPT", enable: 1 }]],
      path: "/nodes/pve01/qemu/7/firewall/rules/0",
    },
  ];
  for (const { type, inputs, own, foreign, path } of cases) {
    it(`deletes a ${type} only if the Orrery CLI would adopt it`, async () => {
      const deletions = async (reply: unknown) =>
        (await requestsBefore(type, inputs, reply)).filter((request) => request.startsWith("DELETE"));
      assert.deepEqual(await deletions(own), [`DELETE ${path}`]);
      for (const reply of foreign) assert.deepEqual(await deletions(reply), []);
    });
  }
});
