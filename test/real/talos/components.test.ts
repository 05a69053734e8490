/**
 * Deploys examples/components/index.ts with the Pulumi CLI, in a site that has installed Orrery from a tarball:
 * `ORRERY_TEST_TARBALL`, or the result of `npm pack`. CoreDNS and a chart of the site run on one node, with kube-proxy
 * instead of Cilium.
 *
 * Charts in `ORRERY_TEST_SOURCES` need `helm`.
 * @needs kubernetes-provider talos-provider
 * @driver docker
 */
import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { pack } from "../../tools/bench/installation.ts";
import { plainSettings } from "./support/helm-releases.ts";
import { Laptop } from "./support/laptop.ts";
import { vendorLocalCharts } from "./support/local-charts.ts";
import { busybox } from "./support/pods.ts";
import { realCluster, removeAfterSuite } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const addons = {
  ...plainSettings.addons,
  coredns: true,
  web: { chart: { path: "charts/web" }, values: { greeting: "first-greeting" } },
};
const cluster = await realCluster({ ...plainSettings, workers: {}, addons }, "v1.13.9", ["addons"]);

const laptop = new Laptop(cluster);
const pulumi = (line: string) => laptop.orrery(`exec pulumi ${line} --non-interactive`);

/** Writes the chart of a web server that replies with the value `greeting`. */
function writeChart(folder: string): void {
  const [metadata, labels] = [{ name: "web" }, { app: "web" }];
  const script = "echo {{ .Values.greeting }} >/tmp/index.html && exec httpd -f -p 8080 -h /tmp";
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
  const pod = {
    containers: [{ name: "web", image: busybox, command: ["sh", "-c", script], securityContext }],
    securityContext: { runAsUser: 1234, runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    terminationGracePeriodSeconds: 1,
  };
  const deployment = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
  const service = { selector: labels, ports: [{ port: 80, targetPort: 8080 }] };
  const files = {
    "Chart.yaml": { apiVersion: "v2", name: "web", version: "1.0.0" },
    "values.yaml": { greeting: "default" },
    "templates/deployment.yaml": { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: deployment },
    "templates/service.yaml": { apiVersion: "v1", kind: "Service", metadata, spec: service },
  };
  mkdirSync(join(folder, "templates"), { recursive: true });
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), stringify(content));
}

/** Uses the name of the Service, so CoreDNS must also work. */
function assertGreeting(expected: string): Promise<void> {
  return within(120, async () => {
    const page = await cluster.kubectl("exec", "--namespace=web", "deployment/web", "--", "wget", "-qO-", "http://web");
    assert.equal(page.trim(), expected);
  });
}

describe("the four components on real Talos", () => {
  before(async () => {
    writeChart(join(cluster.site.folder, "charts/web"));
    await cluster.open();
    const simulated = cluster.dataCenter.env.PULUMI_DEBUG_PROVIDERS ?? "";
    assert.doesNotMatch(simulated, /talos:/, "install the Talos provider, as test/real/talos/main.ts describes");
  });
  removeAfterSuite(cluster);

  it("installs the package, and takes the example from it", async () => {
    await vendorLocalCharts(cluster);
    await laptop.createSite(process.env.ORRERY_TEST_TARBALL || pack(cluster.site.folder));
    writeChart(join(laptop.site, "charts/web"));
    copyFileSync(join(laptop.site, "node_modules/orrery/examples/components/index.ts"), join(laptop.site, "index.ts"));
    for (const stack of ["shared", "luna"]) await pulumi(`stack select --create ${stack}`);
  });

  it("deploys a cluster whose pods run, with the example's outputs", async () => {
    for (const stack of ["shared", "luna"]) await pulumi(`up -s ${stack} --yes`);
    const outputs = JSON.parse(await pulumi("stack output -s luna --json --show-secrets"));
    for (const name of ["talosconfig", "kubeconfig"]) {
      writeFileSync(join(cluster.site.folder, name), outputs[name], { mode: 0o600 });
    }
    await cluster.assertComplete();
    await assertGreeting("first-greeting");
    const { lunacp01 } = await cluster.nodes();
    assert.equal(`v${outputs.kubernetesVersion}`, lunacp01.status.nodeInfo.kubeletVersion);
    assert.deepEqual(outputs.addonNames.sort(), ["coredns", "web"]);
  });

  it("then has no changes, also after a refresh", async () => {
    for (const options of ["-s shared", "-s luna", "-s luna --refresh"]) {
      await pulumi(`preview ${options} --expect-no-changes`);
    }
  });

  it("deploys a changed value of the chart", async () => {
    laptop.edit("luna", (text) => text.replace("first-greeting", "second-greeting"));
    await pulumi("up -s luna --yes --skip-preview");
    await assertGreeting("second-greeting");
  });
});
