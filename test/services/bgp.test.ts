/**
 * Runs the BGP speaker of a node, and FRR as its Proxmox host.
 * Needs root, cgroup v2, unshare, nsenter, ip, bird, and FRR 10 with its user.
 */
import assert from "node:assert/strict";
import { routerConfiguration } from "../../components/network/router.ts";
import { bgpDocument } from "../../machines/config/bgp.ts";
import { named, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { learnedRoutes, neighborAsns, startFrr } from "./support/frr.ts";
import { Machine } from "./support/machine.ts";

for (const bgpSpeaker of ["bird", "frr"] as const) {
  describe(`a node with the BGP speaker ${bgpSpeaker}`, () => {
    const facts = { ...sol.facts, release: { ...sol.facts.release, bgpSpeaker } };
    const { addresses, nodes } = facts;
    const worker = named(nodes, "solwk01");
    const servers = new Servers();
    const [host, node] = [new Machine(servers, "pve01"), new Machine(servers, worker.name)];

    before(async () => {
      await Promise.all([host.boot(), node.boot()]);
      const own = { name: "eth0", addresses: worker.interfaceAddresses, macAddress: worker.macAddress };
      const vnet = { name: "vnet101", addresses: ["10.101.0.254/24", "fd00:101::fffe/64", "fe80::255:ffff/64"] };
      node.connect(own, host, vnet, addresses.mtu);
      for (const address of worker.loopbacks) node.ip(`address add ${address} dev lo`);
    });

    after(async () => {
      await Promise.all([host.stop(), node.stop()]);
      await servers.stop();
    });

    it("announces its loopbacks, and its host installs the routes", async () => {
      // Without a zone, the host's configuration has no VRF, which many kernels lack.
      await startFrr(host, routerConfiguration({ addresses, nodes, hostAddresses: [] }).frr);
      const document = bgpDocument(facts, worker, { installDisk: "", networkInterface: "eth0", labels: {} });
      const { content } = (document?.configFiles as { content: string }[] | undefined)?.at(-1) ?? assert.fail();
      if (bgpSpeaker === "frr") await startFrr(node, content);
      else node.start("bird", ["bird", "-f", "-s", "/run/bird.ctl", "-c", servers.file("bird.conf", content)]);
      await eventually(() => assert.deepEqual(learnedRoutes(host), ["10.255.101.21", "fd00:255:101::21"]));
      assert.deepEqual(neighborAsns(host), [4_210_101_021]);
    });
  });
}
