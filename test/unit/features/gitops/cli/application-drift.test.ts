import assert from "node:assert/strict";
import { outOfSync } from "../../../../../src/features/gitops/cli/application-drift.ts";

describe("the drift of a chart", () => {
  it("is what Argo CD reports, without hooks and kept objects", () => {
    const web = { kind: "Service", namespace: "shop", name: "web", status: "OutOfSync" };
    const resources = [web, { ...web, status: "Synced" }, { ...web, hook: true }, { ...web, requiresPruning: true }];
    assert.deepEqual(outOfSync([{ metadata: { name: "shop", namespace: "argocd" }, status: { resources } }], "shop"), [
      "Service shop/web is out of sync; check the Application shop in Argo CD",
    ]);
  });
});
