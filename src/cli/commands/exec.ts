import { existsSync } from "node:fs";
import { delimiter, dirname, isAbsolute, join, resolve } from "node:path";
import { clusterStacksIn, readStackFiles, renameHint, type StackFiles, stackFileName } from "../../config/load.ts";
import { ConfigError } from "../../config/problems.ts";
import { parseStackYaml } from "../../config/stack-yaml.ts";
import { readText } from "../../config/text-file.ts";
import { readYaml } from "../../config/yaml-text.ts";
import { pulumiArguments } from "../../model/pulumi-arguments.ts";
import { sharedStack } from "../../program/names.ts";
import { compileCacheFolder } from "../../setup/places.js";
import { requiredVersions } from "../../setup/talosctl.ts";
import { withTemporaryFolder } from "../../util/private-folder.ts";
import { talosctlProgram } from "../../util/required-tools.ts";
import { clients, labProgram } from "../access/lab-programs.ts";
import { keepingSettings, labArguments, type PulumiCall } from "../access/lab-pulumi.ts";
import { dependsOnState, operationOf, runProgramVariables } from "../access/pulumi-operation.ts";
import { screenVariables } from "../access/pulumi-screen.ts";
import { checkLocalBackend, createLocalStack } from "../backend/local-backend.ts";
import { hasLogin } from "../backend/login.ts";
import { removeTornSidecars } from "../backend/sidecars.ts";
import { UsageError } from "../command-line/arguments.ts";
import { commonOptions, defineCommand } from "../command-line/command.ts";
import { runInForeground } from "../command-line/foreground.ts";
import { refuseMisplacedOptions } from "../command-line/misplaced-options.ts";
import type { Engine } from "../engine/engine.ts";
import { findDownstream } from "../project/downstream-names.ts";
import { type Folders, foldersOf, projectFolder } from "../project/folders.ts";
import { refuseOtherName } from "../project/other-names.ts";
import { projectSettings } from "../project/project-settings.ts";

/** Pulumi commands for which `exec` first creates a missing stack. */
const createStack = ["config", "preview", "up"];

/** Commands of Pulumi that can run the program. */
const operations = ["preview", "up", "refresh", "destroy"];

export default defineCommand({
  names: "<program> [arguments...]",
  details: `Runs the program with the tools that Orrery installed, and with the passphrase, tokens and CA certificates
that init saved. Everything after the program's name is passed to it, and its exit code is returned. With --folder, it
runs in that folder.`,
  tools: "all",
  passesOn: true,
  // kubectl and talosctl change no files in the site, except in the lab.
  onlyReads: ({ names: [program = ""], options }) => !options.lab && ["kubectl", "talosctl"].includes(program),
  examples: [
    ["List the pods of the cluster luna", "exec --stack luna kubectl get pods -A"],
    ["List its nodes in the lab", "exec --stack luna --lab kubectl get nodes"],
    ["Power off a VM in the lab", "exec --lab qm stop 102021"],
    ["Show the etcd service on a control plane node", "exec --stack luna talosctl -n 192.168.1.11 service etcd"],
    ["Show the outputs of its stack", "exec --stack luna pulumi stack output"],
  ],
  options: {
    stack: {
      type: "string",
      value: "name",
      description: "select this stack for pulumi, and its cluster for kubectl and talosctl",
    },
    "without-setup": {
      type: "boolean",
      description: "don't install missing tools, for example to run unit tests",
    },
    lab: commonOptions.lab,
    folder: commonOptions.folder,
  },
  check: ({ names }) => refuseMisplacedOptions(names),
  async run({ names: [program = "", ...args], options }) {
    const { stack, lab } = options;
    const file = lab ? labProgram(program, args) : program;
    const project = projectFolder(options);
    const known = [sharedStack, ...clusterStacksIn(project)];
    const isPulumi = program === "pulumi";
    const downstream = stack === undefined || isPulumi ? undefined : findDownstream(project, stack);
    if (stack !== undefined && !known.includes(stack) && !downstream) {
      refuseOtherName(project, stack);
      const hint = renameHint(project, stack);
      throw new UsageError(
        `unknown stack "${stack}": ${stackFileName(stack)} does not exist; available: ${known.join(", ")}${hint ? `; ${hint}` : ""}`,
      );
    }
    const folders = foldersOf(project, lab);
    const cwd = isPulumi && lab ? folders.work : resolve(options.folder ?? ".");
    if (isPulumi && !lab) await preparePulumi(project, cwd, args, stack);
    const talosctl = lab ? undefined : requiredVersions([project]).map(talosctlProgram).findLast(isAbsolute);
    const start = (variables: NodeJS.ProcessEnv = {}, words: string[] = args) => {
      const PATH = [...(talosctl ? [dirname(talosctl)] : []), variables.PATH ?? process.env.PATH].join(delimiter);
      const env = {
        ...process.env,
        // Pulumi's runner needs a separate compile cache, and cannot replace one that it has inherited.
        ...(process.env.NODE_COMPILE_CACHE === compileCacheFolder && { NODE_COMPILE_CACHE: undefined }),
        // The lab does not replace programs such as helm, which would use the user's clusters.
        ...(lab && { KUBECONFIG: join(folders.root, "kubeconfig"), TALOSCONFIG: join(folders.root, "talosconfig") }),
        ...(lab && { ORRERY_LAB_WORK: folders.work }),
        ...(isPulumi && screenVariables(pulumiCall(args).command, args)),
        ...variables,
        ...(stack && { PULUMI_STACK: stack }),
        PATH,
      };
      const run = (more: NodeJS.ProcessEnv = {}): Promise<number> =>
        runInForeground(file, words, cwd, { ...env, ...more });
      return isPulumi ? withTemporaryFolder(run) : run();
    };
    const call = pulumiCall(args, stack ?? (process.env.PULUMI_OPTION_STACK || process.env.PULUMI_STACK || undefined));
    const operation = isPulumi ? operationOf(args, process.env, projectSettings(project).options?.refresh) : undefined;
    const isChecked = operation !== undefined && dependsOnState(operation) && (lab || hasLogin(project));
    const startPulumi = async (words: string[], engine?: Engine): Promise<number> => {
      const added =
        engine && isChecked
          ? await (await import("../access/pulumi-run.ts")).prepareOperation(engine, operation, cwd, call.stack)
          : { args: [] };
      // `destroy` must run the program, because the program registers the delete hooks.
      const runsProgram = added.runsProgram || operation?.verb === "destroy";
      return start(runsProgram ? runProgramVariables(process.env) : {}, [...words, ...added.args]);
    };
    const cluster = isPulumi ? undefined : (downstream?.stack ?? stack);
    if (!lab && !cluster && !isChecked) return isPulumi ? startPulumi(args) : start();
    const { savedToolAccess, withDownstreamAccess, withToolAccess } = await import("../access/exec-variables.ts");
    const enter = (access: NodeJS.ProcessEnv = {}): Promise<number> =>
      downstream ? withDownstreamAccess(String(access.KUBECONFIG), downstream.cluster, start) : start(access);
    const saved = cluster ? savedToolAccess(folders, cluster) : undefined;
    // An engine would overwrite the copies of the stack files, which a running command can be using.
    if (saved && !lab) return enter(saved);
    const { withEngine } = await import("../context/with-engine.ts");
    const canDeploy = isPulumi ? operations.includes(call.command) : !clients.includes(program);
    const sources = await sourcesOf(folders, lab, canDeploy);
    return withEngine(options, sources, async (engine) => {
      if (isPulumi && !lab) return startPulumi(args, engine);
      if (isPulumi) {
        const words = labArguments(args, call, known, engine.settings.lab?.secretsProvider ?? "default");
        const isSelect = call.command === "stack" && call.words[0] === "select";
        const name = (isSelect && call.words[1]) || call.stack;
        if (name && known.includes(name) && (isSelect || createStack.includes(call.command))) {
          await engine.openOrCreate(name);
          if (sources.files) await prepareLabSecrets(name, folders, sources.files);
        }
        const setsConfig = call.command === "config" || args.some((word) => /^(-c|--config(=|$))/.test(word));
        return setsConfig ? keepingSettings(folders, () => startPulumi(words, engine)) : startPulumi(words, engine);
      }
      const { prepareScript } = await import("../access/lab-script.ts");
      const ofScript = sources.files && (await prepareScript(engine, sources.files, program));
      const enterWith = (access?: NodeJS.ProcessEnv) => enter({ ...ofScript, ...access });
      return cluster && !saved
        ? withToolAccess(engine, cluster, downstream ? "kubectl" : program, enterWith)
        : enterWith(saved);
    });
  },
});

/** In the lab, Pulumi reads the copies of the stack files. It must not deploy an earlier copy instead of an invalid file. */
async function sourcesOf(
  folders: Folders,
  lab: boolean,
  canDeploy: boolean,
): Promise<{ files?: StackFiles; skipped?: string[] }> {
  if (!lab) return { skipped: (await import("../project/usable-files.ts")).usableFiles(folders).skipped };
  if (canDeploy) return { files: readStackFiles(folders.project) };
  const { invalidFiles, readOwnFiles, warnOfIgnored } = await import("../project/own-files.ts");
  const { files, ignored } = readOwnFiles(folders, [], "read");
  warnOfIgnored(ignored);
  return { files, skipped: invalidFiles(folders, ignored) };
}

function pulumiCall(args: string[], selected?: string): PulumiCall {
  const { verb, words, flags } = pulumiArguments(args);
  return {
    command: verb ?? words[0] ?? "",
    words: words.slice(1),
    stack: flags.stack?.at(-1) ?? selected,
    folder: flags.cwd?.at(-1),
  };
}

/** Checks that the CLI will use the site's own state, and creates a missing stack as `orrery up` does. */
async function preparePulumi(project: string, cwd: string, args: string[], selected?: string): Promise<void> {
  checkLocalBackend(project);
  await removeTornSidecars(project);
  const { command, stack, folder } = pulumiCall(args, selected);
  if (folder !== undefined && resolve(cwd, folder) !== project) {
    throw new UsageError(
      `pulumi would run in ${folder} with the backend and tokens of ${project}; ` +
        "instead of -C or --cwd, put --folder before the word pulumi",
    );
  }
  // The CLI asks for a login before the program can report missing credentials.
  if (operations.includes(command) && !hasLogin(project)) {
    process.stderr.write("note: you are not logged in to Pulumi; to use simulated hosts, put --lab after exec\n");
  }
  if (stack === undefined || !existsSync(join(project, stackFileName(stack)))) return;
  if (["config", ...operations].includes(command)) requireYaml(project, stackFileName(stack));
  if (createStack.includes(command)) await createLocalStack(project, stack);
}

/** Generates the secrets of add-ons, as `up --lab` does. The program reports a stack file that is not valid. */
async function prepareLabSecrets(stack: string, folders: Folders, files: StackFiles): Promise<void> {
  if (!(stack in files.clusters)) return;
  const { checkCluster } = await import("../../program/plan/plan.ts");
  const { setLabSecrets } = await import("../lab/random-secrets.ts");
  const { plan } = checkCluster(stack, files);
  if (plan) await setLabSecrets(stack, folders, plan);
}

/**
 * Checks the YAML first, because Pulumi's error quotes an unknown alias, which can be a password that starts with `*`.
 * @throws ConfigError
 */
function requireYaml(project: string, file: string): void {
  const text = readText(join(project, file));
  try {
    parseStackYaml(text);
  } catch {
    const { problems } = readYaml(text);
    if (problems.length > 0) throw new ConfigError(problems.map((problem) => ({ file, ...problem })));
  }
}
