import assert from "node:assert/strict";
import { overridesIn } from "../../../../../../src/config/overrides.ts";
import { valueAt } from "../../../../../../src/config/schema-tree.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { fixesOutput } from "../../../../../../src/program/fixes/pending-fixes.ts";
import { decisionsProblem } from "../../../../../../src/program/plan/guards/open-decisions.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { answerDecisions } from "../../../../../support/decisions.ts";
import { defaultsSite } from "../../../../../support/defaults-site.ts";

describe("an account without a group", () => {
  const site = defaultsSite();
  const define = (clientId = "7", values = {}) => {
    const login = { issuer: "https://auth.example.net", clientId };
    const addons = {
      openebs: { settings: { defaultClass: true } },
      "cloudnative-pg": true,
      "cert-manager": true,
      zitadel: true,
      argocd: { settings: { repository: { url: "https://git.example.net/a.git" }, login }, values },
      "kube-prometheus-stack": { settings: { login: { ...login } } },
    };
    // The Zitadel and the Grafana of these defaults need separate decisions.
    const charts = { "kube-prometheus-stack": "97.3.1" };
    site.release({ defaults: "v1.8", imageTags: { zitadel: "v4.23.2" }, charts });
    site.cluster("a", { domain: "a.example.net", addons });
  };
  const chartValue = (addon: string, ...path: string[]) =>
    valueAt(site.plan("a").addons.find(({ name }) => name === addon)?.values, path);
  const access = () => ({
    argocd: chartValue("argocd", "configs", "rbac", "policy.default"),
    isStrict: chartValue(
      "kube-prometheus-stack",
      "grafana",
      "grafana.ini",
      "auth.generic_oauth",
      "role_attribute_strict",
    ),
  });
  const asked = (deployed = site.deployed.get("a")) => decisionsProblem("a", site.plan("a", { deployed }));

  it("reads neither Argo CD nor Grafana in a new cluster, and cannot be created by a stranger", () => {
    define();
    assert.deepEqual([access(), asked(deployedIn(StoredResources.none))], [{ argocd: "", isStrict: true }, ""]);
    assert.deepEqual(chartValue("zitadel", "zitadel", "configmapConfig", "DefaultInstance"), {
      LoginPolicy: { AllowRegister: false },
      Restrictions: { DisallowPublicOrgRegistration: true },
    });
  });

  for (const [choice, expected, overrides] of [
    ["fix", { argocd: "", isStrict: true }, 0],
    ["accept", { argocd: "role:readonly", isStrict: undefined }, 2],
  ] as const) {
    it(`needs one decision for each in a cluster of 1.8, which the lines to ${choice} it end`, () => {
      define();
      site.up("a");
      assert.equal(answerDecisions(site.folder, asked(), choice).length, 2);
      assert.deepEqual([asked(), access(), overridesIn(site.plan("a").config).length], ["", expected, overrides]);
    });
  }

  it("keeps its access in a repair or a commit, and the decision stays open afterwards", () => {
    const valuesOf = (existing) => site.plan("a", existing).addons.map(({ name, values }) => ({ name, values }));
    define();
    site.up("a");
    const before = site.deployed.get("a");
    answerDecisions(site.folder, asked(), "accept");
    const releases = valuesOf({});
    define();
    const repaired = { ...before, outputs: () => ({ ...before.outputs(), ...fixesOutput }) };
    for (const existing of [
      { deployed: before, delivered: () => releases },
      { deployed: repaired, delivered: () => releases },
      { deployed: undefined, delivered: () => releases },
      { deployed: { ...before, isRebuilt: true } },
    ]) {
      const { decisions, config } = site.plan("a", existing);
      assert.deepEqual([valuesOf(existing), decisions.length, overridesIn(config)], [releases, 2, []]);
    }
    const safe = valuesOf({ deployed: undefined });
    assert.notDeepEqual(safe, releases);
    assert.equal(site.plan("a", { deployed: repaired, delivered: () => safe }).decisions, undefined);
  });

  it("needs none if nobody loses access", () => {
    define("pending-a");
    site.up("a");
    assert.equal(asked(), "");
    define("7", { configs: { rbac: { "policy.default": "role:mine" } } });
    assert.doesNotMatch(asked(), /Argo CD/);
    const before = site.deployed.get("a");
    assert.equal(asked({ ...before, outputs: () => ({ ...before.outputs(), ...fixesOutput }) }), "");
    assert.equal(asked({ ...before, chartOf: () => ({ values: {} }) }), "");
  });
});
