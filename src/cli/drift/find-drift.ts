import { orrery } from "../../config/command-name.ts";
import { describeCanaries } from "../../model/canaries.ts";
import { renewalDays } from "../../model/credential-renewal.ts";
import { expiringCertificates } from "../../operations/certificates/expiring-certificates.ts";
import { type Condition, describeCondition } from "../../operations/conditions/conditions.ts";
import { refusalOf } from "../../operations/conditions/table.ts";
import { sharedStack } from "../../program/names.ts";
import { labeled } from "../../program/summary/labels.ts";
import type { AskedBackend } from "../backend/missing-stack.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import { ClusterState } from "../cluster-state/cluster-state.ts";
import { expiryNotices } from "../cluster-state/expiry.ts";
import type { RunRequest } from "../command-line/arguments.ts";
import type { RunOptions } from "../progress/run-options.ts";
import { sorted } from "../review/stack-review.ts";
import { preview } from "../run/preview.ts";
import { runRequest } from "../run/run.ts";
import type { StackRun } from "../run/stack-run.ts";
import { reportOutdatedFiles, statusOfFeatures } from "../run/status/feature-status.ts";
import { hasPendingOperations } from "../state/format.ts";
import { importedReleases } from "../state/imported-releases.ts";
import type { StackOutcome } from "../summary/outcome.ts";
import { type ClusterHealth, readHealth } from "./cluster-health.ts";
import { type Difference, differencesOf, explain, type PlainPlan } from "./differences.ts";
import { describeManualChange, machineDrift } from "./machine-drift.ts";
import { newerVersions } from "./newer-versions.ts";

/** Result of `drift`; `--json` prints it. Findings begin with the name of their stack. */
export interface Drift {
  /** Reasons why stacks could not be checked. */
  failures: string[];
  /** Differences between the stack files and what runs, and certificates that `up` must renew now. */
  drift: string[];
  /** The entries of `drift` that are only changes of the stack files or an import, and wait for an `up`. Absent if there are none. */
  undeployed?: string[];
  /** Checks that a shutdown or a maintenance has prevented, and stack files without a cluster, if any. They do not change the exit code. */
  skipped?: string[];
  /** Why charts or data of downstream clusters were not compared. This does not change the exit code. Absent if all were. */
  unseen?: string[];
  /** Why Git was not compared. This does not change the exit code. Absent if it was. */
  unreadRepositories?: string[];
  /** Credentials that expire within 60 days, and certificates of add-ons that must be renewed within 90. */
  certificates: string[];
  newerVersions: string[];
  /** Deployed versions with a known vulnerability or without support. They do not change the exit code. Absent if there are none. */
  knownFaults?: string[];
  /** Absent if no checked cluster is deployed. */
  health?: ClusterHealth[];
  /** Settings that are deployed, but not in effect. They do not change the exit code. Absent if there are none. */
  remaining?: string[];
  /**
   * Conditions of clusters, such as a shutdown. Nodes that are off on purpose are not checked. Absent if there are
   * none.
   */
  conditions?: string[];
  /** Backend in which the stacks were searched. Only if a cluster is not deployed, and not in the lab. */
  backend?: AskedBackend;
}

/** Compares the stack files with the running resources and nodes. Changes neither them nor the state. */
export async function findDrift(request: Omit<RunRequest, "verb">, options: RunOptions): Promise<Drift> {
  const found: Drift = { failures: [], drift: [], certificates: [], newerVersions: [] };
  const differences = new Map<string, Difference[]>();
  const unpushed: string[] = [];
  const unreadImages: { host: string; text: string }[] = [];
  const compare = async (run: StackRun) => {
    run.comparesData = true;
    await preview(run);
    const isPlanned = run.outcome.result === "planned" && !(run.outcome.restores && run.tracker.unchanged);
    if (isPlanned) differences.set(run.stack, differencesIn(run));
    addCharts(run, found);
    if (run.stack === sharedStack) add(found, "skipped", run.stack, run.context.selection.skipped);
    const { releases } = run.context.selection.files.shared;
    for (const { host, text } of run.unreadable?.warnings ?? [])
      unreadImages.push({ host, text: `${run.stack}: ${text}` });
    if (run.stack === sharedStack) found.newerVersions = await newerVersions(releases);
    else await checkNodes(run, found);
    for (const warning of await reportOutdatedFiles(run)) {
      if (run.outcome.git) unpushed.push(`${run.stack}: ${warning}`);
      else add(found, "unreadRepositories", run.stack, [warning]);
    }
  };
  const outcome = await runRequest({ ...request, verb: "preview", refresh: true }, options, compare);
  for (const each of outcome?.stacks ?? []) {
    add(found, "conditions", each.stack, each.conditions?.map(describeCondition) ?? []);
    for (const [text, list] of new Map(reasonsOf(each))) add(found, list, each.stack, [text]);
  }
  const conditions = outcome?.stacks.flatMap(({ conditions = [] }) => conditions) ?? [];
  for (const { host, text } of unreadImages) {
    const key = conditions.some((each) => each.isHostOffline && each.host === host) ? "skipped" : "failures";
    found[key] = [...new Set([...(found[key] ?? []), text])];
  }
  const plans = await plainPlans(request, options, [...differences.keys()]);
  const undeployed = [...unpushed];
  found.drift.push(...unpushed);
  for (const [stack, refreshed] of differences) {
    for (const { text, origin } of explain(stack, refreshed, plans.get(stack))) {
      found.drift.push(`${stack}: ${text}`);
      if (origin === "files" || origin === "import") undeployed.push(`${stack}: ${text}`);
    }
  }
  if (undeployed.length > 0) found.undeployed = sorted(undeployed);
  const stacks = (outcome?.stacks ?? []).map(({ stack }) => stack).filter((stack) => stack !== sharedStack);
  const { health, remaining, knownFaults = [], backend } = await readHealth({ ...request, stacks }, options);
  if (health.length > 0) found.health = health;
  if (knownFaults.length > 0) found.knownFaults = sorted(knownFaults);
  if (remaining.length > 0) found.remaining = [...remaining, ...(found.remaining ?? [])];
  if (backend) found.backend = backend;
  return { ...found, drift: sorted(found.drift), certificates: sorted(found.certificates) };
}

type List = "failures" | "drift" | "skipped" | "unseen" | "unreadRepositories" | "remaining" | "conditions";

/** Adds findings about a stack. An optional list stays absent while it is empty. */
function add(found: Drift, list: List, stack: string, texts: readonly string[]): void {
  if (texts.length > 0) found[list] = [...(found[list] ?? []), ...texts.map((text) => `${stack}: ${text}`)];
}

/** Returns why the preview of a stack has failed, with the list that each reason belongs to. */
function reasonsOf({ conditions = [], failure, skipped }: StackOutcome): [text: string, list: List][] {
  if (skipped) return [[`skipped, ${skipped}`, "failures"]];
  const allows = (some: Condition[]): boolean => refusalOf("up --refresh", some) === undefined;
  if (failure && !allows(conditions) && allows(conditions.filter(({ kind }) => kind !== "shutdown")))
    return failure.causes.map(({ message }) => [message, "skipped"]);
  const away = conditions.find(({ isHostOffline }) => isHostOffline)?.host;
  return (failure?.causes ?? []).map(({ urn, message, reason }) => {
    // Proxmox VE answers with this status for a host that it cannot reach.
    if (away && message.includes("HTTP 595"))
      return [`cannot be compared while ${away} is off for its maintenance`, "skipped"];
    // If the comparison itself is allowed, the program has refused a difference.
    return reason === "condition" && allows(conditions)
      ? [`has a change that \`up\` refuses now: ${labeled(urn, message)}`, "drift"]
      : [labeled(urn, message), "failures"];
  });
}

function addCharts({ stack, chartDrift }: StackRun, found: Drift): void {
  const { findings = [], failures = [], unseen = [] } = chartDrift ?? {};
  const hint = `; to restore it, run \`${orrery(`up ${stack} --refresh`)}\``;
  // An object that `up` does not restore has its own next step.
  const texts = findings.map(({ text, object }) => (object ? text + hint : text));
  add(found, "drift", stack, texts);
  add(found, "failures", stack, failures);
  add(found, "unseen", stack, unseen);
}

/** Previews stacks again, without a refresh. Leaves out those whose preview fails. */
async function plainPlans(
  request: Omit<RunRequest, "verb">,
  options: RunOptions,
  stacks: string[],
): Promise<Map<string, PlainPlan>> {
  const plans = new Map<string, PlainPlan>();
  if (stacks.length === 0) return plans;
  await runRequest({ ...request, stacks, verb: "preview" }, options, async (run) => {
    run.comparesData = true;
    await preview(run);
    const stack = await run.context.engine.open(run.stack);
    if (!stack) return;
    const isUnfinished = hasPendingOperations(stack.opened) || (await stack.hasFailedUp());
    const imported = importedReleases(stack.opened);
    const isRestored = (await Promise.all(statusOfFeatures().map((part) => part.isRestored?.(stack)))).includes(true);
    plans.set(run.stack, { differences: differencesIn(run), isUnfinished, imported, isRestored });
  });
  return plans;
}

/** Must directly follow a preview. */
function differencesIn({ outcome, changes, tracker }: StackRun): Difference[] {
  return differencesOf({ ...outcome, changes }, tracker.changedPaths, tracker.warnings);
}

export async function checkNodes(run: StackRun, found: Drift): Promise<void> {
  const { engine } = run.context;
  const { folders } = engine;
  run.begin("reading the nodes");
  const stack = await engine.open(run.stack);
  const talos = stack?.deployed.release?.talos;
  if (!stack || !talos) return;
  const clusterState = await ClusterState.read(stack);
  if (!clusterState.isDeployed) return;
  await clusterState.saveCredentials();
  const files = clusterFiles(folders, run.stack);
  const { state, outputs } = clusterState;
  const named = (texts: string[]) => texts.map((text) => `${run.stack}: ${text}`);
  const { canaries, nodes } = stack.deployed;
  if (canaries && !canaries.isUnfinished)
    add(found, "conditions", run.stack, [describeCanaries(canaries, sorted([...nodes.keys()]))]);
  const unread = (text: string): void => add(found, "failures", run.stack, [text]);
  const ofAddons = await expiringCertificates(files.kubeconfig, run.plan?.addons ?? [], Date.now(), unread);
  found.certificates.push(...named([...expiryNotices(run.stack, outputs), ...ofAddons]));
  const offline = sorted([...nodes].flatMap(([name, { isOffline }]) => (isOffline ? name : [])));
  for (const name of offline) add(found, "conditions", run.stack, [`${name} is offline`]);
  const stopped = [...offline, ...(run.outcome.conditions ?? []).flatMap(({ stopped = [] }) => stopped)];
  const changes = await machineDrift(state, talos, files.talosconfig, stopped);
  const manual = changes.map((change) => describeManualChange(run.stack, change));
  found.drift.push(...named([...manual, ...expiryNotices(run.stack, outputs, renewalDays)]));
  for (const part of statusOfFeatures()) {
    const findings = await part.drift?.(run, clusterState, files.kubeconfig);
    for (const list of ["drift", "remaining", "failures", "unseen"] as const)
      add(found, list, run.stack, findings?.[list] ?? []);
  }
}
