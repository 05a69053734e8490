/** Reads a running cluster before its site exists, and with it the stack file from which the tools follow. */
import { resolve } from "node:path";
import { stringify } from "yaml";
import { UsageError } from "../../../../cli/command-line/arguments.ts";
import type { Dialog } from "../../../../cli/command-line/dialog.ts";
import { installTools } from "../../../../cli/context/install-tools.ts";
import { completeAnswers, listOf, questions } from "../../../../cli/init/answers.ts";
import { firstRelease } from "../../../../cli/init/templates.ts";
import { stackFileName } from "../../../../config/load.ts";
import type { Versions } from "../../../../model/facts.ts";
import { sharedStack } from "../../../../program/names.ts";
import { withPrivateFolder } from "../../../../util/private-folder.ts";
import { requireSecrets } from "../../operations/secrets-bundle.ts";
import { type DiscoveredCluster, discoverCluster } from "../../operations/survey.ts";
import { readTalosconfig } from "../talos-access.ts";
import { inLab } from "./in-lab.ts";

export interface ClusterOptions {
  talosconfig: string;
  node: string[];
  cluster?: string;
  lab: boolean;
}

export interface ReadCluster extends DiscoveredCluster {
  /** Of its stack. */
  name: string;
  /** Addresses that `import` needs as `--node`. */
  given: string[];
}

/** Only reads from the nodes. @throws Error if `import` could not read the cluster either */
export async function readCluster(folder: string, options: ClusterOptions, dialog: Dialog): Promise<ReadCluster> {
  // The lab changes the working directory.
  const path = resolve(options.talosconfig);
  const read = async (): Promise<ReadCluster> => {
    const name = await askForName(options, readTalosconfig(options.cluster ?? "", path, path), dialog);
    // As in `import`, the name selects a context.
    const { text, addresses, context } = readTalosconfig(name, path, path);
    const given = options.node.length > 0 || addresses.length > 0 ? options.node : await askForNode(dialog);
    if (!options.lab) await installToolsFor(firstRelease, false);
    dialog.tell(`Reading the cluster of the context ${context}, without changing it.`);
    const access = { name, talos: firstRelease.talos, talosconfig: async () => text };
    const prepare = options.lab ? undefined : (versions: Versions) => installToolsFor(versions, false);
    const cluster = await discoverCluster(access, given.length > 0 ? given : addresses, prepare);
    requireSecrets(cluster.nodes);
    return { ...cluster, name, given };
  };
  if (!options.lab) return read();
  await installToolsFor(firstRelease, true);
  return inLab(folder, path, dialog, read);
}

/** The default is never the name of another context, which would select another cluster. */
async function askForName(
  given: ClusterOptions,
  { context, otherContexts }: ReturnType<typeof readTalosconfig>,
  { ask }: Dialog,
): Promise<string> {
  const plain = context
    .toLowerCase()
    .replace(/^.*@/, "")
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^[^a-z]+|-$/g, "");
  const base = questions.cluster.check?.(plain, {}) ? "home" : plain;
  let name = base;
  for (let number = 2; otherContexts.includes(name); number += 1) name = `${base}-${number}`;
  const cluster = { ...questions.cluster, description: "name of the cluster's stack", suggest: () => name };
  return (await completeAnswers(given, ask, { cluster })).cluster ?? "";
}

async function askForNode({ ask }: Dialog): Promise<string[]> {
  if (!ask) throw new UsageError("the talosconfig has no endpoints; name a control plane with --node");
  let addresses: string[] = [];
  while (addresses.length === 0) addresses = listOf((await ask("Address of a control plane node: ")).trim());
  return addresses;
}

function installToolsFor({ talos, kubernetes }: Versions, lab: boolean): Promise<void> {
  return withPrivateFolder(async ({ write }, folder) => {
    const shared = { releases: { found: { talos, kubernetes } } };
    await write(stackFileName(sharedStack), stringify({ config: { "orrery:shared": shared } }));
    await installTools({ folder, lab }, "all", false);
  });
}
