import assert from "node:assert/strict";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { Guest } from "../../../../src/program/plan/guards/proxmox/vm-id-conflicts.ts";
import { planCluster, readSite } from "../../../../src/program/plan/plan.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { sharedValue, testCluster, testShared } from "../../../support/site.ts";

type Values = Record<string, unknown>;

describe("two stacks cannot share", () => {
  const pci = (path: string, host = "pve01") => ({ host, id: "8086:46a6", path });
  const shared = testShared({
    proxmox: {
      ...(sharedValue().proxmox as object),
      pciMappings: {
        igpu: [pci("0000:00:02.0"), pci("0000:00:02.0", "pve02")],
        same: [pci("0000:00:02.0")],
        pair: [pci("0000:01:00.0"), pci("0000:02:00.0")],
      },
    },
  });
  const gpu = (node: string, mapping: string, host = "pve01") => ({
    overrides: { [node]: { host, gpu: { mapping } } },
  });
  const storageNetwork = (subnet: string) => ({
    controlPlanes: { count: 1, networkDevices: [{ bridge: "vmbr1", subnets: [subnet] }] },
  });
  const machine = (changes: Values) => ({
    metal: [{ role: "worker", suffix: 40, interface: "eth0", installDisk: "/dev/sda", ...changes }],
  });
  const makesClusters = (network: Values, id = 2) => ({
    addons: { "cert-manager": true, "cluster-api-operator": true, sveltos: true },
    downstream: {
      proxmox: { url: "https://pve01.example.net:8006" },
      clusters: { [`media${id}v${network.vlanId ?? 40}`]: { id } },
      network,
    },
  });
  const otherNetwork = { nodeSubnet: "10.11.40.0/24", gateway: "10.11.40.1", loadBalancerRange: "10.11.50.0/24" };

  const table: { name: string; luna: Values; sol: Values; says: string[]; guests?: Guest[] }[] = [
    {
      name: "a GPU",
      luna: gpu("lunawk01", "igpu"),
      sol: gpu("solwk02", "igpu"),
      says: [
        'overrides.lunawk01.gpu.mapping: solwk02 of stack sol uses the PCI device 0000:00:02.0 on pve01 (found "igpu", expected one node per device)',
      ],
    },
    {
      name: "a GPU with two mappings",
      luna: gpu("lunawk01", "igpu"),
      sol: gpu("solwk02", "same"),
      says: [
        'overrides.lunawk01.gpu.mapping: solwk02 of stack sol uses the PCI device 0000:00:02.0 on pve01 (found "igpu", expected one node per device)',
      ],
    },
    {
      // Of the hosts with a GPU, its suffix would select pve02.
      name: "",
      luna: gpu("lunawk01", "igpu", "pve02"),
      sol: { workers: { wk: { pciDevices: ["igpu"], suffixes: [22] } } },
      says: [],
      guests: [{ kind: "VM", vmId: 101_022, name: "solwk02", host: "pve01" }],
    },
    {
      name: "an address of an additional network",
      luna: storageNetwork("10.20.0.0/24"),
      sol: storageNetwork("10.20.0.0/24"),
      says: [
        'controlPlanes.networkDevices[0].subnets[0]: gives a node the address 10.20.0.11 of solcp01 of stack sol (found "10.20.0.0/24", expected a range that no other cluster uses)',
      ],
    },
    {
      name: "an additional network with the addresses of the nodes",
      luna: storageNetwork("10.102.0.0/24"),
      sol: {},
      says: [
        'controlPlanes.networkDevices[0].subnets[0]: overlaps the nodes 10.102.0.0/24 of the cluster (found "10.102.0.0/24", expected the range of another network)',
      ],
    },
    { name: "", luna: storageNetwork("10.21.0.0/24"), sol: storageNetwork("10.20.0.0/24"), says: [] },
    { name: "", luna: gpu("lunawk01", "igpu"), sol: gpu("solwk02", "igpu", "pve02"), says: [] },
    { name: "", luna: gpu("lunawk01", "pair"), sol: gpu("solwk02", "pair"), says: [] },
    {
      name: "a bare-metal machine, by its MAC address",
      luna: machine({ macAddress: "bc:24:11:00:00:01" }),
      sol: machine({ macAddress: "bc:24:11:00:00:01", suffix: 41 }),
      says: [
        'metal[0].macAddress: is a machine of stack sol; installing it here would erase that node (found "bc:24:11:00:00:01", expected a machine that no other cluster uses)',
      ],
    },
    {
      name: "a bare-metal machine, by the serial number of its disk",
      luna: machine({ installDisk: { serial: "S1" } }),
      sol: machine({ installDisk: { serial: "S1", type: "ssd" } }),
      says: [
        'metal[0].installDisk.serial: is a machine of stack sol; installing it here would erase that node (found "S1", expected a machine that no other cluster uses)',
      ],
    },
    {
      name: "a bare-metal machine, by its address in maintenance mode",
      luna: machine({ maintenanceAddress: "fd00:0::5" }),
      sol: machine({ maintenanceAddress: "fd00::5" }),
      says: [
        'metal[0].maintenanceAddress: is a machine of stack sol; installing it here would erase that node (found "fd00::5", expected a machine that no other cluster uses)',
      ],
    },
    {
      name: "",
      luna: machine({ macAddress: "bc:24:11:00:00:01" }),
      sol: machine({ macAddress: "bc:24:11:00:00:02" }),
      says: [],
    },
    {
      name: "a bare-metal machine that already runs as a node",
      luna: machine({ maintenanceAddress: "fd00:101::99" }),
      sol: machine({ addresses: ["fd00:101::99"] }),
      says: [
        'metal[0].maintenanceAddress: is a machine of stack sol; installing it here would erase that node (found "fd00:101::99", expected a machine that no other cluster uses)',
      ],
    },
    {
      name: "or use a bare-metal machine twice",
      luna: {
        metal: [40, 41].map((suffix) => ({
          ...machine({ suffix }).metal[0],
          maintenanceAddress: "fd00::5",
          installDisk: { wwid: "naa.1" },
        })),
      },
      sol: {},
      says: [
        'metal[1].installDisk.wwid: is already set for metal[0], and one machine cannot be two nodes (found "naa.1")',
        'metal[1].maintenanceAddress: is already set for metal[0], and one machine cannot be two nodes (found "fd00::5")',
      ],
    },
    {
      name: "the VLAN of downstream clusters",
      luna: { network: { mode: "vlan", vlanId: 40 } },
      sol: makesClusters({}),
      says: [
        "network.vlanId: is already used on bridge vmbr0 by downstream clusters of stack sol (found 40, expected another VLAN ID)",
      ],
    },
    {
      name: "the subnet of downstream clusters",
      luna: {},
      sol: makesClusters({ nodeSubnet: "10.102.0.0/24", gateway: "10.102.0.1" }),
      says: [
        "id: nodes 10.102.0.0/24 overlap downstream.network.nodeSubnet 10.102.0.0/24 of stack sol (found 102, expected another ID)",
      ],
    },
    {
      name: "a subnet of downstream clusters in two VLANs",
      luna: makesClusters({ vlanId: 41 }, 3),
      sol: makesClusters({}),
      says: [
        'downstream.network.nodeSubnet: overlaps 10.10.40.0/24 in VLAN 40 on vmbr0, the network of the downstream clusters of stack sol (found "10.10.40.0/24", expected the same VLAN and bridge, or another range)',
      ],
    },
    { name: "", luna: makesClusters({}, 3), sol: makesClusters({}), says: [] },
    { name: "", luna: makesClusters({ vlanId: 41, ...otherNetwork }), sol: makesClusters({}), says: [] },
  ];
  for (const [index, { name, luna, sol, says, guests = [] }] of table.entries()) {
    it(name || `but may have what differs (${index})`, () => {
      const clusters = { luna: testCluster({ id: 102, ...luna }, "luna"), sol: testCluster(sol) };
      const found = problemLines(() => planCluster("luna", { shared, clusters }, { guests }));
      assert.deepEqual(
        found.map((line) => line.replace("Pulumi.luna.yaml: orrery:cluster.", "")),
        says,
      );
    });
  }
});

describe("a copied stack file", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-copy-"));
    write("shared", { "orrery:shared": sharedValue() });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const fileOf = (stack: string) => join(folder, `Pulumi.${stack}.yaml`);
  const write = (stack: string, config: Values) => writeFileSync(fileOf(stack), stringify({ config }));
  const found = (stack: string, guests: Guest[] = []) =>
    problemLines(() => planCluster(stack, readSite(stack, folder), { guests }));
  const vm = (vmId: number, name: string): Guest => ({ kind: "VM", vmId, name, host: "pve01" });
  const taken = (copy: string, original: string) =>
    `Pulumi.${copy}.yaml: orrery:cluster.id: is also the ID of stack ${original} (found 102; change it in the file of the new cluster, for example to 103)`;

  it("must change, regardless of the stack in the preview: it is the newer one", async () => {
    write("luna", { "orrery:cluster": { id: 102, release: "stable" } });
    await new Promise((resolve) => setTimeout(resolve, 20));
    copyFileSync(fileOf("luna"), fileOf("europa"));
    assert.deepEqual(found("luna"), [taken("europa", "luna")]);
    assert.deepEqual(found("europa"), [taken("europa", "luna")]);
  });

  it("is the one without VMs, regardless of the age of the files", async () => {
    write("europa", { "orrery:cluster": { id: 102, release: "stable" } });
    await new Promise((resolve) => setTimeout(resolve, 20));
    write("luna", { "orrery:cluster": { id: 102, release: "stable" } });
    const guests = [vm(102_011, "lunacp01")];
    assert.deepEqual(found("luna", guests), [taken("europa", "luna")]);
    assert.deepEqual(found("europa", guests), [taken("europa", "luna")]);
  });

  it("is the one with the other's name", () => {
    write("europa", { "orrery:cluster": { id: 102, release: "stable", name: "luna" } });
    write("luna", { "orrery:cluster": { id: 102, release: "stable", name: "luna" } });
    for (const stack of ["europa", "luna"]) {
      assert.deepEqual(found(stack, [vm(102_011, "lunacp01")]), [
        taken("europa", "luna"),
        'Pulumi.europa.yaml: orrery:cluster.name: is also the name of stack luna (found "luna")',
      ]);
    }
  });
});
