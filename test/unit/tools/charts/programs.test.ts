import assert from "node:assert/strict";
import type { AddonPlan } from "../../../../src/addons/addon.ts";
import type { Bag } from "../../../../src/addons/charts/chart-files.ts";
import { mergeValues } from "../../../../src/addons/merge.ts";
import { entryObjects } from "../../../../tools/charts/own-objects.ts";
import { casesOf, entriesOf, monitoredCases, plannedCharts, planOf } from "../../../../tools/charts/planned.ts";
import { checkPrograms } from "../../../../tools/charts/programs/check-programs.ts";
import { objectProblems } from "../../../../tools/charts/programs/object-rules.ts";
import { forwardingProblems } from "../../../../tools/charts/programs/plan-rules.ts";
import { clusterWithServices } from "../../../../tools/charts/sample-clusters.ts";

const labels = { app: "operator" };

function deployment(container: Bag): Bag {
  const template = { metadata: { labels }, spec: { containers: [container] } };
  return { kind: "Deployment", metadata: { name: "operator" }, spec: { template } };
}

describe("the known behavior of programs", () => {
  const sample = clusterWithServices();
  const { cluster } = sample;

  function problemsAfter(name: string, change: (addon: AddonPlan) => Partial<AddonPlan>): string[] {
    const addons = cluster.addons.map((addon) => ({ ...addon, ...change(addon) }));
    return checkPrograms([], casesOf([cluster], entriesOf([name])), { cluster: { ...cluster, addons }, title: "sol" });
  }

  it("accepts the add-ons that it describes", () => {
    const names = ["network-policies", "external-dns-powerdns", "openbao-injector", "spegel"];
    const cases = casesOf([cluster], entriesOf(names));
    assert.deepEqual(checkPrograms(entryObjects(cases), cases, sample), []);
  });

  it("finds a policy that allows forwarded requests without the setting", () => {
    const [addon] = casesOf([cluster], entriesOf(["network-policies"])).map((one) => planOf(one));
    assert.deepEqual(forwardingProblems(addon ?? assert.fail(), {}), []);
    addon.objects[0].spec.ingress[0].fromEntities.push("remote-node");
    assert.deepEqual(forwardingProblems(addon, {}), [
      "CiliumClusterwideNetworkPolicy default-deny allows outside requests that another node forwards",
    ]);
  });

  it("finds a domain whose zone external-dns skips", () => {
    const problems = (...domainFilters: string[]): string[] =>
      problemsAfter("external-dns-powerdns", ({ values }) => ({ warnings: [], values: { ...values, domainFilters } }));
    assert.deepEqual(problems("sol.example.net"), [
      "external-dns-powerdns: external-dns finds no zone for sol.example.net, and the plan does not warn (sol)",
    ]);
    assert.deepEqual(problems("sol.example.net", "example.net"), []);
  });

  it("finds mirrors that Spegel removes", () => {
    for (const spegel of [{ prependExisting: false }, { mirroredRegistries: ["*"] }]) {
      const problems = problemsAfter("spegel", ({ values }) => ({ values: mergeValues(values, { spegel }) }));
      assert.deepEqual(problems, ["spegel: Spegel removes the mirrors of docker.io (sol)"]);
    }
  });

  it("renders a chart again with the API of Prometheus, even if its values are the same", () => {
    const entries = entriesOf(["reloader"]);
    const [chart] = plannedCharts([...casesOf([cluster], entries), ...monitoredCases([cluster], entries)]);
    const use = chart?.uses.find(({ apiVersions }) => apiVersions?.includes("monitoring.coreos.com/v1/ServiceMonitor"));
    assert.deepEqual(use?.clusters, ["sol with kube-prometheus-stack"]);
  });

  for (const [kind, key, matchLabels] of [
    ["ServiceMonitor", "endpoints", { app: "metrics" }],
    ["PodMonitor", "podMetricsEndpoints", labels],
  ] as const) {
    it(`finds a ${kind} without the token that its target requires`, () => {
      const problems = (endpoint: Bag, args: string[] = [], selector: Bag = { matchLabels }): string[] =>
        objectProblems([
          deployment({ args: ["--metrics-bind-address=:8443", ...args] }),
          { kind: "Service", metadata: { labels: { app: "metrics" } }, spec: { selector: labels } },
          { kind, metadata: { name: "metrics" }, spec: { selector, [key]: [{ scheme: "https", ...endpoint }] } },
        ]);
      assert.deepEqual(problems({}), [`${kind} metrics sends no token, so Deployment operator responds with 401`]);
      assert.deepEqual(problems({ scheme: "http" }), []);
      assert.deepEqual(problems({ authorization: { credentials: { name: "token" } } }), []);
      assert.deepEqual(problems({}, ["--metrics-require-rbac=false"]), []);
      assert.deepEqual(problems({}, [], { matchLabels: { app: "other" } }), []);
    });
  }

  it("finds a shutdown hook that fails in the image of the agent", () => {
    function problems(agent: string, revokes: string): string[] {
      const env = [
        { name: "AGENT_INJECT_VAULT_IMAGE", value: agent },
        { name: "AGENT_INJECT_REVOKE_ON_SHUTDOWN", value: revokes },
      ];
      return objectProblems([deployment({ image: "hashicorp/vault-k8s", env })]);
    }
    assert.match(problems("openbao/openbao", "true").join(), /needs \/bin\/vault/);
    assert.deepEqual([...problems("openbao/openbao", "false"), ...problems("hashicorp/vault", "true")], []);
  });

  it("finds definitions that are too large for the timeout", () => {
    const problems = (megabytes: number): string[] =>
      objectProblems([{ kind: "CustomResourceDefinition", spec: "x".repeat(megabytes * 1e6) }]);
    assert.deepEqual(problems(3), []);
    assert.match(problems(11).join(), /^11\.0 MB of definitions/);
  });
});
