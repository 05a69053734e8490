import assert from "node:assert/strict";
import { parse } from "yaml";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { describe as line } from "../../../src/config/problems.ts";
import { at, planned, refused, storage } from "../catalogue/planned.ts";
import { configOf, factsOf } from "./facts.ts";

describe("names of an issuer", () => {
  const repository = { url: "https://git.example.net/a.git" };
  const login = { issuer: "https://auth.example.net", clientId: "a:", groupsClaim: "my]groups" };

  it("stay text in Grafana's expression", () => {
    const settings = { login: { ...login, readerGroup: "*", adminGroup: "it's') || `true` #{{ $x }}" } };
    const { values } = planned("sol", "kube-prometheus-stack", { settings }, storage);
    assert.equal(
      at(values, "grafana", "grafana.ini", "auth.generic_oauth", "role_attribute_path"),
      "contains(\"my]groups\"[*], `\"it\\u0027s\\u0027) || \\u0060true\\u0060 \\u0023\\u007b\\u007b \\u0024x \\u007d\\u007d\"`) && 'Admin' || 'Viewer'",
    );
  });

  it("stay text in Argo CD's policy and settings", () => {
    const { values } = planned("sol", "argocd", {
      settings: { repository, login: { ...login, adminGroup: 'cn=ops,ou="a"', readerGroup: "a,b" } },
    });
    assert.equal(
      at(values, "configs", "rbac", "policy.csv"),
      'g, "cn=ops,ou=""a""", role:admin\ng, "a,b", role:readonly\n',
    );
    assert.deepEqual(parse(at(values, "configs", "rbac", "scopes")), ["my]groups"]);
    assert.equal(parse(at(values, "configs", "cm", "oidc.config")).clientID, "a:");
  });

  it("cannot have a second line", () => {
    assert.deepEqual(
      refused("sol", {
        argocd: { settings: { repository, login: { ...login, adminGroup: "a\np, a, *, *, *, allow" } } },
      }),
      ["addons.argocd.settings.login.adminGroup: is not valid; one line of text"],
    );
  });
});

describe("labels that select add-ons", () => {
  const problems = (labels, addons = {}) => planAddons(configOf({ labels, addons }), factsOf("sol")).problems.map(line);

  for (const [key, value, addon, right] of [
    ["cert-manger", "true", "cert-manager", 'cert-manager: "true"'],
    ["CertManager", "true", "cert-manager", 'cert-manager: "true"'],
    ["metrics-sevrer", "true", "kubelet-csr-approver", 'metrics-server: "true"'],
    ["flux", "true", "flux", 'fluxcd: "true"'],
    ["istio", "ambiant", "istio-base", 'istio: "ambient"'],
  ]) {
    it(`refuses ${key}: ${value}`, () => {
      assert.deepEqual(problems({ [key]: value }), [
        `labels.${key}: does not select the add-on ${addon} (found "${value}"; write ${right}; to keep the label without the add-on, set addons.${addon} to false)`,
      ]);
    });
  }

  it("accepts other labels, and any label if the stack file names the add-on", () => {
    assert.deepEqual(
      problems({ environment: "staging", gpu: "true", "example.net/flux": "true", capsule: "false" }),
      [],
    );
    assert.deepEqual(problems({ flux: "true" }, { flux: false }), []);
  });
});
