import { installerOf } from "../../../components/talos-image/image-plan.ts";
import { machineRequirements } from "../../addons/plan/addon-plan.ts";
import { describe } from "../../config/problems.ts";
import { either } from "../../config/suggest.ts";
import { shortName } from "../../model/node-names.ts";
import { StoredResources } from "../../model/stored-resources.ts";
import { parseDocuments } from "../../talos/config/configuration-diff.ts";
import { printedConfiguration } from "../../talos/config/printed-configuration.ts";
import { readTokenIssuer } from "../cluster-state/cluster-files.ts";
import { planFromFiles } from "../cluster-state/planned-cluster.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "<cluster> <node>",
  details: `Generates the configuration that the node would get in a new cluster, including all patches, without
connecting to the cluster. The cluster's keys are replaced by "[secret]", and secret references are left unresolved.

A running node can differ: the installer image is printed without a digest, and a cluster created on an earlier Talos
version keeps that version's format. If you have changed the endpoint, the token issuer is the one that up or status
last saw from this machine.`,
  tools: "lab",
  examples: [
    ["Print the configuration of one of luna's control plane nodes", "machine-config luna lunacp01"],
    ["Print a worker's configuration as JSON", "machine-config luna lunawk01 --json"],
  ],
  options: commonOptions,
  onlyReads: () => true,
  readsProgram: true,
  async run({ names: [stack = "", name = ""], options }) {
    const { plan } = planFromFiles(projectFolder(options), stack, options.lab);
    const { nodes } = plan.facts;
    const node = nodes.find((each) => each.name === name) ?? nodes.find((each) => shortName(each.name) === name);
    if (!node) {
      throw new UsageError(`cluster ${stack} has no node "${name}"; use ${either(nodes.map((each) => each.name))}`);
    }
    const tokenIssuer = readTokenIssuer(foldersOf(projectFolder(options), options.lab), stack);
    const deployed = {
      nodes: new Map(),
      clusterNames: [],
      hasSecrets: false,
      urns: [],
      resources: StoredResources.none,
    };
    const context = {
      ...plan,
      facts: { ...plan.facts, tokenIssuer },
      deployed,
      requirements: machineRequirements(plan.addons),
    };
    const text = printedConfiguration(context, node, installerOf(plan.facts.release, node));
    const warnings = [...(plan.tolerated ?? []).map(describe), ...(plan.patchWarnings ?? [])];
    for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`);
    process.stdout.write(options.json ? `${JSON.stringify(parseDocuments(text), undefined, 2)}\n` : text);
    return exitCodes.ok;
  },
});
