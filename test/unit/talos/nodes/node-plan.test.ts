import assert from "node:assert/strict";
import * as fc from "fast-check";
import { planNodes } from "../../../../src/talos/nodes/node-plan.ts";
import { externalNetwork } from "../../../support/site.ts";
import { addressPlan, clusterConfig, shared } from "../fixtures.ts";

function plan(value: Record<string, unknown> = {}, name = "sol") {
  const config = clusterConfig(value);
  return planNodes(config, shared, addressPlan(config, name));
}

function nodeOf(value: Record<string, unknown>, name: string) {
  const { nodes, problems } = plan(value);
  assert.deepEqual(problems, []);
  const node = nodes.find((candidate) => candidate.name === name);
  assert.ok(node, `no node ${name} among ${nodes.map(({ name }) => name).join(", ")}`);
  return node;
}

describe("node plan", () => {
  it("says how a control plane node keeps an address outside the range of its suffixes, and accepts that", () => {
    const value = { network: externalNetwork, controlPlanes: { suffixes: [11, 12, 21] }, workers: {} };
    assert.deepEqual(
      plan(value).problems.map(({ hint }) => hint),
      [
        'a suffix doesn\'t have to match the address: use 13, and set `addresses: ["192.168.1.21"]` for the node in overrides',
      ],
    );
    const overrides = { solcp03: { addresses: ["192.168.1.21"] } };
    const fixed = { ...value, controlPlanes: { suffixes: [11, 12, 13] }, overrides };
    assert.deepEqual(nodeOf(fixed, "solcp03").addresses, ["192.168.1.21"]);
  });

  it("plans the default nodes completely", () => {
    const { nodes, problems } = plan();
    assert.deepEqual(problems, []);
    assert.deepEqual(
      nodes.map(({ name, suffix, vm }) => [name, suffix, vm?.vmId, vm?.host]),
      [
        ["solcp01", 11, 101_011, "pve01"],
        ["solcp02", 12, 101_012, "pve02"],
        ["solcp03", 13, 101_013, "pve03"],
        ["solwk01", 21, 101_021, "pve01"],
        ["solwk02", 22, 101_022, "pve02"],
        ["solwk03", 23, 101_023, "pve03"],
      ],
    );
    assert.deepEqual(nodes[0], {
      name: "solcp01",
      role: "controlplane",
      pool: "cp",
      suffix: 11,
      addresses: ["fd00:101::11", "10.101.0.11"],
      interfaceAddresses: ["fd00:101::11/64", "10.101.0.11/24"],
      loopbacks: ["fd00:255:101::11", "10.255.101.11"],
      settings: {},
      asn: 4_210_101_011,
      macAddress: "bc:24:11:10:10:11",
      vm: {
        vmId: 101_011,
        host: "pve01",
        cores: 2,
        memoryMiB: 4096,
        cpuType: "host",
        disks: [{ interface: "scsi0", sizeGiB: 32, storage: "rbd-vm" }],
      },
    });
  });

  it("prefers more specific settings, merges maps, and combines patches and volumes", () => {
    const volume = { name: "data", diskMatch: "true", minSizeGiB: 1 };
    const { vm, settings } = nodeOf(
      {
        nodes: {
          cores: 3,
          memoryMiB: 5000,
          labels: { a: "1", b: "1" },
          patches: [{ machine: {} }],
          userVolumes: [volume],
        },
        workers: { wk: { count: 1, memoryMiB: 6000, labels: { b: "2" } } },
        overrides: {
          solwk01: {
            diskGiB: 99,
            dataDisksGiB: [5],
            labels: { c: "3" },
            patches: [{ cluster: {} }],
            userVolumes: [{ ...volume, minSizeGiB: 2 }],
          },
        },
      },
      "solwk01",
    );
    assert.deepEqual([vm?.cores, vm?.memoryMiB], [3, 6000]);
    assert.deepEqual(
      vm?.disks.map(({ interface: name, sizeGiB }) => [name, sizeGiB]),
      [
        ["scsi0", 99],
        ["scsi1", 5],
      ],
    );
    assert.deepEqual(settings.labels, { a: "1", b: "2", c: "3" });
    assert.deepEqual(settings.patches, [{ machine: {} }, { cluster: {} }]);
    assert.deepEqual(settings.userVolumes, [{ ...volume, minSizeGiB: 2, filesystem: "xfs" }]);
  });

  it("keeps nodes on their hosts if these are still available, and at most one control plane more than necessary", () => {
    const config = clusterConfig({});
    const placed = (hosts: string, deployed: Record<string, string>, settings: Record<string, unknown> = {}) => {
      const proxmox = { ...shared.proxmox, hosts: Object.fromEntries(hosts.split(" ").map((name) => [name, {}])) };
      const before = new Map(Object.entries(deployed).map(([name, host]) => [name, { host }]));
      const site = { ...shared, proxmox } as unknown as typeof shared;
      const { nodes } = planNodes({ ...config, ...settings }, site, addressPlan(config, "sol"), before);
      return nodes.map(({ vm }) => vm?.host).join(" ");
    };
    const planes = { solcp01: "pve01", solcp02: "pve02", solcp03: "pve03" };
    const workers = { solwk01: "pve01", solwk02: "pve01", solwk03: "pve01" };
    const all = { ...planes, ...workers };
    assert.equal(placed("pve00 pve01 pve02 pve03", all), "pve01 pve02 pve03 pve01 pve01 pve01");
    assert.equal(placed("pve02 pve03", all), "pve02 pve02 pve03 pve02 pve03 pve02");
    assert.equal(placed("pve02 pve03 pve04", all), "pve04 pve02 pve03 pve02 pve03 pve04");
    const { solcp03: _, ...two } = planes;
    const away = { solcp01: { host: "pve02" }, solwk01: { host: "pve03" } };
    assert.equal(
      placed("pve01 pve02 pve03", { solcp02: "pve01" }, { overrides: away }),
      "pve02 pve01 pve03 pve03 pve02 pve03",
    );
    assert.equal(placed("pve01 pve02 pve03", { ...two, solcp02: "pve01" }), "pve01 pve02 pve03 pve01 pve02 pve03");
    const overrides = { solwk03: { host: "pve02" }, solcp01: { host: "pve02" } };
    assert.equal(placed("pve01 pve02 pve03", all, { overrides }), "pve02 pve02 pve03 pve01 pve01 pve02");
  });

  it("uses a host's own storage for disks", () => {
    assert.equal(nodeOf({}, "solwk03").vm?.disks[0]?.storage, "local-zfs");
    assert.equal(nodeOf({ nodes: { storage: "rbd-vm" } }, "solwk03").vm?.disks[0]?.storage, "rbd-vm");
  });

  it("puts a node with a GPU on a host with its mapping", () => {
    const node = nodeOf({ overrides: { solwk01: { gpu: { mapping: "igpu" } } } }, "solwk01");
    assert.equal(node.vm?.host, "pve02");
    assert.deepEqual(node.gpu, { mapping: "igpu", primary: false });
  });

  it("puts a node on a host that has all of its devices", () => {
    const devices = { pciDevices: ["hba"], usbDevices: ["zigbee"] };
    assert.equal(nodeOf({ workers: { wk: { count: 1, ...devices } } }, "solwk01").vm?.host, "pve02");
  });

  it("numbers pools from their first suffix, so that a removed node does not affect others", () => {
    const names = (suffixes: number[]) =>
      plan({ workers: { gpu: { suffixes } } })
        .nodes.filter(({ pool }) => pool === "gpu")
        .map(({ name }) => name);
    assert.deepEqual(names([31, 32, 33]), ["solgpu01", "solgpu02", "solgpu03"]);
    assert.deepEqual(names([32, 33]), ["solgpu02", "solgpu03"]);
  });

  it("does not move or rename nodes if others are added or removed", async () => {
    const subset = fc.uniqueArray(fc.integer({ min: 21, max: 60 }), { minLength: 1, maxLength: 12 });
    await fc.assert(
      fc.property(subset, subset, (one, other) => {
        const before = plan({ workers: { wk: { suffixes: one } } }).nodes;
        const after = plan({ workers: { wk: { suffixes: [...one, ...other.filter((s) => !one.includes(s))] } } }).nodes;
        for (const node of before)
          assert.deepEqual(
            after.find(({ name }) => name === node.name),
            node,
          );
      }),
      { numRuns: 30 },
    );
  });

  it("supports bare metal and VMs in one cluster", () => {
    const { nodes, problems } = plan({
      metal: [
        {
          role: "worker",
          suffix: 41,
          interface: "enp1s0",
          installDisk: "/dev/nvme0n1",
          maintenanceAddress: "10.9.9.9",
        },
      ],
    });
    assert.deepEqual(problems, []);
    const metal = nodes.at(-1);
    assert.equal(metal?.name, "solwk21");
    assert.deepEqual(metal?.addresses, ["fd00:101::41", "10.101.0.41"]);
    assert.equal(metal?.metal?.maintenanceAddress, "10.9.9.9");
  });
});

describe("errors in a node plan", () => {
  const metal = { role: "worker", suffix: 41, interface: "enp1s0", installDisk: "/dev/sda" };
  const cases: [title: string, value: Record<string, unknown>, expected: string[]][] = [
    [
      "an even number",
      { controlPlanes: { count: 2 } },
      [
        "controlPlanes: 2 control plane nodes tolerate no more failures than 1, and lose quorum more easily (an odd number: 1, 3, 5, 7 or 9)",
      ],
    ],
    [
      "no control plane",
      { controlPlanes: { count: 0 } },
      ["controlPlanes: the cluster has no control plane (an odd number: 1, 3, 5, 7 or 9)"],
    ],
    [
      "a control plane outside its range",
      { controlPlanes: { suffixes: [11, 12, 21] }, workers: {} },
      ["controlPlanes.suffixes[2]: suffix 21 is outside the range of control plane nodes (11 to 20)"],
    ],
    [
      "invalid suffixes for addresses",
      { workers: { wk: { suffixes: [5, 300] } } },
      [
        "workers.wk.suffixes[0]: suffix 5 is outside the range of workers (21 to 253)",
        "workers.wk.suffixes[1]: suffix 300 is outside the range of workers (21 to 253)",
      ],
    ],
    [
      "a count beyond the last suffix, reported once",
      { workers: { wk: { firstSuffix: 250, count: 9 } } },
      ["workers.wk.count: suffix 254 is outside the range of workers (21 to 253)"],
    ],
    [
      "a suffix before the pool's first",
      { workers: { gpu: { firstSuffix: 31, suffixes: [30] } } },
      ['workers.gpu.suffixes[0]: suffix 30 is below the first suffix of the pool "gpu" (31 to 253)'],
    ],
    [
      "pools that overlap",
      { workers: { wk: { count: 3 }, gpu: { firstSuffix: 23 } } },
      [
        "workers.wk.count: suffix 23 is used twice: workers.gpu.count also contains it (each suffix once; pools must not overlap)",
      ],
    ],
    [
      "a pool without suffixes",
      { workers: { gpu: { count: 2 } } },
      ['workers.gpu: the pool "gpu" does not set the suffixes of its nodes (firstSuffix, from 21 to 253)'],
    ],
    [
      "suffixes that span tens",
      { workers: { gpu: { suffixes: [31, 45] } } },
      [
        'workers.gpu.suffixes: the suffixes of the pool "gpu" are in different ranges of ten, so node names would depend on the existing nodes (firstSuffix in addition to suffixes)',
      ],
    ],
    [
      "contradicting count and suffixes",
      { workers: { wk: { count: 3, suffixes: [21] } } },
      ["workers.wk.count: count is 3, but 1 suffixes are given (count or suffixes, not both)"],
    ],
    [
      "an override for an unknown node",
      { overrides: { solwk04: {} } },
      ['overrides.solwk04: there is no node called "solwk04" (solcp01, solcp02, solcp03, solwk01, solwk02 or solwk03)'],
    ],
    [
      "an override for bare metal",
      { metal: [metal], overrides: { solwk21: { cores: 2 } } },
      ["overrides.solwk21: solwk21 is bare metal; set its values in metal (metal[0])"],
    ],
    [
      "an unknown host",
      { overrides: { solwk01: { host: "pve04" } }, workers: { wk: { hosts: ["pve1", "pve02"] } } },
      [
        "overrides.solwk01.host: host does not exist (pve01, pve02 or pve03)",
        "workers.wk.hosts[0]: host does not exist (pve01, pve02 or pve03)",
      ],
    ],
    [
      "an unknown mapping",
      { overrides: { solwk01: { gpu: { mapping: "igpu2" } } } },
      ["overrides.solwk01.gpu.mapping: PCI mapping does not exist (igpu or hba)"],
    ],
    [
      "a host without the mapping",
      { overrides: { solwk01: { host: "pve01", gpu: { mapping: "igpu" } } } },
      ['overrides.solwk01.host: solwk01 uses the PCI mapping "igpu", which pve01 does not have (pve02)'],
    ],
    [
      "a device for two nodes",
      { overrides: { solwk01: { gpu: { mapping: "igpu" } }, solwk02: { gpu: { mapping: "igpu" } } } },
      [
        'overrides.solwk02.gpu.mapping: solwk01 and solwk02 use the PCI mapping "igpu" on pve02, which has 1 such device (one node per device)',
      ],
    ],
    [
      "devices that are on different hosts",
      { workers: { wk: { count: 1, pciDevices: ["hba"], usbDevices: ["ups"] } } },
      [
        'workers.wk.pciDevices[0]: no host of workers.wk has the PCI mapping "hba" and the USB mapping "ups" (devices that one host has together)',
      ],
    ],
    [
      "a range that is too small for the suffix of a node",
      { workers: { wk: { count: 1, networkDevices: [{ bridge: "vmbr1", subnets: ["10.20.0.0/28"] }] } } },
      ["workers.wk.networkDevices[0].subnets[0]: has no address number 21 for solwk01 (a larger range)"],
    ],
    [
      "a USB device for two nodes",
      { workers: { wk: { count: 2, usbDevices: ["zigbee"] } } },
      [
        'workers.wk.usbDevices[0]: solwk01 and solwk02 use the USB mapping "zigbee" on pve02, which has 1 such device (one node per device)',
      ],
    ],
    [
      "an unknown storage",
      { nodes: { storage: "rbd" } },
      ["nodes.storage: storage does not exist (rbd-vm, local-zfs or resources)"],
    ],
    [
      "a storage that does not support disks",
      { workers: { wk: { storage: "resources" } } },
      ['workers.wk.storage: storage holds no VM disks (a storage with content "images")'],
    ],
    [
      "too little memory, reported once with its path",
      { nodes: { memoryMiB: 1536 } },
      [
        "nodes.memoryMiB: too little memory for the control plane node solcp01: below Talos' minimum; this also affects solcp02, solcp03 (2048 MiB or more; 4096 by default)",
      ],
    ],
    [
      "too little memory and disk for a worker",
      { workers: { wk: { memoryMiB: 512, diskGiB: 5 } } },
      [
        "workers.wk.memoryMiB: too little memory for the worker solwk01: below Talos' minimum; this also affects solwk02, solwk03 (1024 MiB or more; 8192 by default)",
        "workers.wk.diskGiB: too small a system disk for the worker solwk01: below Talos' minimum; this also affects solwk02, solwk03 (10 GiB or more; 64 by default)",
      ],
    ],
    [
      "more nodes than the pod ranges support",
      { workers: { wk: { count: 126 } } },
      ["workers: the cluster has 129 nodes, more than the pod ranges support (128 nodes, each with a /64 or a /24)"],
    ],
    [
      "an address outside the node subnets",
      { overrides: { solwk01: { addresses: ["10.9.9.9"] } } },
      ["overrides.solwk01.addresses[0]: address 10.9.9.9 is outside the node subnets (fd00:101::/64, 10.101.0.0/24)"],
    ],
    [
      "an address that is taken",
      { overrides: { solwk01: { addresses: ["fd00:101::10"] } } },
      [
        "overrides.solwk01.addresses: solwk01 has the address fd00:101::10, which is the address of the Kubernetes API (each address once)",
      ],
    ],
    [
      "BGP over an unknown interface",
      { metal: [{ ...metal, interface: undefined }] },
      [
        'metal[0].interface: solwk21 uses BGP, but its network interface is not set (the name of its network interface, such as "enp1s0")',
      ],
    ],
    [
      "the broadcast address of the node subnet",
      { overrides: { solwk01: { addresses: ["10.101.0.255"] } } },
      [
        "overrides.solwk01.addresses: solwk01 has the address 10.101.0.255, which is the broadcast address of 10.101.0.0/24 (each address once)",
      ],
    ],
    [
      "an extension without an image for the imager",
      { metal: [{ ...metal, extensions: ["siderolabs/crun", "siderolabs/i915"] }] },
      ["metal[0].extensions[1]: has no image, which the imager needs"],
    ],
    [
      "an invalid patch",
      { machine: { patches: [{ machin: {} }] } },
      [
        'machine.patches[0].machin: "machin" is not a key of Talos\' machine configuration (version, debug, persist, machine or cluster, or a document with apiVersion and kind)',
      ],
    ],
    [
      "control plane nodes that would share a host",
      { controlPlanes: { suffixes: [11, 12, 14] } },
      [
        "overrides.solcp04.host: solcp01 and solcp04 would run on pve01 together, so they would fail together (at most 1 control plane on each of pve01, pve02, pve03)",
      ],
    ],
  ];
  for (const [title, value, expected] of cases) {
    it(title, () => {
      const { problems } = plan(value);
      const shown = problems.map(
        ({ path, message, allowed }) => `${path}: ${message}${allowed ? ` (${allowed})` : ""}`,
      );
      assert.deepEqual(shown.sort(), [...expected].sort());
    });
  }

  it("are reported together, with hints", () => {
    const { problems } = plan({
      controlPlanes: { count: 4 },
      nodes: { storage: "rbd-v" },
      overrides: { solwk1: {}, solwk02: { host: "pve0" } },
    });
    assert.deepEqual(problems.map(({ path }) => path).sort(), [
      "controlPlanes",
      "nodes.storage",
      "overrides.solwk02.host",
      "overrides.solwk1",
    ]);
    const hints = problems.flatMap(({ hint }) => hint ?? []);
    assert.ok(hints.includes('did you mean "rbd-vm"?') && hints.includes('did you mean "solwk01"?'), hints.join("\n"));
  });
});
