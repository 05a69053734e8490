import assert from "node:assert/strict";
import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import { withPatchesRead } from "../../../../src/config/patch-sources.ts";
import type { NodePlan } from "../../../../src/model/facts.ts";
import type { ClusterPlan } from "../../../../src/program/plan/plan.ts";
import { externalNetwork } from "../../../support/site.ts";
import { document, findings, generated, generatedDocuments, planned } from "./planned.ts";

const deleted = (kind: string) => document(kind, { $patch: "delete" });
const pathsOf = (lines: string[]) => lines.map((line) => line.split(":")[0]);
const filters = (validSubnets: string[], advertisedSubnets: string[]) => [
  { machine: { kubelet: { nodeIP: { validSubnets } } }, cluster: { etcd: { advertisedSubnets } } },
];

describe("patches that were written for other tools", () => {
  it("can double the sign of $patch, but only in keys", () => {
    const text = "cluster: { apiServer: { admissionControl: { $$patch: delete }, env: { A: $$patch } } }";
    const { value } = withPatchesRead({ machine: { patches: ["@a.yaml"] } }, () => ({ text }));
    const apiServer = { admissionControl: { $patch: "delete" }, env: { A: "$$patch" } };
    assert.deepEqual(value, { machine: { patches: [{ cluster: { apiServer } }] } });
  });

  it("can delete a generated document to use the older keys, and name the first disk of a VM", () => {
    const mount = { destination: "/var/mnt/a", source: "/var/mnt/a", type: "bind" };
    const own = { machine: { kubelet: { extraMounts: [mount] }, nodeLabels: { a: "b" } } };
    const patches = [
      own,
      ...["Hostname", "UnattendedInstall", "Kubelet", "KubeNode"].map((name) => deleted(`${name}Config`)),
      { machine: { network: { hostname: "solcp01" }, install: { disk: "/dev/sda" } } },
    ];
    const [withAll, withOwn] = [patches, [own]].map((list) =>
      generated({ release: "next", machine: { patches: list } }),
    );
    assert.deepEqual(withAll, withOwn);
  });

  it("can repeat the install disk as an expression, and the installer in its document", () => {
    const cluster = (installDisk: unknown, match?: string, installer = {}) => {
      const patches = [document("UnattendedInstallConfig", { installer, provisioning: { diskSelector: { match } } })];
      const metal = [{ name: "m", role: "worker", suffix: 21, installDisk, patches: match ? patches : [] }];
      return { release: "next", metal };
    };
    for (const [disk, match] of [
      ["/dev/nvme0n1", 'disk.dev_path == "/dev/nvme0n1"'],
      [{ serial: "S1" }, "disk.serial == 'S1'"],
    ] as const) {
      assert.deepEqual(generated(cluster(disk, match), "m"), generated(cluster(disk), "m"));
    }
    const { facts } = planned(cluster("/dev/sda")).plan as ClusterPlan;
    const image = installerOf(facts.release, facts.nodes.find(({ name }) => name === "m") as NodePlan);
    assert.deepEqual(pathsOf(planned(cluster({ serial: "S1" }, 'disk.serial == "S2"', { image })).problems), [
      "metal[0].patches[0].provisioning.diskSelector",
    ]);
  });

  it("cannot delete a document without a replacement, or one that an earlier patch has changed", () => {
    const older = { machine: { kubelet: { extraArgs: { v: "2" } } } };
    const patches = [deleted("KubeSchedulerConfig"), document("KubeletConfig", { config: { maxPods: 50 } })];
    const found = findings([...patches, deleted("KubeletConfig"), older], { release: "next" });
    assert.deepEqual(pathsOf(found), ["[0]", "[2]"]);
  });

  it("can narrow the ranges of the kubelet and etcd, and wider ones become the node subnets", () => {
    const patches = filters(["192.168.0.0/16", "!192.168.1.200/32"], ["192.168.1.0/25"]);
    const { machine, cluster } = generated({ machine: { patches } });
    assert.deepEqual(machine.kubelet.nodeIP.validSubnets, ["192.168.1.0/24", "!192.168.1.200/32"]);
    assert.deepEqual(cluster.etcd.advertisedSubnets, ["192.168.1.0/25"]);
  });

  it("cannot choose other addresses than those of the node", () => {
    assert.deepEqual(pathsOf(findings(filters(["192.168.1.0/24", "!192.168.1.11"], ["192.168.1.128/25"]))), [
      "[0].machine.kubelet.nodeIP",
      "[0].cluster.etcd.advertisedSubnets",
    ]);
  });

  it("can give a worker the address of a control plane as its endpoint", () => {
    const withEndpoint = (endpoint: string) => ({
      workers: { wk: { count: 1, patches: [{ cluster: { controlPlane: { endpoint } } }] } },
    });
    const endpoint = "https://192.168.1.11:6443";
    assert.equal(generated(withEndpoint(endpoint), "solwk01").cluster.controlPlane.endpoint, endpoint);
    assert.match(planned(withEndpoint("https://192.168.1.99:6443")).problems.join(), /cluster\.controlPlane: is the/);
    assert.deepEqual(pathsOf(findings([{ cluster: { controlPlane: { endpoint } } }])), ["[0].cluster.controlPlane"]);
  });

  it("can give the cluster a name that the key `name` does not accept", () => {
    const named = (clusterName: string) => [{ cluster: { clusterName } }];
    assert.equal(generated({ machine: { patches: named("k8s.example.net") } }).cluster.clusterName, "k8s.example.net");
    assert.match(findings(named("other")).join(), /set name/);
  });

  it("can give each node a smaller range for its pods", () => {
    const network = { ...externalNetwork, podSubnets: ["172.16.0.0/25"] };
    const flags = (size: number) => [
      { cluster: { controllerManager: { extraArgs: { "node-cidr-mask-size": size } } } },
    ];
    const { plan, problems } = planned({ network, machine: { controlPlanePatches: flags(27) } });
    assert.deepEqual([problems, plan?.facts.addresses.maxNodes], [[], 4]);
    assert.match(findings(flags(20), { network }).join(), /expected \/4 to \/20, because each node gets a \/20/);
  });

  it("can configure the discovery service with the older keys on Talos 1.14", () => {
    const endpoint = "https://discovery.example.net/";
    const discovery = { enabled: true, registries: { kubernetes: { disabled: true }, service: { endpoint } } };
    const endpoints = [discovery, { enabled: false }].map((each) =>
      generatedDocuments({ release: "next", machine: { patches: [{ cluster: { discovery: each } }] } }).flatMap(
        (found) => (found.kind === "DiscoveryServiceConfig" ? found.endpoint : []),
      ),
    );
    assert.deepEqual(endpoints, [[endpoint], []]);
  });

  it("can repeat DHCP for a machine that has it, without a warning", () => {
    const patches = [{ machine: { network: { interfaces: [{ interface: "eno1", dhcp: true }] } } }];
    const counts = [true, false].map((dhcp) => {
      const metal = [{ role: "worker", suffix: 21, interface: "eno1", installDisk: "/dev/sda", dhcp, patches }];
      return planned({ metal }).warnings.length;
    });
    assert.deepEqual(counts, [0, 1]);
  });
});
