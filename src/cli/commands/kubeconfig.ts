import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve, sep } from "node:path";
import { orrery } from "../../config/command-name.ts";
import { resultJson } from "../../config/locations.ts";
import { collectAccess } from "../access/collect.ts";
import { canBeConfig, editConfig, readConfig } from "../access/config-file.ts";
import { mergeKubeconfig, mergeTalosconfig } from "../access/merge.ts";
import { backendNote } from "../backend/missing-stack.ts";
import { commonOptions, defineCommand, exitCodes } from "../command-line/command.ts";
import { interruptible } from "../progress/result.ts";
import { openTerminal, print } from "../progress/terminal.ts";
import { foldersOf, lastingPath, projectFolder } from "../project/folders.ts";

export default defineCommand({
  names: "[clusters...]",
  details: `Adds an admin context for each deployed cluster and its downstream clusters, plus <cluster>-oidc if the
cluster uses OIDC. It writes to the files in KUBECONFIG and TALOSCONFIG, which default to ~/.kube/config and
~/.talos/config. With --lab, it writes to .orrery/lab instead.`,
  examples: [
    ["Add a context for each cluster", "kubeconfig"],
    ["Add the cluster luna as the context home-luna", "kubeconfig luna --prefix home-"],
    ["Update its context after you rotate its CAs", "kubeconfig luna --replace"],
  ],
  options: {
    prefix: { type: "string", value: "text", description: "prefix for the context names" },
    replace: { type: "boolean", description: "replace entries of other clusters with the same name, after a backup" },
    ...commonOptions,
  },
  onlyReads: ({ options }) => !options.lab,
  async run({ names, options }) {
    const { lab, folder, prefix = "", replace } = options;
    const folders = foldersOf(projectFolder(options), lab);
    const filesOf = (variable: string, usual: string) => {
      if (lab) return [join(folders.root, variable.toLowerCase())];
      const named = (process.env[variable] ?? "")
        .split(delimiter)
        .filter(Boolean)
        .map((path) => resolve(path));
      // `up` and `status` overwrite the files of the project.
      const own = named.filter((path) => !path.startsWith(lastingPath(folders.root) + sep));
      return own.length > 0 ? own : [join(homedir(), usual, "config")];
    };
    const [named, [talosconfig = ""]] = [filesOf("KUBECONFIG", ".kube"), filesOf("TALOSCONFIG", ".talos")];
    const kubeconfigs = named.filter(canBeConfig);
    const kubeconfig = kubeconfigs.find((path) => existsSync(path)) ?? kubeconfigs[0] ?? named[0] ?? "";
    const others = kubeconfigs.filter((path) => path !== kubeconfig).map(readConfig);
    // A broken file is reported before the other one changes.
    for (const path of [kubeconfig, talosconfig]) readConfig(path);

    const { found, problems } = await collectAccess(
      folders,
      { stacks: names, lab, folder },
      interruptible(openTerminal(options)).options,
    );
    if (found.length === 0 && problems.length === 0)
      problems.push(`no cluster is deployed${await backendNote(folders.project, lab)}; run ${orrery("up")} first`);
    const clusters = found.map((access) => ({ ...access, name: prefix + access.name }));
    const files = [
      editConfig(kubeconfig, (document) => mergeKubeconfig(document, clusters, replace, others)),
      editConfig(talosconfig, (document) => mergeTalosconfig(document, clusters, replace)),
    ];
    const lines: string[] = [];
    for (const { path, contexts, backup } of files.filter(({ contexts }) => contexts.length > 0)) {
      lines.push(path, ...contexts.map(({ context, result }) => `  ${context}: ${result}`));
      if (backup) lines.push(`  the previous file is ${backup}`);
      for (const { context } of contexts.filter(({ result }) => result === "conflict")) {
        problems.push(
          `did not add ${context} to ${path}: another cluster has this name; use --prefix, or --replace if its entry is in this file`,
        );
      }
    }
    const ok = problems.length === 0;
    const text = options.json ? [resultJson({ ok, files, problems })] : lines;
    await print(text.map((line) => `${line}\n`).join(""));
    if (!options.json) for (const problem of problems) process.stderr.write(`error: ${problem}\n`);
    return ok ? exitCodes.ok : exitCodes.failed;
  },
});
