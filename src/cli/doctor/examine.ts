/** Runs the checks of `doctor`, which find the problems that would make the first `up` fail halfway. */

import { cliWithoutStack } from "../../config/command-name.ts";
import { hostGroups, type ProxmoxServer } from "../../config/host-groups.ts";
import { usesProxmox } from "../../config/index.ts";
import { keyServiceOf } from "../../config/key-service.ts";
import { messageOf } from "../../model/message.ts";
import { sharedStack } from "../../program/names.ts";
import { credentialProblems } from "../../program/plan/credentials.ts";
import { ProxmoxApi } from "../../proxmox/api.ts";
import { accountOf, hasCredentials, stackVariables, tokenVariable, type Variables } from "../../proxmox/credentials.ts";
import { type Selection, select } from "../cluster-state/stack-selection.ts";
import type { RunRequest } from "../command-line/arguments.ts";
import { withEngine } from "../context/with-engine.ts";
import { hasProxmoxKeys, secretProblems, usesEsc } from "../engine/stack-secrets.ts";
import { configKeys } from "../engine/work-copy.ts";
import { type Folders, foldersOf, projectFolder } from "../project/folders.ts";
import { invalidFiles } from "../project/own-files.ts";
import type { Access } from "./access.ts";
import { checkAddresses, probeInLab } from "./addresses.ts";
import { checkClusters } from "./clusters.ts";
import { withoutApi } from "./data-center.ts";
import { checkFeatures, type DeployedReader, doctorParts, otherVmsOf } from "./doctor.ts";
import { checkEtcd } from "./etcd.ts";
import { type CheckResult, error, findingOf, type Get, resultOf, skipped, warning } from "./findings.ts";
import { checkGroups } from "./groups.ts";
import { type Probes, realProbes } from "./probes.ts";
import { withoutSteps, withSteps } from "./steps.ts";
import { checkUserVolumes } from "./user-volumes.ts";
import { checkBackend, checkDownloads, checkTools, pulumiJson } from "./workstation.ts";

/** @throws UsageError or ConfigError if the command line or a stack file is invalid */
export async function examine(
  request: Pick<RunRequest, "stacks" | "lab" | "folder">,
  probes: Probes = realProbes,
  readDeployed: DeployedReader = async () => undefined,
): Promise<CheckResult[]> {
  const project = projectFolder(request);
  const stacks = request.stacks.length > 0 ? [...new Set([sharedStack, ...request.stacks])] : [];
  // Like `status`, it accepts missing secrets and credentials. They are findings.
  const purpose = stacks.length > 0 ? "read" : undefined;
  let selection = select(project, { ...request, stacks, verb: "status", purpose });
  for (const part of doctorParts()) selection = (await part.amendPlans?.(selection, readDeployed)) ?? selection;
  const folders = foldersOf(project, request.lab);
  if (!request.lab) return runChecks(selection, project, folders, probes);
  return withEngine(request, { files: selection.files, skipped: invalidFiles(folders, selection.ignored) }, () =>
    runChecks(selection, folders.work, folders, undefined),
  );
}

/** @param probes undefined in the lab */
async function runChecks(
  selection: Selection,
  folder: string,
  folders: Folders,
  probes: Probes | undefined,
): Promise<CheckResult[]> {
  const { plans, texts } = selection;
  const lab = probes === undefined;
  const hasKeyService = lab || Object.entries(texts).every(([stack, text]) => keyServiceOf(stack, text));
  const [backend, { results, guests, api }] = await Promise.all([
    checkBackend(folder, hasKeyService),
    checkProxmox(selection, folder),
  ]);
  const secrets = Object.entries(plans).flatMap(([stack, plan]) =>
    secretProblems(stack, texts[stack] ?? "", plan, folder),
  );
  const addresses = Object.values(plans).map((plan) => checkAddresses(plan, guests, probes?.port ?? probeInLab));
  const found = (await Promise.all(addresses)).flat();
  const isUnknown = guests === undefined && found.length === 0;
  const secretOf = secretReader(texts, folder);
  const ignored = selection.ignored
    .map(findingOf)
    .map(({ message, fix }) => warning(message, fix || "correct the file"));
  const checks = [
    ...(ignored.length > 0 ? [resultOf("stack files", ignored)] : []),
    resultOf("tools", [...checkTools(selection), ...(await checkDownloads(folder))]),
    resultOf("backend", backend),
    lab ? skipped("secrets", "the lab has its own") : resultOf("secrets", secrets.map(findingOf)),
    ...results,
    isUnknown ? skipped("addresses", "needs the API") : resultOf("addresses", found),
    ...(await checkClusters(selection, { probes, api, secretOf })),
    ...(await checkFeatures((part) => part.checkSecrets?.(selection, { probes, secretOf }))),
    ...(await checkEtcd(plans, folders)),
    ...(await checkUserVolumes(plans, folders)),
  ];
  return Object.values(plans).some((plan) => otherVmsOf(plan).length > 0) ? withSteps(checks) : withoutSteps(checks);
}

/** Returns a function that reads a secret of a stack. Each stack is decrypted once. */
function secretReader(texts: Selection["texts"], folder: string): Access["secretOf"] {
  const configs: Record<string, Promise<Variables>> = {};
  return async (stack, key) => {
    const text = texts[stack] ?? "";
    if (!usesEsc(text) && !configKeys(text).includes(`orrery:${key}`)) return undefined;
    configs[stack] ??= configOf(stack, folder);
    return (await configs[stack])[`orrery:${key}`]?.trim();
  };
}

type ProxmoxChecks = Awaited<ReturnType<typeof checkGroups>> & { api?: Access["api"] };

async function checkProxmox(selection: Selection, folder: string): Promise<ProxmoxChecks> {
  const { shared } = selection.files;
  if (!usesProxmox(shared)) return { results: [], guests: [] };
  let config: Variables;
  try {
    config = await stackConfig(selection, folder);
  } catch (reason) {
    const hint = `create the stack with \`${cliWithoutStack("pulumi")} stack init\`, and set its passphrase or log in to its backend`;
    return { results: withoutApi([error(`the credentials of the stack cannot be read: ${messageOf(reason)}`, hint)]) };
  }
  const problems = credentialProblems({ ...config, ...process.env }, shared);
  if (problems.length > 0) return { results: withoutApi(problems.map(findingOf)) };
  const env = { ...process.env, ...stackVariables(process.env, config, shared.proxmox.endpoint) };
  const api = new ProxmoxApi(shared.proxmox, env);
  const get: Get = (path) => api.call("GET", path);
  const login = (token: string, host?: string): Get => {
    const [first = ""] = api.of(host).hosts;
    const client = new ProxmoxApi(shared.proxmox, { ...env, [tokenVariable(first)]: token }).of(first);
    return (path) => client.call("GET", path);
  };
  const { results, guests } = await checkGroups(selection, api, env);
  return guests ? { results, guests, api: { get, login, guests, account: accountOf(env) } } : { results };
}

/** Returns the configuration of the first stack that can have credentials, unless the environment has all settings. */
export async function stackConfig(
  { texts, files }: { texts: Selection["texts"]; files: { shared: { proxmox: ProxmoxServer } } },
  folder: string,
): Promise<Variables> {
  const [stack] = Object.entries(texts).find(([, text]) => hasProxmoxKeys(text)) ?? [];
  const hasEndpoint = process.env.PROXMOX_VE_ENDPOINT || files.shared.proxmox.endpoint;
  const hasOwn = hostGroups(files.shared.proxmox).some(({ endpoint }) => endpoint);
  if (stack === undefined || (!hasOwn && hasEndpoint && hasCredentials(process.env))) return {};
  return configOf(stack, folder);
}

async function configOf(stack: string, folder: string): Promise<Variables> {
  const args = ["config", "--show-secrets", "--stack", stack];
  const config = await pulumiJson<Record<string, { value?: string }>>(args, folder);
  return Object.fromEntries(Object.entries(config).map(([key, { value }]) => [key, value]));
}
