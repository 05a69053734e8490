import { hostPreparation } from "../../../components/network/host-script.ts";
import { staticRoutes, vyosRoutes } from "../../../components/network/routes.ts";
import { either } from "../../config/suggest.ts";
import { planningSteps } from "../../program/plan/planning.ts";
import { planFromFiles } from "../cluster-state/planned-cluster.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { projectFolder } from "../project/folders.ts";

const words = ["routes", "hosts", "vyos", "frr", "downstream", "dns", "host-setup", "gateway"];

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
  words,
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
    const { addresses } = plan.facts;
    const routes = staticRoutes(addresses, shared);
    const texts = planningSteps("networkTexts").map((textsOf) => textsOf(plan, shared));
    const added: Partial<Record<string, string>> = Object.assign({}, ...texts);
    const hosts = addresses.sdn ? added.hosts : `# cluster ${addresses.clusterName} needs no script on the hosts\n`;
    const parts: typeof added = {
      ...added,
      routes,
      hosts,
      "host-setup": addresses.sdn && hosts ? hostPreparation + hosts : hosts,
      gateway: [vyosRoutes(routes), added.downstream, added.dns].filter((text) => text !== undefined).join("\n"),
    };
    const known = words.filter((word) => parts[word] !== undefined);
    const text = known.includes(part) ? parts[part] : undefined;
    if (text === undefined) throw new UsageError(`unknown part "${part}"; use ${either(known)}`);
    process.stdout.write(options.json ? `${JSON.stringify({ [part]: text }, undefined, 2)}\n` : text);
    return exitCodes.ok;
  },
});
