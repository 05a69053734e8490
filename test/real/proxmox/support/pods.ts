/** Pods in a cluster of real Talos: a web server on each worker, and a client on the control plane. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TalosSite } from "./talos-site.ts";

const image = "docker.io/library/busybox:1.37";
const tolerations = [{ key: "node-role.kubernetes.io/control-plane" }];

async function apply(site: TalosSite, items: object[]): Promise<void> {
  const file = join(site.folder, "objects.json");
  writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await site.eventually(() => site.kubectl("apply", "-f", file));
}

function daemonSet(name: string, script: string, placement: object = {}): object {
  const env = [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }];
  const containers = [{ name, image, env, command: ["sh", "-c", script] }];
  const template = {
    metadata: { labels: { name } },
    spec: { containers, terminationGracePeriodSeconds: 1, ...placement },
  };
  const spec = { selector: { matchLabels: { name } }, template };
  return { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name }, spec };
}

export function createPods(site: TalosSite): Promise<void> {
  const spec = { selector: { name: "web" }, ports: [{ port: 80, targetPort: 8080 }] };
  return apply(site, [
    daemonSet("web", 'echo "$NODE" >/tmp/index.html && exec httpd -f -p 8080 -h /tmp'),
    daemonSet("client", "exec sleep 1000000", { tolerations, nodeSelector: { "kubernetes.io/hostname": "lunacp01" } }),
    { apiVersion: "v1", kind: "Service", metadata: { name: "web" }, spec },
  ]);
}

/** Asserts that the client reaches the web server on a node by the name of its Service. */
export function assertReached(site: TalosSite, node = "lunawk01"): Promise<void> {
  return site.eventually(async () => {
    const page = await site.kubectl("exec", "daemonset/client", "--", "wget", "-T", "20", "-qO-", "http://web/");
    assert.equal(page.trim(), node);
  });
}

/** Runs `work` while a disruption budget forbids the eviction of a pod on a node. */
export async function withProtectedPod(site: TalosSite, node: string, work: () => Promise<void>): Promise<void> {
  const name = "protected";
  const selector = { matchLabels: { name } };
  const containers = [{ name, image, command: ["sh", "-c", "trap exit TERM; sleep 1000000 & wait"] }];
  const template = {
    metadata: { labels: { name } },
    spec: { containers, nodeSelector: { "kubernetes.io/hostname": node } },
  };
  const objects = [`poddisruptionbudget/${name}`, `deployment/${name}`];
  const remove = () => site.kubectl("delete", ...objects, "--ignore-not-found", "--wait=false");
  try {
    await apply(site, [
      { apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec: { selector, template } },
      { apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata: { name }, spec: { selector, minAvailable: 1 } },
    ]);
    const status = [
      "get",
      "poddisruptionbudget",
      name,
      "-o",
      "jsonpath={.status.currentHealthy} {.status.disruptionsAllowed}",
    ];
    await site.eventually(async () => assert.equal(await site.kubectl(...status), "1 0"));
    await work();
  } catch (error) {
    // The cluster can be off, and that must not hide the reason.
    await remove().catch(() => console.log(`Once the cluster runs, delete ${objects.join(" and ")}.`));
    throw error;
  }
  await site.eventually(remove);
}

/** Runs a script in a pod that has a folder of its node as the working directory. */
export async function runIn(site: TalosSite, node: string, path: string, script: string): Promise<void> {
  const metadata = { name: `script-${Date.now()}`, namespace: "kube-system" };
  const container = { name: "script", image, command: ["sh", "-ec", script], workingDir: "/host" };
  const spec = {
    ...{ nodeName: node, hostNetwork: true, restartPolicy: "Never", volumes: [{ name: "host", hostPath: { path } }] },
    containers: [
      { ...container, volumeMounts: [{ name: "host", mountPath: "/host" }], securityContext: { privileged: true } },
    ],
  };
  await apply(site, [{ apiVersion: "v1", kind: "Pod", metadata, spec }]);
  const phase = ["get", "pod", metadata.name, "--namespace=kube-system", "-o", "jsonpath={.status.phase}"];
  await site.eventually(async () => assert.equal(await site.kubectl(...phase), "Succeeded"));
}
