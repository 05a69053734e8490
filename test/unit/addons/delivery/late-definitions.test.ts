import assert from "node:assert/strict";
import { waitForDefinition } from "../../../../src/addons/delivery/late-definitions.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { fakeKubectl } from "../../../support/kubectl.ts";
import { configOf, factsOf } from "../facts.ts";

describe("definitions that an add-on registers when it starts", () => {
  const kubectl = fakeKubectl();
  const { ORRERY_POLL_INTERVAL_MS } = process.env;
  const { addons } = planAddons(configOf({ addons: { "cert-manager": true } }), factsOf("sol"), catalogue());
  const pool = { apiVersion: "cilium.io/v2", kind: "CiliumLoadBalancerIPPool" };
  const unknown = new Error(`error: the server doesn't have a resource type "${pool.kind}"`);

  before(() => {
    process.env.ORRERY_POLL_INTERVAL_MS = "1";
  });
  after(() => {
    if (ORRERY_POLL_INTERVAL_MS === undefined) delete process.env.ORRERY_POLL_INTERVAL_MS;
    else process.env.ORRERY_POLL_INTERVAL_MS = ORRERY_POLL_INTERVAL_MS;
  });

  it("are awaited, even if the API is unavailable in between", async () => {
    const answers = [unknown, new Error("connection refused"), unknown];
    kubectl.respond = () => answers.shift() ?? "";
    await waitForDefinition(pool, addons, "kubeconfig");
    assert.deepEqual(kubectl.commands, Array(4).fill("get CiliumLoadBalancerIPPool.cilium.io --output name"));
  });

  it("name their workload after the timeout of the add-on", async () => {
    kubectl.respond = () => unknown;
    const impatient = addons.map((addon) => ({ ...addon, timeoutSeconds: 10 }));
    await assert.rejects(waitForDefinition(pool, impatient, "kubeconfig"), {
      message: `cilium-operator has not registered CiliumLoadBalancerIPPool.cilium.io after 10 seconds: ${unknown.message}; check its pods: kubectl get pods --namespace kube-system`,
    });
  });

  it("exclude kinds in a chart, unknown kinds, and kinds of disabled add-ons", async () => {
    await waitForDefinition({ apiVersion: "cert-manager.io/v1", kind: "ClusterIssuer" }, addons, "kubeconfig");
    await waitForDefinition({ ...pool, kind: "CiliumPool" }, addons, "kubeconfig");
    await waitForDefinition(pool, [], "kubeconfig");
    assert.deepEqual(kubectl.commands, []);
  });
});
