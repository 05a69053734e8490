/** Installs add-ons with `helm`, for tests without the Kubernetes provider. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../../machines/tools/run-tool.ts";
import { chartFolder } from "../../servers/support/controllers.ts";
import type { RealCluster } from "./cluster.ts";
import { ipv4Network } from "./suite.ts";

export const withoutCilium = { cilium: false, "gateway-api": false };

/** Settings for one control plane, with kube-proxy and the local CNI. */
export const plainSettings = {
  network: ipv4Network,
  provided: ["cni"],
  controlPlanes: { count: 1, patches: [{ cluster: { network: { cni: { name: "none" } } } }] },
  addons: withoutCilium,
};

/** Installs or upgrades the planned add-ons, with their namespaces and objects. */
export async function installReleases(cluster: RealCluster): Promise<void> {
  const [file, kubeconfig] = ["values.json", "kubeconfig"].map((name) => join(cluster.site.folder, name));
  for (const { name, namespace, chart = assert.fail(`${name} has no chart`), values, objects } of cluster.plan.addons) {
    const labels = { "pod-security.kubernetes.io/enforce": namespace.podSecurity };
    await cluster.create(
      [{ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace.name, labels } }],
      "apply",
    );
    writeFileSync(String(file), JSON.stringify(values));
    const options = [`--namespace=${namespace.name}`, `--values=${file}`, `--kubeconfig=${kubeconfig}`];
    // As in the program: `adopt` deletes a release's history, and without this flag Helm then skips existing custom resources.
    const args = ["upgrade", "--install", "--take-ownership", name, await chartFolder(chart), ...options];
    const { code, stderr } = await run("helm", args, { timeoutSeconds: 900 });
    assert.equal(code, 0, stderr);
    if (objects.length > 0) await cluster.create([...objects], "apply");
  }
}
