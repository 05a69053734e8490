import { hostPreparation } from "../../../components/network/host-script.ts";
import { staticRoutes, vyosRoutes } from "../../../components/network/routes.ts";
import { either } from "../../config/suggest.ts";
import { routerOf } from "../../features/router/plan/router-access.ts";
import { routerConfiguration } from "../../features/router/resources/router.ts";
import { dnsCommands } from "../../features/router/resources/router-dns.ts";
import { forwardingOf } from "../../program/plan/dns/forwarding.ts";
import { planFromFiles } from "../cluster-state/planned-cluster.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "<cluster> <part>",
  details: `Reads only the stack files, so it works before the first up. The parts:
  routes      static routes to a cluster in mode sdn, for a machine or router
  hosts       script for every Proxmox host, in mode sdn
  vyos        commands for a VyOS router
  frr         configuration for FRR
  downstream  commands for a VyOS router as the gateway of downstream clusters
  dns         commands with which a VyOS router forwards the zones of PowerDNS
  host-setup  like hosts; also installs FRR and disables the reverse path filter
  gateway     routes, downstream and dns together, for a VyOS router`,
  words: ["routes", "hosts", "vyos", "frr", "downstream", "dns", "host-setup", "gateway"],
  tools: "lab",
  examples: [
    ["Print the static routes to the cluster luna", "network luna routes"],
    ["Print the script that prepares a host for it", "network luna host-setup"],
    ["Print the commands for a VyOS router", "network luna vyos"],
  ],
  options: commonOptions,
  onlyReads: () => true,
  readsProgram: true,
  async run({ names: [stack = "", part = ""], options }) {
    const { plan, shared } = planFromFiles(projectFolder(options), stack, options.lab);
    const { facts, config } = plan;
    const { addresses, nodes } = facts;
    const hostAddresses = Object.values(shared.proxmox.hosts).flatMap((host) => host.addresses);
    const router = routerOf(config, shared);
    const single = {
      routes: staticRoutes(addresses, shared),
      hosts: `# cluster ${addresses.clusterName} needs no script on the hosts\n`,
      ...routerConfiguration({ addresses, nodes, zone: shared.sdn?.zone, site: shared, hostAddresses, router }),
      downstream: plan.downstream?.router ?? `# cluster ${addresses.clusterName} has no downstream clusters\n`,
      dns: dnsCommands(forwardingOf(plan)),
    };
    const parts = {
      ...single,
      "host-setup": addresses.sdn ? hostPreparation + single.hosts : single.hosts,
      gateway: [vyosRoutes(single.routes), single.downstream, single.dns].join("\n"),
    };
    const text = new Map(Object.entries(parts)).get(part);
    if (text === undefined) throw new UsageError(`unknown part "${part}"; use ${either(Object.keys(parts))}`);
    process.stdout.write(options.json ? `${JSON.stringify({ [part]: text }, undefined, 2)}\n` : text);
    return exitCodes.ok;
  },
});
