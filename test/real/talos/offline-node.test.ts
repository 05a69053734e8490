import assert from "node:assert/strict";
import { ProxmoxApi } from "../../../machines/proxmox/api.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster(smallCluster, "v1.14.0");
const [before, after] = cluster.driver.kubernetes;
const worker = "lunawk01";
const containers = [{ name: "pause", image: "registry.k8s.io/pause:3.10" }];

async function power(action: "start" | "stop"): Promise<void> {
  const { host, vmId } = cluster.facts.nodes.find(({ name }) => name === worker)?.vm ?? assert.fail();
  const api = new ProxmoxApi({ insecure: false }, cluster.dataCenter.env);
  await api.call("POST", `/nodes/${host}/qemu/${vmId}/status/${action}`);
}

function waitForWorker(ready: "True" | "Unknown"): Promise<string> {
  return cluster.kubectl("wait", `--for=condition=Ready=${ready}`, `node/${worker}`);
}

async function systemOf(name: string): Promise<string> {
  const { spec, status } = (await cluster.nodes())[name];
  return `${status.nodeInfo.osImage} ${status.nodeInfo.kubeletVersion}${spec.unschedulable ? " cordoned" : ""}`;
}

/** Returns the numbers of wanted, updated and ready pods, which Helm compares. */
function agentCounts(): Promise<string> {
  const fields = "{.status.desiredNumberScheduled} {.status.updatedNumberScheduled} {.status.numberReady}";
  return cluster.kubectl("get", "daemonset/agent", `-o=jsonpath=${fields}`);
}

(cluster.driver.canReboot ? describe : describe.skip)("an offline worker on real Talos", () => {
  deployForSuite(cluster);

  it("stops the rollout of a DaemonSet and `talosctl upgrade-k8s` until it is marked", async () => {
    // Cilium's agents have this selector and toleration.
    const pod = { containers, nodeSelector: { "kubernetes.io/os": "linux" }, tolerations: [{ operator: "Exists" }] };
    const labels = { app: "agent" };
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
    await cluster.create([{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "agent" }, spec }]);
    await within(180, async () => assert.equal(await agentCounts(), "2 2 2"));
    await power("stop");
    await waitForWorker("Unknown");
    await within(60, async () => assert.equal(await agentCounts(), "2 2 1"));
    await cluster.kubectl("rollout", "restart", "daemonset/agent");
    await assert.rejects(cluster.talosctl("lunacp01", "upgrade-k8s", "--to", after, "--dry-run"), /node "\S+21": /);
    assert.equal(await agentCounts(), "2  1");
  });

  it("is left out of an upgrade", async () => {
    cluster.edit((config) => Object.assign(config, { overrides: { [worker]: { offline: true } } }));
    cluster.edit((config) => Object.assign(config.workers.wk, { labels: { changed: "meanwhile" } }));
    cluster.editRelease((release) => Object.assign(release, { talos: "v1.14.1", kubernetes: after }));
    await cluster.succeed("up luna");
    assert.equal(await systemOf("lunacp01"), `Talos (v1.14.1) v${after}`);
    await within(180, async () => assert.equal(await agentCounts(), "1 1 1"));
  });

  it("gets no pods when it boots by itself", async () => {
    await power("start");
    await waitForWorker("True");
    await cluster.create([{ apiVersion: "v1", kind: "Pod", metadata: { name: "work" }, spec: { containers } }]);
    await cluster.kubectl("wait", "--for=condition=PodScheduled=False", "pod/work");
    assert.equal(await systemOf(worker), `Talos (v1.14.0) v${before} cordoned`);
  });

  it("returns with the cluster's versions and its new configuration", async () => {
    cluster.edit((config) => delete config.overrides);
    await cluster.succeed("up luna --only");
    assert.equal(await systemOf(worker), `Talos (v1.14.1) v${after}`);
    assert.equal((await cluster.nodes())[worker].metadata.labels.changed, "meanwhile");
    // The drain of the upgrade would have failed for this pod, which has no controller.
    await cluster.kubectl("wait", "--for=condition=Ready", "pod/work");
    await within(180, async () => assert.equal(await agentCounts(), "2 2 2"));
    assert.deepEqual((await cluster.succeed("preview luna --refresh")).changes, []);
  });
});
