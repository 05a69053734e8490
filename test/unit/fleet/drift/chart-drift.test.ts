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

  it("omits what an operator has rewritten, and is unknown if the dry run fails", async () => {
    const spec = { interval: "60s", paused: false };
    const wanted = { apiVersion: "example.net/v1", kind: "Widget", metadata: { name: "a", namespace: "shop" }, spec };
    const after = async (manager: string, dryRun: string | Error = JSON.stringify(wanted)) => {
      const managedFields = [{ manager, fieldsV1: { "f:spec": { "f:interval": {} } } }];
      const live = { ...wanted, metadata: { ...wanted.metadata, managedFields }, spec: { interval: "1m0s" } };
      kubectl.respond = (command) => (command.startsWith("get ") ? JSON.stringify(live) : dryRun);
      const { drifted, unchecked } = await driftOfRelease(place, JSON.stringify(wanted));
      return [drifted.map(({ difference }) => difference), unchecked.length];
    };
    assert.deepEqual(await after("rook"), [[], 0]);
    assert.deepEqual(await after("kubectl-edit"), [["differs in spec.interval"], 0]);
    assert.deepEqual(await after("kubectl-edit", new Error("Error from server: failed calling webhook")), [[], 1]);
  });

  it("is what Argo CD reports, without hooks and kept objects", () => {
    const web = { kind: "Service", namespace: "shop", name: "web", status: "OutOfSync" };
    const resources = [web, { ...web, status: "Synced" }, { ...web, hook: true }, { ...web, requiresPruning: true }];
    assert.deepEqual(outOfSync([{ metadata: { name: "shop", namespace: "argocd" }, status: { resources } }], "shop"), [
      "Service shop/web is out of sync; check the Application shop in Argo CD",
    ]);
  });
});
