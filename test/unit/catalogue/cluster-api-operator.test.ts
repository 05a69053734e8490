import assert from "node:assert/strict";
import { at, planned, refused } from "./planned.ts";

const certificates = { "cert-manager": true };

describe("catalogue: cluster-api-operator", () => {
  const table: [string, unknown, string[]][] = [
    ["Proxmox with its IP address provider", true, ["InfrastructureProvider proxmox", "IPAMProvider in-cluster"]],
    [
      "Harvester and Tinkerbell",
      { settings: { infrastructure: ["harvester", "tinkerbell"] } },
      ["InfrastructureProvider harvester", "InfrastructureProvider tinkerbell"],
    ],
    ["nothing but Talos", { settings: { infrastructure: [] } }, []],
  ];
  for (const [what, configured, expected] of table) {
    it(`installs Cluster API with ${what}`, () => {
      const { objects, after } = planned("sol", "cluster-api-operator", configured, certificates);
      assert.deepEqual(
        objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
        ["CoreProvider cluster-api", "BootstrapProvider talos", "ControlPlaneProvider talos", ...expected],
      );
      assert.ok(objects.every(({ metadata }) => metadata.annotations?.["pulumi.com/waitFor"] === "condition=Ready"));
      assert.deepEqual(after, ["cert-manager"]);
    });
  }

  it("specifies the release and the file of every provider", () => {
    const configured = { settings: { infrastructure: ["proxmox", "harvester", "tinkerbell"] } };
    const { objects } = planned("sol", "cluster-api-operator", configured, certificates);
    const addresses = objects.map((object) => String(at(object, "spec", "fetchConfig", "url")));
    assert.equal(addresses[0], "https://github.com/kubernetes-sigs/cluster-api/releases/v1.12.10/core-components.yaml");
    assert.equal(addresses.length, 7);
    for (const address of addresses) {
      assert.match(address, /^https:\/\/github\.com\/[^/]+\/[^/]+\/releases\/v[\d.]+\/[a-z-]+-components\.yaml$/);
    }
  });

  it("provides the infrastructures that it can create machines on", () => {
    const { provides } = planned("sol", "cluster-api-operator", true, certificates);
    assert.deepEqual(provides, ["crd:cluster.x-k8s.io", "infrastructure:proxmox"]);
  });

  it("requires cert-manager", () => {
    assert.deepEqual(refused("sol", { "cluster-api-operator": true }), [
      "addons.cluster-api-operator: needs crd:cert-manager.io, which no enabled add-on provides; enable cert-manager",
    ]);
  });
});
