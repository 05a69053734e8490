import assert from "node:assert/strict";
import { securityGroup } from "../../../../../components/network/firewall.ts";
import { fixedSettingProblems } from "../../../../../src/program/plan/guards/settings/immutable-settings.ts";
import { networkWarnings } from "../../../../../src/program/plan/network/warnings.ts";
import { externalNetwork } from "../../../../support/site.ts";
import { document, generated, planned } from "../planned.ts";

const macAddress = "02:00:00:aa:00:11";
const onMetal = (machine, more = {}) => ({
  controlPlanes: { count: 0 },
  metal: [{ role: "controlplane", suffix: 11, installDisk: "/dev/sda", ...machine }],
  ...more,
});
const linksOf = (value) => generated(value).machine.network.interfaces;
const warningsOf = (value) => {
  const { plan } = planned(value);
  return networkWarnings(plan.config, plan.facts.nodes);
};
const addressed = {
  addresses: ["192.168.1.11/24"],
  routes: [{ network: "0.0.0.0/0", gateway: "192.168.1.1" }],
  mtu: 1500,
  dhcp: false,
  vip: { ip: "192.168.1.10" },
};
const tagged = { mtu: 1500, dhcp: false, vlans: [{ vlanId: 30, ...addressed }] };

describe("the link of a bare-metal machine", () => {
  it("can be a VLAN on a port", () => {
    const deviceSelector = { hardwareAddr: macAddress, physical: true };
    assert.deepEqual(linksOf(onMetal({ macAddress, vlanId: 30 })), [{ deviceSelector, ...tagged }]);
    assert.deepEqual(linksOf(onMetal({ interface: "eth0.30" })), [{ interface: "eth0", ...tagged }]);
  });

  it("can be a bond, with or without a VLAN", () => {
    assert.deepEqual(linksOf(onMetal({ macAddress, bond: { mode: "802.3ad", links: ["eth0", "eth1"] }, vlanId: 30 })), [
      { interface: "bond0", bond: { mode: "802.3ad", miimon: 100, interfaces: ["eth0", "eth1"] }, ...tagged },
    ]);
    assert.deepEqual(linksOf(onMetal({ interface: "up", bond: { links: [macAddress.toUpperCase()] } })), [
      {
        interface: "up",
        bond: { mode: "active-backup", miimon: 100, interfaces: [], deviceSelectors: [{ permanentAddr: macAddress }] },
        ...addressed,
      },
    ]);
  });

  it("can be a VLAN that documents define, even if the MAC address is set", () => {
    const patches = [
      document("LinkAliasConfig", { name: "up0", selector: { match: `mac(link.permanent_addr) == "${macAddress}"` } }),
      document("BondConfig", { name: "bond0", links: ["up0"], bondMode: "active-backup" }),
      document("VLANConfig", { name: "bond0.30", parent: "bond0", vlanID: 30 }),
    ];
    assert.deepEqual(linksOf(onMetal({ macAddress, interface: "bond0.30", patches })), [
      { interface: "bond0.30", ...addressed },
    ]);
  });

  describe("with a bond in a patch", () => {
    const bond = { mode: "802.3ad", interfaces: ["enp1s0", "enp2s0"] };
    const link = (entry) => [{ machine: { network: { interfaces: [{ interface: "bond0", ...entry }] } } }];
    const findingsOf = (machine) => {
      const { problems, warnings } = planned(onMetal(machine));
      return [problems, warnings].map((texts) => texts.map((text) => text.replace(/^.*?: /, "")));
    };
    const enslaved =
      "contains the link with the node's addresses, so that it could not be reached (set its name as metal[].interface)";

    it("is the bond that `interface` names, even if the MAC address is set", () => {
      const named = { macAddress, interface: "bond0" };
      assert.deepEqual(linksOf(onMetal({ ...named, patches: link({ bond }) })), [
        { interface: "bond0", bond, ...addressed },
      ]);
      assert.deepEqual(linksOf(onMetal({ ...named, vlanId: 30, patches: link({ bond }) })), [
        { interface: "bond0", bond, ...tagged },
      ]);
      const patches = [document("BridgeConfig", { name: "br0", links: ["enp1s0"] })];
      assert.deepEqual(linksOf(onMetal({ macAddress, interface: "br0", patches })), [
        { interface: "br0", ...addressed },
      ]);
    });

    it("cannot be one of its ports", () => {
      const match = `mac(link.permanent_addr) == "${macAddress}"`;
      const documents = [
        document("LinkAliasConfig", { name: "up0", selector: { match } }),
        document("BondConfig", { name: "bond0", links: ["up0"], bondMode: "active-backup" }),
      ];
      for (const machine of [
        { macAddress, patches: documents },
        { interface: "enp1s0", vlanId: 30, patches: link({ bond }) },
        { interface: "enp1s0", patches: link({ bond: { mode: "802.3ad", deviceSelectors: [{ physical: true }] } }) },
      ]) {
        assert.deepEqual(findingsOf(machine), [[enslaved], []]);
      }
    });

    it("needs `interface` to get the addresses", () => {
      assert.deepEqual(findingsOf({ macAddress, patches: link({ bond, addresses: ["192.168.1.11/24"] }) }), [
        ["has an address of the node, which Orrery gives to another link (set metal[].interface to bond0)"],
        [],
      ]);
      assert.deepEqual(findingsOf({ macAddress, patches: link({ bond }) }), [
        [],
        [
          `cuts the node off if it contains the port ${macAddress}, which has the node's addresses (to move the addresses, set metal[].interface to bond0)`,
        ],
      ]);
      assert.deepEqual(findingsOf({ macAddress, patches: link({ bond, addresses: ["10.9.0.11/24"] }) }), [[], []]);
    });
  });

  it("can use a DHCP reservation", () => {
    assert.deepEqual(linksOf(onMetal({ interface: "eth0", dhcp: true })), [
      { interface: "eth0", mtu: 1500, dhcp: true, vip: addressed.vip },
    ]);
    assert.deepEqual(planned(onMetal({ dhcp: true, maintenanceAddress: "192.168.1.99" })).problems, [
      'metal[0].maintenanceAddress: differs from the address 192.168.1.11, which the node must get from DHCP (found "192.168.1.99"; reserve 192.168.1.11 in the DHCP server, or set addresses to the reserved address)',
    ]);
  });

  it("is untagged without its own vlanId, which a warning says", () => {
    const network = { ...externalNetwork, vlanId: 30 };
    assert.match(warningsOf(onMetal({}, { network })).join(), /^network\.vlanId only applies to VMs.*set vlanId: 30/);
    assert.deepEqual(warningsOf(onMetal({ vlanId: 30 }, { network })), []);
  });
});

describe("a single control plane", () => {
  const { vip, ...network } = externalNetwork;

  for (const [what, value] of [
    ["without vip", { network, overrides: { solcp01: { addresses: [vip] } } }],
    ["with its address as vip", { overrides: { solcp01: { addresses: [vip] } } }],
  ]) {
    it(`is the endpoint ${what}`, () => {
      const { machine, cluster } = generated(value);
      assert.equal(cluster.controlPlane.endpoint, "https://192.168.1.10:6443");
      assert.deepEqual(machine.network.interfaces[0].addresses, ["192.168.1.10/24"]);
      assert.equal(machine.network.interfaces[0].vip, undefined);
    });
  }

  it("is the only number that needs no vip", () => {
    assert.equal(
      planned({ network, controlPlanes: { count: 3 } }).problems[0],
      "network.vip: is missing (expected a free address in the node subnets, because the cluster has several control plane nodes)",
    );
  });

  it("cannot have the address of its network", () => {
    assert.deepEqual(planned({ overrides: { solcp01: { addresses: ["192.168.1.0"] } } }).problems, [
      'overrides.solcp01.addresses: solcp01 has the address 192.168.1.0, which is the network address of 192.168.1.0/24 (found "192.168.1.0", expected each address once)',
    ]);
  });
});

describe("load-balancer ranges from a first to a last address", () => {
  const withRanges = (...loadBalancerRanges) => planned({ network: { ...externalNetwork, loadBalancerRanges } });

  it("are blocks of Cilium's pool, and separate rules of the firewall", () => {
    const { plan, problems } = withRanges("192.168.1.200 - 192.168.1.220", "192.168.1.224/27");
    assert.deepEqual(problems, []);
    const pool = plan.addons.flatMap(({ objects }) => objects).find(({ kind }) => kind === "CiliumLoadBalancerIPPool");
    assert.deepEqual(pool.spec.blocks, [
      { start: "192.168.1.200", stop: "192.168.1.220" },
      { cidr: "192.168.1.224/27" },
    ]);
    const { rules } = securityGroup(plan.facts.addresses, []);
    assert.deepEqual(
      rules.filter(({ comment }) => comment === "load balancers").map(({ dest }) => dest),
      ["192.168.1.224/27", "192.168.1.200-192.168.1.220"],
    );
  });

  it("must be in order, and free", () => {
    assert.throws(() => withRanges("192.168.1.220-192.168.1.200"), /expected the lower address first/);
    assert.throws(() => withRanges("192.168.1.200-220"), /expected a range such as/);
    assert.match(
      withRanges("192.168.1.11-192.168.1.12").problems.join(),
      /contains the address 192\.168\.1\.11 of node solcp01/,
    );
  });
});

describe("a worker in another subnet", () => {
  const otherSubnets = [{ cidr: "192.168.8.0/25", gateway: "192.168.8.1" }];
  const network = { ...externalNetwork, otherSubnets, loadBalancerRanges: ["192.168.1.224/27"] };
  const metal = [{ name: "far", role: "worker", suffix: 21, addresses: ["192.168.8.21"], installDisk: "/dev/sda" }];

  it("has its own gateway, is reached through tunnels, and answers no ARP for load balancers", () => {
    const { machine } = generated({ network, metal }, "far");
    assert.deepEqual(machine.network.interfaces[0].addresses, ["192.168.8.21/25"]);
    assert.deepEqual(machine.network.interfaces[0].routes, [{ network: "0.0.0.0/0", gateway: "192.168.8.1" }]);
    assert.deepEqual(machine.kubelet.nodeIP.validSubnets, ["192.168.1.0/24", "192.168.8.0/25"]);
    const { values, objects } = planned({ network, metal }).plan.addons.find(({ name }) => name === "cilium");
    assert.deepEqual([values.routingMode, values.autoDirectNodeRoutes], ["tunnel", false]);
    assert.deepEqual(objects.find(({ kind }) => kind === "CiliumL2AnnouncementPolicy").spec.nodeSelector, {
      matchExpressions: [{ key: "kubernetes.io/hostname", operator: "NotIn", values: ["far"] }],
    });
  });

  it("needs the subnet, and cannot be a control plane", () => {
    assert.match(planned({ metal }).problems.join(), /outside the node subnets.*network\.otherSubnets/);
    const { problems } = planned(onMetal({ addresses: ["192.168.8.11"] }, { network }));
    assert.match(problems.join(), /address 192\.168\.8\.11 is outside the node subnets/);
  });
});

describe("the primary address family", () => {
  const dual = {
    ...externalNetwork,
    nodeSubnets: ["192.168.1.0/24", "fd11::/64"],
    gateways: ["192.168.1.1", "fd11::1"],
    podSubnets: ["172.16.0.0/16", "fd12::/56"],
    serviceSubnets: ["172.17.0.0/16", "fd13::/112"],
  };

  it("can be IPv4, so that nothing needs IPv6 to reach the cluster", () => {
    const value = { network: { mode: "vlan", primaryFamily: "ipv4" } };
    const { cluster } = generated(value);
    assert.equal(cluster.controlPlane.endpoint, "https://10.101.0.10:6443");
    assert.deepEqual(cluster.etcd.advertisedSubnets, ["10.101.0.0/24"]);
    assert.deepEqual(cluster.network.serviceSubnets, ["10.101.96.0/24", "fd00:101:96::/112"]);
    assert.deepEqual(planned(value).plan.facts.nodes[0].addresses, ["10.101.0.11", "fd00:101::11"]);
  });

  it("is IPv6 by default, with a warning if IPv4 is written first", () => {
    assert.equal(planned({ network: dual }).plan.facts.nodes[0].addresses[0], "fd11::11");
    assert.match(warningsOf({ network: dual }).join(), /lists IPv4 first.*network\.primaryFamily/);
    assert.deepEqual(warningsOf({ network: { ...dual, primaryFamily: "ipv4" } }), []);
    assert.deepEqual(
      generated({ network: { ...dual, primaryFamily: "ipv4" } }).cluster.network.podSubnets,
      dual.podSubnets,
    );
  });

  it("stays that of a running cluster", () => {
    const { config, facts } = planned({ network: dual }).plan;
    const deployed = {
      nodes: new Map([["solcp01", { address: "192.168.1.11", vmId: 101_011 }]]),
      clusterNames: ["sol"],
    };
    const [{ path, hint }, ...others] = fixedSettingProblems(deployed, config, facts.addresses, facts.nodes);
    assert.deepEqual([path, hint, others], ["network.primaryFamily", "set it to ipv4", []]);
  });
});
