/**
 * Runs BIRD as the BGP speaker of a node, and FRR as its Proxmox host or as its VyOS router.
 * Stand-ins: the commands for VyOS are translated for FRR. Debian 12 has FRR 8.4 instead of 10. Two of those open no
 * session with each other, so FRR does not run as the node's speaker.
 * @needs bird frr ip
 * @slow
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { routerConfiguration, vyosPlan } from "../../../src/features/router/resources/router.ts";
import { bgpDocument } from "../../../src/talos/config/network/bgp.ts";
import { named, sol } from "./example.ts";
import { eventually, type Servers } from "./servers.ts";
import { frrOfVyos, learnedRoutes, neighborAsns, startFrr } from "./support/frr.ts";
import { Machine } from "./support/machine.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";

const { addresses, nodes } = sol.facts;
const inVlan = vyosPlan({ addresses: { ...addresses, mode: "vlan" }, nodes, hostAddresses: [] }) ?? assert.fail();

const peers = [
  {
    title: "a Proxmox host",
    link: "vnet101",
    // Without a zone, the host's configuration has no VRF, which many kernels lack.
    configuration: routerConfiguration({ addresses, nodes, hostAddresses: [] }).frr,
    profile: "datacenter",
  },
  { title: "VyOS", link: "eth0.101", configuration: frrOfVyos(inVlan), profile: "traditional" },
];

for (const { title, link, configuration, profile } of peers) {
  describe(`a node with BIRD, and the FRR of ${title}`, () => {
    const facts = { ...sol.facts, release: { ...sol.facts.release, bgpSpeaker: "bird" as const } };
    const worker = named(nodes, "solwk01");
    let network: ChildProcess;
    let servers: Servers;
    let peer: Machine;
    let node: Machine;

    before(async () => {
      network = await privateNetwork();
      servers = new PrivateServers(network);
      [peer, node] = [new Machine(servers, "peer"), new Machine(servers, worker.name)];
      await Promise.all([peer.boot(), node.boot()]);
      const own = { name: "eth0", addresses: worker.interfaceAddresses, macAddress: worker.macAddress };
      const gateway = { name: link, addresses: ["10.101.0.254/24", "fd00:101::fffe/64", "fe80::255:ffff/64"] };
      node.connect(own, peer, gateway, addresses.mtu);
      for (const address of worker.loopbacks) node.ip(`address add ${address} dev lo`);
    });
    after(async () => {
      await servers?.stop();
      network?.kill();
    });

    it("announces its loopbacks, and its peer installs the routes", async () => {
      await startFrr(peer, configuration, profile);
      const document = bgpDocument(facts, worker, { installDisk: "", networkInterface: "eth0", labels: {} });
      const { content } = (document?.configFiles as { content: string }[] | undefined)?.at(-1) ?? assert.fail();
      node.start(["bird", "-f", "-s", "/run/bird.ctl", "-c", servers.file("bird.conf", content)]);
      await eventually(() => assert.deepEqual(neighborAsns(peer), [4_210_101_021]));
      await eventually(() => assert.deepEqual(learnedRoutes(peer), ["10.255.101.21", "fd00:255:101::21"]));
    });
  });
}
