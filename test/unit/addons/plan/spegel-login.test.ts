import assert from "node:assert/strict";
import { parse } from "yaml";
import { valueAt } from "../../../../src/config/schema-tree.ts";
import { repositoryObjects } from "../../../../src/features/downstream/resources/cluster-plan.ts";
import { instantiate } from "../../../../src/lab/kubernetes/engines/template.ts";
import { plannedCharts } from "../../../../src/program/charts/planned-charts.ts";
import { expectedSecrets } from "../../../../src/program/plan/secrets.ts";
import { check } from "../../program/plan/images/site.ts";

const accepted = { acceptRisks: { "spegel-shares-images": true } };

function planOf(changes: Record<string, unknown>, release = {}) {
  const { plan, problems } = check(changes, release);
  assert.deepEqual(problems, []);
  return plan;
}

describe("Spegel's login", () => {
  function spegelOf(spegel: unknown, more = {}) {
    const plan = planOf({ addons: { spegel }, ...more });
    const { values, secrets } = plan.addons.find(({ name }) => name === "spegel") ?? assert.fail();
    const debugPage = valueAt(values, ["spegel", "debugWebEnabled"]);
    return { login: values.basicAuthSecretName, debugPage, secrets, decisions: plan.decisions };
  }

  it("is generated without a decision, in the add-on's namespace, and the debug page is off", () => {
    for (const namespace of ["spegel", "kube-system"]) {
      const { login, debugPage, secrets, decisions } = spegelOf({ namespace });
      assert.deepEqual([login, debugPage, decisions], ["spegel-login", false, undefined]);
      assert.partialDeepStrictEqual(secrets, [
        { configKey: "spegelPassword", name: login, namespace, random: "hex32" },
      ]);
      assert.deepEqual(secrets[0]?.keys, { username: "spegel", password: "{value}" });
    }
  });

  it("changes nothing in a cluster that has accepted the risk, or has its own", () => {
    const unchanged = { debugPage: undefined, secrets: [], decisions: undefined };
    assert.deepEqual(spegelOf(true, accepted), { ...unchanged, login: undefined });
    assert.deepEqual(spegelOf({ values: { basicAuthSecretName: "own" } }), { ...unchanged, login: "own" });
  });

  it("is read from another tool's Secret with existingSecrets", () => {
    const { login, secrets } = spegelOf({ existingSecrets: true });
    assert.deepEqual([login, secrets], ["spegel-login", []]);
  });

  it("differs in each downstream cluster, unless the risk is accepted", () => {
    const management = {
      addons: { "cert-manager": true, "cluster-api-operator": true, "external-secrets": true, sveltos: true },
      network: { mode: "vlan" },
      downstream: {
        proxmox: { url: "https://pve.example.net:8006" },
        clusters: { a: { id: 1, labels: { spegel: "true" } } },
      },
    };
    const plan = planOf(management);
    assert.partialDeepStrictEqual(plan.downstream?.stackSecrets, [
      { key: "downstreamSpegelPassword", isDerived: true },
    ]);
    assert.equal(plan.decisions, undefined);
    const open = planOf({ ...management, ...accepted });
    const text = JSON.stringify([expectedSecrets(open), repositoryObjects(open.downstream ?? assert.fail())]);
    assert.match(text, /downstream-spegel/);
    assert.doesNotMatch(text, /SpegelPassword|spegel-login|debugWebEnabled/);
  });
});

describe("Spegel in a tenant's cluster without an entry", () => {
  const engines = ["cert-manager", "cluster-api-operator", "external-secrets", "sveltos", "crossplane"];
  const label = { spegel: "true" };

  /** Returns the documents that the profiles give to a cluster with Spegel's label. */
  function deliveredTo(name: string, downstream = {}, more = {}) {
    const plan = planOf({
      addons: Object.fromEntries(engines.map((engine) => [engine, true])),
      network: { mode: "vlan" },
      downstream: {
        proxmox: { url: "https://pve.example.net:8006" },
        crossplane: true,
        clusters: { a: { id: 1, labels: label } },
        ...downstream,
      },
      ...more,
    });
    const objects = repositoryObjects(plan.downstream ?? assert.fail());
    const texts = objects
      .filter(({ kind, spec }) => kind === "ClusterProfile" && spec.clusterSelector.matchLabels?.spegel)
      .filter(({ spec }) => !spec.clusterSelector.matchExpressions.some(({ values }) => values?.includes(name)))
      .flatMap(({ spec }) => spec.policyRefs ?? spec.helmCharts[0].valuesFrom)
      .flatMap((reference) => Object.values(objects.find(({ metadata }) => metadata.name === reference.name).data));
    const documents = texts.map((text) =>
      parse(instantiate(text, { Cluster: { metadata: { name, uid: `${name}-uid` } } })),
    );
    return {
      login: documents.find(({ spegel }) => spegel).basicAuthSecretName,
      secrets: documents.filter(({ kind }) => kind === "Secret"),
    };
  }

  it("gets the Secret that its values name, with its own password", () => {
    const { login, secrets } = deliveredTo("lab");
    assert.equal(login, "spegel-login");
    assert.deepEqual(
      secrets.map(({ metadata, stringData }) => [metadata, stringData]),
      [
        [
          { name: login, namespace: "spegel" },
          { username: "spegel", password: "lab-uid" },
        ],
      ],
    );
  });

  it("adds no Secret to a listed cluster, or to a site without such tenants or without the login", () => {
    assert.deepEqual(deliveredTo("a"), { login: "spegel-login", secrets: [] });
    assert.deepEqual(deliveredTo("lab", { tenantIds: [] }).secrets, []);
    assert.deepEqual(deliveredTo("lab", {}, accepted), { login: undefined, secrets: [] });
  });
});

describe("Spegel 0.8", () => {
  it("needs a Talos with containerd 2.2", () => {
    const breaks = (version: string, talos: string) =>
      plannedCharts(planOf({ addons: { spegel: { chart: { version } } } }, { talos }))
        .flatMap((chart) => chart.breaks)
        .map(({ hint }) => hint);
    assert.deepEqual(breaks("0.8.0", "v1.12.7"), ["upgrade Talos to v1.12.8 or later"]);
    assert.deepEqual(
      [breaks("0.8.3", "v1.12.8"), breaks("0.8.3", "v1.13.0"), breaks("0.7.4", "v1.12.7")],
      [[], [], []],
    );
  });
});
