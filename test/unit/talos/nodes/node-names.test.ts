import assert from "node:assert/strict";
import type { ClusterPlan } from "../../../../src/program/plan/plan.ts";
import { hostnamePatch } from "../../../../src/talos/config/network/node-network.ts";
import { ignoredDomainWarnings } from "../../../../src/talos/nodes/node-names.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { planCase } from "../../program/plan/cases.ts";
import { check, clusterWith, deploy, machine } from "../../program/plan/images/site.ts";

const withDomain = { patches: [{ machine: { kubelet: { registerWithFQDN: true } } }] };
const named = (name: string) => ({ overrides: { xcp01: { name } } });

/** Returns the name and the configured host name of each node. */
function namesIn({ facts }: ClusterPlan): unknown[][] {
  return facts.nodes.map((node) => [node.name, (hostnamePatch(facts, node) as { hostname?: string }).hostname]);
}

describe("a node name", () => {
  it("keeps its domain in Kubernetes with registerWithFQDN", () => {
    const plan = planCase("fqdn-node-names");
    assert.deepEqual(namesIn(plan), [
      ["cp1.k8s.example.net", "cp1.k8s.example.net"],
      ["w1.k8s.example.net", "w1.k8s.example.net"],
    ]);
    assert.deepEqual(ignoredDomainWarnings(plan.config, plan.facts.nodes), []);
  });

  it("otherwise only keeps it in the host name, also once it is deployed", () => {
    const changes = named("cp1.example.net");
    assert.deepEqual(namesIn(check(changes).plan), [["cp1", "cp1.example.net"]]);
    assert.deepEqual(namesIn(check(changes, {}, deploy(changes)).plan), [["cp1", "cp1.example.net"]]);
  });

  it("stays without the domain that an earlier version has ignored", () => {
    const { plan, problems } = check({ ...named("cp1.example.net"), machine: withDomain }, {}, deploy(named("cp1")));
    assert.deepEqual([problems, namesIn(plan)], [[], [["cp1", "cp1"]]]);
    assert.match(ignoredDomainWarnings(plan.config, plan.facts.nodes).join(), /^cp1 was deployed without a domain/);
  });

  it("cannot change through registerWithFQDN while the node is deployed", () => {
    const changes = named("cp1.example.net");
    const { problems } = check({ ...changes, machine: withDomain }, {}, deploy(changes));
    assert.match(problems.join("\n"), /cp1\.example\.net would take the place of cp1/);
  });

  it("must be unique in etcd and fit into a label", () => {
    const overrides = { xcp01: { name: "cp.a.net" }, xcp02: { name: "cp.b.net" } };
    assert.deepEqual(check({ overrides, controlPlanes: { count: 3 }, machine: withDomain }).problems, [
      'overrides.xcp02.name: would have the same name in etcd as cp.a.net (found "cp.b.net", expected another name before the first dot)',
    ]);
    const long = named(`cp1.${"a".repeat(60)}.net`);
    assert.deepEqual(check(long).problems, []);
    assert.match(
      check({ ...long, machine: withDomain }).problems.join(),
      /^overrides\.xcp01\.name: is too long for a node/,
    );
  });

  it("is known to the approver of certificates with its dots", () => {
    const addons = { "kubelet-csr-approver": true };
    const { plan } = check({ ...named("cp1.example.net"), machine: withDomain, addons });
    const values = JSON.stringify(plan.addons.find(({ name }) => name === "kubelet-csr-approver"));
    const rule = new RegExp(/"providerRegex":"([^"]+)"/.exec(values)?.[1] ?? "");
    assert.deepEqual([rule.test("cp1.example.net"), rule.test("cp1-example.net")], [true, false]);
  });

  it("can start with a digit on bare metal, but is not a number or an address", () => {
    assert.deepEqual(namesIn(check({ metal: [{ ...machine, name: "01-node" }] }).plan)[1], ["01-node", "01-node"]);
    for (const name of ["01", "10.0.0.1", "a..b", "Node"]) {
      assert.match(problemLines(() => clusterWith({ metal: [{ ...machine, name }] })).join(), /metal\[0\]\.name/);
    }
  });
});
