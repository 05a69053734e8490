import assert from "node:assert/strict";
import { registration } from "../../../../../src/features/downstream/resources/registration.ts";

describe("registration of downstream clusters with Argo CD", () => {
  it("allows a service account to read a single Secret", () => {
    const [role, binding, store] = registration("media", {}, {});
    assert.ok(store);
    assert.deepEqual(role?.rules, [
      { apiGroups: [""], resources: ["secrets"], resourceNames: ["media-kubeconfig"], verbs: ["get"] },
    ]);
    assert.deepEqual(binding?.subjects, [{ kind: "ServiceAccount", name: "downstream-clusters", namespace: "argocd" }]);
    assert.deepEqual((store.spec as { conditions: unknown }).conditions, [{ namespaces: ["argocd"] }]);
  });
});
