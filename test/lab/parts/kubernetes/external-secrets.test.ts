import assert from "node:assert/strict";
import { makeSecrets } from "../../../../src/lab/kubernetes/external-secrets.ts";

/** Returns the condition of an ExternalSecret with this `dataFrom`, and the names of the Secrets that it has created. */
function sync(dataFrom: object, storeName = "infisical") {
  const clientSecret = { name: "login", namespace: "external-secrets" };
  const secretsScope = { projectSlug: "home", environmentSlug: "prod" };
  const store = {
    spec: { provider: { infisical: { auth: { universalAuthCredentials: { clientSecret } }, secretsScope } } },
  };
  const spec = { secretStoreRef: { kind: "ClusterSecretStore", name: storeName }, dataFrom: [dataFrom] };
  const result = { message: "", created: [] };
  makeSecrets({
    state: { workloads: { "Deployment.apps/external-secrets/external-secrets": {} } },
    world: { state: { parts: { infisical: { "home/prod/kopia": "{}" } } } },
    runs: () => true,
    all: () => [{ kind: "ExternalSecret", metadata: { name: "backup", namespace: "shop" }, spec }],
    get: (_version, _kind, name) => ({ infisical: store, login: {} })[name],
    live: () => undefined,
    apply: ({ metadata }) => result.created.push(metadata.name),
    setStatus: (_object, { conditions }) => Object.assign(result, { message: conditions[0].message }),
  });
  return result;
}

describe("the lab's External Secrets", () => {
  it("create a Secret from `extract` and `find`", () => {
    for (const source of [{ extract: { key: "kopia" } }, { find: { name: { regexp: ".*" } } }]) {
      assert.deepEqual(sync(source), { message: "secret synced", created: ["backup"] });
    }
  });

  it("report a missing key or store", () => {
    assert.match(sync({ extract: { key: "other" } }).message, /key: other, err: Secret does not exist/);
    assert.deepEqual(sync({ find: {} }, "gone"), { message: 'ClusterSecretStore "gone" not found', created: [] });
  });
});
