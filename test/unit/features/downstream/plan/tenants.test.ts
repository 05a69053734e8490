import assert from "node:assert/strict";
import { onlyDownstream } from "../../../../../src/features/downstream/plan/object-names.ts";
import { problemLines } from "../../../../support/problem-lines.ts";
import { plan, specOf } from "./tenant-plan.ts";

const oidc = { issuerUrl: "https://auth.example.net", clientId: "7", groupsPrefix: "oidc:" };

describe("tenants", () => {
  it("get an admission policy, even without limits and with the oldest defaults", () => {
    assert.ok(plan({}, {}, { defaults: "v1.4" }).interfaces.some(({ kind }) => kind === "ValidatingAdmissionPolicy"));
  });

  it("get their own address for CoreDNS", () => {
    const { platform, interfaces } = plan();
    const values = platform.filter(({ metadata }) => metadata.name.endsWith("coredns-values"));
    assert.equal(values.length, 1);
    assert.match(JSON.stringify(values), /clusterIP: \{\{ index .Cluster.metadata.annotations \\"orrery\/dns/);
    assert.equal(new Set(JSON.stringify(interfaces).match(/orrery\/dns\\":\\"[\d.]+\.10\\/g)).size, 14);
  });

  it("never wait for the profile of another cluster, and can have Crossplane", () => {
    const dev = { id: 2, labels: { "cert-manager": "true" }, addons: { coredns: { settings: { cacheSeconds: 5 } } } };
    const { platform } = plan({ clusters: { media: { id: 1, labels: { coredns: "true" } }, dev } });
    const shared = platform.filter(
      ({ kind, metadata }) => kind === "ClusterProfile" && /^downstream-/.test(metadata.name),
    );
    for (const { metadata } of shared) {
      for (const name of (specOf(shared, metadata.name).dependsOn ?? []) as string[])
        assert.ok(specOf(shared, name), name);
    }
    assert.deepEqual(specOf(shared, "downstream-cert-manager").clusterSelector, {
      matchLabels: { "cert-manager": "true" },
      matchExpressions: [onlyDownstream, { key: "cluster.x-k8s.io/cluster-name", operator: "NotIn", values: ["dev"] }],
    });
    assert.match(String(specOf(platform, "dev-cert-manager").dependsOn), /dev-coredns/);
    assert.deepEqual(specOf(shared, "downstream-crossplane").clusterSelector, {
      matchLabels: { crossplane: "true" },
      matchExpressions: [onlyDownstream],
    });
  });
});

describe("PlatformService inside a cluster", () => {
  const withAddons = (addons: object) => plan({ clusters: { media: { id: 1, addons } } });
  const kinds = (addons: object): string[] | undefined =>
    withAddons({ crossplane: true, ...addons })
      .addons.media?.find(({ name }) => name === "crossplane-helm")
      ?.objects.map(({ kind }) => kind);

  it("is offered to tenants by a label, after Crossplane", () => {
    const profiles = plan().platform.filter(({ kind }) => kind === "ClusterProfile");
    const { clusterSelector, dependsOn } = specOf(profiles, "downstream-crossplane-helm-objects");
    assert.deepEqual(clusterSelector, {
      matchLabels: { "crossplane-helm": "true" },
      matchExpressions: [onlyDownstream],
    });
    assert.match(String(dependsOn), /downstream-crossplane-objects/);
  });

  it("is only installed on request, and can use the provider of the user", () => {
    const api = ["CompositeResourceDefinition", "Composition", "ClusterProviderConfig"];
    assert.equal(kinds({}), undefined);
    assert.deepEqual(kinds({ "crossplane-helm": true }), [
      "DeploymentRuntimeConfig",
      "Provider",
      "ClusterRoleBinding",
      ...api,
    ]);
    assert.deepEqual(kinds({ "crossplane-helm": { settings: { provider: false } } }), api);
  });

  it("only uses options of provider-helm 1.4 with its own provider", () => {
    for (const provider of [true, false]) {
      const { media } = withAddons({ crossplane: true, "crossplane-helm": { settings: { provider } } }).addons;
      assert.equal(JSON.stringify(media).includes("ssaForceConflicts"), provider);
    }
  });

  it("leaves these options out for an older tag of the provider", () => {
    const clusters = { media: { id: 1, labels: { crossplane: "true", "crossplane-helm": "true" } } };
    const hasOptions = (defaults: string, tag: string): boolean =>
      JSON.stringify(plan({ clusters }, {}, { defaults, imageTags: { "provider-helm": tag } }).platform).includes(
        "ssaForceConflicts",
      );
    assert.equal(hasOptions("v1.5", "v1.3.0"), false);
    assert.equal(hasOptions("v1.5", "v1.4.0"), true);
    assert.equal(hasOptions("v1.4", "v1.3.0"), false);
  });

  it("needs Crossplane, and replaces no machine", () => {
    assert.match(
      problemLines(() => withAddons({ "crossplane-helm": true })).join(),
      /crossplane-helm: needs .*enable crossplane/,
    );
    assert.deepEqual(
      withAddons({ crossplane: true, "crossplane-helm": true }).clusters[0]?.steps,
      withAddons({}).clusters[0]?.steps,
    );
  });
});

describe("login to downstream clusters", () => {
  it("reaches their API servers and those of tenants, on request only", () => {
    const { clusters, interfaces } = plan({ login: true }, { oidc });
    for (const each of [...clusters, interfaces]) assert.match(JSON.stringify(each), /oidc-issuer-url: https:..auth/);
    assert.doesNotMatch(JSON.stringify(plan({}, { oidc }).clusters), /oidc-/);
  });

  it("needs an issuer", () => {
    assert.match(problemLines(() => plan({ login: true })).join(), /downstream.login: .*machine.oidc/);
  });
});
