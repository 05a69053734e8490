import assert from "node:assert/strict";
import type { AddonPlan, DeliveryName } from "../../../../src/addons/addon.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { managedByGitIn } from "../../../../src/cli/run/git-managed.ts";
import { without } from "../../../../src/cli/state/format.ts";
import { downstream } from "../../../real/servers/example.ts";
import { configOf, factsOf } from "../../addons/facts.ts";

const facts = factsOf("luna");

function plan(takesOver: boolean): { addons: AddonPlan[] } {
  const repository = { url: "https://git.example.net/c.git", takesOver };
  const delivery: DeliveryName = "argocd";
  const addons = { argocd: { settings: { repository } }, "cert-manager": true };
  return planAddons(configOf({ delivery, addons }), facts);
}

const urn = (name: string) => `urn:pulumi:luna::orrery::kubernetes::${name}`;
const resource = (apiVersion: string, kind: string, name: string, namespace?: string) => ({
  urn: urn(name),
  type: `kubernetes:${apiVersion}:${kind}`,
  inputs: { apiVersion, kind, metadata: { name, ...(namespace ? { namespace } : {}) } },
});

const resources = [
  resource("v1", "Namespace", "cert-manager"),
  resource("argoproj.io/v1alpha1", "Application", "cert-manager", "argocd"),
  resource("cert-manager.io/v1", "ClusterIssuer", "self-signed"),
  resource("argoproj.io/v1alpha1", "Application", "apps", "argocd"),
  { urn: urn("release"), type: "kubernetes:helm.sh/v3:Release", inputs: { name: "argocd", namespace: "argocd" } },
];
const state = { version: 3, deployment: { manifest: {}, resources } };

describe("src/cli/run/git-managed", () => {
  it("finds resources that only Git manages, without the engine, namespaces and releases", () => {
    const found = resources.slice(1, 3).map((each) => each.urn);
    assert.deepEqual(managedByGitIn(state, plan(true)), found);
    assert.deepEqual(managedByGitIn(state, plan(false)), []);
    assert.deepEqual(managedByGitIn({}, plan(true)), []);
  });

  it("finds the templates of a downstream cluster, although the state has other hashes in their names", () => {
    const template = (name: string) =>
      resource("bootstrap.cluster.x-k8s.io/v1alpha3", "TalosConfigTemplate", name, "media");
    const templates = ["media-workers-00000000", "media-workers-removed-00000000"].map(template);
    const stored = { ...state, deployment: { manifest: {}, resources: templates } };
    const found = managedByGitIn(stored, { addons: [], downstream: { ...downstream, delivery: "git" } });
    assert.deepEqual(found, [urn("media-workers-00000000")]);
  });

  it("removes resources from a state with all references to them", () => {
    const [namespace, application] = resources as [object, object];
    const other = {
      ...namespace,
      deletedWith: urn("a"),
      dependencies: [urn("a"), urn("b")],
      propertyDependencies: { metadata: [urn("a")], spec: [urn("b")] },
    };
    const before = { version: 3, deployment: { manifest: {}, resources: [{ ...application, urn: urn("a") }, other] } };
    assert.deepEqual(without(before as never, [urn("a")]), {
      version: 3,
      deployment: {
        manifest: {},
        resources: [
          { ...namespace, dependencies: [urn("b")], propertyDependencies: { metadata: [], spec: [urn("b")] } },
        ],
      },
    });
  });
});
