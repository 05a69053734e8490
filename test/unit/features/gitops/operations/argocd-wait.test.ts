import assert from "node:assert/strict";
import { unmetBy } from "../../../../../src/features/gitops/operations/argocd-status.ts";
import type { ApplicationObject } from "../../../../../src/operations/clients/custom-objects.ts";

describe("a healthy Application", () => {
  const source = { targetRevision: "2.0.0" };
  const synced = { status: "Synced", comparedTo: { source } };
  const outOfSync = { ...synced, status: "OutOfSync" };
  const operationState = { phase: "Succeeded", finishedAt: "2026-01-01T00:00:05Z" };
  const unmet = (status: ApplicationObject["status"], more: ApplicationObject = {}) =>
    unmetBy({ spec: { source }, status: { health: { status: "Healthy" }, sync: synced, ...status }, ...more });

  it("is deployed if it is synced, although the status lacks values that are null", () => {
    assert.deepEqual(unmet({}, { spec: { source: { ...source, helm: null } } }), []);
  });

  it("is deployed if it is out of sync again after a sync", () => {
    assert.deepEqual(unmet({ sync: outOfSync, operationState, reconciledAt: "2026-01-01T00:00:06Z" }), []);
  });

  it("is not deployed if its chart cannot be loaded", () => {
    assert.deepEqual(unmet({ sync: { status: "Unknown" }, conditions: [{ message: "not found" }] }), ["not found"]);
  });

  it("is not deployed if its status is outdated", () => {
    assert.match(unmet({}, { spec: { source: { targetRevision: "2.1.0" } } }).join(), /has not read the change/);
    assert.match(unmet({ sync: outOfSync, operationState, reconciledAt: "2026-01-01T00:00:01Z" }).join(), /applying/);
  });

  it("is not deployed during a sync, or after a failed one", () => {
    assert.match(unmet({}, { operation: {} }).join(), /applying/);
    assert.deepEqual(unmet({ sync: outOfSync, operationState: { phase: "Failed", message: "denied" } }), ["denied"]);
  });
});
