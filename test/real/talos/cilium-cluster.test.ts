/**
 * The main job: a control plane node and a worker with Cilium, from the first `up` to `destroy`. It uses the installed
 * package and plain `pulumi`. After each step, a pod on each node must reach the other through the name of a Service.
 */
import assert from "node:assert/strict";
import { addInstalledProgram } from "./support/installed-package.ts";
import { vendorLocalCharts } from "./support/local-charts.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

// The chart pins Envoy's image by its digest, which an image that is assembled here cannot have.
const cilium = { settings: { hubble: false }, values: { envoy: { image: { useDigest: false } } } };
const cluster = await realCluster({ ...smallCluster, addons: { cilium } }, undefined, ["cilium"]);
const itWithReboot = cluster.driver.canReboot ? it : it.skip;
const [oldKubernetes, newKubernetes] = cluster.driver.kubernetes;
const names = ["lunacp01", "lunawk01"];
const families = ["IPv4", "IPv6"];
const up = "up --yes --stack luna";
const noChanges = "preview --expect-no-changes --stack luna";

/** Many packets, so that a wrong MTU fails too. */
const padding = 100_000;

/** Returns a web server on a node, whose page starts with the node's name, and a Service for each address family. */
function webServer(node: string): object[] {
  const labels = { app: node };
  const page = `printf '%-${padding}s' ${node} >/tmp/index.html`;
  const container = {
    name: "web",
    image: "docker.io/library/busybox:1.37",
    command: ["sh", "-c", `${page} && exec busybox httpd -f -p 8080 -h /tmp`],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 },
    volumeMounts: [{ name: "tmp", mountPath: "/tmp" }],
  };
  const pod = {
    nodeSelector: { "kubernetes.io/hostname": node },
    tolerations: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }],
    terminationGracePeriodSeconds: 1,
    containers: [container],
    volumes: [{ name: "tmp", emptyDir: {} }],
  };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
  return [
    { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: node }, spec },
    ...families.map((family) => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: `${node}-${family.toLowerCase()}` },
      spec: { selector: labels, ipFamilies: [family], ports: [{ port: 80, targetPort: 8080 }] },
    })),
  ];
}

async function assertPodsConnected(): Promise<void> {
  await cluster.assertComplete();
  // After each boot, Cilium first compiles its BPF programs, which takes minutes on a busy machine.
  await within(600, async () => {
    await cluster.kubectlOnce("wait", "--for=condition=Available", "deployments", "--all", "-A", "--timeout=5s");
  });
  for (const [client, server = ""] of [names, names.toReversed()]) {
    for (const family of families) {
      const url = `http://${server}-${family.toLowerCase()}`;
      await within(120, async () => {
        const page = await cluster.kubectlOnce(
          "exec",
          `deployment/${client}`,
          "--",
          "busybox",
          "timeout",
          "5",
          "busybox",
          "wget",
          "-qO-",
          url,
        );
        assert.ok(page === server.padEnd(padding), `${client} got ${page.length} bytes from ${url}: ${page.trim()}`);
      });
    }
  }
}

describe("a cluster with Cilium on real Talos", () => {
  deployForSuite(cluster, [], async () => {
    addInstalledProgram(cluster.site.folder);
    await vendorLocalCharts(cluster);
    for (const stack of ["shared", "luna"]) {
      await cluster.pulumi(`stack init ${stack}`);
      await cluster.pulumi(`up --yes --stack ${stack}`);
    }
  });

  it("connects the pods of both nodes after the first up, and has no further changes", async () => {
    // Helm waits for neither agent, so only Orrery's own check keeps `up` from ending before them.
    const { status } = await cluster.get("daemonset cilium --namespace=kube-system");
    assert.equal(status.numberReady, 2);
    await cluster.assertKubernetes(oldKubernetes);
    await cluster.create(names.flatMap(webServer), "apply");
    await assertPodsConnected();
    await cluster.pulumi(`${noChanges} --refresh`);
  });

  it("still connects them after a changed machine configuration, which needs no reboot", async () => {
    const before = await cluster.boots();
    const patch = { machine: { kubelet: { extraConfig: { maxPods: 200 } } } };
    cluster.edit(({ machine }) => Object.assign(machine, { patches: [patch] }));
    await cluster.pulumi(up);
    await within(120, async () => {
      const capacities = Object.values(await cluster.nodes()).map(({ status }) => status.capacity.pods);
      assert.deepEqual(capacities, ["200", "200"]);
    });
    assert.deepEqual(await cluster.boots(), before);
    await assertPodsConnected();
  });

  itWithReboot("still connects them after a reboot of both nodes", async () => {
    const before = await cluster.boots();
    const result = await cluster.dataCenter.command(`reboot luna ${names.join(" ")} --yes`);
    assert.ok(result.ok, JSON.stringify(result));
    for (const id of await cluster.boots()) assert.ok(!before.includes(id), "a node has not rebooted");
    await assertPodsConnected();
  });

  it("still connects them after an upgrade of Kubernetes, and has no further changes", async () => {
    const before = await cluster.boots();
    cluster.editRelease((release) => Object.assign(release, { kubernetes: newKubernetes }));
    await cluster.pulumi("up --yes --stack shared");
    await cluster.pulumi(up);
    await cluster.assertKubernetes(newKubernetes);
    assert.deepEqual(await cluster.boots(), before);
    await assertPodsConnected();
    await cluster.pulumi(noChanges);
  });

  it("has no VMs and no running nodes after destroy", async () => {
    assert.deepEqual(await cluster.vms(), names);
    await cluster.pulumi("destroy --yes --run-program --stack luna");
    assert.deepEqual(await cluster.vms(), []);
    for (const name of names) await within(60, () => assert.rejects(cluster.bootOf(name)));
  });
});
