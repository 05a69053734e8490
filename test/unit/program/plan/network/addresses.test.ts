import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { SharedConfig } from "../../../../../src/config/index.ts";
import { describe as sentence } from "../../../../../src/config/problems.ts";
import { loopbacks, macAddress, nodeAsn, vmId } from "../../../../../src/model/addressing.ts";
import type { AddressPlan } from "../../../../../src/model/facts.ts";
import { contains, overlap, parseRange } from "../../../../../src/model/ranges.ts";
import { planAddresses } from "../../../../../src/program/plan/network/addresses.ts";
import { asnRanges } from "../../../../../src/program/plan/network/bgp.ts";
import { planNodeAddresses } from "../../../../../src/talos/nodes/node-addresses.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const shared = testShared();

function previewStack(changes: Record<string, unknown>, of: SharedConfig = shared): AddressPlan {
  const { plan, problems } = planAddresses(testCluster(changes), of, "sol");
  assert.deepEqual(problems, []);
  return plan;
}

function problemLines(network: Record<string, unknown>, more: Record<string, unknown> = {}): string[] {
  return planAddresses(testCluster({ network, ...more }), shared, "sol").problems.map(sentence);
}

function addressesOf(plan: AddressPlan, suffix: number): string[] {
  return planNodeAddresses(plan, suffix, undefined, "").addresses;
}

const dualStack = {
  mode: "external",
  nodeSubnets: ["2001:db8:1::/64", "192.168.1.0/24"],
  gateways: ["2001:db8:1::1", "192.168.1.1"],
  vip: "2001:db8:1::10",
  podSubnets: ["2001:db8:2::/56", "172.16.0.0/16"],
  serviceSubnets: ["2001:db8:3::/112", "172.17.0.0/16"],
};
const ipv4Only = {
  mode: "external",
  nodeSubnets: ["192.168.1.0/24"],
  gateways: ["192.168.1.1"],
  vip: "192.168.1.10",
  podSubnets: ["172.16.0.0/20"],
  serviceSubnets: ["172.17.0.0/16"],
};

describe("planAddresses", () => {
  it("is derived from the ID in mode sdn", () => {
    assert.deepEqual(previewStack({}), {
      clusterId: 101,
      clusterName: "sol",
      mode: "sdn",
      nodeSubnets: [
        { family: "ipv6", cidr: "fd00:101::/64", gateway: "fd00:101::fffe" },
        { family: "ipv4", cidr: "10.101.0.0/24", gateway: "10.101.0.254" },
      ],
      vip: "fd00:101::10",
      endpoint: "https://[fd00:101::10]:6443",
      reservedAddresses: ["10.101.0.10"],
      podSubnets: ["fd00:101:240::/56", "10.101.128.0/17"],
      serviceSubnets: ["fd00:101:96::/112", "10.101.96.0/24"],
      dnsServiceAddresses: ["fd00:101:96::a", "10.101.96.10"],
      loadBalancerRanges: ["fd00:101:1b::/120", "10.101.27.0/24"],
      loopbackRanges: ["fd00:255:101::/48", "10.255.101.0/24"],
      bridge: "vnet101",
      mtu: 1450,
      sdn: { vnet: "vnet101", vni: 10101, snat: true },
      bgp: {
        peer: "fe80::255:ffff",
        peerAsn: 4200001000,
        keepaliveSeconds: 10,
        holdSeconds: 30,
        bfd: false,
        ciliumAsn: 4220101000,
      },
      maxNodes: 128,
      globalSubnets: [],
    });
  });

  it("uses the ID as VLAN in mode vlan, unless the file sets another one", () => {
    const { bridge, vlanId, mtu, sdn } = previewStack({ network: { mode: "vlan" } });
    assert.deepEqual({ bridge, vlanId, mtu, sdn }, { bridge: "vmbr0", vlanId: 101, mtu: 1500, sdn: undefined });
    const other = previewStack({ network: { mode: "vlan", bridge: "vmbr1", vlanId: 7, mtu: 9000 } });
    assert.deepEqual([other.bridge, other.vlanId, other.mtu], ["vmbr1", 7, 9000]);
  });

  it("uses the zone's MTU in mode sdn", () => {
    assert.equal(previewStack({}, testShared({ sdn: { mtu: 8950 } })).mtu, 8950);
  });

  it("has no BGP if the nodes have no speaker", () => {
    const [release] = Object.values(shared.releases);
    const silent = testShared({ releases: { stable: { ...release, bgpSpeaker: "none" } } });
    assert.equal(previewStack({}, silent).bgp, undefined);
  });

  it("accepts both address families of an external network, IPv6 first", () => {
    const reversed = Object.fromEntries(
      Object.entries(dualStack).map(([key, value]) => [key, Array.isArray(value) ? value.toReversed() : value]),
    );
    for (const network of [dualStack, reversed]) {
      const plan = previewStack({ network });
      assert.deepEqual(plan.nodeSubnets, [
        { family: "ipv6", cidr: "2001:db8:1::/64", gateway: "2001:db8:1::1" },
        { family: "ipv4", cidr: "192.168.1.0/24", gateway: "192.168.1.1" },
      ]);
      assert.deepEqual(plan.podSubnets, ["2001:db8:2::/56", "172.16.0.0/16"]);
      assert.deepEqual(plan.dnsServiceAddresses, ["2001:db8:3::a", "172.17.0.10"]);
      assert.equal(plan.endpoint, "https://[2001:db8:1::10]:6443");
      assert.equal(plan.maxNodes, 256);
      assert.deepEqual([plan.bgp, plan.sdn, plan.vlanId, plan.loopbackRanges], [undefined, undefined, undefined, []]);
    }
  });

  it("accepts an external network with IPv4 or IPv6 only", () => {
    const ipv4 = previewStack({ network: ipv4Only });
    assert.deepEqual([ipv4.endpoint, ipv4.maxNodes], ["https://192.168.1.10:6443", 16]);
    assert.deepEqual(addressesOf(ipv4, 21), ["192.168.1.21"]);
    const ipv6 = previewStack({
      network: {
        mode: "external",
        nodeSubnets: ["2001:db8:1::/64"],
        gateways: ["fe80::1"],
        vip: "2001:db8:1::10",
        podSubnets: ["2001:db8:2::/60"],
        serviceSubnets: ["2001:db8:3::/108"],
      },
    });
    assert.deepEqual([ipv6.nodeSubnets[0]?.gateway, ipv6.maxNodes], ["fe80::1", 16]);
    assert.deepEqual(addressesOf(ipv6, 21), ["2001:db8:1::21"]);
  });

  it("assigns a /64 of each global prefix to the cluster", () => {
    const prefixes = testShared({ ipv6GlobalPrefixes: ["2001:db8:1000::/48", "2001:db8:2000:ff00::/56"] });
    assert.deepEqual(previewStack({}, prefixes).globalSubnets, ["2001:db8:1000:65::/64", "2001:db8:2000:ff65::/64"]);
    const narrow = planAddresses(testCluster(), testShared({ ipv6GlobalPrefixes: ["2001:db8::/60"] }), "sol");
    assert.deepEqual(narrow.problems.map(sentence), [
      "id: the global prefix 2001:db8::/60 has no /64 number 101 (found 101; use a smaller ID, or a prefix of /56 or shorter for ipv6GlobalPrefixes in orrery:shared)",
    ]);
  });

  it("misses a zone", () => {
    const { problems } = planAddresses(testCluster(), testShared({ sdn: undefined }), "sol");
    assert.deepEqual(problems.map(sentence), [
      'network.mode: there is no SDN zone (found "sdn", expected vlan or external; or configure the zone under sdn in orrery:shared)',
    ]);
  });

  const bgpCases: { bgp: Record<string, unknown>; says: string }[] = [
    {
      bgp: { peer: "fd00::1" },
      says: 'network.bgp.peer: is not a link-local address (found "fd00::1", expected an address in fe80::/10)',
    },
    {
      bgp: { peerAsn: 4210101011 },
      says: "network.bgp.peerAsn: is an ASN of the cluster itself (found 4210101011, expected an ASN outside 4210101000 to 4210101999 and 4220101000 to 4220101999)",
    },
    {
      bgp: { keepaliveSeconds: 10, holdSeconds: 20 },
      says: "network.bgp.holdSeconds: is too short: a session must tolerate two lost keepalives (found 20, expected 30 or more, three times keepaliveSeconds)",
    },
  ];
  for (const { bgp, says } of bgpCases) {
    it(`says ${says}`, () => assert.deepEqual(problemLines({ mode: "sdn", bgp }), [says]));
  }

  const external: { changes: Record<string, unknown>; of?: Record<string, unknown>; says: string[] }[] = [
    {
      changes: { podSubnets: ["2001:db8:2::/56"] },
      says: [
        'network.podSubnets: has no IPv4 entry (found ["2001:db8:2::/56"], expected one entry for each address family of the node subnets: IPv6 and IPv4)',
      ],
    },
    {
      changes: { nodeSubnets: ["192.168.1.0/24", "192.168.2.0/24"] },
      of: ipv4Only,
      says: [
        'network.nodeSubnets: has two entries of the same address family (found ["192.168.1.0/24","192.168.2.0/24"], expected one entry for each address family of the node subnets: IPv4)',
      ],
    },
    {
      changes: { serviceSubnets: ["2001:db8:3::/112"] },
      of: ipv4Only,
      says: [
        'network.serviceSubnets: has an IPv6 entry (found ["2001:db8:3::/112"], expected one entry for each address family of the node subnets: IPv4)',
      ],
    },
    {
      changes: { gateways: ["192.168.2.1"] },
      of: ipv4Only,
      says: [
        'network.gateways[0]: is outside its node subnet (found "192.168.2.1", expected an address in 192.168.1.0/24)',
      ],
    },
    {
      changes: { vip: "192.168.2.10" },
      of: ipv4Only,
      says: ['network.vip: is outside the node subnets (found "192.168.2.10", expected an address in 192.168.1.0/24)'],
    },
    {
      changes: { vip: "192.168.1.1" },
      of: ipv4Only,
      says: ['network.vip: is the address of the gateway (found "192.168.1.1", expected a free address)'],
    },
    {
      changes: {
        loadBalancerRanges: ["2001:db8:1::80/121", "192.168.1.240/28"],
        gateways: ["2001:db8:1::fe", "192.168.1.1"],
      },
      says: [
        'network.loadBalancerRanges[0]: contains the gateway 2001:db8:1::fe (found "2001:db8:1::80/121", expected addresses that nothing else uses)',
      ],
    },
    {
      changes: { loadBalancerRanges: ["192.168.1.0/28"] },
      of: ipv4Only,
      says: [
        'network.loadBalancerRanges[0]: contains the gateway 192.168.1.1 (found "192.168.1.0/28", expected addresses that nothing else uses)',
      ],
    },
    {
      changes: { serviceSubnets: ["172.16.8.0/22"] },
      of: ipv4Only,
      says: [
        'network.serviceSubnets[0]: overlaps 172.16.0.0/20 of network.podSubnets[0] (found "172.16.8.0/22", expected ranges that do not overlap)',
      ],
    },
    {
      changes: { loadBalancerRanges: ["192.168.0.0/22"] },
      of: ipv4Only,
      says: [
        'network.loadBalancerRanges[0]: contains the gateway 192.168.1.1 (found "192.168.0.0/22", expected addresses that nothing else uses)',
      ],
    },
    {
      changes: { podSubnets: ["172.16.0.0/25"] },
      of: ipv4Only,
      says: [
        'network.podSubnets[0]: has a prefix length that is invalid for pods (found "172.16.0.0/25", expected /8 to /24, because each node gets a /24)',
      ],
    },
    {
      changes: {
        podSubnets: ["2001:db8::/40", "172.16.0.0/16"],
        nodeSubnets: ["fd12::/64", "192.168.1.0/24"],
        gateways: ["fd12::1", "192.168.1.1"],
        vip: "fd12::10",
        serviceSubnets: ["fd13::/112", "172.17.0.0/16"],
      },
      says: [
        'network.podSubnets[0]: has a prefix length that is invalid for pods (found "2001:db8::/40", expected /48 to /64, because each node gets a /64)',
      ],
    },
    {
      changes: { serviceSubnets: ["2001:db8:3::/64", "172.17.0.0/16"] },
      says: [
        'network.serviceSubnets[0]: has a prefix length that is invalid for services (found "2001:db8:3::/64", expected /108 to /124)',
      ],
    },
  ];
  for (const { changes, of = dualStack, says } of external) {
    it(`says ${says[0]}`, () => assert.deepEqual(problemLines({ ...of, ...changes }), says));
  }

  it("allows load balancers in an external node subnet if their addresses are announced there", () => {
    assert.deepEqual(problemLines({ ...ipv4Only, loadBalancerRanges: ["192.168.1.240/28"] }), []);
  });
});

describe("addresses of all clusters", () => {
  const anyId = fc.integer({ min: 1, max: 254 });
  const anySuffix = fc.integer({ min: 11, max: 253 });
  const anyMode = fc.constantFrom("sdn", "vlan");
  const wide = testShared({ ipv6GlobalPrefixes: ["2001:db8:1000::/48"] });
  const planFor = (id: number, mode: string) => previewStack({ id, network: { mode } }, wide);

  function ranges(plan: AddressPlan): string[] {
    return [
      ...plan.nodeSubnets.map(({ cidr }) => cidr),
      ...plan.podSubnets,
      ...plan.serviceSubnets,
      ...plan.loadBalancerRanges,
      ...plan.loopbackRanges,
      ...plan.globalSubnets,
    ];
  }

  it("are unique for all IDs", async () => {
    const different = fc.tuple(anyId, anyId).filter(([one, other]) => one !== other);
    await fc.assert(
      fc.property(different, anyMode, anyMode, anySuffix, anySuffix, ([one, other], mode, otherMode, s, t) => {
        const a = planFor(one, mode);
        const b = planFor(other, otherMode);
        const others = ranges(b).map(parseRange);
        for (const mine of ranges(a).map(parseRange)) {
          for (const theirs of others) assert.ok(!overlap(mine, theirs), `${mine.cidr} ${theirs.cidr}`);
        }
        assert.notDeepEqual([a.bridge, a.vlanId], [b.bridge, b.vlanId]);
        assert.notEqual(vmId(one, s), vmId(other, t));
        assert.notEqual(macAddress(one, s), macAddress(other, t));
        assert.notEqual(nodeAsn(one, s), nodeAsn(other, t));
        if (a.sdn && b.sdn) assert.notEqual(a.sdn.vni, b.sdn.vni);
        for (const mine of asnRanges(one)) {
          for (const theirs of asnRanges(other)) assert.ok(mine.last < theirs.first || theirs.last < mine.first);
        }
      }),
      { numRuns: 300 },
    );
  });

  it("do not overlap inside a cluster, and are large enough for all nodes", () => {
    for (let id = 1; id <= 254; id++) {
      const plan = planFor(id, "sdn");
      const all = ranges(plan).map(parseRange);
      for (const [index, range] of all.entries()) {
        for (const other of all.slice(index + 1)) assert.ok(!overlap(range, other), `${range.cidr} ${other.cidr}`);
      }
      assert.match(plan.bridge, /^[a-zA-Z][a-zA-Z0-9]{1,7}$/);
      for (const suffix of [11, 99, 100, 253]) {
        for (const [index, address] of addressesOf(plan, suffix).entries()) {
          const { cidr = "", gateway } = plan.nodeSubnets[index] ?? {};
          assert.ok(contains(parseRange(cidr), parseRange(address)));
          assert.ok(![gateway, plan.vip, ...plan.reservedAddresses].includes(address), address);
        }
      }
    }
  });

  it("are similar in both address families", async () => {
    await fc.assert(
      fc.property(anyId, anySuffix, (id, suffix) => {
        const plan = planFor(id, "sdn");
        assert.deepEqual(addressesOf(plan, suffix), [`fd00:${id}::${suffix}`, `10.${id}.0.${suffix}`]);
        assert.deepEqual(loopbacks(plan, suffix), [`fd00:255:${id}::${suffix}`, `10.255.${id}.${suffix}`]);
      }),
    );
  });

  it("are within the limits of Proxmox and BGP", async () => {
    await fc.assert(
      fc.property(anyId, anySuffix, (id, suffix) => {
        assert.ok(vmId(id, suffix) >= 100 && vmId(id, suffix) <= 999_999_999);
        assert.ok(nodeAsn(id, suffix) >= 4_200_000_000 && nodeAsn(id, suffix) <= 4_294_967_294);
        assert.match(macAddress(id, suffix), /^bc:24:11(:[0-9]{2}){3}$/);
        assert.ok(planFor(id, "vlan").vlanId === id);
      }),
    );
  });
});
