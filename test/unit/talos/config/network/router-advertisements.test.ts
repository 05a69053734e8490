import assert from "node:assert/strict";
import { parse } from "yaml";
import { clusterPatches } from "../../../../../src/talos/config/patches/patches.ts";
import { externalNetwork } from "../../../../support/site.ts";
import { document, generated, planned } from "../planned.ts";

type Value = Record<string, unknown>;

const vlan = { network: { mode: "vlan" } };
const macAddress = "02:00:00:aa:00:11";
const onMetal = (machine: Value): Value => ({
  controlPlanes: { count: 0 },
  metal: [{ role: "controlplane", suffix: 11, installDisk: "/dev/sda", ...machine }],
});

/** Returns the links on which Orrery's own patch disables advertisements, as they appear in the parameters. */
function disabledLinks(value: Value): string[] {
  const { plan, problems } = planned({ ...vlan, ...value });
  assert.deepEqual(problems, []);
  const node = plan?.facts.nodes[0];
  assert.ok(plan && node);
  const [current = [], earlier = []] = [false, true].map((acceptsAdvertisements) =>
    clusterPatches({ ...plan, requirements: [], acceptsAdvertisements })(node, "installer:v1"),
  );
  return current
    .filter((text) => !earlier.includes(text))
    .flatMap((text) => Object.keys(parse(text).machine?.sysctls ?? {}))
    .map((key) => key.replace(/^net\.ipv6\.conf\.(.+)\.accept_ra$/, "$1"));
}

describe("router advertisements", () => {
  for (const release of ["old", "next"]) {
    it(`are disabled on the link of a VM, and etcd only has the node's address, in the release ${release}`, () => {
      const { machine, cluster } = generated({ ...vlan, release });
      assert.equal(machine.sysctls["net.ipv6.conf.eth0.accept_ra"], "0");
      assert.deepEqual(cluster.etcd.advertisedSubnets, ["fd00:101::11/128"]);
      assert.deepEqual(machine.kubelet.nodeIP.validSubnets, ["fd00:101::/64", "10.101.0.0/24"]);
    });
  }

  it("are disabled on further network devices", () => {
    const networkDevices = [{ bridge: "vmbr1" }, { bridge: "vmbr2" }];
    assert.deepEqual(disabledLinks({ nodes: { networkDevices } }), ["eth0", "eth1", "eth2"]);
  });

  it("are disabled on the links of bare metal whose names are known", () => {
    const links = (machine: Value) => disabledLinks(onMetal(machine));
    assert.deepEqual(links({ interface: "enp1s0", macAddress, dhcp: true }), ["enp1s0"]);
    assert.deepEqual(links({ interface: "enp1s0.30" }), ["enp1s0", "enp1s0/30"]);
    assert.deepEqual(links({ bond: { links: ["eth0", "eth1"] }, vlanId: 30 }), ["bond0", "bond0/30"]);
    assert.deepEqual(links({ interface: "enx020000aa0011", vlanId: 30 }), ["enx020000aa0011"]);
    assert.deepEqual(links({ macAddress }), []);
    const alias = document("LinkAliasConfig", { name: "up0", selector: { match: "true" } });
    assert.deepEqual(links({ interface: "up0", patches: [alias] }), []);
  });

  it("are left to Talos without IPv6, and on own links", () => {
    assert.deepEqual(disabledLinks({ network: externalNetwork }), []);
    const patches = [{ machine: { network: { interfaces: [{ interface: "eth0", dhcp: true }] } } }];
    assert.deepEqual(disabledLinks(onMetal({ interface: "eth0", ownLinks: true, patches })), []);
  });

  it("are left to the stack file if it has a parameter for them, in any notation", () => {
    const networkDevices = [{ bridge: "vmbr1" }];
    const links = (sysctls: Value) => disabledLinks({ nodes: { networkDevices, sysctls } });
    assert.deepEqual(links({ "net.ipv6.conf.eth1.accept_ra": "2" }), ["eth0"]);
    assert.deepEqual(links({ "net/ipv6/conf/eth0/accept_ra_rt_info_max_plen": "64" }), ["eth1"]);
    assert.deepEqual(links({ "net.ipv6.conf.all.accept_ra": "2" }), []);
    assert.deepEqual(links({ "net.ipv6.conf.all.accept_ra": "0" }), ["eth0", "eth1"]);
    const patches = [document("SysctlConfig", { params: { "net/ipv6/conf/eth0/accept_ra": "2" } })];
    assert.deepEqual(disabledLinks({ release: "next", nodes: { networkDevices, patches } }), ["eth1"]);
  });

  it("cannot give the kubelet an automatic address that is lower than the node's", () => {
    const addresses = ["fd00:101::ffff:0:0:11", "10.101.0.11"];
    const { machine } = generated({ ...vlan, ...onMetal({ macAddress, addresses }) });
    assert.deepEqual(machine.kubelet.nodeIP.validSubnets, ["fd00:101::ffff:0:0:11/128", "10.101.0.0/24"]);
  });

  it("cannot give etcd an address through the ranges of a patch", () => {
    const patches = [{ cluster: { etcd: { advertisedSubnets: ["fd00::/16", "!fd00:101::10/128"] } } }];
    const { cluster } = generated({ ...vlan, machine: { controlPlanePatches: patches } });
    assert.deepEqual(cluster.etcd.advertisedSubnets, ["fd00:101::11/128", "!fd00:101::10/128"]);
  });
});
