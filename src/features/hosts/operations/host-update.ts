/** Updates one host: empties it, runs the user's command, waits until it is healthy, and returns its nodes. */

import { orrery } from "../../../config/command-name.ts";
import { observe } from "../../../model/observation.ts";
import { reporting } from "../../../operations/clients/progress.ts";
import { clientOf } from "../../../proxmox/group-access.ts";
import type { VmControl } from "../../../proxmox/vms/vm-control.ts";
import { isSameVm } from "../../../proxmox/vms/vm-inventory.ts";
import { stoppedBy } from "../../../util/run-tool.ts";
import { tryUntil } from "../../../util/wait.ts";
import type { Step } from "./evacuation.ts";
import { type Baseline, HostHealth } from "./host-health.ts";
import type { HostedCluster } from "./hosted-cluster.ts";
import { inventoryFor } from "./hosted-cluster.ts";
import { type OtherGuest, otherGuests, planMaintenance } from "./maintenance.ts";
import { Resumption } from "./resumption.ts";

/** Progress of a host, from which a later run continues. */
export interface HostProgress {
  host: string;
  /** `command` includes emptying the host. `reboot` follows when the command has ended, and `return` after the reboot. */
  phase: "command" | "reboot" | "return";
  baseline: Baseline;
  /** Other guests that ran before the update. */
  others: OtherGuest[];
  /** Start and exit code of the last command. @default it has not ended */
  command?: { startedMs: number; code: number };
}

/** Stores what must outlast this process. */
export interface UpdateJournal {
  current?: HostProgress;
  /** Whether the update has set Ceph's flag `noout`, and must therefore unset it. @default false */
  ownsNoout?: boolean;
  /** Hosts for which it was set. Each Proxmox cluster has its own flag. @default the current host */
  nooutHosts?: string[];
  save(): void;
}

export interface UpdateOptions {
  clusters: readonly HostedCluster[];
  vms: VmControl;
  journal: UpdateJournal;
  /** Runs the user's command, and returns its exit code. */
  command: (host: string, address: string) => Promise<number>;
  migrates: boolean;
  isRebootOptional: boolean;
  /** Limit of each wait for the host. */
  timeoutSeconds: number;
  signal: AbortSignal;
  log: (line: string) => void;
}

export interface HostPlan {
  host: string;
  steps: Step[];
  /** Running guests that stop with the host. */
  others: OtherGuest[];
  notes: string[];
  /** Why the host cannot be updated. */
  problems: string[];
}

/** Time in which a reboot must begin after the command has ended. `shutdown -r` waits for a minute. */
const rebootDelaySeconds = 150;

/** Exit code of ssh if the host closes the connection, and also if it accepts none. */
const disconnected = 255;

export class HostUpdate {
  private readonly options: UpdateOptions;
  private readonly host: string;
  private readonly health: HostHealth;

  constructor(options: UpdateOptions, host: string) {
    this.options = options;
    this.host = host;
    this.health = new HostHealth(options.vms, host);
  }

  /** Changes nothing. The plan also holds after the update of other hosts, because their nodes return. */
  async plan(): Promise<HostPlan> {
    const { steps, others, problems, strays } = await this.maintenance();
    const own = await this.health.objections();
    return { host: this.host, steps, others, notes: own.notes, problems: [...problems, ...strays, ...own.problems] };
  }

  /** Starts the update, or continues that of the journal. Returns the other guests that no longer run. */
  async run(): Promise<OtherGuest[]> {
    const { journal, clusters, vms, signal } = this.options;
    const { host, health } = this;
    const progress = journal.current ?? (await this.begin());
    if (progress.phase === "command") await this.runCommand(progress);
    if (progress.phase === "reboot") await this.waitForReboot(progress);
    await this.waitFor("is not healthy", async () => {
      const isListed = (await vms.inventory()).hosts.some(({ name, status }) => name === host && status === "online");
      return isListed ? health.reasons(progress.baseline) : ["it is not online"];
    });
    if (journal.ownsNoout && progress.baseline.ceph) await this.unsetNoout();
    const resumptions = clusters.map((cluster) => new Resumption(cluster, host));
    await Resumption.runAll(resumptions, signal, () => {});
    for (const each of resumptions) await stoppedBy(signal, () => each.waitForCluster());
    return this.stoppedGuests(progress.others);
  }

  /** After `--start-over`, the flag can be that of another Proxmox cluster. */
  private async unsetNoout(): Promise<void> {
    const { journal, vms, log } = this.options;
    const { nooutHosts = [this.host] } = journal;
    const others = nooutHosts.filter((host) => clientOf(vms.api, host) !== clientOf(vms.api, this.host));
    if (others.length === nooutHosts.length) return;
    log("unsetting Ceph's flag noout");
    await this.health.ceph.setNoout(false);
    journal.nooutHosts = others;
    journal.ownsNoout = others.length > 0;
    journal.save();
  }

  private maintenance() {
    const { clusters, vms, migrates } = this.options;
    return planMaintenance(this.host, clusters, vms, migrates);
  }

  private async begin(): Promise<HostProgress> {
    const { journal, clusters, vms } = this.options;
    const others = otherGuests(clusters, await inventoryFor(clusters, vms)).filter(({ host }) => host === this.host);
    journal.current = { host: this.host, phase: "command", baseline: await this.health.baseline(), others };
    journal.save();
    return journal.current;
  }

  private async runCommand(progress: HostProgress): Promise<void> {
    const { journal, signal, log } = this.options;
    const { host, health } = this;
    // Emptying a host can take hours. The second pass repeats the checks, and finds what has changed meanwhile.
    await this.empty();
    await this.empty();
    if (progress.baseline.ceph && !(await health.ceph.hasNoout()) && (await health.ceph.canSetFlags())) {
      log("setting Ceph's flag noout");
      journal.ownsNoout = true;
      journal.nooutHosts = [...(journal.nooutHosts ?? []), host];
      journal.save();
      await health.ceph.setNoout(true);
    }
    const { members } = await health.hosts.membership();
    signal.throwIfAborted();
    log(`running the command for ${host}`);
    const startedMs = Date.now();
    const code = await this.options.command(host, members.find(({ name }) => name === host)?.address ?? host);
    // A terminal also interrupts the command, and ssh then exits as it does for a reboot.
    if (code !== 0) signal.throwIfAborted();
    if (code !== 0 && code !== disconnected) throw new Error(`the command for ${host} has exited with ${code}`);
    this.advance(progress, { phase: "reboot", command: { startedMs, code } });
  }

  private async empty(): Promise<void> {
    const { vms, signal } = this.options;
    const { host, health } = this;
    await this.waitFor("cannot reboot", async () => [
      ...(await health.objections()).problems,
      ...(await health.taskReasons()),
    ]);
    const inventory = await vms.inventory();
    const other = inventory.guests.find(({ maintainedHost }) => maintainedHost && maintainedHost !== host);
    if (other) throw new Error(otherMaintenance(other.maintainedHost as string));
    await (await this.maintenance()).run({ signal, done: () => {} });
  }

  private async waitForReboot(progress: HostProgress): Promise<void> {
    const { host } = this;
    const { isRebootOptional, log } = this.options;
    const { startedMs = 0, code } = progress.command ?? {};
    if (await this.reboots(startedMs)) log(`${host} has rebooted`);
    else if (isRebootOptional && code === 0) log(`${host} has not rebooted`);
    else {
      this.advance(progress, { phase: "command" });
      const result = `the command for ${host} has exited with ${code}, and the host has not rebooted`;
      throw new Error(code === 0 ? `${result}; if that is correct, add --optional-reboot` : result);
    }
    this.advance(progress, { phase: "return" });
  }

  /** Only the uptime proves a reboot: an update also restarts the API, and the API's own host can be the one that is away. */
  private async reboots(startedMs: number): Promise<boolean> {
    const { host, health } = this;
    let hasRebooted = false;
    const leaving = async () => {
      hasRebooted = (await health.hosts.uptimeSeconds(host)) * 1000 <= Date.now() - startedMs;
      // A host answers until it has stopped its guests.
      return !hasRebooted && (await health.hosts.tasks(host)).includes("stopall") ? ["it stops its guests"] : [];
    };
    const unchanged = async () => {
      const seen = await observe(leaving);
      // A host that does not answer can be rebooting.
      return !seen.isKnown || seen.value.length > 0 || hasRebooted ? [] : ["its reboot has not begun"];
    };
    // Between the end of its guests and the end of its API, a host looks as if it stays up.
    for (let round = 0; round < 10 && !hasRebooted; round += 1) {
      if ((await this.poll(unchanged, rebootDelaySeconds)).length > 0) return false;
      await this.waitFor("is not back", leaving);
    }
    if (!hasRebooted) throw new Error(`cannot tell whether ${host} reboots, because Proxmox VE fails repeatedly`);
    return true;
  }

  private async stoppedGuests(others: OtherGuest[]): Promise<OtherGuest[]> {
    let stopped: OtherGuest[] = [];
    // The list shows a start up to ten seconds later.
    await tryUntil(async () => {
      const { guests } = await this.options.vms.inventory();
      stopped = others.filter((other) => guests.some((each) => isSameVm(each, other) && each.status !== "running"));
      return stopped.map(({ name }) => name);
    }, 20);
    return stopped;
  }

  private advance(progress: HostProgress, changes: Partial<HostProgress>): void {
    Object.assign(progress, changes);
    this.options.journal.save();
  }

  private async waitFor(failure: string, reasons: () => Promise<string[]>): Promise<void> {
    const { timeoutSeconds } = this.options;
    const left = await this.poll(reasons, timeoutSeconds);
    if (left.length > 0) throw new Error(`${this.host} ${failure} after ${timeoutSeconds} seconds: ${left.join("; ")}`);
  }

  private poll(reasons: () => Promise<string[]>, seconds: number): Promise<string[]> {
    const { log, signal } = this.options;
    const check = reporting(`waiting for ${this.host}`, (message) => log(`  ${message}`), reasons);
    return stoppedBy(signal, () => tryUntil(check, seconds));
  }
}

export function otherMaintenance(host: string): string {
  return `host ${host} is in maintenance; run \`${orrery(`resume ${host}`)}\` first`;
}
