/**
 * Plays days on which an administrator deletes, renames, restores and clones Orrery's objects, and puts others in their
 * place (acts.ts). No command may change those (property.ts). Each refusal must lead out (ways-out.ts), so that the day
 * ends with a complete cluster, or with none.
 */
import { asAdministrator } from "../../support/other-guests.ts";
import { type DaysCluster, PreparedClusters, type Result } from "../cluster.ts";
import { commandOf } from "../conditions.ts";
import type { Day, DayOptions } from "../day.ts";
import { falseAlarms } from "../drift.ts";
import { brokenInvariants, unfinished } from "../invariants.ts";
import { type Command, textOf } from "../steps.ts";
import { type Occupant, type Scene, siteActs, template, vmActs, vmOf } from "./acts.ts";
import { harmToBystanders, isForeign, type Property, vmsIn } from "./property.ts";
import { type SiteName, sites } from "./sites.ts";
import { type Act, type BystanderDay, type BystanderStep, textOfStep } from "./steps.ts";
import { waysOut } from "./ways-out.ts";

export class BystanderDays {
  private readonly clusters = new PreparedClusters();
  private readonly checksDrift: boolean;

  constructor({ checksDrift = false }: DayOptions = {}) {
    this.checksDrift = checksDrift;
  }

  /** Runs a day, up to the first broken invariant. */
  play({ site, steps }: BystanderDay): Promise<Day<BystanderStep>> {
    return this.clusters.with(site, sites[site], async (cluster) => {
      const player = new Player(cluster, site);
      for (const step of steps) if (!player.isOver) await player.play(step);
      if (!player.isOver) await player.settle();
      if (!player.isOver && this.checksDrift) await player.checkDrift();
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
  private readonly property: Property = { guests: [], unconfirmed: [], lines: [] };
  private readonly occupants = new Map<number, Occupant>();
  private readonly hasTemplate: boolean;
  private isDestroyed = false;
  /** Whether `up` must deploy `shared` too. */
  private hasSharedEdit = false;

  constructor(cluster: DaysCluster, site: SiteName) {
    this.cluster = cluster;
    this.log = [`a site with ${site}`];
    this.hasTemplate = vmOf(cluster.world, this.property, template) !== undefined;
  }

  get isOver(): boolean {
    return this.broken.length > 0 || this.isDestroyed;
  }

  async play(step: BystanderStep): Promise<void> {
    this.noteOccupants();
    if ("run" in step) return void (await (step.insists ? this.insist(step) : this.command(step)));
    this.log.push(textOfStep(step));
    if ("bystander" in step) await this.act(step);
    else if ("remove" in step) this.removeNode(step.remove);
    else {
      this.cluster.edit(step);
      this.hasSharedEdit ||= step.file === "shared";
    }
  }

  /** After a day, the ways out must lead to a successful `up`, and a second one must change nothing. */
  async settle(): Promise<void> {
    this.log.push("the day ends");
    if (this.log.some((line) => /^orrery (maintain|update-hosts|shutdown)/.test(line))) {
      const held = (await this.cluster.conditions()).filter(({ kind }) => /maintenance|shutdown/.test(kind));
      for (const command of held.flatMap(({ next }) => commandOf(next) ?? [])) await this.insist(command);
    }
    // Pulumi detects a lost VM only with a refresh.
    await this.insist({ run: "orrery up", refresh: this.missing.length > 0 });
    if (this.isOver) return;
    const { failure, changes } = await this.command({ run: "pulumi up" });
    if (failure !== undefined) this.broken.push(`a second up fails: ${failure}`);
    else if (changes.length > 0) this.broken.push(`a second up makes changes: ${changes.join(", ")}`);
    const open = () => [
      ...this.missing.map((target) => `${target} has no VM`),
      ...unfinished(this.cluster.world, this.cluster.plan().nodes),
    ];
    if (open().length > 0) await this.cluster.wait(600);
    this.broken.push(...open().map((what) => `up succeeds, but ${what}`));
  }

  /** `up --refresh` must end all drift, unless it refuses to. */
  async checkDrift(): Promise<void> {
    const { failure } = await this.command({ run: "orrery up", refresh: true });
    if (failure === undefined) this.broken.push(...(await falseAlarms(this.cluster.site, "luna")));
  }

  /** Planned nodes, and the template, that have no VM. */
  private get missing(): string[] {
    const { world } = this.cluster;
    const targets = [...Object.values(this.cluster.plan().nodes), ...(this.hasTemplate ? [template] : [])];
    return targets.filter((target) => !vmOf(world, this.property, target));
  }

  /** Remembers the IDs that Orrery uses or plans, so that a bystander can take them once they are free. */
  private noteOccupants(): void {
    for (const { name, vm } of this.cluster.plannedNodes())
      if (vm) this.occupants.set(vm.vmId, { name, host: vm.host });
    const vm = vmOf(this.cluster.world, this.property, template);
    if (vm) this.occupants.set(vm.vmId, { name: vm.config.name, host: vm.host, tags: vm.config.tags });
  }

  private async act(step: Act): Promise<void> {
    if (!("target" in step)) return this.byHand(siteActs[step.bystander]);
    const { vmId } = vmOf(this.cluster.world, this.property, step.target) ?? {};
    if (vmId) await this.byHand((scene) => vmActs[step.bystander](scene, scene.admin.vm(vmId)));
  }

  private async byHand(work: (scene: Scene) => unknown): Promise<void> {
    const { property, occupants } = this;
    await asAdministrator(this.cluster.site, (admin) => work({ admin, property, occupants }));
  }

  private removeNode(node: string): void {
    const pool = node.replace(/\d+$/, "");
    const others = this.cluster.plannedNodes().filter(({ name }) => name !== node && name.startsWith(pool));
    const suffixes = others.map(({ suffix }) => suffix);
    const isWorker = pool.endsWith("wk");
    const path = isWorker ? "workers.wk" : "controlPlanes";
    // The new control plane node gets the host of lunacp02.
    const wanted = isWorker ? suffixes : [11, 13, 15];
    const allowDataLoss = this.cluster.plan().allowDataLoss.filter((disk) => !disk.startsWith(node));
    this.cluster.edit({ set: "allowDataLoss", to: allowDataLoss });
    this.cluster.edit({ set: `overrides.${node}`, to: null });
    this.cluster.edit({ set: `${path}.count`, to: wanted.length > 0 ? null : 0 });
    this.cluster.edit({ set: `${path}.suffixes`, to: wanted.length > 0 ? wanted : null });
  }

  /** Follows the refusals of a command until it succeeds. @param taken ways out that must not be needed again */
  private async insist(command: Command, taken = new Set<string>()): Promise<void> {
    while (!this.isOver) {
      const { nodes: planned } = this.cluster.plan();
      // An earlier step of the day can have removed the node.
      if (command.node && !Object.values(planned).includes(command.node)) return;
      const { failure: message } = await this.command(command);
      if (message === undefined || this.isOver) return;
      const ways = waysOut({ command, message, planned, world: this.cluster.world, property: this.property });
      const way = ways.find(({ text }) => !taken.has(text));
      if (!way) {
        const problem = ways.length > 0 ? "fails again after its way out" : "fails without a way out";
        return void this.broken.push(`${command.run} ${problem}: ${message}`);
      }
      taken.add(way.text);
      this.log.push(`way out: ${way.text}`);
      if (way.act) await this.byHand(way.act);
      for (const edit of way.edits ?? []) await this.play(edit);
      const others = (way.commands ?? []).filter((other) => textOf(other) !== textOf(command));
      for (const other of others) await this.insist(other, taken);
    }
  }

  private async command(command: Command): Promise<Result> {
    const { nodes: planned, allowDataLoss } = this.cluster.plan();
    const before = this.cluster.world;
    const result = await this.cluster.run(command, !this.hasSharedEdit);
    const after = this.cluster.world;
    const { failure, changes } = result;
    this.log.push(`${textOf(command)}: ${failure === undefined ? "ok" : `failed: ${failure}`}; ${changes.join(", ")}`);
    const isDestroy = command.run.includes("destroy");
    const idOf = (disk: string) => vmOf(before, this.property, disk.replace("/scsi1", ""))?.vmId ?? [];
    const givenUp = isDestroy ? vmsIn(before).map(({ vmId }) => vmId) : allowDataLoss.flatMap(idOf);
    this.broken.push(...harmToBystanders({ ...this.property, givenUp }, before, after));
    this.isDestroyed = isDestroy && failure === undefined;
    if (this.isDestroyed) {
      // A VM that was restored with another ID stays, unless the stack file names it.
      const left = vmsIn(after).filter((vm) => !isForeign(this.property, vm) && vm.vmId in planned);
      this.broken.push(...left.map(({ vmId, config }) => `destroy succeeds, but leaves a VM: ${vmId} ${config.name}`));
    } else if (!this.hasTemplate) {
      // The general invariants are about one cluster.
      const kind = { readOnly: command.run.includes("refresh"), switchesPower: /shutdown|power-on/.test(command.run) };
      this.broken.push(...brokenInvariants({ before, after, planned, allowDataLoss, ...kind }));
    }
    return result;
  }
}
