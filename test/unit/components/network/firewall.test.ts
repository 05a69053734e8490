import assert from "node:assert/strict";
import { type FirewallRule, securityGroup } from "../../../../components/network/firewall.ts";
import type { NodePlan } from "../../../../src/model/facts.ts";
import { familyOf } from "../../../../src/model/ranges.ts";
import { planAddresses } from "../../../../src/program/plan/network/addresses.ts";
import { externalNetwork, testCluster, testShared } from "../../../support/site.ts";

function groupOf(changes: Record<string, unknown>, management: string[]) {
  return securityGroup(planAddresses(testCluster(changes), testShared(), "sol").plan, management);
}

/** Formats a rule as text. */
function line({ proto = "any", dport, source = "anywhere", dest }: FirewallRule): string {
  return `${proto}${dport ? ` ${dport}` : ""} from ${source}${dest ? ` to ${dest}` : ""}`;
}

const cluster6 = "fd00:101::/64,fd00:255:101::/48,fd00:101:240::/56";
const cluster4 = "10.101.0.0/24,10.255.101.0/24,10.101.128.0/17";
const forPods = "50000,6443,2381,10250,10257,10259,4240,4244,9100,9962:9965";

describe("securityGroup", () => {
  it("allows traffic that a cluster needs, and management from the configured ranges", () => {
    const { name, comment, rules } = groupOf({}, ["10.0.10.0/24", "fd00:0:0:10::/64", "10.0.11.0/24"]);
    assert.deepEqual({ name, comment }, { name: "cluster-101", comment: "nodes of cluster sol" });
    assert.deepEqual(rules.map(line), [
      "tcp 50000,6443 from fd00:0:0:10::/64",
      "tcp 50000,6443 from 10.0.10.0/24,10.0.11.0/24",
      "any from fd00:101::/64,fd00:255:101::/48",
      "any from 10.101.0.0/24,10.255.101.0/24",
      `tcp ${forPods} from fd00:101:240::/56`,
      `tcp ${forPods} from 10.101.128.0/17`,
      "tcp 179 from fe80::/10",
      `any from ${cluster6} to fd00:101:240::/56`,
      `any from ${cluster4} to 10.101.128.0/17`,
      "any from anywhere to fd00:101:1b::/120",
      "any from anywhere to 10.101.27.0/24",
      "icmp from anywhere",
      "ipv6-icmp from anywhere",
    ]);
  });

  it("allows traffic within each subnet of additional network devices", () => {
    const { plan } = planAddresses(testCluster(), testShared(), "sol");
    const node = (...subnets: string[]) => ({ settings: { networkDevices: [{ subnets }] } }) as NodePlan;
    const nodes = [node("10.50.0.0/24", "fd00:50::/64"), node("10.50.0.0/24"), node()];
    const usual = securityGroup(plan, []).rules.map(line);
    assert.deepEqual(
      securityGroup(plan, [], nodes)
        .rules.map(line)
        .filter((rule) => !usual.includes(rule)),
      ["any from 10.50.0.0/24 to 10.50.0.0/24", "any from fd00:50::/64 to fd00:50::/64"],
    );
  });

  it("allows management from anywhere if no ranges are set", () => {
    const [first] = groupOf({}, []).rules;
    assert.equal(first && line(first), "tcp 50000,6443 from anywhere");
  });

  it("distributes long lists of ranges over several rules", () => {
    const ranges = Array.from({ length: 60 }, (_, index) => `203.0.113.${index * 4}/30`);
    const sources = groupOf({}, ranges).rules.flatMap(({ dport, source }) =>
      dport === "50000,6443" && source ? [source] : [],
    );
    assert.deepEqual(sources.join(",").split(","), ranges);
    assert.ok(sources.length < 4 && sources.every((source) => source.length <= 512), "Proxmox' limit");
  });

  it("does not open the nodes' global addresses to everyone", () => {
    const shared = testShared({ ipv6GlobalPrefixes: ["2001:db8:1000::/48"] });
    const { plan } = planAddresses(testCluster(), shared, "sol");
    assert.equal(plan.globalSubnets.length, 1);
    assert.doesNotMatch(securityGroup(plan, ["10.0.10.0/24"]).rules.map(line).join("\n"), /2001:db8/);
  });

  it("allows BFD if it is used", () => {
    const { rules } = groupOf({ network: { mode: "vlan", bgp: { bfd: true } } }, []);
    assert.ok(rules.map(line).includes("udp 3784:3785 from fe80::/10"));
  });

  it("has rules for the address families of the network", () => {
    assert.deepEqual(groupOf({ network: externalNetwork }, []).rules.map(line), [
      "tcp 50000,6443 from anywhere",
      "any from 192.168.1.0/24",
      `tcp ${forPods} from 172.16.0.0/16`,
      "any from 192.168.1.0/24,172.16.0.0/16 to 172.16.0.0/16",
      "icmp from anywhere",
      "ipv6-icmp from anywhere",
    ]);
  });

  it("stays within Proxmox' limits for all IDs", () => {
    for (let id = 1; id <= 254; id++) {
      const { name, rules } = groupOf({ id }, ["fd00:0:0:10::/64", "10.0.10.0/24"]);
      assert.match(name, /^[A-Za-z][A-Za-z0-9_-]{1,17}$/);
      for (const { source, dest, dport } of rules) {
        const families = new Set([source, dest].flatMap((list) => (list ? list.split(",").map(familyOf) : [])));
        assert.ok(families.size <= 1, "families do not mix in a rule");
        const ports = (dport ?? "").split(/[,:]/);
        assert.ok(ports.length <= 15, "iptables' multiport supports 15 ports");
      }
    }
  });
});
