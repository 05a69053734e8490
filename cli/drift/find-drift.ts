import { describeCanaries } from "../../model/canaries.ts";
import { describeCondition } from "../../operations/conditions/conditions.ts";
import { refusalOf } from "../../operations/conditions/table.ts";
import { expiringCertificates } from "../../operations/rotation/expiring-certificates.ts";
import { sharedStack } from "../../stacks/names.ts";
import { labeled } from "../../stacks/summary/labels.ts";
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
import { reportGit } from "../run/status/git-status.ts";
import { hasPendingOperations } from "../state/format.ts";
import type { Cause } from "../summary/failure.ts";
import { type ClusterHealth, readHealth } from "./cluster-health.ts";
import { type Difference, differencesOf, undeployedOf } from "./differences.ts";
import { downstreamDrift, downstreamPauses } from "./downstream-drift.ts";
import { machineDrift } from "./machine-drift.ts";
import { newerVersions } from "./newer-versions.ts";

/** Result of `drift`; `--json` prints it. Findings begin with the name of their stack. */
export interface Drift {
  /** Reasons why stacks could not be checked. */
  failures: string[];
  /** Differences between the stack files and what runs, and certificates that `up` must renew now. */
  drift: string[];
  /** The entries of `drift` that are only changes of the stack files, and wait for an `up`. Absent if there are none. */
  undeployed?: string[];
  /** Why charts of downstream clusters were not compared. This does not change the exit code. Absent if all were. */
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
  /** What is going on with clusters. Nodes that are off on purpose are not checked. Absent if nothing is. */
  conditions?: string[];
  /** Backend in which the stacks were searched. Only if a cluster is not deployed, and not in the lab. */
  backend?: AskedBackend;
}

/** `up` renews certificates in their last days. */
const renewalDays = 30;

/** Compares the stack files with the running resources and nodes. Changes neither them nor the state. */
export async function findDrift(request: Omit<RunRequest, "verb">, options: RunOptions): Promise<Drift> {
  const found: Drift = { failures: [], drift: [], certificates: [], newerVersions: [] };
  const differences = new Map<string, Difference[]>();
  const unpushed: string[] = [];
  const compare = async (run: StackRun) => {
    await preview(run);
    const isPlanned = run.outcome.result === "planned" && !(run.outcome.restores && run.tracker.unchanged);
    if (isPlanned) differences.set(run.stack, differencesIn(run));
    addCharts(run, found);
    const { releases } = run.context.selection.files.shared;
    found.failures.push(...(run.unreadable?.warnings ?? []).map((text) => `${run.stack}: ${text}`));
    if (run.stack === sharedStack) found.newerVersions = await newerVersions(releases);
    else await checkNodes(run, found);
    const warning = await reportGit(run);
    if (warning && run.outcome.git) unpushed.push(`${run.stack}: ${warning}`);
    else if (warning) found.unreadRepositories = [...(found.unreadRepositories ?? []), `${run.stack}: ${warning}`];
  };
  const outcome = await runRequest({ ...request, verb: "preview", refresh: true }, options, compare);
  for (const each of outcome?.stacks ?? []) {
    const { conditions = [] } = each;
    const named = (texts: string[]) => texts.map((text) => `${each.stack}: ${text}`);
    if (conditions.length > 0) {
      found.conditions = [...(found.conditions ?? []), ...named(conditions.map(describeCondition))];
    }
    const away = conditions.find(({ isHostOffline }) => isHostOffline)?.host;
    const textOf = ({ urn, message }: Cause) => {
      // Proxmox VE answers with this status for a host that it cannot reach.
      if (away && message.includes("HTTP 595")) return `cannot be compared while ${away} is off for its maintenance`;
      return labeled(urn, message);
    };
    const causes = each.failure?.causes ?? [];
    // If the comparison itself is allowed, the program has refused a difference.
    const isCompared = refusalOf("up --refresh", conditions) === undefined;
    const refused = causes.filter(({ reason }) => isCompared && reason === "condition");
    const others = new Set(causes.filter((cause) => !refused.includes(cause)).map(textOf));
    const failures = each.skipped ? [`skipped, ${each.skipped}`] : [...others];
    found.failures.push(...named(failures));
    found.drift.push(...named(refused.map((cause) => `has a change that \`up\` refuses now: ${textOf(cause)}`)));
    found.drift.push(...named(differences.get(each.stack)?.map(({ text }) => text) ?? []));
  }
  found.drift.push(...unpushed);
  const undeployed = [...unpushed, ...(await findUndeployed(request, options, differences))];
  if (undeployed.length > 0) found.undeployed = sorted(undeployed);
  const stacks = (outcome?.stacks ?? []).map(({ stack }) => stack).filter((stack) => stack !== sharedStack);
  const { health, remaining, knownFaults = [], backend } = await readHealth({ ...request, stacks }, options);
  if (health.length > 0) found.health = health;
  if (knownFaults.length > 0) found.knownFaults = sorted(knownFaults);
  if (remaining.length > 0) found.remaining = remaining;
  if (backend) found.backend = backend;
  return { ...found, drift: sorted(found.drift), certificates: sorted(found.certificates) };
}

function addCharts({ stack, chartDrift }: StackRun, found: Drift): void {
  const { findings = [], failures = [], unseen = [] } = chartDrift ?? {};
  found.drift.push(...findings.map(({ text }) => `${stack}: ${text}`));
  found.failures.push(...failures.map((text) => `${stack}: ${text}`));
  for (const text of unseen) found.unseen = [...(found.unseen ?? []), `${stack}: ${text}`];
}

/** Previews the stacks with differences again, without a refresh. If that fails, their differences count as drift. */
async function findUndeployed(
  request: Omit<RunRequest, "verb">,
  options: RunOptions,
  differences: ReadonlyMap<string, Difference[]>,
): Promise<string[]> {
  if (differences.size === 0) return [];
  const found: string[] = [];
  await runRequest({ ...request, stacks: [...differences.keys()], verb: "preview" }, options, async (run) => {
    await preview(run);
    const stack = await run.context.engine.open(run.stack);
    // After a failed or interrupted `up`, the remaining changes count as drift, because they need attention.
    if (!stack || hasPendingOperations(stack.opened) || (await stack.hasFailedUp())) return;
    const texts = undeployedOf(differences.get(run.stack) ?? [], differencesIn(run));
    found.push(...texts.map((text) => `${run.stack}: ${text}`));
  });
  return found;
}

/** Must directly follow a preview. */
function differencesIn({ outcome, changes, tracker }: StackRun): Difference[] {
  return differencesOf({ ...outcome, changes }, tracker.changedPaths);
}

async function checkNodes(run: StackRun, found: Drift): Promise<void> {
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
  if (canaries && !canaries.isUnfinished) {
    found.conditions = [...(found.conditions ?? []), ...named([describeCanaries(canaries, sorted([...nodes.keys()]))])];
  }
  const ofAddons = await expiringCertificates(files.kubeconfig, run.plan?.addons ?? []);
  found.certificates.push(...named([...expiryNotices(run.stack, outputs), ...ofAddons]));
  const offline = sorted([...nodes].flatMap(([name, { isOffline }]) => (isOffline ? name : [])));
  for (const name of offline) found.conditions = [...(found.conditions ?? []), ...named([`${name} is offline`])];
  const stopped = [...offline, ...(run.outcome.conditions ?? []).flatMap(({ stopped = [] }) => stopped)];
  const manual = await machineDrift(state, talos, files.talosconfig, stopped);
  found.drift.push(...named([...manual, ...expiryNotices(run.stack, outputs, renewalDays)]));
  // Before the first `up` with downstream clusters, Cluster API can be missing.
  if (!clusterState.outputs.downstream) return;
  const { clusters = {} } = run.context.selection.files.clusters[run.stack]?.downstream ?? {};
  // The preview reports a cluster that no `up` has deployed yet.
  const { clusters: names } = clusterState.outputs.downstream as { clusters?: string[] };
  const deployed = Object.entries(clusters).filter(([name]) => names?.includes(name) ?? true);
  const { drift, failures } = await downstreamDrift(files.kubeconfig, Object.fromEntries(deployed));
  found.drift.push(
    ...named([...(await downstreamPauses(files.kubeconfig, run.stack, Object.keys(clusters))), ...drift]),
  );
  found.failures.push(...named(failures));
}
