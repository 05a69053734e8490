import assert from "node:assert/strict";
import { describe as describeProblem } from "../../../../src/config/index.ts";
import type { Guest } from "../../../../src/program/plan/guards/proxmox/vm-id-conflicts.ts";
import { checkCluster } from "../../../../src/program/plan/plan.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { check, clusterWith, deploy, machine, sharedWith } from "./images/site.ts";

const own = { name: "ctrl-00", vmId: 800, macAddress: "bc:24:11:00:00:01" };
const first = (settings: object, more: object = {}) => ({ overrides: { xcp01: settings }, ...more });
const worker = { workers: { wk: { count: 1 } } };
const exchange =
  "to change it anyway, exchange the node for another control plane (docs/networks.md#exchange-a-control-plane), then add it again";

describe("own names, VM IDs and MAC addresses", () => {
  it("replace the derived ones, and the node keeps its other overrides", () => {
    const workers = { "gpu-workers": { count: 1, firstSuffix: 31 }, storage: { count: 1, firstSuffix: 41 } };
    const settings = { ...own, host: "pve2", cores: 8, addresses: ["192.168.1.77"] };
    const { plan, problems } = check(first(settings, { workers, addons: { "kubelet-csr-approver": true } }));
    assert.deepEqual(problems, []);
    assert.deepEqual(
      plan.facts.nodes.map(({ name, vm, macAddress, addresses }) => [
        name,
        vm?.vmId,
        macAddress,
        vm?.host,
        vm?.cores,
        ...addresses,
      ]),
      [
        ["ctrl-00", 800, "bc:24:11:00:00:01", "pve2", 8, "192.168.1.77"],
        ["xgpu-workers01", 50_031, "bc:24:11:05:00:31", "pve", 4, "192.168.1.31"],
        ["xstorage01", 50_041, "bc:24:11:05:00:41", "pve", 4, "192.168.1.41"],
      ],
    );
    const approver = JSON.stringify(plan.addons.find(({ name }) => name === "kubelet-csr-approver"));
    const rule = "^(x[a-z]{2,6}[0-9]{2,3}|ctrl-00|xgpu-workers[0-9]{2,3}|xstorage[0-9]{2,3})$";
    assert.equal(/"providerRegex":"([^"]+)"/.exec(approver)?.[1], rule);
  });

  it("allow any distribution of control planes if each has its host", () => {
    const overrides = Object.fromEntries(["xcp01", "xcp02", "xcp03"].map((name) => [name, { host: "pve" }]));
    assert.deepEqual(check({ controlPlanes: { count: 3 }, overrides }).problems, []);
  });

  it("are not settings of a pool, and the hint names their place", () => {
    const lines = problemLines(() => clusterWith({ controlPlanes: { name: "a" }, workers: { wk: { vmid: 800 } } }));
    const hints = lines.map((line) => /overrides\.<node>\.(\w+)/.exec(line)?.[1]);
    assert.deepEqual(hints, ["name", "vmId"]);
  });

  it("report an error in a pool that has the name of a setting where it is", () => {
    const [line = ""] = problemLines(() => clusterWith({ workers: { storage: { count: -1, firstSuffix: 41 } } }));
    assert.match(line, /orrery:cluster\.workers\.storage\.count: /);
  });

  for (const [settings, problem] of [
    [
      first({ name: "xwk01" }, worker),
      'overrides.xcp01.name: two nodes are called xwk01: the other one is at workers.wk.count (found "xwk01", expected each name once)',
    ],
    [
      first({ vmId: 50_021 }, worker),
      "overrides.xcp01.vmId: is also the VM ID of xwk01 (found 50021, expected each VM ID once)",
    ],
    [
      first(own, { metal: [{ ...machine, macAddress: own.macAddress }] }),
      'metal[0].macAddress: is also the MAC address of ctrl-00 (found "bc:24:11:00:00:01", expected each MAC address once)',
    ],
    [
      { overrides: { xcp01: own, "ctrl-00": { cores: 4 } } },
      "overrides.ctrl-00: is the own name of a VM; set its values in overrides.xcp01",
    ],
  ] as const) {
    it(`are refused in one cluster: ${problem.replace(/ \(.*/, "")}`, () =>
      assert.deepEqual(check(settings).problems, [problem]));
  }

  function siteProblems(x: object, y: object | undefined, guests: Guest[] = [], deployed = false): string[] {
    const other = y && { y: clusterWith({ id: 51, network: { mode: "vlan" }, ...y }, "y") };
    const site = { shared: sharedWith(), clusters: { x: clusterWith({ ...x }), ...other } };
    const { problems } = checkCluster("x", site, { guests, deployed: deployed ? deploy({}) : undefined });
    return problems.map((problem) => describeProblem(problem).replace(/ \(.*|orrery:cluster\./g, ""));
  }

  it("are refused if another stack file has them, set or derived", () => {
    assert.deepEqual(siteProblems(first(own), { overrides: { ycp01: own } }), [
      "Pulumi.x.yaml: overrides.xcp01.name: gives a node the name ctrl-00, which a node of stack y has",
      "Pulumi.x.yaml: overrides.xcp01.vmId: is also the VM ID of ctrl-00 of stack y",
      "Pulumi.x.yaml: overrides.xcp01.macAddress: is also the MAC address of ctrl-00 of stack y",
    ]);
    assert.deepEqual(siteProblems({}, { overrides: { ycp01: { vmId: 50_011 } } }), [
      "Pulumi.x.yaml: controlPlanes.count: gives xcp01 the VM ID of ycp01 of stack y",
    ]);
    assert.deepEqual(siteProblems({ metal: [machine] }, { metal: [machine] }), [], "bare metal can share a name");
  });

  it("are blamed on the stack that has no VMs yet", () => {
    const guests: Guest[] = [{ kind: "VM", vmId: 800, name: "ctrl-00", host: "pve", tags: ["x"] }];
    assert.deepEqual(siteProblems(first(own), { overrides: { ycp01: { vmId: 800 } } }, guests), [
      "Pulumi.y.yaml: overrides.ycp01.vmId: is also the VM ID of ctrl-00 of stack x",
    ]);
  });

  it("are refused in the VM IDs of a downstream cluster", () => {
    const network = {
      bridge: "vmbr0",
      vlanId: 40,
      nodeSubnet: "10.10.40.0/24",
      gateway: "10.10.40.1",
      loadBalancerRange: "10.10.50.0/24",
    };
    const downstream = { domain: "example.net", network, clusters: { media: { id: 1 } } };
    assert.deepEqual(siteProblems(first({ vmId: 51_510 }), { downstream }), [
      "Pulumi.x.yaml: overrides.xcp01.vmId: is reserved for media, a downstream cluster of stack y",
    ]);
  });

  it("do not make a VM of another tool a node", () => {
    const guests: Guest[] = [{ kind: "VM", vmId: 900, name: "web", host: "pve" }];
    assert.deepEqual(
      siteProblems({ ...worker, overrides: { xwk01: { name: "web", vmId: 900 } } }, undefined, guests, true),
      ['Pulumi.x.yaml: overrides.xwk01.vmId: the VM ID of web is used by the VM "web" on host pve'],
    );
  });
});

describe("identifiers of a deployed VM", () => {
  const problemsAfter = (before: object, after: object, hasRecords = true) =>
    check({ ...after }, {}, deploy({ ...before }, {}, hasRecords)).problems;

  it("can be written down as they are", () => {
    const same = first({ name: "xcp01", vmId: 50_011, macAddress: "bc:24:11:05:00:11" });
    assert.deepEqual([problemsAfter({}, same, false), problemsAfter(first(own), first(own))], [[], []]);
  });

  it("allow another name for the pool if the node keeps its own", () => {
    const before = { workers: { gpu: { firstSuffix: 31 } } };
    const after = { workers: { "gpu-workers": { firstSuffix: 31 } } };
    assert.deepEqual(problemsAfter(before, after), [
      'workers.gpu-workers: xgpu-workers01 would take the place of xgpu01, but a deployed node cannot be renamed: its VM would be deleted (found "xgpu-workers01"; keep it with overrides.xgpu-workers01: { name: xgpu01 }, or remove xgpu01, deploy the cluster, then add xgpu-workers01)',
    ]);
    assert.deepEqual(problemsAfter(before, { ...after, overrides: { "xgpu-workers01": { name: "xgpu01" } } }), []);
  });

  it("name the value to restore", () => {
    assert.deepEqual(problemsAfter(first(own), first({ ...own, vmId: undefined })), [
      `overrides.xcp01.vmId: cannot change while ctrl-00 is deployed, because its VM would be replaced (found 50011, expected 800; ${exchange})`,
    ]);
    assert.deepEqual(problemsAfter(first(own), first({ ...own, macAddress: undefined })), [
      `overrides.xcp01.macAddress: cannot change while ctrl-00 is deployed, because Talos selects its network interface by it (found "bc:24:11:05:00:11", expected bc:24:11:00:00:01; ${exchange})`,
    ]);
  });

  it("cannot change in any combination", () => {
    const other = { name: "ctrl-01", vmId: 801, macAddress: "bc:24:11:00:00:02", addresses: ["192.168.1.99"] };
    const entries = Object.entries(other);
    for (let mask = 1; mask < 2 ** entries.length; mask += 1) {
      const change = Object.fromEntries(entries.filter((_, bit) => mask & (2 ** bit)));
      for (const [before, hasRecords] of [
        [own, true],
        [{}, true],
        [{}, false],
      ] as const) {
        assert.equal(
          problemsAfter(first(before), first({ ...before, ...change }), hasRecords).length,
          1,
          JSON.stringify([before, change]),
        );
      }
    }
    assert.match(problemsAfter(first(own), {}).join(), /keep it with overrides.xcp01: \{ name: ctrl-00, vmId: 800 \}/);
    assert.match(problemsAfter(first(own), { ...first(own), id: 52 }).join(), /^id: cannot change .*expected 50;/);
  });

  it("cannot move to another node", () => {
    const workers = { wk: { count: 2 } };
    const [a, b] = [
      { name: "a", vmId: 801 },
      { name: "b", vmId: 802 },
    ];
    const problems = problemsAfter(
      { workers, overrides: { xwk01: a, xwk02: b } },
      { workers, overrides: { xwk01: b, xwk02: a } },
    );
    assert.deepEqual(
      problems.map((line) => line.replace(/ \(.*/, "")),
      [
        "overrides.xwk01.name: b is deployed with the suffix 22, and cannot become the node with the suffix 21",
        "overrides.xwk02.name: a is deployed with the suffix 21, and cannot become the node with the suffix 22",
      ],
    );
  });
});

describe("data disks", () => {
  const disks = (...dataDisksGiB: unknown[]) => ({ workers: { wk: { count: 1, diskGiB: 20, dataDisksGiB } } });

  it("can each name their storage", () => {
    const { plan, problems } = check(disks({ sizeGiB: 400, storage: "tank" }, 50, { sizeGiB: 60 }));
    assert.deepEqual(problems, []);
    assert.deepEqual(plan.facts.nodes[1]?.vm?.disks, [
      { interface: "scsi0", sizeGiB: 20, storage: "lvm" },
      { interface: "scsi1", sizeGiB: 400, storage: "tank" },
      { interface: "scsi2", sizeGiB: 50, storage: "lvm" },
      { interface: "scsi3", sizeGiB: 60, storage: "lvm" },
    ]);
  });

  it("need a storage for disks, and stay on it", () => {
    const at = /^workers\.wk\.dataDisksGiB\[0\]\.storage: /;
    for (const storage of ["tnak", "local"]) assert.match(check(disks({ sizeGiB: 9, storage })).problems.join(), at);
    const deployed = deploy(disks(400));
    assert.match(check(disks({ sizeGiB: 400, storage: "tank" }), {}, deployed).problems.join(), at);
    assert.deepEqual(check(disks({ sizeGiB: 400, storage: "lvm" }), {}, deployed).problems, []);
  });
});

describe("a device that is used twice", () => {
  for (const [settings, problem] of [
    [
      first({ pciDevices: ["rtx", "rtx"] }),
      'overrides.xcp01.pciDevices[1]: xcp01 uses the PCI mapping "rtx" 2 times on pve, which has 1 such device',
    ],
    [
      first({ gpu: { mapping: "rtx" }, pciDevices: ["rtx"] }),
      'overrides.xcp01.pciDevices[0]: xcp01 uses the PCI mapping "rtx" 2 times on pve, which has 1 such device',
    ],
    [
      { ...first({ pciDevices: ["rtx"] }), workers: { wk: { count: 1, pciDevices: ["card"] } } },
      'workers.wk.pciDevices[0]: xcp01 and xwk01 use the PCI mappings "rtx" and "card", which both contain 0000:01:00.0 on pve',
    ],
    [
      first({ usbDevices: ["stick", "zigbee"] }),
      'overrides.xcp01.usbDevices[1]: xcp01 uses the USB mappings "stick" and "zigbee", which both contain 10c4:ea60 on pve',
    ],
  ] as const) {
    it(`is refused: ${problem}`, () => {
      assert.deepEqual(
        check(settings).problems.map((line) => line.replace(/ \(.*/, "")),
        [problem],
      );
    });
  }
});
