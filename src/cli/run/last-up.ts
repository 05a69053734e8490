/**
 * Detects stacks that can be skipped, because nothing that affects their plan has changed since their last successful
 * `up`. The fingerprint is stored as a tag of the stack, so it is available on every machine. The time of the last
 * update cannot replace the state in it, because `pulumi stack import` keeps that time.
 */

import { existsSync, globSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { chartsFolder } from "../../addons/charts/archive.ts";
import { namedTimeServers } from "../../config/default-time-servers.ts";
import { stackFileName } from "../../config/load.ts";
import { rollBackVariable } from "../../model/checkout.ts";
import { renewalDays } from "../../model/credential-renewal.ts";
import { expiryOf } from "../../operations/certificates/valid-credentials.ts";
import { isRepair } from "../../program/mode.ts";
import { sharedStack } from "../../program/names.ts";
import { checkCluster } from "../../program/plan/plan.ts";
import { tokenVariable } from "../../proxmox/credentials.ts";
import { imagesFolder, sha256 } from "../../util/checksums.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import type { EngineStack } from "../engine/engine.ts";
import { usesEsc } from "../engine/stack-secrets.ts";
import { deployedOf } from "../state/deployed.ts";
import type { ExportedState } from "../state/format.ts";
import { deploySteps } from "./deploy-steps.ts";
import { programFilesOf } from "./program-inputs.ts";
import type { StackRun } from "./stack-run.ts";

const tag = "orrery:last-up";

/** Days after which the engine runs again: client certificates expire, and the providers renew them during an `up`. */
const validDays = 7;

const root = join(import.meta.dirname, "../../..");

/** Orrery's files that affect the resources of a stack. In the package, these are the bundle and a few scripts. */
const programFiles = [
  "*.{ts,mts,js,mjs,cjs}",
  "package{,-lock}.json",
  "{components,sdks}/**/*.{ts,js,json,sh}",
  "src/*.ts",
  "src/!(cli|lab)/**/*.{ts,js,json,sh}",
];

/** Computed at the start, because the files can change while the loaded program runs. */
const programHash = hashOf(root, programFiles);

/** Hashes of the code in projects, by folder. Node.js loads that code once, too. */
const siteHashes = new Map<string, string | undefined>();

/** Returns the hash of a project's own code and its dependencies; undefined if that code has unknown inputs. */
function siteHash(project: string): string | undefined {
  if (siteHashes.has(project)) return siteHashes.get(project);
  const code = "{ts,mts,cts,js,mjs,cjs,json}";
  const patterns = project === root ? [`addons/**/*.${code}`] : [`**/*.${code}`, "{pnpm-lock.yaml,yarn.lock}"];
  // These can be outside of the project.
  const imported = programFilesOf(project)?.map((file) => sha256(readFileSync(file)));
  siteHashes.set(project, imported && sha256([hashOf(project, patterns), ...imported].join()));
  return siteHashes.get(project);
}

function hashOf(cwd: string, patterns: string[]): string {
  const found = globSync(patterns, { cwd, withFileTypes: true, exclude: ({ name }) => name === "node_modules" });
  const files = found
    .filter((each) => !each.isDirectory())
    .map((each) => relative(cwd, join(each.parentPath, each.name)));
  // The files for stored commands name the folder of the package, which differs between machines.
  const own = files.filter((file) => cwd === root || !/^components.[^/\\]+.lifecycle./.test(file));
  // A link can be dangling.
  const existing = own.sort().filter((file) => existsSync(join(cwd, file)));
  return sha256(existing.map((file) => `${sha256(readFileSync(join(cwd, file)))} ${file}`).join("\n"));
}

/** Returns whether a plan of the stack would show no changes; false if that is uncertain. */
export async function isUpToDate(run: StackRun, stack: EngineStack): Promise<boolean> {
  const { engine, request, options } = run.context;
  const isProgramKnown = siteHash(engine.folders.project) !== undefined;
  if (!options.skipUpToDate || !isProgramKnown || request.refresh || hasOtherInputs(run, stack)) return false;
  const [day, fingerprint] = (await stack.tag(tag))?.split(" ") ?? [];
  const age = today() - Number(day);
  const isSame = age >= 0 && age < validDays && fingerprint === (await fingerprintOf(run, stack.opened));
  if (!isSame || (await awaitsGit(stack)) || (await waitsOf(run, stack))?.length !== 0) return false;
  const { plan } = run;
  const dependsOnHosts = plan && deploySteps().some((steps) => steps.dependsOnHosts?.(plan));
  return !(dependsOnHosts && (await run.context.conditions.hasUnavailableHost(stack)));
}

/** Describes the changes by Git or a tenant that wait for an `up`; undefined if the cluster does not answer. */
export async function waitsOf(run: StackRun, stack: EngineStack): Promise<string[] | undefined> {
  const all: string[] = [];
  for (const steps of deploySteps()) {
    const waits = steps.waitingChanges ? await steps.waitingChanges(run, stack) : [];
    if (!waits) return undefined;
    all.push(...waits);
  }
  return all;
}

/** Returns whether the plan depends on more than the fingerprint. */
function hasOtherInputs({ context, stack: name }: StackRun, stack: EngineStack): boolean {
  const { shared, clusters } = context.selection.files;
  // A deliberate rollback must record the older checkout in the state, even if no resource changes.
  if (process.env[rollBackVariable]) return true;
  // A policy pack must see every stack, and its rules can change outside the site.
  if (process.env.PULUMI_OPTION_POLICY_PACK) return true;
  // Environments of Pulumi ESC change without any change of the files.
  if (usesEsc(context.selection.texts[name] ?? "")) return true;
  // Former images are deleted as soon as no VM of any cluster uses them.
  if (name === sharedStack) return shared.retiredImages === "remove";
  // A delayed release becomes due without any change of the files.
  const isDelayed = clusters[name]?.after !== undefined;
  // An `up` can succeed and leave an upgrade unfinished, if a node does not answer.
  return isDelayed || stack.deployed.upgradingTo !== undefined || context.hasSharedChanges === true;
}

/** Returns whether the last `up` has missed a volume, a database or a cluster, which Git can create at any time. */
export async function awaitsGit(stack: EngineStack): Promise<boolean> {
  for (const steps of deploySteps()) if (await steps.awaitsObjects?.(stack)) return true;
  return false;
}

export async function recordUp(run: StackRun, stack: EngineStack): Promise<void> {
  if (!run.context.options.skipUpToDate) return;
  const state = await stack.state.read();
  if (leavesDecisions(run, stack, state)) return;
  if (isRenewalNear(run)) return clearLastUp(run, stack);
  await stack.setTag(tag, `${today()} ${await fingerprintOf(run, state)}`);
}

/** Returns whether credentials become due while the record is valid. `drift` then advises an `up`, which must not be skipped. */
function isRenewalNear({ context, stack }: StackRun): boolean {
  const limitMs = Date.now() + (renewalDays + validDays) * 86_400_000;
  const ends = Object.values(clusterFiles(context.engine.folders, stack)).map((file) => expiryOf(textOf(file)));
  return ends.some((end) => end !== undefined && end.getTime() < limitMs);
}

/** Returns whether a repair has succeeded although the user still has risks to decide on, so the next `up` must run. */
function leavesDecisions({ plan, context }: StackRun, { name, mode }: EngineStack, state: ExportedState): boolean {
  if (!plan || !isRepair(mode)) return false;
  return checkCluster(name, context.selection.files, { deployed: deployedOf(state) }).plan?.decisions !== undefined;
}

/** Removes the record before an `up` with changes, because it can be interrupted. */
export async function clearLastUp(run: StackRun, stack: EngineStack): Promise<void> {
  if (run.context.options.skipUpToDate && (await stack.tag(tag)) !== undefined) await stack.setTag(tag, undefined);
}

function today(): number {
  return Math.floor(Date.now() / 86_400_000);
}

async function fingerprintOf({ context, stack: name }: StackRun, state: ExportedState): Promise<string> {
  const { engine, request, selection } = context;
  const { folders } = engine;
  const parts = [
    programHash,
    siteHash(folders.project),
    // The project file can set the configuration of all stacks.
    textOf(join(folders.work, "Pulumi.yaml")),
    // Secrets are only in the file.
    selection.texts[name],
    selection.plans[name] ?? selection.files.shared,
    // In JSON, the default NTP server looks the same as a list that names it.
    namedTimeServers(selection.files.shared),
    [chartsFolder, imagesFolder].map((folder) => textOf(join(folders.project, folder, "SHA256SUMS"))),
    name !== sharedStack && (await engine.sharedOutputs()),
    request.lab ? labSecrets(folders.work, name) : credentialScope(),
    providerVariables(),
    state.deployment,
  ];
  return sha256(JSON.stringify(parts));
}

/** Returns the encrypted secrets of a stack in the lab, which are only in the copy of its stack file. */
function labSecrets(work: string, stack: string): string[] {
  return (textOf(join(work, stackFileName(stack))).match(/(?<=secure: "?)v1:[\w+/=:]+/g) ?? []).sort();
}

/**
 * Returns the host and the user of the credentials. A new password or token of the same user does not affect the plan.
 */
function credentialScope(): string[] {
  const { PROXMOX_VE_ENDPOINT = "", PROXMOX_VE_USERNAME = "", PROXMOX_VE_API_TOKEN = "" } = process.env;
  const ofHosts = Object.keys(process.env)
    .filter((name) => name.startsWith(tokenVariable("")))
    .sort();
  const tokens = [PROXMOX_VE_API_TOKEN, ...ofHosts.map((name) => `${name} ${process.env[name]}`)];
  return [PROXMOX_VE_ENDPOINT, PROXMOX_VE_USERNAME, ...tokens.map((token) => token.split("=")[0] ?? "")];
}

/** Returns the variables that the SDK of the Kubernetes provider adds to its inputs. */
function providerVariables(): [string, string | undefined][] {
  return Object.entries(process.env)
    .filter(([name]) => name.startsWith("PULUMI_K8S_"))
    .sort();
}

function textOf(file: string): string {
  return existsSync(file) ? readFileSync(file, "utf8") : "";
}
