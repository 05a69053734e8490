/**
 * Plays days on which an administrator migrates, moves, resizes, restores and edits the VMs of nodes (chores.ts), and a
 * user edits those nodes (edits.ts). No data may be lost (ledger.ts). Each edit must work, at most after one refresh,
 * unless something is really in its way. The user then follows the hint word for word (hints.ts).
 */
import type { SavedVm } from "../../../../src/lab/proxmox/state.ts";
import { isUnused } from "../../../../src/lab/proxmox/vm-disks.ts";
import { volumeIdOf } from "../../../../src/lab/proxmox/volumes.ts";
import { asAdministrator } from "../../support/other-guests.ts";
import { uuidOf, vmsIn } from "../bystanders/property.ts";
import { type DaysCluster, PreparedClusters, type Result } from "../cluster.ts";
import type { Day, DayOptions } from "../day.ts";
import { falseAlarms } from "../drift.ts";
import { brokenInvariants, unfinished } from "../invariants.ts";
import { type Command, textOf } from "../steps.ts";
import { chores, type Scene } from "./chores.ts";
import { type Change, positionOf, type Settings, type UserEdit, userEdits } from "./edits.ts";
import { type Hint, hintsIn, isOutdatedState, warningHints } from "./hints.ts";
import { type Ledger, losses, type NodeEntry, noteUp, removals, vmIn, write } from "./ledger.ts";
import { archives, edits, nodes } from "./sites.ts";
import { type HousekeepingDay, type HousekeepingStep, textOfStep } from "./steps.ts";

/** Actions that a command must not have taken if it then refuses. */
const disruptions = /^(node\.(drain|delete)|vm\.(shutdown|stop|delete|renewDisk))$/;

export class HousekeepingDays {
  private readonly clusters = new PreparedClusters();
  private readonly checksDrift: boolean;

  constructor({ checksDrift = false }: DayOptions = {}) {
    this.checksDrift = checksDrift;
  }

  /** Runs a day, up to the first broken invariant. */
  play(day: HousekeepingDay): Promise<Day<HousekeepingStep>> {
    const { site, steps } = day;
    return this.clusters.with(site, archives[site] ?? edits, async (cluster) => {
      const player = new Player(cluster, day);
      for (const step of steps) if (!player.isOver) await player.play(step);
      if (!player.isOver) await player.settle();
      if (!player.isOver && this.checksDrift) player.broken.push(...(await falseAlarms(cluster.site, "luna")));
      return { steps, broken: player.broken, log: player.log };
    });
  }

  remove(): void {
    this.clusters.remove();
  }
}

class Player {
  readonly broken: string[] = [];
  readonly log: string[];
  private readonly cluster: DaysCluster;
  private readonly ledger: Ledger = { nodes: {}, foreign: [], writes: 0 };
  private readonly settings: Record<string, Settings> = {};
  private readonly backups = new Map<number, SavedVm>();
  private choice: number;

  constructor(cluster: DaysCluster, { site, choice, pinsHosts }: HousekeepingDay) {
    this.cluster = cluster;
    this.choice = choice;
    this.log = [site];
    for (const name of nodes) {
      const vm = vmsIn(cluster.world).find(({ config }) => config.name === name);
      if (!vm) throw new Error(`${name} has no VM`);
      if (pinsHosts) cluster.edit({ set: `overrides.${name}.host`, to: vm.host });
      const [diskGiB, ...dataDisksGiB] = vm.config.disks.map(({ size }: { size: number }) => size);
      this.settings[name] = { memoryMiB: vm.config.memory.dedicated, diskGiB, dataDisksGiB, storage: "local-lvm" };
      this.ledger.nodes[name] = {
        vmId: vm.vmId,
        uuid: uuidOf(vm),
        disks: { scsi0: "", scsi1: "", scsi2: "" },
        seen: {},
        sources: [],
      };
    }
    noteUp(this.ledger, cluster.world);
    this.write();
  }

  get isOver(): boolean {
    return this.broken.length > 0 || Object.keys(this.ledger.nodes).length === 0;
  }

  async play(step: HousekeepingStep): Promise<void> {
    this.log.push(textOfStep(step));
    if ("user" in step) return this.edit(step);
    await this.byHand(step.node, (scene) => chores[step.chore](scene, step));
    // A VM that was started again needs time to boot.
    if (/restores|rolls back/.test(step.chore)) await this.cluster.wait(300);
  }

  /** After a day, each node must run with all its disks, and a second `up` must change nothing. */
  async settle(): Promise<void> {
    this.log.push("the day ends");
    await this.insist({ run: "orrery up", refresh: true });
    if (this.isOver) return;
    const { failure, changes } = await this.command({ run: "pulumi up" });
    if (failure !== undefined) this.broken.push(`a second up fails: ${failure}`);
    else if (changes.length > 0) this.broken.push(`a second up makes changes: ${changes.join(", ")}`);
    const { world } = this.cluster;
    const detached = Object.entries(this.ledger.nodes).flatMap(([name, node]) =>
      Object.keys(node.disks).flatMap((key) => (vmIn(world, node)?.volumes[key] ? [] : `${name} lacks ${key}`)),
    );
    const open = [...detached, ...unfinished(world, this.cluster.plan().nodes)];
    this.broken.push(...open.map((what) => `up succeeds, but ${what}`));
  }

  private async edit(step: UserEdit): Promise<void> {
    const { node: name } = step;
    const [node, settings] = [this.ledger.nodes[name] as NodeEntry, this.settings[name] as Settings];
    const change = await this.byHand<Change | undefined>(name, (scene) => userEdits[step.user](scene, settings, step));
    if (!change) return;
    this.set(name, change.settings);
    for (const edit of change.edits ?? []) this.cluster.edit(edit);
    const taken: Hint[] = [];
    await this.insist(change.command ?? step.command ?? { run: "orrery up" }, taken);
    if (this.broken.length > 0) return;
    // A hint has replaced the size that the user had set.
    const isUndone = step.user === "grows a disk" && taken.some(({ disk }) => disk && disk.name === step.disk);
    if (isUndone) return this.edit(step);
    const { world } = this.cluster;
    if (change.emptied) node.disks[change.emptied] = "";
    this.broken.push(...losses(this.ledger, world));
    if (!change.isInEffect(vmIn(world, node))) this.broken.push(`an edit is not in effect: ${step.user}`);
    this.cluster.edit({ set: "allowDataLoss", to: null });
    for (const [each, { isLeaving }] of Object.entries(this.ledger.nodes))
      if (isLeaving) delete this.ledger.nodes[each];
    this.write();
  }

  private set(node: string, settings: Partial<Settings> = {}): void {
    Object.assign(this.settings[node] ?? {}, settings);
    for (const [key, to] of Object.entries(settings)) this.cluster.edit({ set: `overrides.${node}.${key}`, to });
  }

  /** Follows the refusals of a command until it succeeds. @param taken hints that must not be needed again */
  private async insist(command: Command, taken: Hint[] = []): Promise<void> {
    const earlier = taken.length;
    while (this.broken.length === 0) {
      const { failure: message, warnings = [] } = await this.command(command);
      if (this.broken.length > 0) return;
      const { world } = this.cluster;
      if (message === undefined) {
        if (command.run.endsWith(" up")) noteUp(this.ledger, world);
        for (const { node, afterwards } of taken.slice(earlier)) if (afterwards) await this.byHand(node, afterwards);
        for (const hint of warningHints(warnings, this.ledger, world)) await this.follow(hint);
        return;
      }
      const all = hintsIn(message, this.ledger, world);
      const hints = all.filter(({ text }) => !taken.some((each) => each.text === text));
      const hint = hints[this.choice++ % hints.length];
      if (!hint) {
        const problem = all.length > 0 ? "fails again after its hint" : "fails without a known hint";
        return void this.broken.push(`${command.run} ${problem}: ${message}`);
      }
      if (hint.isNeedless) return void this.broken.push(`${command.run} refuses harmless work: ${message}`);
      taken.push(hint);
      await this.follow(hint);
      for (const other of hint.commands ?? []) if (textOf(other) !== textOf(command)) await this.insist(other, taken);
    }
  }

  private async follow({ text, node, act, disk, edits = [] }: Hint): Promise<void> {
    this.log.push(`hint: ${text}`);
    const before = this.cluster.world;
    try {
      if (act) await this.byHand(node, act);
    } catch (error) {
      this.broken.push(`a hint cannot be followed: ${error}`);
    }
    for (const edit of edits) this.cluster.edit(edit);
    if (disk) {
      const { name, ...entry } = disk;
      this.set(node, { dataDisksGiB: this.settings[node]?.dataDisksGiB.with(positionOf(name), entry) });
    }
    const own = removals({ ...this.ledger, foreign: [] }, before, this.cluster.world);
    const staying = own.filter((text) => /: scsi/.test(text) && !this.ledger.nodes[node]?.isLeaving);
    this.broken.push(...staying.map((text) => text.replace("a command", "a hint")));
  }

  private async command(command: Command): Promise<Result> {
    const { nodes: planned, allowDataLoss } = this.cluster.plan();
    const before = this.cluster.world;
    const result = await this.cluster.run(command);
    const after = this.cluster.world;
    const { failure, changes } = result;
    this.log.push(`${textOf(command)}: ${failure === undefined ? "ok" : `failed: ${failure}`}; ${changes.join(", ")}`);
    this.broken.push(...losses(this.ledger, after), ...removals(this.ledger, before, after));
    const disruption = after.records.slice(before.records.length).find(({ kind }) => disruptions.test(kind));
    if (failure !== undefined && !isOutdatedState(failure) && disruption)
      this.broken.push(`a command fails halfway: after ${disruption.kind}`);
    if (!command.run.includes("destroy")) {
      const readOnly = command.run.includes("refresh");
      this.broken.push(...brokenInvariants({ before, after, planned, allowDataLoss, readOnly }));
    }
    return result;
  }

  /** Works on the VM of a node, if it has one, and lets the nodes write afterwards. */
  private async byHand<T>(name: string, work: (scene: Scene) => T | Promise<T>): Promise<T | undefined> {
    const { ledger, backups } = this;
    const node = ledger.nodes[name];
    if (!node) return undefined;
    const result = await asAdministrator(this.cluster.site, (admin) =>
      work({ admin, ledger, backups, node, vm: admin.state.vms[node.vmId] as Scene["vm"] }),
    );
    const { world } = this.cluster;
    this.broken.push(...losses(ledger, world));
    const vm = vmIn(world, node);
    const keys = Object.keys(vm?.volumes ?? {}).filter((key) => key.startsWith("scsi") || isUnused(key));
    const disks = keys.sort().map((key) => vm && `${key}=${volumeIdOf(vm, key)},${vm.volumes[key]?.sizeGiB}G`);
    if (vm)
      this.log.push(`  on ${vm.host}: ${disks.join(" ").replaceAll(new RegExp(`(${vm.vmId}/)?vm-\\d+-`, "g"), "")}`);
    this.write();
    return result;
  }

  private write(): void {
    this.cluster.site.changeWorld((world) => write(this.ledger, world));
  }
}
