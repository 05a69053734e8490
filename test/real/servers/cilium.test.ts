/**
 * Runs Cilium's operator and agent on one node, with the node's BGP speaker and with FRR as its gateway.
 * Needs everything that bgp.test.ts needs, and etcd, kube-apiserver, kubectl, helm, birdc, socat, setpriv, clang,
 * bpftool, iptables, ipset, cilium-agent, cilium-operator-generic and cilium-cni. The folder in `ORRERY_TEST_SOURCES`
 * must contain Cilium's folder `bpf` as `cilium-bpf`.
 * @manual Ubuntu 24.04 has an older FRR than version 10
 */
import assert from "node:assert/strict";
import type { Values } from "../../../catalogue/addon.ts";
import { routerConfiguration } from "../../../components/network/router.ts";
import { readStackFiles } from "../../../config/load.ts";
import { bgpDocument } from "../../../machines/config/network/bgp.ts";
import type { AddressPlan, KubernetesObject, NodePlan } from "../../../model/facts.ts";
import { planDownstreamAddresses } from "../../../stacks/plan/network/downstream.ts";
import { type ClusterPlan, planCluster } from "../../../stacks/plan/plan.ts";
import { fleet } from "../../support/fleet.ts";
import { downstream, folder, named, objectOf, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { CiliumCluster } from "./support/cilium.ts";
import { filledTemplate } from "./support/downstream-objects.ts";
import { frrOfVyos, learnedRoutes, neighborAsns, startFrr } from "./support/frr.ts";
import { Machine } from "./support/machine.ts";

/** Larger than a packet, so that a wrong MTU stops it. */
const page = "orrery".repeat(10_000);

type Node = Pick<NodePlan, "name" | "addresses" | "interfaceAddresses" | "loopbacks" | "macAddress">;

/** Connects a node to its gateway for the tests of a suite. */
function network(plan: AddressPlan, planned: Node, link: string, linkLocal: string[] = []) {
  const servers = new Servers();
  const [gateway, node] = [new Machine(servers, "gateway"), new Machine(servers, planned.name)];
  before(async () => {
    await Promise.all([gateway.boot(), node.boot()]);
    const addresses = [...plan.nodeSubnets.map((each) => `${each.gateway}/${each.cidr.split("/")[1]}`), ...linkLocal];
    const own = { name: "eth0", addresses: planned.interfaceAddresses, macAddress: planned.macAddress };
    node.connect(own, gateway, { name: link, addresses }, plan.mtu);
    for (const subnet of plan.nodeSubnets) node.ip(`route add default via ${subnet.gateway} metric 1024`);
    for (const address of planned.loopbacks) node.ip(`address add ${address} dev lo`);
  });
  after(async () => {
    await Promise.all([gateway.stop(), node.stop()]);
    await servers.stop();
  });
  return {
    ...{ servers, gateway, node, cluster: new CiliumCluster(servers, node, plan) },
    expectRoutes: (routes: string[]) => eventually(() => assert.deepEqual(learnedRoutes(gateway), routes.toSorted())),
    async expectPage(addresses: string[]): Promise<void> {
      for (const address of addresses) {
        const server = `TCP:${address.includes(":") ? `[${address}]` : address}:80,connect-timeout=2`;
        await eventually(() => assert.equal(gateway.run(["socat", "-u", "-T", "5", server, "-"]).length, page.length));
      }
    },
  };
}

/** Plans `sol` with a primary address family. */
function solWith(primaryFamily: "ipv4" | "ipv6"): ClusterPlan {
  const { shared, clusters } = readStackFiles(folder);
  const { sol: config = assert.fail() } = clusters;
  return planCluster("sol", {
    shared,
    clusters: { sol: { ...config, network: { ...config.network, primaryFamily } } },
  });
}

for (const primaryFamily of ["ipv4", "ipv6"] as const) {
  describe(`Cilium behind the BGP speaker of a node, ${primaryFamily} first`, () => {
    const { facts, addons } = solWith(primaryFamily);
    const { addresses, nodes } = facts;
    const [worker, cilium] = [named(nodes, "solwk01"), named(addons, "cilium")];
    const site = network(addresses, worker, "vnet101", ["fe80::255:ffff/64"]);
    const { servers, gateway, node, cluster } = site;
    const assigned = ["10.101.27.1", "fd00:101:1b::1"];
    const ofNode = [...worker.loopbacks, ...cluster.podRanges];

    function textFor(bgpSpeaker: "bird" | "frr"): string {
      const machine = { installDisk: "", networkInterface: "eth0", labels: {} };
      const document = bgpDocument({ ...facts, release: { ...facts.release, bgpSpeaker } }, worker, machine);
      return (document?.configFiles as { content: string }[] | undefined)?.at(-1)?.content ?? assert.fail();
    }

    it("connects the node to its host", async () => {
      // Without a zone, the host's configuration has no VRF, which many kernels lack.
      await startFrr(gateway, routerConfiguration({ addresses, nodes, hostAddresses: [] }).frr);
      node.start("bird", ["bird", "-f", "-s", "/run/bird.ctl", "-c", servers.file("bird.conf", textFor("bird"))]);
      await site.expectRoutes(worker.loopbacks);
      assert.deepEqual(neighborAsns(gateway), [4_210_101_021]);
    });

    it("assigns addresses from the pool", async () => {
      await cluster.install(cilium, worker.addresses);
      await cluster.startOperator(cilium.objects);
      assert.deepEqual(await cluster.createService("web", { externalTrafficPolicy: "Local" }), assigned);
    });

    it("announces the range of the node's pods", async () => {
      await cluster.startAgent();
      await site.expectRoutes(ofNode);
    });

    it("announces a Service as soon as it has a pod, and forwards to it", async () => {
      await cluster.startPod("web", page);
      await site.expectRoutes([...ofNode, ...assigned]);
      await site.expectPage(assigned);
    });

    it("announces the same routes after FRR has replaced BIRD", async () => {
      node.run(["birdc", "-s", "/run/bird.ctl", "down"]);
      await site.expectRoutes([]);
      await startFrr(node, textFor("frr"));
      await site.expectRoutes([...ofNode, ...assigned]);
      await site.expectPage(assigned);
    });
  });
}

describe("Cilium in a VLAN without BGP", () => {
  const { facts, addons } = planCluster("luna", readStackFiles(fleet));
  const [worker, cilium] = [named(facts.nodes, "lunawk01"), named(addons, "cilium")];
  const { gateway, cluster, expectPage } = network(facts.addresses, worker, "eth0.102");

  it("answers ARP and NDP for a Service, and forwards to its pod", async () => {
    for (const range of facts.addresses.loadBalancerRanges) gateway.ip(`route add ${range} dev eth0.102`);
    await cluster.install(cilium, worker.addresses);
    await cluster.startOperator(cilium.objects);
    await cluster.startAgent();
    await cluster.createService("web");
    await cluster.startPod("web", page);
    await expectPage(["10.102.27.1", "fd00:102:1b::1"]);
  });
});

describe("Cilium in a downstream cluster", () => {
  const dev = named(downstream.clusters, "dev");
  const { dev: addresses = assert.fail() } = planDownstreamAddresses(sol.config.downstream ?? assert.fail()).plans;
  const worker = { name: "dev-1", addresses: ["10.10.40.33"], interfaceAddresses: ["10.10.40.33/24"], loopbacks: [] };
  const site = network(addresses, worker, "eth0.40");
  const { servers, gateway, cluster } = site;

  function filled<T>(configMap: string): T[] {
    return filledTemplate(servers, objectOf(downstream.platform, "ConfigMap", configMap), dev.cluster);
  }

  it("connects to the router with the ASN of the cluster", async () => {
    await startFrr(gateway, frrOfVyos(downstream.routerPlan), "traditional");
    const [values = assert.fail()] = filled<Values>("dev-cilium-values");
    await cluster.install({ ...named(downstream.addons.dev, "cilium"), values }, worker.addresses);
    await cluster.startOperator(filled<KubernetesObject>("dev-cilium-objects"));
    await cluster.startAgent();
    await eventually(() => assert.deepEqual(neighborAsns(gateway), [4_220_101_002]));
  });

  it("announces only the Services without the label orrery/not-announced, and forwards to their pods", async () => {
    assert.deepEqual(await cluster.createService("hidden", {}, { "orrery/not-announced": "true" }), ["10.10.50.33"]);
    assert.deepEqual(await cluster.createService("web"), ["10.10.50.34"]);
    await cluster.startPod("web", page);
    await site.expectRoutes(["10.10.50.34"]);
    await site.expectPage(["10.10.50.34"]);
  });

  it("withdraws the address of a deleted Service", async () => {
    servers.kubectl("delete service web");
    await site.expectRoutes([]);
  });
});
