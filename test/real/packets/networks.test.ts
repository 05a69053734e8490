/**
 * Sends packets through what Proxmox VE generates from Orrery's objects, in the namespaces of one emulated guest.
 *
 * Needs qemu-system-x86_64, and in `ORRERY_PACKETS_ROOT` a readable copy of the root file system of a Proxmox VE 9 host
 * without guests. It must have a kernel with 9p, and the packages busybox-static, frr, frr-pythontools, bird2, socat,
 * ethtool, iputils-ping and iputils-arping. The test does not change it.
 *
 * @manual it needs the root file system of a Proxmox VE host
 */
import assert from "node:assert/strict";
import { itCarriesPackets } from "./support/common-tests.ts";
import { clusters, DataCenter, hostAddresses, visitor } from "./support/data-center.ts";
import { ports } from "./support/guest.ts";
import { allowed, assertClosed, assertOpen, pathsOf } from "./support/paths.ts";

describe("VLANs, with BIRD and without BGP", () => {
  let center: DataCenter;

  before(async () => {
    center = new DataCenter({
      shared: {},
      luna: { release: "bird", network: { mode: "vlan" } },
      terra: { release: "none", network: { mode: "vlan", primaryFamily: "ipv4" } },
    });
    await center.boot();
    await center.deploy();
  });
  after(() => center?.stop());

  it("only connects two VLANs through the router", async () => {
    const { luna, terra } = center.nodes;
    await assertOpen(pathsOf(center, allowed["between nodes on two hosts"]));
    const direct = async (verb: string) => {
      await luna[0].machine.ip(...terra[1].plan.addresses.map((address) => `route ${verb} ${address} dev eth0`));
      await terra[1].machine.ip(...luna[0].plan.addresses.map((address) => `route ${verb} ${address} dev eth0`));
    };
    const path = { from: luna[0].machine, to: terra[1].machine, addresses: terra[1].plan.addresses, port: ports.talos };
    await direct("add");
    await assertClosed([path]);
    await direct("del");
    await center.configureRouter(clusters.map((name) => center.printed(name, "vyos")).join(""));
    await assertOpen([path]);
  });

  itCarriesPackets(() => center, 1500, "ACCEPT");
});

const zones = [
  {
    title: "two exit nodes, SNAT, BIRD and FRR",
    sdn: { exitNodes: ["pve01", "pve02"], primaryExitNode: "pve01", routeTargetImport: "65000:1" },
    snat: true,
    release: "frr",
  },
  { title: "one exit node, no SNAT, BIRD and no BGP", sdn: { exitNodes: ["pve01"] }, snat: false, release: "none" },
];

for (const { title, sdn, snat, release } of zones) {
  describe(`an EVPN with ${title}`, () => {
    let center: DataCenter;
    const onHosts = (script: string) => Promise.all(center.hosts.map(({ machine }) => machine.run(script)));

    before(async () => {
      center = new DataCenter({
        shared: { sdn },
        luna: { release: "bird", network: { mode: "sdn", snat } },
        terra: { release, network: { mode: "sdn", snat, primaryFamily: "ipv4" } },
      });
      await center.boot();
      for (const { machine } of center.hosts) await machine.startFrr("datacenter");
      await onHosts(`alias apt-get=: systemctl=:\n${center.printed("luna", "host-setup")}`);
      for (const host of center.hosts.slice(0, sdn.exitNodes.length)) {
        const node = host.machine.name;
        const controller = {
          type: "bgp",
          controller: `bgp${node}`,
          node,
          asn: 4_200_001_000,
          peers: "10.0.0.1",
          ebgp: 1,
        };
        await host.call("POST", "/cluster/sdn/controllers", controller);
        const bfd = { type: "in", action: "ACCEPT", proto: "udp", dport: 3784, source: "10.0.0.1", enable: true };
        await host.call("POST", "/cluster/firewall/rules", bfd);
      }
      await center.deploy();
      const commands = clusters.map((name) => center.printed(name, "vyos") + center.printed(name, "gateway"));
      await center.configureRouter(
        `set protocols bgp system-as '65000'\nset protocols bgp peer-group CLUSTERS bfd\n${commands.join("")}`,
      );
    });
    after(() => center?.stop());

    it("reaches the API of every host from the nodes", () => {
      const paths = pathsOf(center, ({ machine: from }) =>
        center.hosts.map(({ machine: to }) => {
          const addresses = hostAddresses[to.name as keyof typeof hostAddresses];
          return { from, to, addresses, port: ports.proxmox };
        }),
      );
      return assertOpen(paths, 4);
    });

    it("has no route to the load balancers of a cluster without its script", () =>
      assertClosed(
        center.nodes.terra.map(({ machine: to, loadBalancers: addresses }) => ({
          from: center.outside,
          to,
          addresses,
          port: ports.https,
        })),
      ));

    it("runs the script of a second cluster without interrupting the first", async () => {
      const sessions = () =>
        Promise.all(
          center.nodes.luna.map(({ machine }) =>
            machine.run("ss -Htn state established | awk '/fe80/ { print $3, $4 }'"),
          ),
        );
      await assertOpen(pathsOf(center, allowed["to loopbacks"]).filter(({ to }) => to.name.startsWith("luna")));
      const before = await sessions();
      for (const session of before) assert.match(session, /:179/);
      await onHosts(`: >/run/proxmox.log\n${center.printed("terra", "hosts")}`);
      for (const log of await onHosts("cat /run/proxmox.log")) assert.doesNotMatch(log, /restart frr/);
      assert.deepEqual(await sessions(), before);
    });

    it("forwards packets when the interfaces start, as they do at a boot", async () => {
      const paths = pathsOf(center, allowed["by the default route"]);
      await onHosts("sysctl -w net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0");
      await assertClosed(paths);
      await onHosts("ifup -a");
      await assertOpen(paths, 4);
    });

    it(`leaves the zone with the address of the ${snat ? "exit node" : "node"}`, () => {
      const paths = pathsOf(center, ({ machine: from, plan, cluster }, { outside: to }) => {
        // Linux can choose an IPv6 VIP as the source.
        const own = [...plan.addresses, cluster.facts.addresses.vip];
        return [{ from, to, addresses: visitor, port: ports.https, seen: snat ? hostAddresses.pve01 : own }];
      });
      return assertOpen(paths, 2);
    });

    it("announces its IPv4 ranges to the router, which only uses the first exit node", async () => {
      const { router } = center;
      await router.ip("route del 10.102.0.0/24", "route del 10.102.27.0/24");
      await assertOpen(pathsOf(center, allowed["to load balancers"]));
      const { peers } = JSON.parse(await router.run("vtysh -c 'show bgp ipv4 unicast summary json'"));
      assert.equal(
        Object.values<{ pfxRcd: number }>(peers).filter(({ pfxRcd }) => pfxRcd > 0).length,
        sdn.exitNodes.length,
      );
      const hops = (await router.ip("route show proto bgp")).match(/(?<=via )\S+/g);
      assert.deepEqual([...new Set(hops)], ["10.0.0.11"]);
    });

    itCarriesPackets(() => center, 1450, snat ? "DROP" : "ACCEPT");
  });
}
