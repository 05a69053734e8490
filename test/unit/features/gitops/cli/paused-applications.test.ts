import assert from "node:assert/strict";
import { reportPausedApplications } from "../../../../../src/features/gitops/cli/paused-applications.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";

describe("add-ons that an engine installs in the cluster itself", () => {
  const kubectl = fakeKubectl();
  const name = "reloader";
  const status = { health: { status: "Healthy" }, sync: { status: "Synced" } };
  const application = { metadata: { name }, spec: { syncPolicy: { automated: {} } }, status };

  async function warningOf(delivery: string, live?: object): Promise<string> {
    kubectl.respond = () => (live ? JSON.stringify({ items: [live] }) : new Error("forbidden"));
    const outcome = { summary: { kind: "cluster", kubeconfig: "kubeconfig" }, warnings: [] };
    await reportPausedApplications({
      plan: { addons: [{ name, delivery, chart: {}, awaited: true }] },
      outcome,
    } as never);
    return outcome.warnings.join();
  }

  it("cause no warning if they run or cannot be read, and no request without an engine", async () => {
    assert.deepEqual([await warningOf("direct"), kubectl.commands], ["", []]);
    assert.deepEqual([await warningOf("argocd", application), await warningOf("argocd")], ["", ""]);
  });

  it("are reported if a failed move has left them paused", async () => {
    assert.match(await warningOf("argocd", { ...application, spec: { syncPolicy: {} } }), /paused.*"selfHeal":true/);
  });
});
