import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { deployedDownstream } from "../../../../../src/features/downstream/resources/deployed.ts";
import { replacedBy } from "../../../../../src/features/downstream/resources/new-machines.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { homeCluster, homeShared, lan, ownRanges } from "../../../../support/home-site.ts";

describe("machines and networks of downstream clusters", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-pools-"));
  after(() => rmSync(folder, { recursive: true }));
  const three = { pve1: {}, pve2: {}, pve3: {} };

  function plan(media, downstream = {}, hosts = undefined, before = undefined) {
    writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify({ config: { "orrery:shared": homeShared(hosts) } }));
    writeFileSync(
      join(folder, "Pulumi.x.yaml"),
      stringify({ config: { "orrery:cluster": homeCluster(media, downstream) } }),
    );
    const deployed = before && {
      ...deployedIn(StoredResources.none),

      downstream: deployedDownstream(repositoryObjects(before)),
    };
    return planCluster("x", readStackFiles(folder), { deployed }).downstream;
  }
  const objects = ({ clusters }, kind) => clusters[0].steps.flat().filter((each) => each.kind === kind);
  const vms = (planned) => objects(planned, "ProxmoxMachineTemplate").map(({ spec }) => spec.template.spec);
  const replicas = (planned) =>
    objects(planned, "MachineDeployment").map(({ metadata, spec }) => `${metadata.name} ${spec.replicas}`);
  const onLan = (network, more = {}, before = undefined) =>
    plan(
      { network: { ...ownRanges, ...network }, ...more },
      { network: lan },
      { pve1: { addresses: ["192.168.7.5"] } },
      before,
    );

  it("gives each role its own size", () => {
    const planned = plan({
      controlPlanes: { count: 3, memoryMiB: 4096, diskGiB: 32 },
      workers: 3,
      memoryMiB: 32768,
      diskGiB: 500,
    });
    assert.deepEqual(
      vms(planned).map((vm) => `${vm.memoryMiB} ${vm.disks.bootVolume.sizeGb}`),
      ["4096 32", "32768 500"],
    );
  });

  it("keeps all machines if the numbers are written as pools", () => {
    const [short, long] = [{ workers: 3 }, { controlPlanes: {}, workers: { wk: { count: 3 } } }].map(
      (media) => plan(media, { writeAs: "tenant-cluster" }).clusters[0],
    );
    assert.deepEqual(long.steps, short.steps);
    assert.deepEqual(replacedBy(short.tenant, long.tenant), {});
  });

  it("gives the labels, taints and patch files of a pool only to its machines", () => {
    writeFileSync(join(folder, "big.yaml"), "machine: { env: { BIG: one } }");
    const big = { labels: { size: "big" }, taints: [{ key: "big", effect: "NoSchedule" }], patches: ["@big.yaml"] };
    const planned = plan({ workers: { wk: {}, big } });
    const [usual, own] = objects(planned, "TalosConfigTemplate");
    assert.deepEqual([usual], objects(plan({}), "TalosConfigTemplate"));
    assert.deepEqual(objects(planned, "TalosControlPlane"), objects(plan({}), "TalosControlPlane"));
    assert.match(JSON.stringify(own), /orrery\/pool: big.*size: big.*registerWithTaints.*BIG: one/);
  });

  it("plans the add-ons for the workers that accept pods", () => {
    const tainted = { count: 4, taints: [{ key: "a", effect: "NoSchedule" }] };
    const replicasWith = (workers) =>
      plan({ workers, addons: { "cert-manager": true } }).addons.media.find(({ name }) => name === "cert-manager")
        .values.replicaCount;
    assert.deepEqual([1, 2, { min: 1, max: 3 }, { wk: { count: 1 }, tainted }].map(replicasWith), [1, 2, 2, 1]);
  });

  it("plans for two workers while unknown clusters of tenants share the profiles", () => {
    const workersWith = (tenantIds) =>
      plan({ workers: 5 }, { crossplane: true, tenantIds }).addonFacts.media.nodes.length - 1;
    assert.deepEqual([undefined, []].map(workersWith), [2, 5]);
  });

  it("takes the blocks of an ID from an untagged /24", () => {
    const network = {
      ...lan,
      bridge: "vmbr1",
      nodeSubnet: "192.168.8.0/24",
      gateway: "192.168.8.1",
      loadBalancerRange: "192.168.8.192/26",
    };
    const planned = plan({}, { network });
    assert.deepEqual(vms(planned)[0].network.networkDevices, [
      { name: "net0", bridge: "vmbr1", model: "virtio", mtu: 1500, defaultIPv4: true },
    ]);
    assert.equal(planned.clusters[0].cluster.metadata.annotations["orrery/load-balancers"], "192.168.8.208/28");
    assert.doesNotMatch(planned.router, /vif|nat |dhcp/);
  });

  it("shares the LAN of the management cluster, with more than 14 nodes", () => {
    const planned = onLan({}, { workers: 30, vmIdCount: 40 });
    assert.deepEqual(objects(planned, "ProxmoxCluster")[0].spec.ipv4Config.addresses, [ownRanges.nodeRange]);
    assert.deepEqual(vms(planned)[0].vmIDRange, { start: 50_501, end: 50_540 });
    assert.match(JSON.stringify(planned.platform), /start: \W*192.168.7.200.{1,20}stop: \W*192.168.7.209/);
  });

  it("keeps the ends of an address range that begin like the API address", () => {
    const planned = onLan({ vip: "192.168.7.20" });
    assert.match(JSON.stringify(planned.platform), /start: \W*192.168.7.200/);
  });

  const collisions = [
    [{ vip: "192.168.7.10" }, /vip: .* API addresses 192.168.7.10\/32 of stack x overlap/],
    [{ nodeRange: "192.168.7.11-192.168.7.20" }, /nodeRange: .* nodes 192.168.7.11\/32 of stack x/],
    [{ vip: "192.168.7.1" }, /vip: .* the gateway/],
    [{ vip: "192.168.7.5" }, /vip: .* host pve1/],
    [{ vip: "192.168.7.110" }, /nodeRange: .* the API address of media/],
    [{ vip: "192.168.9.1" }, /vip: is outside/],
    [{ nodeRange: "192.168.7.240/28" }, /nodeRange: .* own address 192.168.7.255/],
    [{ podSubnets: ["192.168.7.128/25"] }, /podSubnets: .* nodeSubnet/],
    [{ nodeRange: "192.168.7.101-192.168.7.103" }, /4 nodes, but it has 3 addresses/],
  ];
  for (const [network, message] of collisions) {
    it(`refuses ${JSON.stringify(network)}`, () => assert.throws(() => onLan(network), message));
  }

  for (const writeAs of ["cluster-api", "tenant-cluster"]) {
    it(`only lets the range of running nodes grow, as ${writeAs}`, () => {
      const before = onLan({}, { writeAs });
      onLan({ nodeRange: "192.168.7.101-192.168.7.150" }, { writeAs }, before);
      assert.throws(() => onLan({ nodeRange: "192.168.7.110-192.168.7.150" }, {}, before), /leaves out addresses/);
      assert.throws(() => onLan({ serviceSubnets: ["10.9.0.0/20"] }, {}, before), /cannot change/);
      assert.throws(() => plan({}, {}, undefined, before), /vlanId: cannot change while media exists/);
    });
  }

  const mistakes = [
    [{ controlPlanes: 3, workers: 12 }, /would have 16 nodes, but it has 15 addresses/],
    [{ workers: { gpu: { pciDevices: ["a"] } } }, /gpu.pciDevices: .*a cluster with its own stack/],
    [{ dataDisksGiB: [100] }, /dataDisksGiB: .*a cluster with its own stack/],
    [{ network: { dhcp: true } }, /dhcp: .*a cluster with its own stack/],
    [{ workers: { count: 3 } }, /workers.count: needs a name above it/],
    [{ workers: { min: 1 } }, /workers.max: is missing/],
    [{ workers: { storage: { count: "x" } } }, /storage.count: must be/],
    [{ workers: { big: { min: 1 } } }, /count, or both min and max/],
    [{ workers: { big: { hosts: ["pve9"] } } }, /big.hosts\[0\]/],
    [{ workers: { big: { labels: { "node-role.kubernetes.io/big": "" } } } }, /does not allow a worker/],
    [{ controlPlanes: { count: 2 } }, /controlPlanes.count: .*1, 3 or 5/],
  ];
  for (const [media, message] of mistakes) {
    it(`has one error for ${JSON.stringify(media)}`, () => {
      assert.throws(
        () => plan(media),
        (error) => {
          assert.match(error.message, message);
          return error.problems.length === 1;
        },
      );
    });
  }

  it("divides the workers among hosts with local disks, and keeps the machines of the first", () => {
    const [one, all] = [undefined, three].map((hosts) => plan({ controlPlanes: 3, workers: 4 }, {}, hosts));
    assert.deepEqual(replicas(all), ["media-workers 2", "media-workers-wk-pve2 1", "media-workers-wk-pve3 1"]);
    assert.deepEqual(vms(all).slice(0, 2), vms(one));
    const hostOf = (vm) => all.templates.find(({ tags }) => `${tags}` === `${vm.templateSelector.matchTags}`).host;
    assert.deepEqual(vms(all).map(hostOf), ["pve1", "pve1", "pve2", "pve3"]);
    assert.match(String(all.warnings), /all control plane nodes run on pve1/);
  });

  it("overcommits memory on request", () => {
    const [usual, more] = [undefined, 200].map((memoryPercent) =>
      plan({}, { proxmox: { url: "https://pve.example.net:8006", memoryPercent } }, { pve1: { memoryMiB: 24_576 } }),
    );
    assert.deepEqual(
      [usual, more].map(({ warnings }) => /no memory/.test(String(warnings))),
      [true, false],
    );
    assert.deepEqual(objects(more, "ProxmoxCluster")[0].spec.schedulerHints, { memoryAdjustment: 200 });
  });
});
