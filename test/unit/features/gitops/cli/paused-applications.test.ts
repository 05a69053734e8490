import assert from "node:assert/strict";
import { reportPausedApplications } from "../../../../../src/features/gitops/cli/paused-applications.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";

describe("add-ons that an engine installs in the cluster itself", () => {
  const kubectl = fakeKubectl();
  const name = "reloader";
  const status = { health: { status: "Healthy" }, sync: { status: "Synced" } };
  const application = { metadata: { name }, spec: { syncPolicy: { automated: {} } }, status };

  async function warningOf(delivery: string, live: object = new Error("forbidden"), state = "ready"): Promise<string> {
    kubectl.respond = () => (live instanceof Error ? live : JSON.stringify({ items: [live] }));
    const outcome = { summary: { kind: "cluster", kubeconfig: "kubeconfig", nodes: [{ state }] }, warnings: [] };
    await reportPausedApplications({
      plan: { addons: [{ name, delivery, chart: {}, awaited: true }] },
      outcome,
    } as never);
    return outcome.warnings.join();
  }

  it("cause no warning if they run, and no request without an engine", async () => {
    assert.deepEqual([await warningOf("direct"), kubectl.commands], ["", []]);
    assert.equal(await warningOf("argocd", application), "");
  });

  it("cause a warning if they cannot be read, unless Argo CD is missing or the cluster is unreachable", async () => {
    assert.equal(await warningOf("argocd"), "cannot check whether Applications of Argo CD are paused: forbidden");
    assert.equal(await warningOf("argocd", new Error(`the server doesn't have a resource type "applications"`)), "");
    assert.equal(await warningOf("argocd", new Error("connection refused"), "unknown"), "");
  });

  it("are reported if a failed move has left them paused", async () => {
    assert.match(await warningOf("argocd", { ...application, spec: { syncPolicy: {} } }), /paused.*"selfHeal":true/);
  });
});
