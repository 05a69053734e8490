/**
 * Runs the BGP speaker of a node, and FRR as its Proxmox host or as its VyOS router.
 * Needs root, cgroup v2, unshare, nsenter, ip, bird, and FRR 10 with its user.
 * The commands for VyOS are translated for FRR. FRR 8.4 on both sides opens no session.
 * @manual Ubuntu 24.04 has an older FRR than version 10
 */
import assert from "node:assert/strict";
import { routerConfiguration, vyosPlan } from "../../../components/network/router.ts";
import { bgpDocument } from "../../../machines/config/network/bgp.ts";
import { named, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { frrOfVyos, learnedRoutes, neighborAsns, startFrr } from "./support/frr.ts";
import { Machine } from "./support/machine.ts";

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
  for (const bgpSpeaker of ["bird", "frr"] as const) {
    describe(`a node with the BGP speaker ${bgpSpeaker}, and the FRR of ${title}`, () => {
      const facts = { ...sol.facts, release: { ...sol.facts.release, bgpSpeaker } };
      const worker = named(nodes, "solwk01");
      const servers = new Servers();
      const [peer, node] = [new Machine(servers, "peer"), new Machine(servers, worker.name)];

      before(async () => {
        await Promise.all([peer.boot(), node.boot()]);
        const own = { name: "eth0", addresses: worker.interfaceAddresses, macAddress: worker.macAddress };
        const gateway = { name: link, addresses: ["10.101.0.254/24", "fd00:101::fffe/64", "fe80::255:ffff/64"] };
        node.connect(own, peer, gateway, addresses.mtu);
        for (const address of worker.loopbacks) node.ip(`address add ${address} dev lo`);
      });

      after(async () => {
        await Promise.all([peer.stop(), node.stop()]);
        await servers.stop();
      });

      it("announces its loopbacks, and its peer installs the routes", async () => {
        await startFrr(peer, configuration, profile);
        const document = bgpDocument(facts, worker, { installDisk: "", networkInterface: "eth0", labels: {} });
        const { content } = (document?.configFiles as { content: string }[] | undefined)?.at(-1) ?? assert.fail();
        if (bgpSpeaker === "frr") await startFrr(node, content);
        else node.start("bird", ["bird", "-f", "-s", "/run/bird.ctl", "-c", servers.file("bird.conf", content)]);
        await eventually(() => assert.deepEqual(neighborAsns(peer), [4_210_101_021]));
        await eventually(() => assert.deepEqual(learnedRoutes(peer), ["10.255.101.21", "fd00:255:101::21"]));
      });
    });
  }
}
