import assert from "node:assert/strict";
import { valueAt } from "../../../../src/config/schema-tree.ts";
import type { ClusterPlan } from "../../../../src/program/plan/plan.ts";
import { patchProblems } from "../../../../src/talos/config/patches/patch-problems.ts";
import { planCase } from "./cases.ts";
import { check, deploy } from "./images/site.ts";

const patchFor = (dnsDomain: unknown) => [{ cluster: { network: { dnsDomain } } }];
const own = { machine: { patches: patchFor("cozy.local") } };
const valuesOf = ({ addons }: ClusterPlan, addon: string) => addons.find(({ name }) => name === addon)?.values;

describe("another DNS domain", () => {
  it("is given to Cilium", () => {
    const path = ["hubble", "peerService", "clusterDomain"];
    assert.equal(valueAt(valuesOf(planCase("own-dns-domain"), "cilium"), path), "cozy.local");
    assert.equal(valueAt(valuesOf(check({}).plan, "cilium"), path), undefined);
  });

  it("needs the add-on coredns, which also serves cluster.local, for charts that can assume it", () => {
    assert.deepEqual(check({ ...own, addons: { "istio-base": true, reloader: true } }).problems, [
      "addons.istio-base: can use names in cluster.local, but the DNS domain of the cluster is cozy.local (enable addons.coredns, which serves both domains)",
    ]);
    const { problems, plan } = check({ ...own, addons: { "istio-base": true, coredns: true } });
    assert.deepEqual(problems, []);
    assert.match(JSON.stringify(valuesOf(plan, "coredns")), /"cozy\.local cluster\.local in-addr\.arpa/);
  });

  it("must be valid, the same on all nodes, and not that of the services", () => {
    const problems = (changes: Record<string, unknown>) => check(changes).problems.join("\n");
    assert.match(
      problems({ machine: { patches: patchFor("Cozy local") } }),
      /^machine\.patches\[0\].*dnsDomain: is not valid/,
    );
    assert.match(
      problems({ machine: { controlPlanePatches: patchFor("cozy.local") }, workers: { wk: { count: 1 } } }),
      /must be the same on all nodes, but xwk01 has cluster\.local/,
    );
    assert.match(problems({ ...own, domain: "apps.cozy.local" }), /^domain: is in the DNS domain of the pods/);
  });

  it("cannot be set or removed in a running cluster", () => {
    assert.deepEqual(check(own, {}, deploy(own)).problems, []);
    assert.match(check(own, {}, deploy({}, {}, false)).problems.join(), /cannot change.*dnsDomain: cluster\.local/);
    assert.match(
      check({}, {}, deploy(own)).problems.join(),
      /^machine\.patches: .*cannot change.*dnsDomain: cozy\.local/,
    );
  });

  it("is refused in downstream clusters", () => {
    assert.equal(patchProblems("downstream.clusters.a.patches", patchFor("cozy.local")).length, 1);
  });
});
