import assert from "node:assert/strict";
import { updatedProvider } from "../../../../src/addons/delivery/provider-updates.ts";
import { operatorApi } from "../../../../src/addons/versions/providers.ts";
import type { KubernetesObject } from "../../../../src/model/facts.ts";

const [old, next] = ["v1.12.10", "v1.14.2"].map(
  (version): KubernetesObject => ({
    apiVersion: operatorApi,
    kind: "CoreProvider",
    metadata: { name: "cluster-api", annotations: { "pulumi.com/waitFor": "condition=Ready" } },
    spec: { version },
  }),
);
const [unfinished, finished] = [() => "v1.12.10", () => "v1.14.2"];

describe("the inputs of a provider of Cluster API", () => {
  it("stay as planned while it is new or unchanged", () => {
    assert.equal(updatedProvider(next, undefined, unfinished), undefined);
    assert.equal(updatedProvider(next, next, finished), undefined);
  });

  it("disable Pulumi's wait in an upgrade, and change until a run succeeds", () => {
    const first = updatedProvider(next, old, unfinished);
    assert.equal(first?.metadata.annotations?.["pulumi.com/skipAwait"], "true");
    assert.notDeepEqual(updatedProvider(next, first, unfinished), first);
    assert.deepEqual(updatedProvider(next, first, finished), first);
  });

  it("also do so after an upgrade that an earlier Orrery could not finish", () => {
    assert.ok(updatedProvider(next, next, unfinished));
  });
});
