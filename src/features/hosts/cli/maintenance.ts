/** `maintain` and `resume`. */

import { isBadInput, type ProjectRequest } from "../../../cli/command-line/arguments.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { orrery } from "../../../config/command-name.ts";
import { messageOf } from "../../../model/message.ts";
import type { Step } from "../operations/evacuation.ts";
import { HostHealth } from "../operations/host-health.ts";
import type { HostedCluster } from "../operations/hosted-cluster.ts";
import { inventoryFor } from "../operations/hosted-cluster.ts";
import { type OtherGuest, planMaintenance, requireOnline } from "../operations/maintenance.ts";
import { Resumption } from "../operations/resumption.ts";
import { describeStray, findStrayVms } from "../operations/stray-vms.ts";
import { requireMaintainable } from "./host-checks.ts";
import { withClusters } from "./hosted-clusters.ts";

interface MaintainRequest extends ProjectRequest {
  host: string;
  /** Only shows the plan. @default false */
  dryRun?: boolean;
  /** Shuts all VMs down instead of migrating them. @default false */
  noMigration?: boolean;
  /** Runs after the plan was shown. @default the plan is accepted */
  confirm?: () => Promise<boolean>;
}

interface MaintainOutcome {
  ok: boolean;
  host: string;
  plan: Step[];
  /** Can differ from the plan after a failed migration. */
  done: Step[];
  /** Running guests of the host that Orrery does not change. */
  others: OtherGuest[];
  error?: string;
}

interface ResumeOutcome {
  ok: boolean;
  host: string;
  returned: string[];
  remaining: string[];
  error?: string;
}

/** @throws UsageError or ConfigError before anything is changed */
export async function maintainHost(request: MaintainRequest, terminal: Terminal): Promise<MaintainOutcome> {
  const { host, dryRun, noMigration, confirm } = request;
  const outcome: MaintainOutcome = { ok: false, host, plan: [], done: [], others: [] };
  let hasStarted = false;
  try {
    await withClusters(request, terminal, async (clusters, vms) => {
      await requireMaintainable("maintain", host, clusters, vms);
      const { steps, others, problems, strays, run } = await planMaintenance(host, clusters, vms, !noMigration);
      // A success tells the user that the host can reboot.
      const own = await new HostHealth(vms, host).objections(false);
      Object.assign(outcome, { plan: steps, others });
      for (const line of [...describePlan(outcome), ...own.notes]) terminal.log(line);
      const isIdle = dryRun || steps.length === 0;
      const reasons = [...problems, ...own.problems];
      if (reasons.length > 0 || (isIdle && strays.length > 0)) throw new Error([...reasons, ...strays].join("\n"));
      if (dryRun) return;
      if (confirm && !isIdle && !(await confirm())) throw new Error("the plan was not confirmed");
      hasStarted = true;
      await run({ signal: terminal.options.stop.run, done: (step) => void outcome.done.push(step) });
      for (const line of placementHints(clusters, host, "keep new downstream machines off")) terminal.log(line);
    });
    return { ...outcome, ok: true };
  } catch (error) {
    if (isBadInput(error)) throw error;
    const hint = `${host} is not empty; run \`${orrery(`maintain ${host}`)}\` again, or undo it with \`${orrery(`resume ${host}`)}\``;
    return { ...outcome, error: `${messageOf(error)}\n${hasStarted ? hint : "nothing was changed"}` };
  }
}

/** @throws UsageError or ConfigError before anything is changed */
export async function resumeHost(
  request: ProjectRequest & { host: string },
  terminal: Terminal,
): Promise<ResumeOutcome> {
  const { host } = request;
  const returned: string[] = [];
  const errors: string[] = [];
  let marked: string[] = [];
  await withClusters({ ...request, withoutState: true }, terminal, async (clusters, vms) => {
    const inventory = await inventoryFor(clusters, vms);
    const all = clusters.map((cluster) => new Resumption(cluster, host));
    marked = all.flatMap((each) => each.marked(inventory).map(({ node }) => node.name));
    requireOnline(host, inventory);
    const strays = (await findStrayVms(clusters, inventory, vms)).filter(({ vm }) => vm.maintainedHost === host);
    errors.push(...strays.map((stray) => `${describeStray(stray)}; run the command in the site that has it`));
    await Resumption.runAll(all, terminal.options.stop.run, (node) => void returned.push(node));
    for (const line of placementHints(clusters, host, "allow new downstream machines on")) terminal.log(line);
  }).catch((error: unknown) => {
    if (isBadInput(error)) throw error;
    errors.push(messageOf(error));
  });
  const outcome = {
    ok: errors.length === 0,
    host,
    returned,
    remaining: marked.filter((node) => !returned.includes(node)),
  };
  if (outcome.ok) return outcome;
  const hint = `fix the cause, then run \`${orrery(`resume ${host}`)}\` again; if the host or a node cannot return, add --abandon`;
  return { ...outcome, error: [...errors, hint].join("\n") };
}

/** Only `up` tells Cluster API which hosts it can use. */
function placementHints(clusters: readonly HostedCluster[], host: string, purpose: string): string[] {
  return clusters
    .filter(({ management }) => management?.hosts.includes(host))
    .map(({ cluster }) => `to ${purpose} ${host}, run \`${orrery(`up ${cluster.name}`)}\``);
}

function describePlan({ host, plan, others }: MaintainOutcome): string[] {
  return [
    ...(plan.length > 0 ? [`plan for host ${host}:`, ...describeSteps(plan)] : []),
    ...(others.length > 0 ? [`other guests keep running on ${host}: ${describeGuests(others)}`] : []),
  ];
}

export function describeSteps(steps: readonly Step[]): string[] {
  const width = Math.max(0, ...steps.map(({ node }) => node.length));
  return steps.flatMap(
    ({ node, target, reason, budgets = [], overridden = [], protections = [], unavailable = [] }) => [
      `  ${node.padEnd(width)}  ${target ? `migrate to ${target}` : `drain and shut down: ${reason}`}`,
      ...budgets.map(
        (name) =>
          `  ${"".padEnd(width)}  the disruption budget ${name} allows no eviction now${overridden.includes(name) ? ", so its pods are deleted" : ""}`,
      ),
      ...protections.map((text) => `  ${"".padEnd(width)}  ${text}`),
      ...unavailable.map((claim) => `  ${"".padEnd(width)}  no pod can use the PVC ${claim} until the host is back`),
    ],
  );
}

export function describeGuests(guests: readonly OtherGuest[]): string {
  return guests.map(({ vmId, name }) => (name ? `${name} (${vmId})` : vmId)).join(", ");
}
