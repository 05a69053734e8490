import assert from "node:assert/strict";
import { managementReference } from "../../../../../src/addons/sveltos-cluster.ts";
import { progressOf } from "../../../../../src/features/gitops/operations/sveltos-status.ts";
import { waitForProfile } from "../../../../../src/features/gitops/operations/sveltos-wait.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";

describe("waiting for a Sveltos profile", () => {
  const kubectl = fakeKubectl();
  const { ORRERY_POLL_INTERVAL_MS } = process.env;

  before(() => {
    process.env.ORRERY_POLL_INTERVAL_MS = "1";
  });
  after(() => {
    if (ORRERY_POLL_INTERVAL_MS === undefined) delete process.env.ORRERY_POLL_INTERVAL_MS;
    else process.env.ORRERY_POLL_INTERVAL_MS = ORRERY_POLL_INTERVAL_MS;
  });

  /** Creates a `kubectl` that returns one response after another, and then repeats the last one. */
  function answers(...list: unknown[]): void {
    kubectl.respond = () => JSON.stringify(list.length > 1 ? list.shift() : list[0]) ?? "";
  }

  const chart = { chartVersion: "1.2.3", options: { description: "values a" } };
  const summary = (status: string, more: object = {}, of: object = chart) => ({
    spec: { clusterProfileSpec: { helmCharts: [of] } },
    status: { dependencies: "All dependencies deployed", featureSummaries: [{ featureID: "Helm", status, ...more }] },
  });
  const wait = (timeoutSeconds = 60, isNew = false) =>
    waitForProfile("canary", managementReference, "portal", chart, { timeoutSeconds, isNew });

  it("polls the management cluster until the chart was deployed in two consecutive responses", async () => {
    answers(undefined, summary("Provisioning"), undefined, summary("Provisioned"), summary("Provisioned"));
    await wait();
    const place = "clustersummaries.config.projectsveltos.io portal-sveltos-mgmt --namespace mgmt";
    const get = `get ${place} --ignore-not-found --output json`;
    const watch = `wait ${place} --for=jsonpath={.status.featureSummaries[0].status}=Provisioned --timeout=30s`;
    assert.deepEqual(kubectl.commands, [get, get, watch, get, get]);
  });

  it("accepts the first status of a new profile", async () => {
    answers(summary("Provisioned"));
    await wait(60, true);
    assert.equal(kubectl.commands.length, 1);
  });

  for (const [what, before] of [
    ["version", { ...chart, chartVersion: "1.2.2" }],
    ["values", { ...chart, options: { description: "values b" } }],
  ] as const) {
    it(`ignores the status of other ${what}`, async () => {
      answers(summary("Provisioned", {}, before));
      await assert.rejects(
        wait(10),
        /^Error: ClusterProfile portal: not deployed after 10 seconds: Sveltos still reports the previous version$/,
      );
    });
  }

  it("reports the status from Sveltos after a timeout", async () => {
    answers(summary("Failed", { failureMessage: "context deadline exceeded" }));
    await assert.rejects(wait(10), /not deployed after 10 seconds: context deadline exceeded$/);
    const status = { dependencies: "ClusterProfile database is a dependency and it is not fully deployed yet" };
    answers({ ...summary("Provisioning"), status });
    await assert.rejects(wait(10), /: ClusterProfile database is a dependency and it is not fully deployed yet$/);
    answers(undefined);
    await assert.rejects(wait(10), /: Sveltos has not processed the profile yet$/);
  });

  it("fails immediately if Sveltos has failed", async () => {
    answers(summary("FailedNonRetriable", { failureMessage: "cannot manage chart" }));
    await assert.rejects(wait(), /^Error: ClusterProfile portal: Sveltos failed: cannot manage chart$/);
    assert.equal(kubectl.commands.length, 1);
  });

  it("reports a failure, but not a collision between two writes of Sveltos", () => {
    const stateAfter = (failureMessage: string) => progressOf(summary("Failed", { failureMessage }), chart).state;
    const collision =
      'Operation cannot be fulfilled on clusterconfigurations.config.projectsveltos.io "capi--media": the object has been modified; please apply your changes to the latest version and try again';
    assert.deepEqual([stateAfter(collision), stateAfter("context deadline exceeded")], ["pending", "failed"]);
  });
});
