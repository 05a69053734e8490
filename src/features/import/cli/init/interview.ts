/** Writes the shared stack file for a running cluster. `import` writes that of the cluster, because it can encrypt secrets. */
import { existsSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import type { Dialog } from "../../../../cli/command-line/dialog.ts";
import { accessFor } from "../../../../cli/init/access.ts";
import { type Answers, completeAnswers, questions } from "../../../../cli/init/answers.ts";
import type { AccessOptions } from "../../../../cli/init/endpoints.ts";
import type { NewSite } from "../../../../cli/init/interview.ts";
import { hostLayout } from "../../../../cli/init/layout.ts";
import { plannedSite } from "../../../../cli/init/new-site.ts";
import { chosenHosts } from "../../../../cli/init/proposals.ts";
import { block, proxmoxText, sharedFile } from "../../../../cli/init/templates.ts";
import { invocation } from "../../../../config/hint-context.ts";
import { stackFileName } from "../../../../config/load.ts";
import { shellWord } from "../../../../model/shell-word.ts";
import { sharedStack } from "../../../../program/names.ts";
import type { Variables } from "../../../../proxmox/credentials.ts";
import { usualTalosconfig } from "../talos-access.ts";
import { type FoundHosts, findHosts, importNeeds, looksVirtual, poolSteps } from "./hosts.ts";
import { type ClusterOptions, type ReadCluster, readCluster } from "./read-cluster.ts";
import { type FoundRelease, releaseOf } from "./release.ts";

export async function interviewCluster(
  folder: string,
  options: ClusterOptions & Answers & AccessOptions,
  dialog: Dialog,
  env: Variables = process.env,
): Promise<NewSite> {
  const { id } = options;
  if (id !== undefined) await completeAnswers({ id }, undefined, { id: questions.id });
  const cluster = await readCluster(folder, options, dialog);
  const hosts = await findHosts(cluster.nodes, options.lab ? { ...options, endpoint: ["none"] } : options, dialog, env);
  const release = releaseOf(cluster.nodes, hosts?.vms.map(({ node }) => node) ?? []);
  const used = hosts?.endpoints.filter(({ found }) => chosenHosts(found, hosts.answers).length > 0) ?? [];
  const site = hosts ? proxmoxText(hosts.answers, hostLayout(hosts.answers, hosts.found, used)) : "";
  const files = { [stackFileName(sharedStack)]: sharedTextFor(site, release) };
  const planned = plannedSite(files);
  // The hosts only change once the stack file is known to be valid.
  const access = hosts && (await accessFor(used, planned, (part) => importNeeds(part, hosts.vms), dialog, env));

  const path = resolve(options.talosconfig);
  // The two paths can lead through different links, as they do after `init <folder>` has entered the site.
  const inSite = relative(
    existsSync(folder) ? realpathSync(folder) : folder,
    join(realpathSync(dirname(path)), basename(path)),
  );
  const isInSite = !inSite.startsWith(`..${sep}`) && !isAbsolute(inSite);
  const flags = [
    `--talosconfig ${shellWord(isInSite && invocation()?.folder === undefined ? inSite : path)}`,
    ...cluster.given.map((address) => `--node ${shellWord(address)}`),
    ...(id === undefined ? [] : [`--id ${id}`]),
  ];
  return {
    ...access,
    files,
    isConnected: true,
    isBareMetal: !hosts,
    steps: [...(access?.steps ?? []), ...(hosts ? poolSteps(hosts) : [])],
    ignored: isInSite ? [`/${inSite.replaceAll(sep, "/").replace(/[*?[\\]| $/g, "\\$&")}`] : [],
    summary: [...summaryOf(cluster, release, hosts), ...(access?.notes ?? []), ...talhelperLines(path), ""],
    toImport: { stack: cluster.name, flags },
  };
}

/** In the lab, a file that doesn't exist selects the example cluster. */
export async function askForTalosconfig(folder: string, lab: boolean, { ask }: Dialog): Promise<string> {
  const usual = [resolve("clusterconfig/talosconfig"), resolve("talosconfig")].find(existsSync) ?? usualTalosconfig();
  const suggested = lab ? join(folder, "talosconfig") : usual;
  let text = "Path of the cluster's talosconfig";
  for (;;) {
    const path = ((await ask?.(`${text} [${suggested}]: `))?.trim() || suggested).replace(/^~(?=\/)/, homedir);
    if (lab || !ask || existsSync(path)) return path;
    text = `  must be a file, and ${resolve(path)} does not exist`;
  }
}

function sharedTextFor(site: string, { secureBoot, extensions, platform, allowNewerTalos, ...versions }: FoundRelease) {
  const list = extensions.map((name) => `\n          - name: ${name}`).join("");
  const release = block({ platform, allowNewerTalos }, 8) + (list && `\n        extensions:${list}`);
  return sharedFile({ "secure-boot": secureBoot ? "yes" : "no" }, site, release, versions);
}

function summaryOf({ name, nodes }: ReadCluster, release: FoundRelease, hosts: FoundHosts | undefined): string[] {
  const vmOf = (node: (typeof nodes)[number]) => hosts?.vms.find((vm) => vm.node === node);
  const unmanaged = nodes.filter((node) => looksVirtual(node) && !vmOf(node)).map((node) => node.name);
  return [
    `Cluster ${name} runs Talos ${release.talos} and Kubernetes ${release.kubernetes}:`,
    ...nodes.map((node) => {
      const vm = vmOf(node);
      const role = node.role === "worker" ? "worker" : "control plane";
      return `  ${node.name}  ${node.address}  ${role}, ${vm ? `VM ${vm.vmId} on ${vm.host}` : "bare metal"}`;
    }),
    ...(unmanaged.length > 0
      ? [
          `These nodes seem to be VMs, but Orrery will treat them as bare metal: ${unmanaged.join(", ")}`,
          `To let it manage the VMs, delete ${stackFileName(sharedStack)}, and run init again with their hosts in --endpoint.`,
        ]
      : []),
    ...(release.allowNewerTalos
      ? [
          `Orrery doesn't know Talos ${release.talos} yet, so the release has allowNewerTalos. Look for an update first.`,
        ]
      : []),
    "The nodes keep their Secure Boot and disk encryption settings.",
  ];
}

/** talhelper writes the talosconfig to `clusterconfig/`, next to its own files. */
function talhelperLines(talosconfig: string): string[] {
  if (!["yaml", "yml"].some((type) => existsSync(join(dirname(talosconfig), "..", `talconfig.${type}`)))) return [];
  return [
    "The import reads the nodes instead of talconfig.yaml, so first apply any changes that you still need with talhelper.",
    "Keep talsecret.sops.yaml until you have a backup. To keep your patch files too, pass them to the import:",
    "  node_modules/orrery/docs/import.md#from-talhelper-topf-or-terraform",
  ];
}
