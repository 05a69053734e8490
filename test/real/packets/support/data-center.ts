/** Two hosts on a switch, their router, a machine behind it, and one node of each cluster on each host. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { readStackFiles } from "../../../../config/load.ts";
import { types } from "../../../../model/resource-types.ts";
import { planCluster } from "../../../../stacks/plan/plan.ts";
import { TestSite } from "../../../lab/support/site.ts";
import type { Open } from "../../proxmox/support/client.ts";
import { frrOfVyos } from "../../servers/support/frr.ts";
import { Guest, type Machine } from "./guest.ts";
import { Host } from "./host.ts";
import { Node } from "./node.ts";
import { applyFirewall, clusterResources, createResources, deviceOf, sharedResources } from "./objects.ts";

export const hostAddresses = { pve01: ["10.0.0.11", "fd00::11"], pve02: ["10.0.0.12", "fd00::12"] };
/** Addresses of the machine behind the router. Only the administrator is in `managementRanges`. */
export const administrator = ["10.0.10.2", "fd00:0:0:10::2"];
export const visitor = ["198.51.100.2", "2001:db8::2"];
export const clusters = ["luna", "terra"] as const;
type Cluster = (typeof clusters)[number];

export class DataCenter {
  readonly site = new TestSite(["shared", ...clusters]).withoutBackups();
  readonly hosts: Host[] = [];
  readonly nodes = {} as Record<Cluster, [Node, Node]>;
  router!: Machine;
  outside!: Machine;
  private readonly guest = new Guest();

  /** @param settings keys of each stack file. The releases are named after their BGP speaker */
  constructor(settings: Record<Cluster | "shared", object>) {
    this.site.edit("shared", (config: Open) => {
      const { stable } = config.releases;
      const customExtensions = [{ name: "frr", image: "registry.example.net/frr-talos-extension:v1.0.18" }];
      const image = { source: "imager", repository: "registry.example.net/talos" };
      config.releases = {
        none: stable,
        bird: { ...stable, bgpSpeaker: "bird", extensions: ["siderolabs/bird2"] },
        frr: { ...stable, bgpSpeaker: "frr", extensions: [], customExtensions, image },
      };
      config.proxmox.hosts = { pve01: { addresses: hostAddresses.pve01 }, pve02: { addresses: hostAddresses.pve02 } };
      delete config.proxmox.pciMappings;
      config.firewall = { managementRanges: ["10.0.10.0/24", "fd00:0:0:10::/64"], enabled: true };
      Object.assign(config, settings.shared);
    });
    const small = { controlPlanes: { count: 3 }, workers: {}, addons: {} };
    for (const name of clusters) this.site.edit(name, (config) => Object.assign(config, small, settings[name]));
  }

  /** Connects the machines. Only the first host has a VLAN-aware bridge. */
  async boot(): Promise<void> {
    this.router = await this.guest.addMachine("router");
    this.outside = await this.guest.addMachine("outside");
    await this.router.run("sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1");
    await this.router.ip(
      "link add eth0 address 02:00:00:00:00:01 up type bridge",
      `link add eth1 up type veth peer eth0 netns ${this.outside.pid}`,
      // A bridge without its own MTU follows its ports.
      ...[1499, 1500].map((mtu) => `link set eth0 mtu ${mtu}`),
      ...["10.0.0.1/24", "fd00::1/64"].map((address) => `address add ${address} dev eth0`),
      ...["10.0.10.1/24", "fd00:0:0:10::1/64"].map((address) => `address add ${address} dev eth1`),
      ...administrator.map((address) => `route add default via ${address}`),
    );
    await this.outside.ip(
      "link set eth0 up",
      ...[`${administrator[0]}/24`, `${administrator[1]}/64`, ...visitor].map((each) => `address add ${each} dev eth0`),
      ...["10.0.10.1", "fd00:0:0:10::1"].map((address) => `route add default via ${address}`),
    );
    await withoutOffloading(this.outside);
    for (const [name, addresses] of Object.entries(hostAddresses)) {
      const host = new Host(await this.guest.addMachine(name));
      await this.router.ip(`link add ${name} master eth0 up type veth peer eno1 netns ${host.machine.pid}`);
      await host.boot(addresses, this.hosts.push(host) === 1);
    }
  }

  /** Returns the output of `orrery network`. */
  printed(cluster: Cluster, part: string): string {
    const cliMain = join(import.meta.dirname, "../../../../cli/main.ts");
    const args = [cliMain, "network", cluster, part, "--folder", this.site.folder];
    return execFileSync(process.execPath, args, { encoding: "utf8" });
  }

  /** Configures the VLANs, static routes and BGP of the commands for VyOS. */
  async configureRouter(commands: string): Promise<void> {
    const set = [...new Set(commands.match(/(?<=^set ).*/gm))];
    const translations: [RegExp, string][] = [
      [/^interfaces ethernet (\S+) vif (\d+) mtu '(.*)'/, "link add $1.$2 link $1 mtu $3 up type vlan id $2"],
      [/^interfaces ethernet (\S+) vif (\d+) address '(.*)'/, "address add $3 dev $1.$2"],
      [/^protocols static route6? (\S+) interface/, "route add $1 dev"],
      [/^protocols static route6? (\S+) next-hop/, "route add $1 via"],
    ];
    await this.router.ip(
      ...translations.flatMap(([from, to]) => set.flatMap((line) => (from.test(line) ? line.replace(from, to) : []))),
    );
    await this.router.write("/etc/frr/frr.conf", frrOfVyos({ set, need: [], prefer: [], own: [], notes: [] }));
    await this.router.startFrr("traditional");
  }

  /** Creates the objects of all stacks except for the data center's firewall, and starts the nodes. */
  async deploy(): Promise<void> {
    const files = readStackFiles(this.site.folder);
    const plans = clusters.map((name) => planCluster(name, files));
    const resources = await sharedResources(files.shared);
    for (const plan of plans) resources.push(...(await clusterResources(plan)));
    for (const host of this.hosts) {
      await createResources(host, resources);
      if (files.shared.sdn) await host.act("sdn");
    }
    for (const cluster of plans) {
      const nodes: Node[] = [];
      for (const host of this.hosts) {
        const plan = cluster.facts.nodes.find(({ vm }) => vm?.host === host.machine.name) ?? assert.fail();
        const vm = resources.find(({ type, name }) => type === types.vm && name === plan.name);
        const node = new Node(await this.guest.addMachine(plan.name), cluster, plan);
        const tap = `tap${plan.vm?.vmId}i0`;
        await node.machine.ip(
          `link add eth0 address ${plan.macAddress} type veth peer ${tap} netns ${host.machine.pid}`,
        );
        await withoutOffloading(node.machine);
        await host.act("plug", tap, deviceOf(vm?.inputs));
        await node.boot();
        nodes.push(node);
      }
      const [first, second] = nodes as [Node, Node];
      await Promise.all([first.startCilium(second), second.startCilium(first), first.takeVip()]);
      this.nodes[cluster.facts.name as Cluster] = [first, second];
    }
  }

  async enableFirewall(inputPolicy: "ACCEPT" | "DROP"): Promise<void> {
    this.site.edit("shared", ({ firewall }: Open) => Object.assign(firewall, { inputPolicy }));
    for (const host of this.hosts) await applyFirewall(host, readStackFiles(this.site.folder).shared);
  }

  async stop(): Promise<void> {
    await this.guest.stop();
    this.site.remove();
  }
}

/** Virtual links pass offloaded segments of any size, which would hide a wrong MTU. */
function withoutOffloading(machine: Machine): Promise<string> {
  return machine.run("ethtool -K eth0 tso off gso off");
}
