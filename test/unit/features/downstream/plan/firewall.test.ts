import assert from "node:assert/strict";
import { join } from "node:path";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";

function planned(firewall: object) {
  const files = structuredClone(readStackFiles(join(import.meta.dirname, "../../../../../examples/platform")));
  Object.assign(files.shared.firewall, firewall);
  Object.assign(files.clusters.sol.downstream ?? {}, { firewall: true });
  return planCluster("sol", files).downstream ?? assert.fail();
}

describe("the firewall of downstream machines", () => {
  it("has rules that only a review may change, because other rules replace all machines", () => {
    const downstream = planned({ enabled: true, managementRanges: ["10.0.10.0/24", "fd00:10::/64"] });
    const { firewall, tags } = downstream.templates[0];
    assert.deepEqual(
      firewall?.rules.map(({ comment: _, ...rule }) => Object.values(rule).join(" ")),
      [
        ...[
          "10.0.10.0/24",
          "10.101.0.0/24",
          "10.101.128.0/17",
          "10.255.0.1",
          "10.255.0.2",
          "10.255.0.3",
          "10.255.101.0/24",
        ].map((source) => `tcp 50000,6443 ${source}`),
        ...["10.10.40.0/24", "172.16.0.0/12", "10.10.50.0/24", "icmp"],
      ],
    );
    assert.equal(tags[2], "firewall-eb0046b2");
    const cloning = repositoryObjects(downstream).filter((object) =>
      JSON.stringify(object).includes("templateSelector"),
    );
    assert.deepEqual([...new Set(cloning.map(({ kind }) => kind))].sort(), ["Composition", "ProxmoxMachineTemplate"]);
    for (const object of cloning) assert.ok(JSON.stringify(object).includes(tags[2]), object.metadata.name);
  });

  it("needs the firewall of the data center", () => {
    assert.throws(
      () => planned({ enabled: false }),
      /downstream\.firewall.*requires downstream\.proxmox, and the firewall/s,
    );
  });
});
