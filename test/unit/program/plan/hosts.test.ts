import assert from "node:assert/strict";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { type Guest, hasVms, vmsOf } from "../../../../src/program/plan/guards/proxmox/vm-id-conflicts.ts";
import { checkCluster, planCluster } from "../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { sharedValue, testCluster, testShared } from "../../../support/site.ts";

type Values = Record<string, Record<string, unknown>>;

function siteOf(clusters: Values, hosts: Record<string, unknown> = {}) {
  const { proxmox, ...rest } = sharedValue() as { proxmox: { hosts: Record<string, unknown> } };
  const shared = testShared({
    ...rest,
    proxmox: { ...proxmox, hosts: { ...proxmox.hosts, ...hosts } },
    sdn: { peers: ["10.255.0.1"] },
  });
  const parsed = Object.entries(clusters).map(([stack, value]) => [stack, testCluster(value, stack)]);
  return { shared, clusters: Object.fromEntries(parsed) };
}

function complaintsOf(files: ReturnType<typeof siteOf>, stack: string, guests: Guest[] = []): string[] {
  return problemLines(() => planCluster(stack, files, { guests }));
}

describe("VM IDs on the hosts", () => {
  const guest = (vmId: number, name: string, kind: Guest["kind"] = "VM"): Guest => ({
    vmId,
    name,
    kind,
    host: "pve02",
  });

  it("are unused, or their VMs have the names of the nodes", () => {
    const files = siteOf({ luna: { id: 102 } });
    const guests = [guest(102_011, "lunacp01"), guest(102_021, "lunawk01"), guest(100, "web"), guest(102_030, "other")];
    assert.deepEqual(complaintsOf(files, "luna", guests), []);
  });

  it("are rejected if other machines use them, with the setting that determines each", () => {
    const workers = { wk: {}, gpu: { suffixes: [31, 33] } };
    const files = siteOf({ luna: { id: 102, workers } });
    const guests = [guest(102_011, "web"), guest(102_033, "", "VM"), guest(102_022, "lunawk02", "container")];
    assert.deepEqual(complaintsOf(files, "luna", guests), [
      'Pulumi.luna.yaml: orrery:cluster.controlPlanes.count: the VM ID of lunacp01 is used by the VM "web" on host pve02 (found 102011, expected an unused VM ID; it is id * 1000 + suffix; choose another ID for the cluster, or suffixes without 11, or give the VM another VM ID)',
      'Pulumi.luna.yaml: orrery:cluster.workers.wk.count: the VM ID of lunawk02 is used by the container "lunawk02" on host pve02 (found 102022, expected an unused VM ID; it is id * 1000 + suffix; choose another ID for the cluster, or suffixes without 22, or give the container another VM ID)',
      'Pulumi.luna.yaml: orrery:cluster.workers.gpu.suffixes[1]: the VM ID of lunagpu03 is used by the VM "" on host pve02 (found 102033, expected an unused VM ID; it is id * 1000 + suffix; choose another ID for the cluster, or suffixes without 33, or give the VM another VM ID)',
    ]);
  });

  it("are reported together with all other problems", () => {
    const files = siteOf({ luna: { id: 102, controlPlanes: { count: 2 } } });
    const found = complaintsOf(files, "luna", [guest(102_012, "web")]);
    assert.equal(found.length, 2);
    assert.match(found.join("\n"), /2 control plane nodes tolerate/);
    assert.match(found.join("\n"), /the VM ID of lunacp02 is used/);
  });

  it("are not checked for a bare-metal cluster", () => {
    const machine = { role: "controlplane", suffix: 11, installDisk: "/dev/sda" };
    const metal = testCluster({ id: 104, controlPlanes: { count: 0 }, workers: {}, metal: [machine] }, "mars");
    assert.equal(hasVms(metal, "mars"), false);
    assert.equal(hasVms(testCluster({ id: 102 }, "luna"), "luna"), true);
    assert.equal(hasVms(undefined, "nowhere"), false);
  });
});

describe("capacity of the hosts", () => {
  const clusters = { luna: { id: 102 }, sol: { id: 101, controlPlanes: { hosts: ["pve01"], count: 1 }, workers: {} } };

  it("is sufficient for all clusters together", () => {
    assert.deepEqual(complaintsOf(siteOf(clusters, { pve01: { memoryMiB: 16_384 } }), "luna"), []);
    assert.deepEqual(complaintsOf(siteOf(clusters, { pve01: { memoryMiB: 16_383 } }), "luna"), [
      "Pulumi.shared.yaml: orrery:shared.proxmox.hosts.pve01.memoryMiB: the VMs planned on pve01 need 16384 MiB together (luna 12288, sol 4096) (found 16383, expected 16384 or more; or move nodes to other hosts (workers.<pool>.hosts, overrides.<node>.host), or give them less memory)",
    ]);
  });

  it("does not matter for a new host that workers do not move to", () => {
    const others = { luna: { id: 102, workers: { wk: { count: 4 } } }, sol: { id: 101, workers: {} } };
    const { plan } = checkCluster("luna", siteOf(others));
    const nodes = new Map(
      plan?.facts.nodes.map(({ name, vm }) => [name, { vmId: vm?.vmId ?? 0, host: vm?.host ?? "" }]),
    );
    const deployed = { nodes, clusterNames: ["luna"], hasSecrets: true, urns: [], resources: StoredResources.none };
    const files = siteOf(others, { pve09: { memoryMiB: 4096 } });
    const guests = vmsOf(deployed);
    assert.deepEqual(checkCluster("luna", files, { deployed, guests }).problems, []);
    const sol = { id: 101, controlPlanes: { hosts: ["pve09"], count: 1 }, workers: {} };
    assert.deepEqual(complaintsOf(siteOf({ ...others, sol }, { pve09: { memoryMiB: 4096 } }), "sol", guests), []);
    // The Orrery CLI checks all files before it reads the states.
    assert.deepEqual(checkCluster("luna", files).problems, []);
  });

  it("is ignored for hosts that a cluster does not use", () => {
    const files = siteOf(clusters, { pve02: { memoryMiB: 1024 } });
    assert.deepEqual(complaintsOf(files, "sol"), []);
    assert.equal(complaintsOf(files, "luna").length, 1);
  });

  it("refuses new VMs with too many cores", () => {
    const files = siteOf({ luna: { id: 102, nodes: { cores: 8 } } }, { pve01: { threads: 8 }, pve02: { threads: 4 } });
    assert.equal(planCluster("luna", files).tolerated?.length, 2);
    assert.throws(
      () => planCluster("luna", files, { deployed: deployedIn(StoredResources.none) }),
      /2 problems.*lunacp02 has 8 cores, and its host pve02 has 4 threads.*lunawk02/s,
    );
  });
});
