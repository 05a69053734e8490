/**
 * Deploys examples/own-flux into an empty cluster with the real provider and charts; main.ts describes how to run it.
 */
import assert from "node:assert/strict";
import { CommandSite } from "./support/command-site.ts";

describe("examples/own-flux with the real Kubernetes provider", () => {
  const site = new CommandSite(process.env.ORRERY_TEST_KUBECONFIG ?? "", process.env.ORRERY_TEST_SITE);
  const setAfter = (after?: string[]): void =>
    site.edit("luna", ({ addons }) => Object.assign((addons as { cilium: object }).cilium, { after }));
  const warning = /can\s+fail:\s+cilium\s+needs\s+the\s+kind\s+ServiceMonitor/;

  before(async () => {
    for (const stack of ["shared", "luna"]) site.addStack(stack, "own-flux");
    // The versions with which this test has passed.
    site.setRelease({ kubernetes: "1.34.3", cilium: "1.20.0", charts: { "cert-manager": "v1.21.1" } });
    await site.start();
  });
  after(() => site.stop());

  it("comes up from nothing with one command", async () => {
    // With the add-on coredns, Talos does not install its own.
    await site.tool("kubectl delete deployment/coredns service/kube-dns --namespace kube-system --ignore-not-found");
    const { text } = await site.orrery("up --yes");
    assert.doesNotMatch(text, /can\s+fail|not rendered/);
    const monitors = await site.tool("kubectl get servicemonitors --all-namespaces --output name");
    const names = ["cert-manager", "cilium-agent", "cilium-operator", "coredns", "flux-operator", "spegel"];
    assert.deepEqual(monitors.match(/(?<=\/).+/g)?.sort(), names);
    await site.tool("kubectl get fluxinstance flux --namespace flux-system");
  });

  it("is healthy, and has no drift", async () => {
    await site.orrery("status --strict");
    await site.orrery("drift luna");
  });

  it("warns if the CRDs no longer precede Cilium, although the running cluster has them", async () => {
    setAfter(undefined);
    assert.match((await site.orrery("up luna --yes")).text, warning);
  });

  it("returns to the right order, and adds an object to an add-on of the catalogue", async () => {
    setAfter(["monitoring-crds"]);
    const rule = {
      apiVersion: "monitoring.coreos.com/v1",
      kind: "PrometheusRule",
      metadata: { name: "own" },
      spec: { groups: [{ name: "own" }] },
    };
    site.edit("luna", ({ addons }) => Object.assign((addons as { cilium: object }).cilium, { manifests: [rule] }));
    assert.doesNotMatch((await site.orrery("up luna --yes")).text, /can\s+fail/);
    await site.tool("kubectl get prometheusrule own --namespace kube-system");
  });
});
