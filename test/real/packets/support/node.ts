/** A node: what Talos does with the network settings of Orrery's patches, and a stand-in for Cilium. */
import assert from "node:assert/strict";
import { machineRequirements } from "../../../../catalogue/plan/addon-plan.ts";
import { placedClusterPatches } from "../../../../machines/config/patches/patches.ts";
import type { Family, NodePlan } from "../../../../model/facts.ts";
import { familyOf, nthAddress, nthSubnet, parseRange } from "../../../../model/ranges.ts";
import type { ClusterPlan } from "../../../../stacks/plan/plan.ts";
import type { Open } from "../../proxmox/support/client.ts";
import type { Machine } from "./guest.ts";

export function ofFamily(all: readonly string[], family: Family): string {
  return all.find((each) => familyOf(each) === family) ?? assert.fail(`${all} has no ${family}`);
}

export class Node {
  readonly machine: Machine;
  readonly plan: NodePlan;
  readonly cluster: ClusterPlan;
  readonly podRanges: string[];
  readonly pods: string[];
  /** Addresses that only this node announces. */
  readonly loadBalancers: string[];
  private readonly patches: Open[];

  constructor(machine: Machine, cluster: ClusterPlan, plan: NodePlan) {
    this.machine = machine;
    this.cluster = cluster;
    this.plan = plan;
    const { podSubnets, loadBalancerRanges } = cluster.facts.addresses;
    const share = { ipv4: 24, ipv6: 64 };
    this.podRanges = podSubnets.flatMap(
      (cidr) => nthSubnet(parseRange(cidr), share[familyOf(cidr)], plan.suffix) ?? [],
    );
    this.pods = this.podRanges.map((cidr) => nthAddress(parseRange(cidr), 1));
    this.loadBalancers = loadBalancerRanges.map((cidr) => nthAddress(parseRange(cidr), plan.suffix));
    const context = { ...cluster, requirements: machineRequirements(cluster.addons) };
    this.patches = placedClusterPatches(context)(plan, "installer").map(({ content }) => content);
  }

  async boot(): Promise<void> {
    const { machine, patches } = this;
    const sysctls = patches.flatMap((patch) => Object.entries(patch.machine?.sysctls ?? {}));
    await machine.run(`sysctl -qw ${sysctls.map((entry) => entry.join("=")).join(" ")}`);
    const links = patches.flatMap((patch) => patch.machine?.network?.interfaces ?? []);
    for (const { interface: name = "eth0", mtu = 65_536, addresses, routes = [] } of links) {
      await machine.ip(
        `link set ${name} mtu ${mtu} up`,
        ...addresses.map((address: string) => `address add ${address} dev ${name}`),
        ...routes.map(({ network, gateway }: Open) => `route add ${network} via ${gateway} metric 1024`),
      );
    }
    const speaker = patches.find(({ kind }) => kind === "ExtensionServiceConfig");
    if (speaker?.name === "bird2") await this.startBird("bird", speaker.configFiles[0].content);
    if (speaker?.name !== "frr") return;
    for (const { mountPath, content } of speaker.configFiles) await machine.write(mountPath, content);
    await machine.startFrr("datacenter");
  }

  /** Routes directly to the pods of the other node. Announces load balancers to the node's speaker, or else on its link. */
  async startCilium(other: Node): Promise<void> {
    const { bgp, vip } = this.cluster.facts.addresses;
    await this.machine.ip(
      "link add cilium_host up type dummy",
      ...this.pods.map((pod) => `address add ${pod} dev cilium_host`),
      ...this.loadBalancers.map((each) => `address add ${each} dev ${bgp ? "cilium_host" : "eth0"} preferred_lft 0`),
      ...other.podRanges.map((cidr) => `route add ${cidr} via ${ofFamily(other.plan.addresses, familyOf(cidr))}`),
    );
    if (!bgp) return;
    const routes = (family: Family, length: number) =>
      `protocol static { ${family}; route ${ofFamily(this.loadBalancers, family)}/${length} blackhole; route ${ofFamily(this.podRanges, family)} blackhole; }`;
    const local = ofFamily(["::1", "127.0.0.1"], familyOf(vip));
    // BIRD does not send its peer's address as the next hop.
    const channel = (family: Family) =>
      `${family} { import none; export all; next hop address ${ofFamily(this.plan.addresses, local === "::1" ? "ipv6" : family)}; extended next hop; };`;
    await this.startBird(
      "cilium",
      `router id 192.0.2.1; protocol device {} ${routes("ipv4", 32)} ${routes("ipv6", 128)}
      protocol bgp { local ${local} port 1790 as ${bgp.ciliumAsn}; neighbor ${local} as ${this.plan.asn}; multihop; ${channel("ipv4")} ${channel("ipv6")} }`,
    );
  }

  /** Source: github.com/siderolabs/talos, internal/app/machined/pkg/controllers/network/address_spec.go. */
  async takeVip(from?: Node): Promise<void> {
    const { vip } = this.cluster.facts.addresses;
    const address = `${vip}/${familyOf(vip) === "ipv4" ? 32 : 128} dev eth0`;
    await from?.machine.ip(`address del ${address}`);
    await this.machine.ip(`address add ${address}`);
    if (familyOf(vip) === "ipv4") await this.machine.run(`arping -U -c 1 -I eth0 ${vip}`);
  }

  private async startBird(name: string, configuration: string): Promise<void> {
    await this.machine.write(`/run/${name}.conf`, configuration);
    await this.machine.run(`bird -c /run/${name}.conf -s /run/${name}.ctl`);
  }
}
