/**
 * Installs Cilium and CoreDNS from their charts, with BIRD on the nodes and FRR as the router of their VLAN.
 *
 * It is skipped unless the user is root and the driver has `canRunCilium`, which docker.sh does not. It needs cgroup v2,
 * FRR 10, `ip`, `unshare`, `nsenter`, `curl`, and `pulumi plugin install resource kubernetes 4.34.2`. Charts in
 * `ORRERY_TEST_SOURCES` also need `helm`.
 * @manual Ubuntu 24.04 has an older FRR than version 10
 */
import assert from "node:assert/strict";
import { routerConfiguration } from "../../../components/network/router.ts";
import { eventually, Servers } from "../servers/servers.ts";
import { learnedRoutes, neighborAsns, startFrr } from "../servers/support/frr.ts";
import { Machine } from "../servers/support/machine.ts";
import { vendorLocalCharts } from "./support/local-charts.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";
import { createWeb, pageBytes, urlOf, webPodOn } from "./support/web.ts";

const settings = { ...smallCluster, workers: {}, addons: { coredns: true } };
const cluster = await realCluster(settings, "v1.14.1", ["cilium", "bird2"]);
cluster.editRelease((release) => {
  const extensions = ["qemu-guest-agent", "bird2"].map((name) => ({ name: `siderolabs/${name}` }));
  Object.assign(release, { kubernetes: cluster.driver.kubernetes[1], extensions, bgpSpeaker: "bird" });
});

const nodeNames = ["lunacp01", "lunawk01"];
const assigned = ["10.102.27.1", "fd00:102:1b::1"];
const link = "eth0.102";

async function assertPodsReady(): Promise<void> {
  const wait = ["wait", "pods", "--all", "--namespace=kube-system", "--for=condition=Ready", "--timeout=5s"];
  await within(300, async () => void (await cluster.kubectl(...wait)));
}

async function assertPodsConnected(): Promise<void> {
  const [client, server] = [await webPodOn(cluster, "lunacp01"), await webPodOn(cluster, "lunawk01")];
  assert.equal(server.addresses.length, 2);
  for (const address of server.addresses) {
    assert.equal((await client.run(`wget -qO- ${urlOf(address, 8080)}`)).length, pageBytes);
  }
}

const canRun = cluster.driver.canRunCilium && process.getuid?.() === 0;

(canRun ? describe : describe.skip)("Cilium and CoreDNS on real Talos", () => {
  let servers: Servers;
  let router: Machine;

  async function expectPages(): Promise<void> {
    for (const address of assigned) {
      const curl = ["curl", "--fail", "--silent", "--show-error", "--max-time", "5", urlOf(address)];
      await eventually(() => assert.equal(router.run(curl).length, pageBytes));
    }
  }

  /** Expects the loopbacks and pod ranges of both nodes, and the addresses of the Service. */
  async function expectRoutes(): Promise<void> {
    const podRanges = Object.values(await cluster.nodes()).flatMap(({ spec }) => spec.podCIDRs);
    const routes = [...cluster.facts.nodes.flatMap(({ loopbacks }) => loopbacks), ...podRanges, ...assigned];
    await eventually(() => assert.deepEqual(learnedRoutes(router), routes.toSorted()));
  }

  before(async () => {
    servers = new Servers();
    router = new Machine(servers, "router");
    await router.boot();
  });

  after(async () => {
    await router.stop();
    await servers.stop();
  });

  deployForSuite(cluster, [], async () => {
    await vendorLocalCharts(cluster);
    await cluster.succeed("up luna");
  });

  it("has a ready node and ready pods after one run, although Helm does not wait for a single operator", async () => {
    await cluster.assertComplete();
    await assertPodsReady();
    const { items } = await cluster.get("deployments,daemonsets --namespace=kube-system");
    assert.deepEqual(items.map(({ metadata }: { metadata: { name: string } }) => metadata.name).sort(), [
      "cilium",
      "cilium-envoy",
      "cilium-operator",
      "coredns",
      "hubble-relay",
      "hubble-ui",
    ]);
  });

  it("adds a worker and a second operator, and then has no changes", async () => {
    cluster.edit((config) => Object.assign(config, smallCluster));
    await cluster.succeed("up luna");
    await cluster.assertComplete();
    await assertPodsReady();
    assert.equal((await cluster.get("deployment cilium-operator --namespace=kube-system")).status.readyReplicas, 2);
    assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
  });

  it("connects pods across nodes in both families", async () => {
    await createWeb(cluster);
    await assertPodsConnected();
  });

  it("resolves Services and public names in pods, without the DNS cache of the host", async () => {
    for (const node of nodeNames) {
      assert.match(await cluster.configurationOf(node), /forwardKubeDNSToHost: false/);
      const pod = await webPodOn(cluster, node);
      assert.equal((await pod.run(`wget -qO- ${urlOf("web")}`)).length, pageBytes);
      for (const server of cluster.facts.addresses.dnsServiceAddresses) {
        assert.match(await pod.run(`nslookup -type=a example.net ${server}`), /Name:\s+example\.net\nAddress: /);
      }
    }
  });

  it("assigns addresses from the pool, and answers ARP and NDP for them", async () => {
    const { status } = await cluster.get("service web");
    assert.deepEqual(status.loadBalancer.ingress.map(({ ip }: { ip: string }) => ip).sort(), assigned);
    const { mtu, loadBalancerRanges, bgp } = cluster.facts.addresses;
    const [{ dev: bridge }] = JSON.parse(servers.run(["ip", "-json", "route", "get", cluster.addressOf("lunacp01")]));
    router.plug({ name: link, addresses: ["10.102.0.253/24", "fd00:102::fffd/64", `${bgp?.peer}/64`] }, bridge, mtu);
    for (const range of loadBalancerRanges) router.ip(`route add ${range} dev ${link}`);
    await expectPages();
    for (const range of loadBalancerRanges) router.ip(`route delete ${range}`);
  });

  it("announces pod ranges and Services through the extension service of BIRD", async () => {
    const { addresses, nodes } = cluster.facts;
    await startFrr(router, routerConfiguration({ addresses, nodes, hostAddresses: [] }).frr);
    await expectRoutes();
    assert.deepEqual(neighborAsns(router).sort(), [4_210_102_011, 4_210_102_021]);
    await expectPages();
  });

  (cluster.driver.canReboot ? it : it.skip)("drains and reboots the worker, whose pods and routes return", async () => {
    const before = await cluster.bootOf("lunawk01");
    const { ok, error } = await cluster.dataCenter.command("reboot luna lunawk01");
    assert.ok(ok, error);
    assert.notEqual(await cluster.bootOf("lunawk01"), before);
    await within(600, assertPodsConnected);
    await assertPodsReady();
    await expectRoutes();
    await expectPages();
  });
});
