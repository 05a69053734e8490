/** `update-hosts`. */

import { isBadInput, type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { foldersOf, projectFolder } from "../../../cli/project/folders.ts";
import { usableFiles } from "../../../cli/project/usable-files.ts";
import { orrery } from "../../../config/command-name.ts";
import { ConfigError } from "../../../config/problems.ts";
import { messageOf } from "../../../model/message.ts";
import type { VmControl } from "../../../proxmox/vms/vm-control.ts";
import { type HostPlan, HostUpdate, otherMaintenance } from "../operations/host-update.ts";
import type { HostedCluster } from "../operations/hosted-cluster.ts";
import type { OtherGuest } from "../operations/maintenance.ts";
import { requireMaintainable } from "./host-checks.ts";
import { requireKnown, withClusters } from "./hosted-clusters.ts";
import { describeGuests, describeSteps } from "./maintenance.ts";
import { UpdateRound } from "./update-round.ts";

export interface UpdateRequest extends ProjectRequest {
  /** In the order of their updates. @default all of the stack files */
  hosts?: string[];
  /** Runs the user's command, and returns its exit code. */
  command: (host: string, address: string, vms: VmControl) => Promise<number>;
  /** Text of the command. Another one starts a new round. @default empty */
  commandLine?: string;
  /** Only shows the plan. @default false */
  dryRun?: boolean;
  /** Shuts all VMs down instead of migrating them. @default false */
  noMigration?: boolean;
  /** Accepts a host that stays up after its command. @default false */
  optionalReboot?: boolean;
  /** Ignores the progress of an unfinished round. @default false */
  startOver?: boolean;
  /** Limit of each wait for a host. @default 1800 */
  timeoutSeconds?: number;
  /** Runs after the plan was shown. @default the plan is accepted */
  confirm?: (hosts: string[]) => Promise<boolean>;
}

interface UpdateOutcome {
  ok: boolean;
  /** Lacks the hosts that follow one in maintenance, until that one is back. */
  plan: HostPlan[];
  updated: string[];
  /** Hosts that an earlier run has finished. */
  skipped: string[];
  remaining: string[];
  /** Other guests that ran before the reboot of their host, and have not started again. */
  stopped: OtherGuest[];
  error?: string;
}

/** @throws UsageError or ConfigError before anything is changed */
export function updateHosts(request: UpdateRequest, terminal: Terminal): Promise<UpdateOutcome> {
  return new Updates(request, terminal).run();
}

class Updates {
  private readonly request: UpdateRequest;
  private readonly terminal: Terminal;
  private readonly outcome: UpdateOutcome = {
    ok: false,
    plan: [],
    updated: [],
    skipped: [],
    remaining: [],
    stopped: [],
  };
  private round!: UpdateRound;
  private hasStarted = false;

  constructor(request: UpdateRequest, terminal: Terminal) {
    this.request = request;
    this.terminal = terminal;
  }

  async run(): Promise<UpdateOutcome> {
    const { request, outcome } = this;
    const { lab, hosts: named = [], dryRun, confirm } = request;
    const folders = foldersOf(projectFolder(request), lab);
    const { shared, problems } = usableFiles(folders);
    if (!shared) throw new ConfigError(problems);
    const known = Object.keys(shared.proxmox.hosts);
    if (known.length === 0) throw new UsageError("Pulumi.shared.yaml has no hosts in proxmox.hosts");
    for (const host of named) requireKnown("host", host, known);
    const online = known.filter((host) => !shared.proxmox.hosts[host]?.offline);
    const hosts = [...new Set(named.length > 0 ? named : online)];
    try {
      this.round = new UpdateRound(folders.root, request.startOver === true, request.commandLine ?? "");
      if (this.round.hasOtherCommand) {
        this.terminal.log("the unfinished round had another command, so this one starts a new round and skips no host");
      }
      outcome.skipped = hosts.filter((host) => this.round.finished.includes(host));
      outcome.remaining = hosts.filter((host) => !outcome.skipped.includes(host));
      if (outcome.skipped.length > 0) {
        const since = this.round.startedAt.slice(0, 10);
        this.terminal.log(`already updated since ${since}: ${outcome.skipped.join(", ")}; --start-over repeats them`);
      }
      if (outcome.remaining.length === 0) return { ...outcome, ok: true };
      let isPlanned = await this.plan();
      if (dryRun) return { ...outcome, ok: true };
      if (confirm && !(await confirm(outcome.remaining))) throw new Error("the plan was not confirmed");
      this.round.claim(hosts);
      this.hasStarted = true;
      while (outcome.remaining.length > 0) {
        await this.updateNext();
        if (!isPlanned && outcome.remaining.length > 0) isPlanned = await this.plan();
      }
      return { ...outcome, ok: true };
    } catch (error) {
      if (isBadInput(error) && !this.hasStarted) throw error;
      return { ...outcome, error: [messageOf(error), ...this.nextSteps()].join("\n") };
    } finally {
      if (this.hasStarted) this.round.release(known);
    }
  }

  /**
   * Shows the plan, and moves a host that is away to the front. Returns false if there is one: the other hosts can only
   * be checked with complete clusters.
   * @throws Error with the problems of all hosts
   */
  private plan(): Promise<boolean> {
    const { outcome, terminal } = this;
    return withClusters(this.request, terminal, async (clusters, vms) => {
      const { current } = this.round;
      const isRebooting = current !== undefined && current.phase !== "command";
      const marked = isRebooting ? [] : (await vms.inventory()).guests.flatMap((guest) => guest.maintainedHost ?? []);
      if (current && !outcome.remaining.includes(current.host)) {
        throw new Error(`the update of ${current.host} is not finished; name it too, or add --start-over`);
      }
      const first = current?.host ?? marked.find((host) => outcome.remaining.includes(host));
      const other = marked.find((host) => host !== first);
      if (other) throw new Error(otherMaintenance(other));
      const later = outcome.remaining.filter((host) => host !== first);
      if (first) outcome.remaining = [first, ...later];
      const isAway = isRebooting || marked.length > 0;
      const plans: HostPlan[] = [];
      for (const host of isAway ? outcome.remaining.slice(0, 1) : outcome.remaining) {
        if (!isRebooting) await requireMaintainable("update-hosts", host, clusters, vms);
        const notes = ["its command has ended, and does not run again"];
        const plan = isRebooting
          ? { host, steps: [], others: [], notes, problems: [] }
          : await this.updateOf(host, clusters, vms)
              .plan()
              .catch((error: unknown) => ({ host, steps: [], others: [], notes: [], problems: [messageOf(error)] }));
        for (const line of describePlan(plan, isRebooting)) terminal.log(line);
        plans.push(plan);
      }
      if (isAway && later.length > 0)
        terminal.log(`then ${later.join(", ")}; their plan follows when ${first} is back`);
      outcome.plan.push(...plans);
      const problems = new Set(plans.flatMap((plan) => plan.problems));
      if (problems.size > 0) throw new Error([...problems].join("\n"));
      return !isAway;
    });
  }

  /** Reads the clusters for each host, because `up` can add nodes during a round. */
  private async updateNext(): Promise<void> {
    const { outcome, terminal } = this;
    const [host = ""] = outcome.remaining;
    terminal.options.stop.run.throwIfAborted();
    terminal.log(`updating ${host}`);
    const stopped = await withClusters(this.request, terminal, async (clusters, vms) => {
      if (!this.round.current) await requireMaintainable("update-hosts", host, clusters, vms);
      return this.updateOf(host, clusters, vms).run();
    });
    this.round.finish(host);
    outcome.remaining = outcome.remaining.slice(1);
    outcome.updated.push(host);
    outcome.stopped.push(...stopped);
    if (stopped.length > 0) terminal.log(`warning: other guests have not started again: ${describeGuests(stopped)}`);
  }

  private updateOf(host: string, clusters: HostedCluster[], vms: VmControl): HostUpdate {
    const { command, noMigration, optionalReboot = false, timeoutSeconds = 1800 } = this.request;
    const { log, options } = this.terminal;
    return new HostUpdate(
      {
        ...{ clusters, vms, journal: this.round, timeoutSeconds, log, signal: options.stop.run },
        ...{ migrates: !noMigration, isRebootOptional: optionalReboot },
        command: (name, address) => command(name, address, vms),
      },
      host,
    );
  }

  private nextSteps(): string[] {
    if (!this.hasStarted) return ["nothing was changed"];
    const { current, ownsNoout } = this.round;
    const again = `fix the cause, then run the same command again to continue with ${this.outcome.remaining.join(", ")}`;
    if (!current) return [again];
    const unset = ownsNoout ? ", and `ceph osd unset noout` on a host" : "";
    return [again, `to stop instead, run \`${orrery(`resume ${current.host}`)}\`${unset}`];
  }
}

function describePlan({ host, steps, others, notes, problems }: HostPlan, isRebooting: boolean): string[] {
  const rest = `wait until ${host} is healthy, return its nodes, and wait for the clusters`;
  return [
    `plan for host ${host}:`,
    ...describeSteps(steps),
    ...(others.length > 0 ? [`  other guests stop when it reboots: ${describeGuests(others)}`] : []),
    ...notes.map((note) => `  ${note}`),
    problems.length > 0 ? "  refused" : `  ${isRebooting ? rest : `run the command, ${rest}`}`,
  ];
}
