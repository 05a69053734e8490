import assert from "node:assert/strict";
import { downstreamSchema } from "../../../../src/config/downstream.ts";
import { planDownstreamAddresses } from "../../../../src/features/downstream/plan/network/downstream.ts";
import { downstreamVyosPlan } from "../../../../src/features/downstream/plan/network/router-downstream.ts";
import { destroyedRoutersCheck } from "../../../../src/features/router/guards/router-lines.ts";
import { vyosPlan } from "../../../../src/features/router/resources/router.ts";
import { changedLines, nextScript } from "../../../../src/features/router/resources/router-record.ts";
import { routerScript } from "../../../../src/features/router/resources/router-script.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { planAddresses } from "../../../../src/program/plan/network/addresses.ts";
import {
  earlierScript,
  routerConfig,
  routerState,
  scriptOf18,
  simulatedRouter,
  storedRouter,
} from "../../../support/routers.ts";
import { testCluster, testShared } from "../../../support/site.ts";

const services = { ...routerConfig, nat: "eth0", dhcp: { first: 200, last: 249, nameServers: ["10.0.0.53"] } };

function clusterPlan({
  suffixes = [11],
  network = {},
  router = {},
  hasBgp = true,
  hostAddresses = ["10.255.0.1"],
} = {}) {
  const config = testCluster({ id: 50, network: { mode: "vlan", ...network } }, "x");
  const { plan } = planAddresses(config, testShared(), "x");
  const nodes = suffixes.map((suffix) => ({
    name: `x${suffix}`,
    asn: 4_210_050_000 + suffix,
    macAddress: `bc:24:11:00:00:${suffix}`,
    addresses: [`fd00:50::${suffix}`, `10.50.0.${suffix}`],
  }));
  const addresses = hasBgp ? plan : { ...plan, bgp: undefined };
  return vyosPlan({ addresses, nodes, hostAddresses, router: { ...services, ...router } });
}

function downstreamPlan(clusters: object = { a: { id: 1 } }) {
  const downstream = downstreamSchema.parse({ clusters });
  const { plans } = planDownstreamAddresses(downstream);
  return downstreamVyosPlan({ managementId: 50, network: downstream.network, plans, router: services });
}

const vif = "interfaces ethernet eth1 vif 50";
const subnet = "service dhcp-server shared-network-name CLUSTER-50 subnet 10.50.0.0/24";
const nas = [
  `${subnet} static-mapping nas ip-address '10.50.0.150'`,
  `${subnet} static-mapping nas mac-address '02:00:00:00:00:01'`,
];
const neighbor = (suffix: number) => `protocols bgp neighbor fe80::be24:11ff:fe00:${suffix}`;
const rule = (list: string, number: number) =>
  ["action 'deny'", "prefix '192.168.0.0/16'"].map((line) => `policy prefix-list ${list} rule ${number} ${line}`);

const server = "service dhcp-server";
const office = (prefix: string) =>
  [`start '${prefix}.10'`, `stop '${prefix}.20'`].map(
    (line) => `${server} shared-network-name OFFICE subnet ${prefix}.0/24 range a ${line}`,
  );

describe("the lines of others on a router", () => {
  const lab = simulatedRouter();
  const add = (lines: string[]) => lab.edit(...lines.map((line) => `set ${line}`));
  const stepOf = (plan) => ({ name: "x-router", config: routerConfig, plan });
  const scriptAfter = (script: string, plan) => nextScript(stepOf(plan), "key", storedRouter(script));
  const missing = (lines: string[]) => lines.filter((line) => !lab.lines().includes(line));
  const left = (plan) => plan.set.filter((line) => lab.lines().includes(line));
  const deploy = async (plan, scriptOf = routerScript) => {
    await lab.apply(scriptOf(plan));
    return scriptOf(plan);
  };
  const assertRefused = async (script: string, reason: RegExp) => {
    const before = lab.lines();
    await assert.rejects(lab.apply(script), reason);
    assert.deepEqual(lab.lines(), before);
  };

  const plans = {
    bgp: [clusterPlan({ suffixes: [11, 12] }), clusterPlan({ suffixes: [11, 13] })],
    arp: [clusterPlan({ hasBgp: false }), clusterPlan({ hasBgp: false, suffixes: [12] })],
    sdn: [
      clusterPlan({ network: { mode: "sdn" } }),
      clusterPlan({ network: { mode: "sdn" }, hostAddresses: ["10.255.0.2"] }),
    ],
    downstream: [downstreamPlan(), downstreamPlan({ b: { id: 2 } })],
  };
  /** The plans, the lines of an administrator, and the lines of Orrery that they still need after a destroy. */
  const additions: Record<string, [keyof typeof plans, string[], RegExp]> = {
    "a second address": ["bgp", [`${vif} address '192.168.50.1/24'`], /vif 50 description/],
    "a reservation": ["bgp", nas, /vif 50|default-router|name-server| lease /],
    "a nameserver": ["arp", [`${subnet} name-server '10.0.0.54'`], /vif 50|dhcp-server/],
    "a global DHCP option": ["arp", [`${server} hostfile-update`], /vif 50|dhcp-server/],
    "a global DHCP option and another network": ["arp", [`${server} hostfile-update`, ...office("192.0.2")], /^$/],
    "a disabled DHCP server": ["arp", [`${server} disable`], /^$/],
    "a disabled DHCP network": [
      "arp",
      [...office("192.0.2"), `${server} shared-network-name OFFICE disable`],
      /vif 50|dhcp-server/,
    ],
    "a DHCP network behind a relay": ["arp", office("192.0.3"), /vif 50|dhcp-server/],
    "a DHCP server that listens in the VLAN": [
      "arp",
      [...office("192.0.3"), `${server} listen-address '10.50.0.254'`],
      /vif 50/,
    ],
    "a rule in a list": ["bgp", rule("CLUSTER-50-V4", 5), /prefix-list CLUSTER-50-V4/],
    "a neighbor in the group": [
      "bgp",
      ["protocols bgp neighbor 10.50.0.99 peer-group 'CLUSTER-50'", "protocols bgp neighbor 10.50.0.99 remote-as '1'"],
      /^policy prefix-list|^protocols bgp peer-group/,
    ],
    "an option of the group": [
      "bgp",
      ["protocols bgp peer-group CLUSTER-50 address-family ipv4-unicast default-originate route-map 'MINE'"],
      /^policy prefix-list|^protocols bgp peer-group(?!.*ipv4-unicast default-originate)/,
    ],
    "a second next hop": ["arp", ["protocols static route 10.50.27.0/24 interface eth2"], /static route /],
    "a rule in the shared list": ["sdn", rule("CLUSTERS-V4", 5099), /^$/],
    "a rule for downstream clusters": ["downstream", rule("DOWNSTREAM-50-V4", 5), /^policy/],
    "a listen range": [
      "downstream",
      ["protocols bgp listen range 10.99.0.0/24 peer-group 'DOWNSTREAM-50'"],
      /^policy|^protocols bgp peer-group/,
    ],
  };
  for (const [what, [kind, lines, needed]] of Object.entries(additions)) {
    it(`survive the update of a 1.7 script and a destroy: ${what}`, async () => {
      const [first, next] = plans[kind];
      const stored = await deploy(first, earlierScript);
      await add(lines);
      const before = lab.lines();
      const script = scriptAfter(stored, next);
      await lab.apply(script);
      const shown = changedLines(stepOf(next), storedRouter(stored), script).filter((line) => line.startsWith("-"));
      assert.deepEqual(
        missing(before)
          .map((line) => `- set ${line}`)
          .sort(),
        shown.sort(),
      );
      assert.deepEqual(
        missing(next.set).filter((line) => !lines.some((each) => each.startsWith(line))),
        [],
      );
      await lab.remove(script);
      assert.deepEqual(missing(lines), []);
      assert.deepEqual(
        left(next),
        next.set.filter((line) => needed.test(line)),
      );
      // A cluster of the same name recognizes what has stayed.
      await deploy(next);
      assert.deepEqual(missing(lines), []);
    });
  }

  for (const [kind, [plan]] of Object.entries(plans)) {
    it(`are not confused with the lines of an interrupted run or an imported cluster: ${kind}`, async () => {
      await deploy(plan);
      assert.doesNotMatch(await lab.apply(routerScript(plan)), /set |delete |stays/);
      await lab.remove(routerScript(plan));
      assert.deepEqual(left(plan), []);
    });
  }

  const taken: Record<string, [keyof typeof plans, string[], RegExp]> = {
    VLAN: [
      "bgp",
      [`${vif} address '192.168.50.1/24'`, `${vif} description 'cameras'`],
      /already uses `interfaces ethernet eth1 vif 50`[\s\S]*'cameras'\nchoose another vlanId.*description 'cluster-x'\nnothing/,
    ],
    "VLAN with the same address": ["arp", [`${vif} address '10.50.0.254/24'`], /already uses `interfaces/],
    "VLAN without settings": ["arp", [vif], /already uses `interfaces/],
    "downstream VLAN": ["downstream", ["interfaces ethernet eth1 vif 40 mtu '1500'"], /uses `.* vif 40`/],
    "NAT rule": ["arp", ["nat source rule 900050 translation address 'masquerade'"], /uses `nat source rule 900050`/],
    route: ["arp", ["protocols static route 10.50.27.0/24 interface eth2"], /uses `protocols static route /],
    "DHCP network": [
      "arp",
      ["start '192.0.2.10'", "stop '192.0.2.20'"].map(
        (line) => `${subnet.replace("10.50.0", "192.0.2")} range a ${line}`,
      ),
      /uses `service dhcp-server shared-network-name CLUSTER-50`/,
    ],
    list: ["bgp", rule("CLUSTER-50-V4", 5), /uses `policy prefix-list CLUSTER-50-V4`/],
    "shared rule": ["sdn", rule("CLUSTERS-V4", 5010), /uses `policy prefix-list CLUSTERS-V4 rule 5010`/],
    "neighbor, without its password": [
      "bgp",
      [`${neighbor(11)} password 'hunter2'`, `${neighbor(11)} remote-as '1'`],
      /^(?![\s\S]*hunter2)[\s\S]*uses `protocols bgp neighbor fe80[\s\S]*password \(hidden\)/,
    ],
    "session with a host": ["sdn", ["protocols bgp neighbor 10.255.0.1 remote-as '4200001000'"], /uses `.*10.255.0.1`/],
  };
  for (const [what, [kind, lines, reason]] of Object.entries(taken)) {
    it(`stop the first run: ${what}`, async () => {
      await add(lines);
      await assertRefused(routerScript(plans[kind][0]), reason);
    });
  }

  it("stay in a VLAN that its administrator has given to the cluster", async () => {
    const lines = [`${vif} address '192.168.50.1/24'`, `${vif} description 'cluster-x'`, `${vif} mtu '1400'`];
    await add(lines);
    assert.match(await lab.apply(routerScript(clusterPlan())), /^stays, although .* mtu '1400'$/m);
    assert.deepEqual(missing([...lines, `${vif} address '10.50.0.254/24'`]), []);
  });

  it("stop a new entry that has their number", async () => {
    const stored = await deploy(downstreamPlan());
    await add(rule("DOWNSTREAM-50-V4", 20));
    const script = scriptAfter(stored, downstreamPlan({ a: { id: 1 }, b: { id: 2 } }));
    await assertRefused(script, /the router has: .* rule 20 action 'deny'\nthe cluster needs: .*'permit'/);
  });

  it("keep an edited value, until the stack file has a third one", async () => {
    const stored = await deploy(clusterPlan());
    const lines = [`${vif} description 'kubernetes'`, `${vif} mtu '1400'`];
    await add(lines);
    await lab.apply(scriptAfter(stored, clusterPlan({ suffixes: [11, 12] })));
    assert.deepEqual(missing(lines), []);
    await assertRefused(scriptAfter(stored, clusterPlan({ network: { mtu: 1300 } })), /the router has: .* mtu '1400'/);
    await lab.apply(scriptAfter(stored, clusterPlan({ network: { mtu: 1400 } })));
  });

  it("keep the whole neighbor of a removed node", async () => {
    const stored = await deploy(plans.bgp[0]);
    await add([`${neighbor(12)} password 'hunter2'`]);
    const output = await lab.apply(scriptAfter(stored, clusterPlan()));
    assert.match(output, /^stays, because .* remote-as '4210050012'$/m);
    assert.deepEqual(
      missing(plans.bgp[0].set).map((line) => /static-mapping x12/.test(line)),
      [true, true],
    );
  });

  it("keep a VLAN that was reused after the cluster had lost it", async () => {
    const plan = clusterPlan({ hasBgp: false });
    const stored = await deploy(plan);
    const lines = [`${vif} address '192.168.50.1/24'`, `${vif} mtu '1500'`];
    await lab.edit("delete service dhcp-server", `delete ${vif}`, ...lines.map((line) => `set ${line}`));
    await assertRefused(scriptAfter(stored, plans.arp[1]), /already uses `interfaces/);
    await lab.remove(stored);
    assert.deepEqual(left(plan), [lines[1]]);
  });

  for (const [what, lines] of Object.entries({ reservation: nas, "global option": [`${server} hostfile-update`] })) {
    it(`move to another VLAN with their DHCP network: a ${what}`, async () => {
      const stored = await deploy(clusterPlan());
      await add(lines);
      await lab.remove(stored);
      const moved = clusterPlan({ network: { vlanId: 500 } });
      await lab.apply(scriptAfter(stored, moved));
      assert.deepEqual(missing([...lines, ...moved.set]), []);
      assert.ok(!lab.lines().some((line) => line.startsWith(`${vif} `)));
    });
  }

  it("stop a destroy before it starts if the scripts of 1.8 would delete the last DHCP network", async () => {
    const [own, downstream] = [await deploy(clusterPlan(), scriptOf18), await deploy(downstreamPlan(), scriptOf18)];
    const problemWith = (...scripts: string[]) => {
      const steps = scripts.flatMap((script) => [...routerState(script)]);
      const state = StoredResources.of(steps.map((step, index) => ({ ...step, urn: step.urn + index })));
      return destroyedRoutersCheck(state, [])();
    };
    assert.equal(await problemWith(own, downstream), undefined);
    await add([`${server} hostfile-update`]);
    assert.equal(await problemWith(own), undefined);
    assert.match(await problemWith(own, downstream), /your own settings need:\n.*CLUSTER-50.*updateScript/s);
    await lab.remove(downstream);
    assert.match(await problemWith(own), /your own settings need/);
    await assert.rejects(lab.remove(own), /No DHCP shared networks configured/);

    const step = { ...stepOf(clusterPlan()), config: { ...routerConfig, updateScript: true } };
    const updated = nextScript(step, "key", storedRouter(own));
    assert.equal(nextScript(step, "key", storedRouter(updated)), updated);
    await lab.apply(updated);
    assert.equal(await problemWith(updated), undefined);
    await lab.remove(updated);
  });

  it("do not include what the upgrade to VyOS 1.5 has rewritten", async () => {
    const stored = await deploy(clusterPlan());
    const plan = clusterPlan({ router: { version: "1.5" } });
    await lab.edit("delete service dhcp-server");
    lab.router().version = "1.5";
    await add(plan.set.filter((line) => line.includes("dhcp-server")).map((line) => line.replace("id '50'", "id '1'")));
    const script = scriptAfter(stored, plan);
    await lab.apply(script);
    assert.deepEqual(missing(plan.set), []);
    const lines = nas.map((line) => line.replace("mac-address", "mac"));
    await add(lines);
    await lab.remove(script);
    assert.deepEqual(missing([...lines, `${subnet} subnet-id '50'`]), []);
  });

  it("keep a NAT rule that Orrery has never written, despite `nat: false`", async () => {
    const lines = ["nat source rule 900050 translation address 'masquerade'"];
    await add(lines);
    await lab.remove(await deploy(clusterPlan({ router: { nat: false } })));
    assert.deepEqual(missing(lines), []);
  });
});
