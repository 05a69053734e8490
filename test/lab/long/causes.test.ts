import assert from "node:assert/strict";
import { viewOf } from "../../../src/cli/report/fleet-view.ts";
import { healthProblems } from "../../../src/cli/run/status/wait-for-health.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import type { ClusterState } from "../../../src/lab/kubernetes/state.ts";
import { runCommand } from "../support/command-line.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("add-ons that do not work", () => {
  const site = new TestSite();
  after(() => site.remove());

  const addons = {
    "cert-manager": true,
    coredns: true,
    "envoy-gateway": { settings: { gateway: {} } },
    flux: { settings: { repository: { url: "https://git.example.net/clusters.git" } } },
    reloader: { delivery: "flux" },
  };
  const changeCluster = (change: (cluster: ClusterState) => void): void =>
    site.changeWorld(({ parts }) => change(Object.values(parts.kubernetes?.clusters ?? {})[0]));

  it("are not reported in a new cluster", async () => {
    site.edit("luna", (config) => Object.assign(config, { addons, controlPlanes: { count: 1 }, workers: {} }));
    const { summary } = (await site.succeed("up luna")).luna;
    assert.ok(summary?.kind === "cluster");
    assert.deepEqual(summary.platform?.causes, []);
    assert.deepEqual(
      summary.platform?.addons.map(({ name, state }) => [name, state]),
      summary.addons.map(({ name }) => [name, "ready"]),
    );
  });

  it("include a Gateway without an address", async () => {
    const disablePools = (disabled?: boolean): void =>
      changeCluster(({ objects }) => {
        for (const { kind, spec } of Object.values(objects))
          if (kind === "CiliumLoadBalancerIPPool") spec.disabled = disabled;
      });
    disablePools(true);
    const text = renderOutcome(await runCommand(site, 1, "status", "luna", "--strict"), site.folder);
    assert.match(text, /problem: add-on envoy-gateway: Gateway envoy-gateway-system\/public: AddressNotAssigned/);
    disablePools();
    await runCommand(site, 0, "status", "luna", "--strict");
  });

  it("fail the `up` that has changed them although Helm succeeds, but no later one", async () => {
    // On a single node, Helm waits for no pod of Cilium.
    const cilium = { values: { hubble: { tls: { server: { existingSecret: "gone" } } } }, timeoutSeconds: 60 };
    site.edit("luna", (config) => Object.assign(config, { addons: { ...addons, cilium }, purpose: "changed" }));
    const { failure = "" } = await runPulumi(site.folder, "luna", "up");
    assert.match(failure, /^add-on cilium: .*secret "gone" not found\nnext: create the Secret gone [^\n]*$/);
    await site.withEngine("luna", async (stack) => assert.equal((await stack.outputs()).purpose, "changed"));
    assert.equal((await runPulumi(site.folder, "luna", "up")).failure, undefined);
    site.edit("luna", (config) => Object.assign(config, { addons }));
    await site.succeed("up luna --only", undefined, { previewFirst: false });
    await site.pass(120);
  });

  it("are named with their cause when the wait for a chart fails, after the timeout of the stack file", async () => {
    const more = {
      openebs: { settings: { defaultClass: true } },
      "kube-prometheus-stack": { existingSecrets: true, timeoutSeconds: 90 },
    };
    site.edit("luna", (config) => Object.assign(config, { addons: { ...addons, ...more } }));
    const outcome = await site.run("up luna --only", undefined, { previewFirst: false });
    const text = renderOutcome(outcome, site.folder);
    assert.match(text, /error: .* monitoring\/.*secret "grafana\S*" not found\n +next: create the Secret /);
    assert.equal(outcome.stacks.at(-1)?.failure?.causes.length, 1, text);
    await site.withEngine("luna", async ({ opened }) => {
      const release = opened.deployment?.resources?.find(({ urn }) => urn.endsWith("::luna-kube-prometheus-stack"));
      assert.equal(release?.inputs?.timeout, 90);
    });
  });

  it("make the cluster degraded, but only change the exit code with --strict", async () => {
    changeCluster(({ workloads, objects }) => {
      workloads["Deployment.apps/cert-manager/cert-manager"].needsSecrets.push("gone");
      delete workloads["Deployment.apps/kube-system/coredns"];
      delete objects["Deployment.apps/kube-system/coredns"];
      objects["GitRepository.source.toolkit.fluxcd.io/flux-system/flux-system"].spec.secretRef = { name: "login" };
    });
    const outcome = await runCommand(site, 1, "status", "luna", "--strict");
    const text = renderOutcome(outcome, site.folder);
    assert.match(text, /^luna: degraded, 1 of 1 nodes ready, 4 of \d+ add-ons not ready$/m);
    assert.match(text, /problem: add-on cert-manager: Deployment .* secret "gone" not found/);
    assert.match(text, /problem: add-on flux: GitRepository flux-system\/flux-system: AuthenticationFailed/);
    assert.match(text, /problem: add-on coredns: Deployment kube-system\/coredns: it does not exist/);
    assert.match(text, /coredns \(failed\)/);
    assert.deepEqual([outcome.stacks[0].health.state, healthProblems(outcome.stacks, true)], ["healthy", []]);
    const [{ health, notes }] = viewOf(outcome, 0).clusters;
    assert.deepEqual([health.text, notes.filter(({ level }) => level === "bad").length], ["Degraded", 4]);
    // The report also follows `status` if the problem is outside the platform, such as a silent member of etcd.
    outcome.stacks[0].summary.platform.causes = [];
    assert.equal(viewOf(outcome, 0).clusters[0].health.text, "Degraded");
  });
});
