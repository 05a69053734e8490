import assert from "node:assert/strict";
import { outOfSync } from "../../../../fleet/run/chart-drift.ts";
import { driftOfRelease } from "../../../../operations/addons/chart-drift.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";

describe("drift of charts", () => {
  const kubectl = fakeKubectl();
  const place = { kubeconfig: "any", name: "shop", namespace: "shop" };
  const manifest = JSON.stringify({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "key" },
    stringData: { key: "canary-canary" },
  });

  it("is unknown if a request fails", async () => {
    kubectl.respond = () => new Error("error: the server is down");
    await assert.rejects(driftOfRelease(place, manifest), /the server is down/);
  });

  it("has no secret in the error of a repair", async () => {
    kubectl.respond = () => "";
    const [missing = assert.fail()] = (await driftOfRelease(place, manifest)).drifted;
    kubectl.respond = () => new Error("denied: canary-canary");
    await assert.rejects(missing.restore(), { message: "cannot restore the Secret shop/key: denied: [secret]" });
  });

  it("is what Argo CD reports, without hooks and kept objects", () => {
    const web = { kind: "Service", namespace: "shop", name: "web", status: "OutOfSync" };
    const resources = [web, { ...web, status: "Synced" }, { ...web, hook: true }, { ...web, requiresPruning: true }];
    assert.deepEqual(outOfSync([{ metadata: { name: "shop", namespace: "argocd" }, status: { resources } }], "shop"), [
      "Service shop/web is out of sync; check the Application shop in Argo CD",
    ]);
  });
});
