import assert from "node:assert/strict";
import { clusterSchema } from "../../../../../src/config/cluster.ts";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { formatOf, plannedConfiguration } from "../../../../../src/features/import/cli/planned-configuration.ts";
import { writtenDocuments } from "../../../../../src/features/import/operations/differences.ts";
import type { Deployed } from "../../../../../src/model/facts.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { type ClusterPlan, checkCluster } from "../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { projectFolder } from "../../../../../src/setup/places.js";
import type { Open } from "../../../../support/foreign.ts";
import { stateOf } from "../../../../support/stored-state.ts";

const { shared } = readStackFiles(projectFolder);
const endpoint = "https://k8s.example.net:6443";

function cluster(id: number, more: object = {}) {
  const ranges = { podSubnets: ["10.244.0.0/16"], serviceSubnets: ["10.96.0.0/12"] };
  const network = {
    mode: "external",
    nodeSubnets: [`192.168.${id}.0/24`],
    gateways: [`192.168.${id}.1`],
    endpoint,
    ...ranges,
  };
  const addons = { cilium: false, "gateway-api": false };
  return clusterSchema.parse({ id, release: "stable", network, workers: {}, provided: ["cni"], addons, ...more });
}

function problemsOf(more: object, deployed?: Partial<Deployed>): string[] {
  const existing = deployed && { deployed: { ...deployedIn(StoredResources.none), ...deployed } };
  const { problems } = checkCluster("home", { shared, clusters: { home: cluster(1, more) } }, existing);
  return problems.map(({ path, message }) => `${path.replace("orrery:cluster.", "")}: ${message}`);
}

describe("the plan of an imported cluster", function () {
  this.timeout(60_000);
  const { plan, problems } = checkCluster("home", { shared, clusters: { home: cluster(1), other: cluster(2) } });

  it("keeps Flannel and kube-proxy, has no VIP behind a load balancer, and can share Talos' default ranges", () => {
    assert.deepEqual(problems, []);
    const { machine, cluster } = writtenDocuments(plannedConfiguration(plan as ClusterPlan, "homecp02"))[0] as Open;
    assert.deepEqual(
      [cluster.controlPlane.endpoint, cluster.network.cni, cluster.proxy.disabled],
      [endpoint, undefined, undefined],
    );
    assert.equal(machine.network.interfaces[0].vip, undefined);
  });

  it("finds the format that a cluster was created with", () => {
    const { facts } = plan as ClusterPlan;
    for (const configurationVersion of ["v1.11.0", "v1.13", "v1.14"]) {
      const configuration = plannedConfiguration(
        { ...(plan as ClusterPlan), facts: { ...facts, configurationVersion } },
        "homecp01",
      );
      const node = { name: "homecp01", address: "", role: "controlplane", ...facts.release, configuration } as const;
      assert.equal(formatOf(plan as ClusterPlan, node), configurationVersion);
    }
  });

  it("refuses a second network plugin, and hardware that an imported VM would not get", () => {
    assert.deepEqual(problemsOf({ addons: {} }), [
      "addons.cilium: would be a second network plugin, because `provided` contains cni",
    ]);
    const nodes = new Map([
      ["homecp01", { vmId: 1011, disks: [{ interface: "virtio0", sizeGiB: 20, storage: "local" }] }],
    ]);
    const vm = (more: object) => ({ overrides: { homecp01: { imported: true, diskGiB: 20, ...more } } });
    assert.deepEqual(problemsOf(vm({}), { nodes, endpoint }), []);
    assert.deepEqual(problemsOf(vm({ cpuType: "host", diskGiB: 40 }), { nodes }), [
      "overrides.homecp01.cpuType: has no effect, because an imported VM keeps its hardware",
      "overrides.homecp01.diskGiB: is not the size of a disk of homecp01, and an imported VM keeps its disks (20 GiB)",
    ]);
  });

  it("accepts a disk that was added by hand, and refuses a gap that the provider would fill with a network device", () => {
    const urn = "urn:pulumi:home::orrery::orrery:index:TalosCluster$proxmoxve:index/vmLegacy:VmLegacy::homecp01";
    const device = { bridge: "vmbr0", macAddress: "BC:24:11:00:10:11" };
    const problemsWith = (networkDevices: unknown[]) => {
      const outputs = { vmId: 1011, disks: [{ interface: "virtio0", size: 20 }], networkDevices };
      const overrides = { homecp01: { imported: true, diskGiB: 20, dataDisksGiB: [50] } };
      const state = stateOf({ [urn]: { type: "proxmoxve:index/vmLegacy:VmLegacy", outputs } });
      return problemsOf({ overrides }, deployedIn(state));
    };
    assert.deepEqual(problemsWith([device, device]), []);
    for (const gap of [null, { bridge: null, macAddress: null }]) {
      assert.deepEqual(problemsWith([device, gap, device]), [
        "overrides.homecp01: the network devices of homecp01 have a gap in their numbers, which the provider would fill with a new one",
      ]);
    }
  });
});
