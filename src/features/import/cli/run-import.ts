/** `orrery import`: checks everything that can be refused, then writes the stack file and the states. */

import { join, resolve } from "node:path";
import { clusterFiles, writeClusterFiles } from "../../../cli/cluster-state/cluster-files.ts";
import { select } from "../../../cli/cluster-state/stack-selection.ts";
import { readSiteDefaults } from "../../../cli/cluster-state/stored-defaults.ts";
import { UsageError } from "../../../cli/command-line/arguments.ts";
import { withEngine } from "../../../cli/context/with-engine.ts";
import type { Engine } from "../../../cli/engine/engine.ts";
import { decryptedConfig, proxmoxOf, variablesOf } from "../../../cli/engine/proxmox.ts";
import { hasProxmoxKeys, usesEsc } from "../../../cli/engine/stack-secrets.ts";
import { configKeys } from "../../../cli/engine/work-copy.ts";
import type { LabSettings } from "../../../cli/lab/enter-lab.ts";
import { setLabSecrets } from "../../../cli/lab/random-secrets.ts";
import type { Stop } from "../../../cli/progress/stop.ts";
import { Tracker } from "../../../cli/progress/tracker.ts";
import { projectFolder } from "../../../cli/project/folders.ts";
import { refuseOtherName } from "../../../cli/project/other-names.ts";
import { breakStaleLocks } from "../../../cli/state-repair/locks.ts";
import { orrery } from "../../../config/command-name.ts";
import { oldestDefaults } from "../../../config/defaults.ts";
import { readStackFiles, type StackFiles, stackFileName } from "../../../config/index.ts";
import { readText } from "../../../config/text-file.ts";
import { defaultsOf } from "../../../model/defaults/defaults.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { onlineNodes } from "../../../model/offline.ts";
import { StoredResources } from "../../../model/stored-resources.ts";
import { inventoryOf } from "../../../operations/observed/owner-inventory.ts";
import type { KeptDefaults } from "../../../program/charts/kept-defaults.ts";
import { sharedStack } from "../../../program/names.ts";
import { type ClusterPlan, checkCluster } from "../../../program/plan/plan.ts";
import { expectedSecrets } from "../../../program/plan/secrets.ts";
import { deployedIn } from "../../../program/read/deployed.ts";
import { ProxmoxApi } from "../../../proxmox/api.ts";
import { evenCountWarnings } from "../../../talos/nodes/control-plane-count.ts";
import { recordsOfFeatures } from "../operations/importing.ts";
import { requireSecrets } from "../operations/secrets-bundle.ts";
import { discoverCluster, surveyCluster } from "../operations/survey.ts";
import { assumedDefaultsWarnings } from "./assumed-defaults.ts";
import { buildState, type Import, isComplete } from "./build-state.ts";
import { hostsOfVms, listedGuests } from "./existing-vms.ts";
import { firstChanges } from "./first-changes.ts";
import { requireBootableImages } from "./first-state.ts";
import { foreignAddons } from "./foreign-addons.ts";
import { mixedVersionWarnings } from "./mixed-versions.ts";
import { describeNewStack, type ImportRequest, readPatchFiles, saveNewStack } from "./new-stack.ts";
import { readTalosconfig } from "./talos-access.ts";
import { requireAllEndpoints, requireVmAccess } from "./vm-access.ts";

interface ImportResult {
  /** Stacks that have got a state. */
  stacks: string[];
  /** Name of the new stack file. */
  file?: string;
  /** New files with its large patches. @default none */
  patchFiles?: string[];
  /** Its text, in a dry run. */
  text?: string;
  /** Why Orrery cannot use that text. */
  problems?: string;
  warnings: string[];
}

/** Inputs that all steps of an import share. */
interface ImportRun {
  request: ImportRequest;
  files: StackFiles;
  patchFiles: Map<string, string>;
  engine: Engine;
  stop: Stop;
  log: (line: string) => void;
}

export async function runImport(
  request: ImportRequest,
  { stop, ...settings }: LabSettings & { stop: Stop },
  log: ImportRun["log"],
): Promise<ImportResult> {
  const project = projectFolder(request);
  if (request.stack.includes("/")) refuseOtherName(project, request.stack);
  const files = readStackFiles(project);
  // The lab changes the working directory.
  const talosconfig = request.talosconfig && resolve(request.talosconfig);
  const patchFiles = readPatchFiles(request.patches ?? [], project);
  return withEngine(request, { ...settings, files }, (engine) =>
    importStacks({ request: { ...request, talosconfig }, files, patchFiles, engine, stop, log }),
  );
}

async function importStacks(run: ImportRun): Promise<ImportResult> {
  const { request, files, engine, log } = run;
  const { folders } = engine;
  const { stack: name } = request;
  const [own, shared] = await Promise.all([engine.readState(name), engine.readState(sharedStack)]);
  if (isComplete(own)) throw new UsageError(`stack ${name} already has a state, and import never overwrites one`);
  const isNew = name !== sharedStack && !(name in files.clusters);
  checkRequest(request, isNew);
  const result: ImportResult = { stacks: [], warnings: [] };
  const warn = (...warnings: string[]) => {
    for (const warning of warnings) log(`warning: ${warning}`);
    result.warnings.push(...warnings);
  };
  if (name === sharedStack) {
    warn(...(await importStack(run, name)));
    return { ...result, stacks: [name] };
  }

  const saved = clusterFiles(folders, name).talosconfig;
  const { text, addresses } = readTalosconfig(files.clusters[name]?.name ?? name, request.talosconfig, saved);
  const talos = Object.values(files.shared.releases).at(-1)?.talos ?? "";
  const access = { name, talos, talosconfig: async () => text };
  if (isNew) {
    const given = request.nodes?.length ? request.nodes : addresses;
    if (given.length === 0) throw new UsageError("the talosconfig has no endpoints; name a control plane with --node");
    log(`${name}: reading the cluster`);
    const file = await describeNewStack(request, files, await discoverCluster(access, given), run.patchFiles);
    // A run that continues with the saved file cannot repeat these.
    warn(...file.warnings);
    if (request.dryRun) return { ...result, text: file.text, problems: file.error?.message };
    await saveNewStack(request, engine, file, isComplete(shared));
    result.file = stackFileName(name);
    if (file.files.size > 0) result.patchFiles = [...file.files.keys()];
  }

  const selection = select(folders.project, { verb: "up", stacks: [name], lab: request.lab });
  // An imported stack `shared` gets the oldest defaults.
  const kept = isComplete(shared) ? { defaults: await readSiteDefaults(engine) } : {};
  const written = checkCluster(name, selection.files, { kept }).plan;
  if (!written) throw new Error(`${stackFileName(name)} has no cluster`);
  if (!isNew && defaultsOf(written.facts) === oldestDefaults)
    warn(...assumedDefaultsWarnings(name, selection.files, written));
  const hosts = isNew || request.dryRun ? undefined : await locateVms(run, written.facts.nodes);
  const plan = hosts?.size ? (planOn(hosts, kept, run) ?? written) : written;
  log(`${name}: reading the nodes`);
  const planned = plan.facts.nodes.map(({ name, role, addresses: [address = ""], isOffline }) => ({
    name,
    role,
    address,
    ...(isOffline && { isOffline }),
  }));
  const survey = await surveyCluster({ ...access, talos: plan.facts.release.talos }, planned, stackFileName(name));
  requireSecrets(survey.nodes);
  requireBootableImages(name, plan, survey);
  if (!isNew)
    warn(
      ...evenCountWarnings(planned),
      ...mixedVersionWarnings(name, survey.nodes),
      ...firstChanges(plan, survey.nodes, await readSecrets(run, plan)),
    );
  const running = { ...access, talos: plan.facts.release.talos, nodes: survey.nodes };
  const foreign = survey.releases && (await foreignAddons(inventoryOf(running, 300), plan));
  warn(...(foreign?.warnings ?? []));
  if (request.dryRun) return { ...result, text: readText(join(folders.project, stackFileName(name))) };
  survey.credentials = await recordsOfFeatures(plan, survey.releases && running);
  for (const each of isComplete(shared) ? [name] : [sharedStack, name]) {
    warn(...(await importStack(run, each, each === name ? { plan, survey, hosts, foreign } : undefined)));
    result.stacks.push(each);
  }
  const silent = onlineNodes(survey.silent);
  if (silent.length > 0) {
    warn(
      `nodes do not answer, so the next \`up\` configures them again: ${silent.map((node) => node.name).join(", ")}`,
    );
  }
  if (!survey.releases) {
    const refresh = orrery(`up ${name} --refresh`);
    warn(`Kubernetes does not answer, so all add-ons count as installed; once it does, run \`${refresh}\``);
  }
  return result;
}

/** Returns the values of the plan's secret keys. The CLI only decrypts those of a stack that exists, and a dry run creates none. */
async function readSecrets(
  { engine, request }: ImportRun,
  plan: ClusterPlan,
): Promise<Record<string, string | undefined>> {
  const keys = expectedSecrets(plan).map(({ configKey }) => configKey);
  const text = readText(join(engine.folders.work, stackFileName(request.stack)));
  if (!keys.some((key) => usesEsc(text) || configKeys(text).includes(`orrery:${key}`))) return {};
  const stack = await (request.dryRun ? engine.open(request.stack) : engine.openOrCreate(request.stack));
  const config = stack ? await decryptedConfig(engine, request.stack) : {};
  return Object.fromEntries(keys.map((key) => [key, config[`orrery:${key}`]]));
}

/** Returns the hosts that the plan must use. @throws Error if the provider could not read a VM */
async function locateVms({ engine, files, request }: ImportRun, nodes: NodePlan[]): Promise<Map<string, string>> {
  const { stack } = request;
  // The CLI only decrypts the configuration of a stack that exists.
  if (hasProxmoxKeys(readText(join(engine.folders.work, stackFileName(stack))))) await engine.openOrCreate(stack);
  const env = await variablesOf(engine, stack, files.shared.proxmox);
  const api = new ProxmoxApi(files.shared.proxmox, env);
  await requireAllEndpoints(api);
  const hosts = await hostsOfVms(api, nodes);
  const vms = nodes.flatMap(({ name, vm }) => (vm ? { vmId: vm.vmId, host: hosts.get(name) ?? vm.host } : []));
  await requireVmAccess(files.shared, vms, env);
  return hosts;
}

/** Plans the cluster with its VMs on their hosts. The program reports the problems of this plan. */
function planOn(hosts: ReadonlyMap<string, string>, kept: KeptDefaults, { request, files }: ImportRun) {
  const nodes = new Map([...hosts].map(([name, host]) => [name, { host }]));
  return checkCluster(request.stack, files, { kept, deployed: { ...deployedIn(StoredResources.none), nodes } }).plan;
}

async function importStack(run: ImportRun, name: string, cluster?: Import["cluster"]): Promise<string[]> {
  const { engine, files, request, stop, log } = run;
  const { folders } = engine;
  const stack = await engine.openOrCreate(name);
  await breakStaleLocks(stack);
  const api = await proxmoxOf(engine, name, files.shared.proxmox);
  if (!cluster) await requireAllEndpoints(api);
  if (request.lab && cluster) await setLabSecrets(name, folders, cluster.plan);
  const step: Import["step"] = async (phase, work) => {
    stop.run.throwIfAborted();
    log(`${name}: ${phase}`);
    const tracker = new Tracker();
    return work({ onEvent: (event) => tracker.take(event), signal: stop.engine }).catch((error: unknown) => {
      const reasons = [...new Set(tracker.errors.map(({ text }) => text))].join("\n") || messageOf(error);
      throw new Error(
        `the import of stack ${name} failed while ${phase}; fix the cause, then run the same command again:\n${reasons}`,
      );
    });
  };
  const listGuests = () => listedGuests(api);
  const warnings = await buildState({ stack, project: engine.project, cluster, listGuests, step });
  if (cluster) writeClusterFiles(folders, name, await stack.outputs());
  return warnings;
}

function checkRequest({ stack, dryRun }: ImportRequest, isNew: boolean): void {
  if (dryRun && stack === sharedStack) throw new UsageError("--dry-run prints the stack file of a cluster; name one");
  if (isNew && !/^[a-z][a-z0-9-]*$/.test(stack)) {
    throw new UsageError(`the name of a cluster must have lower-case letters, digits and dashes, got "${stack}"`);
  }
}
