import assert from "node:assert/strict";
import { parseAllDocuments } from "yaml";
import { machineRequirements } from "../../../../src/addons/plan/addon-plan.ts";
import { printedConfiguration } from "../../../../src/talos/config/printed-configuration.ts";
import { planCase } from "../../program/plan/cases.ts";
import { document, findings, generated, planned } from "./planned.ts";

const pathsOf = (lines: string[]) => lines.map((line) => line.split(":")[0]);

describe("a patch that repeats Orrery's values", () => {
  it("is accepted, and doubles no list", () => {
    const plan = planCase("patches-with-the-same-values");
    const [node] = plan.facts.nodes;
    assert.ok(node);
    const text = printedConfiguration(
      { ...plan, requirements: machineRequirements(plan.addons) },
      node,
      "installer:v1",
    );
    const { machine, cluster } = parseAllDocuments(text)[0]?.toJS() ?? {};
    assert.deepEqual(machine.kubelet.nodeIP.validSubnets, ["192.168.7.0/24"]);
    assert.deepEqual(cluster.etcd.advertisedSubnets, ["192.168.7.0/24"]);
    assert.equal(cluster.allowSchedulingOnControlPlanes, true);
  });

  it("gives the same configuration as none", () => {
    const patches = [
      { machine: { type: "controlplane", network: { hostname: "solcp01" }, features: { kubePrism: { port: 7445 } } } },
      { cluster: { clusterName: "sol", controlPlane: { endpoint: "https://192.168.1.10:6443" } } },
      { cluster: { network: { podSubnets: ["172.16.0.0/16"], serviceSubnets: ["172.17.0.0/16"] } } },
      { machine: { kubelet: { image: "ghcr.io/siderolabs/kubelet:v1.35.12" } } },
      document("HostnameConfig", { hostname: "solcp01" }),
    ];
    assert.deepEqual(generated({ machine: { patches } }), generated({}));
  });

  it("is refused if one key or one of its nodes differs", () => {
    const patches = [
      { machine: { network: { hostname: "solcp01" }, features: { kubePrism: { enabled: true, port: 7446 } } } },
      { machine: { kubelet: { nodeIP: { validSubnets: ["192.168.1.0/24", "10.0.0.0/8"] } } } },
      { cluster: { allowSchedulingOnControlPlanes: true } },
      document("HostnameConfig", { hostname: "solcp01" }),
    ];
    assert.deepEqual(
      pathsOf(findings(patches, { workers: { wk: { count: 1 } }, machine: { scheduleOnControlPlanes: false } })),
      [
        "[0].machine.network.hostname",
        "[0].machine.features.kubePrism",
        "[1].machine.kubelet.nodeIP",
        "[2].cluster.allowSchedulingOnControlPlanes",
        "[3].kind",
      ],
    );
  });
});

describe("settings that only Cilium needs", () => {
  const patches = [
    { machine: { features: { kubePrism: { enabled: false } }, sysctls: { "net.ipv6.conf.all.disable_ipv6": "1" } } },
  ];

  it("are free with another network plugin", () => {
    const other = { provided: ["cni"], addons: { cilium: false, "gateway-api": false } };
    assert.equal(generated({ ...other, machine: { patches } }).machine.features.kubePrism.enabled, false);
    assert.equal(findings(patches).length, 2);
  });

  it("can allow scheduling on all control planes, in both forms, unless the key forbids it", () => {
    const taints = { "node-role.kubernetes.io/control-plane": { $patch: "delete" } };
    const cluster = { release: "next", controlPlanes: { count: 3 }, workers: { wk: { count: 1 } } };
    const withKey = generated({ ...cluster, machine: { scheduleOnControlPlanes: true } });
    for (const patch of [
      { cluster: { allowSchedulingOnControlPlanes: true } },
      document("KubeNodeConfig", { taints }),
    ]) {
      const machine = { controlPlanePatches: [patch] };
      assert.deepEqual(generated({ ...cluster, machine }), withKey);
      assert.equal(planned({ ...cluster, machine }).plan?.facts.podsOnControlPlanes, true);
      const forbidden = { machine: { ...machine, scheduleOnControlPlanes: false } };
      for (const refused of [forbidden, { overrides: { solcp01: { patches: [patch] } } }]) {
        assert.match(planned({ ...cluster, ...refused }).problems.join(), /set machine\.scheduleOnControlPlanes/);
      }
    }
  });
});
