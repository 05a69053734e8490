import assert from "node:assert/strict";
import {
  addonsBySveltos,
  reportDownstreamAddons,
} from "../../../../../src/features/downstream/cli/downstream-addons.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

describe("states of add-ons in downstream clusters", () => {
  const clusters = { media: { id: 1, workers: 1, labels: { fluxcd: "true" } }, dev: { id: 2, workers: 1 } };

  /** Returns the state of Cilium in dev after a failure. */
  function stateWith(failureMessage: string, others: object[]): string | undefined {
    const sol = testCluster(platformConfig({ clusters }));
    const { downstream = assert.fail() } = planCluster("sol", { shared: testShared(), clusters: { sol } });
    const status = { featureSummaries: [{ status: "Failed", failureMessage }] };
    const items = [{ metadata: { name: "downstream-cilium-objects-capi-dev", namespace: "dev" }, status }, ...others];
    const states = addonsBySveltos(downstream, JSON.stringify({ items })).get("dev");
    return states?.find(({ name }) => name === "cilium")?.state;
  }

  const kubectl = fakeKubectl();

  it("have no message of Helm if the secrets that it can quote are unknown", async () => {
    const plan = planCluster("sol", {
      shared: testShared(),
      clusters: { sol: testCluster(platformConfig({ clusters })) },
    });
    const status = { featureSummaries: [{ status: "Failed", failureMessage: "invalid value hunter2-hunter2" }] };
    const items = [{ metadata: { name: "downstream-cilium-objects-capi-dev", namespace: "dev" }, status }];
    kubectl.respond = () => JSON.stringify({ items });
    const summary = { kind: "cluster", kubeconfig: "kubeconfig", downstream: [{ name: "dev" }] };
    const outcome = { summary, warnings: [] };
    const stack = { run: () => Promise.reject(new Error("incorrect passphrase")) };
    await reportDownstreamAddons({ plan, outcome } as never, stack as never);
    assert.match(
      outcome.warnings.join(),
      /^the add-on cilium failed in the downstream cluster dev: the message is hidden/,
    );
    assert.doesNotMatch(JSON.stringify(outcome), /hunter2/);
  });

  for (const { what, owner, metadata, state } of [
    { what: "a profile of the user", owner: "other", metadata: {}, state: "failed" },
    { what: "another profile for the cluster", owner: "downstream-gateway-api", metadata: {}, state: "failed" },
    { what: "a profile for other clusters", owner: "downstream-flux", metadata: {}, state: "pending" },
    { what: "a deleted profile", owner: "other", metadata: { deletionTimestamp: "2026-01-01" }, state: "pending" },
    { what: "a profile that is gone", owner: "other", metadata: undefined, state: "pending" },
  ]) {
    it(`is ${state} in a conflict with ${what}`, () => {
      const others = metadata ? [{ metadata: { name: `${owner}-capi-dev`, namespace: "dev", ...metadata } }] : [];
      for (const message of [
        `cannot manage chart kube-system/cilium. ClusterSummary ${owner}-capi-dev managing it.\n`,
        `A conflict was detected while deploying resource Namespace:/cilium. The Sveltos profile currently deploying this resource is ClusterProfile ${owner};\nThis resource is currently deployed because of ConfigMap projectsveltos/${owner}.\n`,
      ])
        assert.equal(stateWith(message, others), state, message);
    });
  }
});
