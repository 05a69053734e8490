import assert from "node:assert/strict";
import { parse, parseAllDocuments } from "yaml";
import { type ClusterPlan, planCluster } from "../../../../../src/program/plan/plan.ts";
import { generationOf } from "../../../../../src/talos/config/checks/index.ts";
import { dropsDhcpDomain } from "../../../../../src/talos/config/network/dhcp-domain.ts";
import { clusterPatches } from "../../../../../src/talos/config/patches/patches.ts";
import { generate } from "../../../../../src/talos/config/talosctl-generate.ts";
import { externalNetwork, testCluster } from "../../../../support/site.ts";
import { document, shared } from "../planned.ts";

const metal = [{ role: "controlplane", suffix: 11, installDisk: "/dev/nvme0n1", dhcp: true }];
const onMetal = { controlPlanes: { count: 0 }, metal };

function planOf(value: object, release = "next"): ClusterPlan {
  const sol = testCluster({ network: externalNetwork, controlPlanes: { count: 1 }, workers: {}, release, ...value });
  const releases = { [release]: { ...(shared.releases[release] ?? assert.fail()), defaults: "v1.4" as const } };
  return planCluster("sol", { shared: { ...shared, releases }, clusters: { sol } });
}

/** @param form that the cluster has kept */
function textOf(plan: ClusterPlan, form?: string): string {
  const facts = { ...plan.facts, ...(form && { configurationVersion: form }) };
  const node = facts.nodes[0] ?? assert.fail();
  const patches = clusterPatches({ ...plan, facts, requirements: [] })(node, "installer:v1").map((text) => parse(text));
  const { text, error } = generate(generationOf(facts, node), patches);
  assert.equal(error, undefined);
  return text ?? assert.fail();
}

const domainsIn = (text: string): unknown =>
  parseAllDocuments(text)
    .map((each) => each.toJS())
    .find(({ kind }) => kind === "ResolverConfig")?.searchDomains?.domains;

describe("the search domain of a DHCP server", () => {
  for (const form of [undefined, "v1.13"]) {
    const cluster = form ? "a cluster that was upgraded to Talos 1.14" : "a new cluster";

    it(`is dropped in ${cluster}, even with the oldest defaults`, () => {
      for (const machine of [
        {},
        { searchDomains: [], patches: [{ machine: { sysctls: { "vm.swappiness": "1" } } }] },
      ]) {
        assert.deepEqual(domainsIn(textOf(planOf({ ...onMetal, machine }), form)), []);
      }
    });

    it(`leaves the domains of the stack file and of a patch in ${cluster}`, () => {
      const searchDomains = ["example.net"];
      for (const machine of [{ searchDomains }, { patches: [{ machine: { network: { searchDomains } } }] }]) {
        const text = textOf(planOf({ ...onMetal, machine }), form);
        assert.equal(dropsDhcpDomain(planOf({ ...onMetal, machine })), false);
        assert.match(text, /omains:\n +- example\.net\n/);
      }
    });
  }

  it("is dropped on each machine that can use DHCP, and other VMs stay as they are", () => {
    const patches = [document("DHCPv4Config", { name: "eth1" })];
    const clusters = [{ ...onMetal, metal: [{ ...metal[0], dhcp: false }] }, { machine: { patches } }, {}];
    assert.deepEqual(
      clusters.map((each) => domainsIn(textOf(planOf(each)))),
      [[], [], undefined],
    );
  });

  it("needs no change on Talos 1.13", () => {
    assert.equal(domainsIn(textOf(planOf(onMetal, "stable"))), undefined);
  });

  it("is a fix for the clusters concerned", () => {
    assert.deepEqual([planOf(onMetal), planOf({}), planOf(onMetal, "stable")].map(dropsDhcpDomain), [
      true,
      false,
      false,
    ]);
  });
});
