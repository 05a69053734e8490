import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { credentialsIn, pemOf, withCredentials } from "../../../src/operations/certificates/certificates.ts";
import { nodeFlags } from "../../../tools/node-flags.ts";
import { ageCertificates } from "../../lab/support/certificates.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const access = { enabled: true, allowedRoles: ["os:etcd:backup"], allowedKubernetesNamespaces: ["default"] };
const patches = [{ machine: { features: { kubernetesTalosAPIAccess: access } } }];
const cluster = await realCluster({ ...smallCluster, controlPlanes: { count: 1, patches } });
const pathOf = (name: string) => join(cluster.site.folder, name);
const listNodes = () => promisify(execFile)("kubectl", ["--kubeconfig", pathOf("kubeconfig"), "get", "nodes"]);

/** Runs `rotate`, and returns its output. @param killAt text in the output after which the process is killed */
async function rotate(flag: string, killAt?: RegExp): Promise<string> {
  const cliMain = join(import.meta.dirname, "../../../src/cli/main.ts");
  const args = [...nodeFlags, cliMain, "rotate", "luna", flag, "--folder", cluster.site.folder];
  const child = spawn(process.execPath, args, { env: { ...process.env, ...cluster.dataCenter.env } });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk) => {
      process.stderr.write(chunk);
      output += chunk;
      if (killAt?.test(output)) child.kill("SIGKILL");
    });
  }
  const [code] = await once(child, "close");
  assert.equal(code, killAt ? null : 0, output);
  return output;
}

async function apply(...items: object[]): Promise<void> {
  writeFileSync(pathOf("objects.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await cluster.kubectl("apply", "-f", pathOf("objects.json"));
}

/** With TLS 1.3, a client can see a closed connection before it reads why. */
function fails(request: () => Promise<unknown>, message: RegExp): Promise<void> {
  return within(30, () => assert.rejects(request, message));
}

/** Asserts that a client with the earlier certificate is refused, even if it trusts the new authority. */
async function assertRefused(name: string, leaked: string, request: () => Promise<unknown>, message: RegExp) {
  const current = readFileSync(pathOf(name), "utf8");
  writeFileSync(pathOf(name), withCredentials(current, { ...credentialsIn(leaked), ca: credentialsIn(current).ca }));
  await fails(request, message).finally(() => writeFileSync(pathOf(name), current));
}

describe("rotation on real Talos", () => {
  deployForSuite(cluster);

  it("rotates the Talos authority, although the first run is killed between two nodes", async () => {
    const metadata = { name: "backup", namespace: "default" };
    await apply({
      apiVersion: "talos.dev/v1alpha1",
      kind: "ServiceAccount",
      metadata,
      spec: { roles: access.allowedRoles },
    });
    const leaked = readFileSync(pathOf("talosconfig"), "utf8");
    await rotate("--talos", /step 3 of 3.*lunawk01/s);
    assert.match(
      await cluster.fail("up luna --only"),
      /rotation of the Talos certificate authority .* has not finished/,
    );
    await rotate("--talos");
    await cluster.saveCredentials();

    for (const node of ["lunacp01", "lunawk01"]) {
      await assertRefused("talosconfig", leaked, () => cluster.talosctl(node, "version"), /remote error: tls/);
    }
    // The control plane forwards requests to the worker.
    assert.match(await cluster.talosctl("lunacp01", "-n", cluster.addressOf("lunawk01"), "version"), /::21/);
    const { ca } = credentialsIn(readFileSync(pathOf("talosconfig"), "utf8"));
    await within(120, async () => {
      const config = await cluster.kubectl("get", "secret", "backup", "-o", "jsonpath={.data.config}");
      assert.equal(credentialsIn(pemOf(config)).ca, ca);
    });
    assert.equal((await cluster.succeed("preview luna --only")).result, "unchanged");
  });

  it("rotates the Kubernetes authority, and pods keep their access", async function () {
    if (!cluster.driver.canReboot) this.skip();
    await apply(...probe(cluster.facts.release.kubernetes));
    const inSystem = (...args: string[]) => cluster.kubectl("-n", "kube-system", ...args);
    await inSystem("rollout", "status", "daemonset/probe", "--timeout=50s");
    const leaked = readFileSync(pathOf("kubeconfig"), "utf8");
    await rotate("--kubernetes", /step 4 of 4.*lunacp01/s);
    await rotate("--kubernetes");
    await cluster.saveCredentials();

    await cluster.assertComplete();
    await assertRefused("kubeconfig", leaked, listNodes, /Unauthorized|provide credentials/);
    const log = await inSystem("logs", "-l", "app=probe", "--tail=-1");
    assert.match(log, /Starting Kubernetes Scheduler/);
    assert.doesNotMatch(log, /x509/);
    const { ca } = credentialsIn(readFileSync(pathOf("kubeconfig"), "utf8"));
    await within(120, async () => {
      assert.equal(await inSystem("get", "cm", "kube-root-ca.crt", "-o", "jsonpath={.data.ca\\.crt}"), pemOf(ca));
    });
    assert.equal((await cluster.succeed("preview luna --only")).result, "unchanged");
  });

  it("refuses an expired talosconfig and kubeconfig, which `status` replaces on this machine", async () => {
    await ageCertificates("luna", pathOf(".orrery/work"), cluster.dataCenter.env);
    await cluster.saveCredentials();
    await fails(() => cluster.talosctl("lunacp01", "version"), /tls: expired certificate/);
    await assert.rejects(listNodes, /Unauthorized|provide credentials/);
    const { warnings, summary } = await cluster.succeed("status luna");
    assert.match(warnings.join(), /the kubeconfig and the talosconfig in the state have expired/);
    assert.deepEqual(summary?.kind === "cluster" && summary.nodes.map(({ state }) => state), ["ready", "ready"]);
  });
});

/** Pods that watch the API through KubePrism, like Cilium. The scheduler's image is the one that the nodes can pull. */
function probe(kubernetes: string): object[] {
  const metadata = { name: "probe", namespace: "kube-system" };
  const labels = { app: "probe" };
  const container = {
    name: "probe",
    image: `registry.k8s.io/kube-scheduler:v${kubernetes}`,
    command: ["/usr/local/bin/kube-scheduler", "--leader-elect=false", "--secure-port=0"],
    env: [
      { name: "KUBERNETES_SERVICE_HOST", value: "localhost" },
      { name: "KUBERNETES_SERVICE_PORT", value: "7445" },
    ],
  };
  const spec = { serviceAccountName: "probe", hostNetwork: true, containers: [container] };
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRoleBinding",
      metadata: { name: "probe" },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" },
      subjects: [{ kind: "ServiceAccount", ...metadata }],
    },
    {
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata,
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
  ];
}
