import { isDeepStrictEqual } from "node:util";
import { parse, stringify } from "yaml";
import type { WorldState } from "../../../src/lab/world/state.ts";
import { stopsRun } from "../../../src/model/verdict.ts";
import { byHand } from "../support/by-hand.ts";
import { differencesFromNew, unnamed } from "../support/new-nodes.ts";
import { hasLostEtcd, type Snapshot, snapshotProblems } from "./backups.ts";
import type { DaysCluster, Result } from "./cluster.ts";
import { adviceIn, commandOf } from "./conditions.ts";
import { isHarmless, olderCopy } from "./copies.ts";
import { falseAlarms } from "./drift.ts";
import { type Flagged, runFlagged } from "./flags.ts";
import { boundClaims, brokenInvariants, unfinished } from "./invariants.ts";
import { recoverySeconds } from "./meanwhile.ts";
import { deeds, harmToOthers } from "./others.ts";
import { previewErrors, verdictErrors } from "./previews.ts";
import { type Command, pulumiState, type Step, textOf } from "./steps.ts";

/** Result of a day. */
export interface Day<S = Step> {
  steps: S[];
  /** Broken invariants; empty if there are none. */
  broken: string[];
  /** Log of the day, for repeating it. */
  log: string[];
  /** Flags, renames and commands on an older copy, each with its outcome. @default none */
  played?: string[];
}

export interface DayOptions {
  /** Whether `drift` must be silent after successful commands. Each check runs the engine. @default false */
  checksDrift?: boolean;
}

/** Runs a day on a restored cluster, up to the first broken invariant. */
export async function playDay(cluster: DaysCluster, steps: Step[], options: DayOptions = {}): Promise<Day> {
  cluster.restore();
  const player = new Player(cluster, options);
  for (const step of steps) {
    if (player.isOver) break;
    await player.play(step);
  }
  if (!player.isOver) await player.settle(steps);
  if (!player.isOver) await player.restoreAll();
  return { steps, broken: player.broken, log: player.log, played: player.played };
}

class Player {
  readonly broken: string[] = [];
  readonly log: string[] = [];
  readonly played: string[] = [];
  private readonly cluster: DaysCluster;
  private readonly options: DayOptions;
  /** Stack files of the last successful `up`. */
  private accepted: Record<string, string>;
  /** Nodes of the last valid stack files, by VM ID. */
  private planned: Record<number, string>;
  /** Stack files before each edit. */
  private readonly edited: Record<string, string>[] = [];
  /** Snapshots that the commands have written. */
  private readonly snapshots: Snapshot[] = [];
  private destroyed = false;
  /** True after a step that can have left a node unreachable for a while. */
  private hasOutage = false;
  /** True after a rotation has failed. */
  private isRotating = false;
  private hasRotated = false;
  /** The node whose `replace` has failed before its system disk was empty. Only the same command continues then. */
  private halfReplaced?: string;
  /** True after a restore has stopped halfway. */
  private isRestoring = false;
  /** Result of the last step if it was an `up` that failed without faults. */
  private refusal?: Result;
  /** True after a loss, an outage, a change by others or a failed command. `drift` can then have something to report. */
  private hasMishap = false;
  /** True after a change by others. `up` keeps it, so it can remain drift. */
  private hasOthers = false;
  /** Whether a second machine has a copy of the state, and whether the cluster has changed since. */
  private copy?: "current" | "older";

  constructor(cluster: DaysCluster, options: DayOptions) {
    this.options = options;
    this.cluster = cluster;
    this.accepted = cluster.files;
    this.planned = cluster.plan().nodes;
  }

  get isOver(): boolean {
    return this.broken.length > 0 || this.destroyed;
  }

  async play(step: Step): Promise<void> {
    this.hasOthers ||= "outside" in step;
    this.hasMishap ||= "lose" in step || this.hasOthers;
    if ("run" in step) {
      this.hasOutage ||= step.meanwhile !== undefined;
      const { failure } = await this.command(step);
      await this.followAdvice(step, failure);
      // Later in a day, the stack file can differ from the cluster, which an import refuses.
      const isUntouched = this.log.length === 2 && this.log[0] === textOf({ lose: pulumiState });
      const isFaultless = step.run === "orrery import" && step.fault === undefined;
      if (isFaultless && isUntouched && failure) this.broken.push(`the import fails: ${failure}`);
      return;
    }
    if ("onCopy" in step) return this.onCopy(step.onCopy);
    this.refusal = undefined;
    if ("pulumi" in step) return this.withFlags(step);
    this.log.push(textOf(step));
    if ("copy" in step) {
      this.cluster.copyState();
      this.copy = "current";
    } else if ("lose" in step) this.cluster.lose(step.lose);
    else if ("outside" in step) {
      const before = this.cluster.world;
      await byHand(this.cluster.site, "luna", deeds[step.outside]);
      this.broken.push(...harmToOthers(before, this.cluster.world));
    } else if ("undo" in step) this.cluster.files = this.edited.pop() ?? this.cluster.files;
    else {
      this.edited.push(this.cluster.files);
      this.cluster.edit(step);
    }
  }

  /** An older copy must change nothing. A current one would become the state of the day, so `up` must outdate it first. */
  private async onCopy(step: Command): Promise<void> {
    if (this.copy === "current") await this.command({ run: "orrery up" });
    if (this.copy !== "older" || this.isOver) return;
    const before = this.cluster.world;
    const { failure } = await this.cluster.runOnCopy(step);
    this.log.push(`${textOf({ onCopy: step })}: ${failure === undefined ? "ok" : `failed: ${failure}`}`);
    // After a rotation, the copy's credentials no longer work, so it can't read the serial.
    const isRefused = failure !== undefined && (this.hasRotated || olderCopy.test(failure));
    if (!isRefused && !isHarmless(step)) this.broken.push(`an older copy is not refused as such: ${step.run}`);
    this.played.push(
      `older copy${this.hasRotated ? " from before a rotation" : ""}: ${isRefused ? "refused" : "only read"}`,
    );
    const run = { before, after: this.cluster.world, planned: this.planned, allowDataLoss: [], readOnly: true };
    this.broken.push(...brokenInvariants(run));
  }

  private async withFlags(step: Flagged): Promise<void> {
    const { nodes, allowDataLoss, problems } = this.cluster.plan();
    if (problems !== undefined) return void this.log.push(`${textOf(step)}: refused: ${problems}`);
    this.planned = nodes;
    const before = this.cluster.world;
    const { failure, changes, broken, played } = await runFlagged(this.cluster.site, step);
    const after = this.cluster.world;
    this.log.push(`${textOf(step)}: ${failure === undefined ? "ok" : `failed: ${failure}`}; ${changes.join(", ")}`);
    this.broken.push(...broken, ...lockedOut(failure));
    this.played.push(...played);
    this.hasMishap = true;
    this.keepLasting(before, after);
    const isWhole = step.pulumi === "up" && !step.target && !step.exclude && failure === undefined;
    if (isWhole) this.accepted = this.cluster.files;
    this.destroyed = step.pulumi === "destroy" && Object.keys(after.parts.proxmox?.vms ?? {}).length === 0;
    if (!this.destroyed)
      this.broken.push(
        ...brokenInvariants({ before, after, planned: nodes, allowDataLoss, readOnly: failure !== undefined }),
      );
  }

  /** Returns the kinds of the records in between. */
  private keepLasting(before: WorldState, after: WorldState): Set<string> {
    const kinds = new Set(after.records.slice(before.records.length).map(({ kind }) => kind));
    const lasting = lastingChanges.filter(({ kind }) => kinds.has(kind)).flatMap(({ settings }) => settings);
    for (const setting of lasting) this.accepted = withSetting(this.accepted, this.cluster.files, setting);
    return kinds;
  }

  /** If a condition has refused a command, its advice must work, and the command must then no longer be refused. */
  private async followAdvice(step: Command, refusal?: string): Promise<void> {
    const advice = adviceIn(refusal);
    if (advice.length === 0 || this.isOver) return;
    if (this.hasOutage) await this.cluster.wait(recoverySeconds);
    await this.leave(advice);
    if (this.isOver) return;
    const { failure } = await this.command(step);
    if (adviceIn(failure).length > 0) this.broken.push(`the advice does not lead out: ${failure}`);
  }

  /** Runs commands that end conditions. Only `up` can fail, because of the edits of the day. */
  private async leave(commands: Command[]): Promise<void> {
    for (const command of commands) {
      let { failure } = this.isOver ? { failure: undefined } : await this.command(command);
      if (failure !== undefined && command.run === "orrery up" && adviceIn(failure).length === 0) {
        this.takeBack();
        ({ failure } = await this.command(command));
      }
      if (failure !== undefined) this.broken.push(`${command.run} does not end its condition: ${failure}`);
    }
  }

  private takeBack(): void {
    this.cluster.files = this.accepted;
    this.log.push("take back what was refused");
  }

  /** After a day, an `up` must succeed, if necessary without rejected edits, and a second one must change nothing. */
  async settle(steps: Step[]): Promise<void> {
    const machines = Object.values(this.cluster.world.parts.talos?.machines ?? {});
    if (machines.some(({ apiFault }) => apiFault)) await this.play({ outside: "all Talos APIs work again" });
    // Plain Pulumi does not adopt the objects of a killed run.
    const mishaps = steps.some(
      (step) => "lose" in step || ("run" in step && (step.fault || step.meanwhile || step.killedAfter !== undefined)),
    );
    if (steps.some((step) => "run" in step && step.meanwhile)) await this.cluster.wait(recoverySeconds);
    if (steps.some((step) => "run" in step && /maintain|update-hosts|shutdown|import/.test(step.run))) {
      // `status` needs valid stack files.
      if (this.cluster.plan().problems !== undefined) this.takeBack();
      // The steps below end the other conditions.
      const held = (await this.cluster.conditions()).filter(({ kind }) => /maintenance|shutdown|import/.test(kind));
      await this.leave(held.flatMap(({ next }) => commandOf(next) ?? []));
    }
    if (this.isRotating && !this.isOver) {
      const { failure } = await this.command({ run: "orrery rotate" });
      if (failure !== undefined) this.broken.push(`the rotation cannot be finished: ${failure}`);
    }
    if (this.halfReplaced && !this.isOver) await this.command({ run: "orrery replace", node: this.halfReplaced });
    const shared = steps.some(
      (step) => ("set" in step && step.file === "shared") || ("lose" in step && step.lose === pulumiState),
    );
    if (hasLostEtcd(this.cluster.world) || this.isRestoring) await this.recover(!shared);
    if (this.isOver) return;
    // Pulumi detects a lost VM only with a refresh.
    if (steps.some((step) => "lose" in step && step.lose !== pulumiState))
      await this.command({ run: "pulumi refresh" });
    if (this.isOver) return;
    const up: Command = { run: mishaps || shared ? "orrery up" : "pulumi up" };
    let result = this.refusal ?? (await this.command(up, !shared));
    if (result.failure !== undefined && !this.isOver) {
      this.takeBack();
      this.cluster.findState();
      result = await this.command(up, !shared);
      if (result.failure !== undefined) this.broken.push(`taking an edit back does not help: ${result.failure}`);
    }
    if (result.changes.length > 0 && !this.isOver) {
      const { failure, changes } = await this.command(up);
      if (failure !== undefined) this.broken.push(`a second up fails: ${failure}`);
      if (changes.length > 0) this.broken.push(`a second up still changes something: ${changes.join(", ")}`);
    }
    if (this.isOver) return;
    if (this.unfinished.length > 0) await this.cluster.wait(600);
    this.broken.push(...this.unfinished);
    if (this.isOver) return;
    const differences = differencesFromNew(this.cluster.world, this.cluster.plannedNodes());
    if (differences.length > 0) this.broken.push(...unnamed(differences, await this.cluster.remaining()));
    if (this.hasMishap && !this.hasOthers) await this.checkDrift();
  }

  /** Loses all control planes once for each snapshot of the day, and restores it. */
  async restoreAll(): Promise<void> {
    const snapshots = [...this.snapshots];
    const files = snapshots.map(({ file }) => file);
    if (files.length > 0) this.broken.push(...(await snapshotProblems(this.cluster.site, "luna", files)));
    for (const snapshot of snapshots) {
      if (this.isOver) return;
      this.cluster.snapshot = snapshot;
      await this.play({ lose: "all control planes" });
      await this.recover(true);
      if (this.isOver) return;
      const { failure } = await this.command({ run: "orrery up", refresh: true });
      if (failure !== undefined) this.broken.push(`up fails after the restore of ${snapshot.file}: ${failure}`);
      if (!this.hasOthers) await this.checkDrift();
    }
  }

  private async checkDrift(): Promise<void> {
    if (this.isOver || !this.options.checksDrift) return;
    this.broken.push(...(await falseAlarms(this.cluster.site, "luna")));
  }

  /** Follows docs/recovery.md, if necessary without the edits that `up` refuses. */
  private async recover(only: boolean): Promise<void> {
    const restore: Command = { run: "orrery restore" };
    const up: Command = { run: "orrery up", refresh: true };
    this.cluster.findState();
    if (!this.isRestoring) await this.command(up, only);
    let { failure } = await this.command(restore);
    if (failure !== undefined && !this.isOver) {
      this.takeBack();
      await this.command(up, only);
      ({ failure } = await this.command(restore));
    }
    if (failure !== undefined) this.broken.push(`the restore fails: ${failure}`);
  }

  private get unfinished(): string[] {
    return unfinished(this.cluster.world, this.planned).map((what) => `up succeeds, but ${what}`);
  }

  private async command(step: Command, only = true): Promise<Result> {
    const { nodes, allowDataLoss, problems } = this.cluster.plan();
    if (problems !== undefined) {
      // The program validates its stack files first, which does not need an engine.
      this.log.push(`${textOf(step)}: refused: ${problems}`);
      return { failure: problems, changes: [] };
    }
    this.planned = nodes;
    const isUp = step.run.endsWith(" up");
    // An outage during the command reboots nodes too.
    const preview = isUp && !step.stack && !step.meanwhile ? await this.cluster.preview(step, only) : undefined;
    const before = this.cluster.world;
    const result = await this.cluster.run(step, only);
    const after = this.cluster.world;
    const { failure, changes } = result;
    this.log.push(`${textOf(step)}: ${failure === undefined ? "ok" : `failed: ${failure}`}; ${changes.join(", ")}`);
    if (preview) this.broken.push(...previewErrors(preview, before, after, failure === undefined));
    const isDisturbed = [step.fault, step.killedAfter, step.meanwhile].some((each) => each !== undefined);
    // The verdicts of a cluster do not stop `shared`.
    const own = { failure, changes: only ? changes : [] };
    if (preview && !isDisturbed) this.broken.push(...verdictErrors(preview, own));
    const isStopped = !isDisturbed && !preview?.failure && preview?.verdicts?.some(stopsRun) === true;
    const isRefused = adviceIn(failure).length > 0;
    if (step.run === "orrery rotate" && !isRefused) this.isRotating = failure !== undefined;
    this.hasRotated ||= step.run === "orrery rotate" && failure === undefined;
    if (step.run === "orrery replace" && !isRefused)
      this.halfReplaced = step.fault && result.during?.startsWith("removing") ? step.node : undefined;
    const written = this.cluster.newSnapshots.filter((file) => !this.snapshots.some((each) => each.file === file));
    this.snapshots.push(...written.map((file) => ({ file, claims: boundClaims(before) })));
    this.refusal = isUp && !isDisturbed && !isRefused && failure !== undefined ? result : undefined;
    if ((isUp || step.run === "orrery replace") && failure === undefined) {
      const { shared = "", ...own } = this.cluster.files;
      // The cluster's `up` does not report undeployed changes of the shared stack.
      this.accepted = { ...this.accepted, ...own, ...(only ? {} : { shared }) };
    }
    const kinds = this.keepLasting(before, after);
    this.broken.push(...lockedOut(failure));
    const hasChanged = changes.length > 0 || (/orrery rotate|pulumi up/.test(step.run) && failure === undefined);
    if (this.copy && hasChanged) this.copy = "older";
    this.destroyed = step.run.includes("destroy") && !step.stack && failure === undefined;
    const isDown = hasLostEtcd(before);
    const isRestore = step.run === "orrery restore" && (isDown || this.isRestoring);
    if (isRestore) this.isRestoring = failure !== undefined && (this.isRestoring || kinds.has("etcd.restore"));
    // A successful `up` ends an interrupted restore.
    if (step.run === "orrery up" && !step.stack && failure === undefined) this.isRestoring = false;
    // Without its preview, `pulumi up` can make allowed changes before a refusal.
    const isUntouched = isStopped || (isRefused && step.run !== "pulumi up" && !(isUp && isDisturbed));
    const readOnly = isUntouched || (/preview|refresh|backup|restore|import|drift/.test(step.run) && !isRestore);
    const switchesPower = /shutdown|power-on/.test(step.run);
    const recovery = { isDown, switchesPower, restored: isRestore ? this.cluster.snapshot.claims : undefined };
    if (!this.destroyed)
      this.broken.push(
        ...brokenInvariants({ before, after, planned: this.planned, allowDataLoss, readOnly, ...recovery }),
      );
    this.hasMishap ||= failure !== undefined || step.meanwhile !== undefined;
    // The files can have an edit that `up` refuses, and the preview of `drift` then fails too.
    const isDeployed = isDeepStrictEqual(this.cluster.files, this.accepted);
    const isIdle = step.run.endsWith("drift") || (isUp && changes.length === 0);
    if (!this.hasMishap && isDeployed && !isIdle) await this.checkDrift();
    return result;
  }
}

function lockedOut(failure = ""): string[] {
  return olderCopy.test(failure) ? [`the current state is refused: ${failure}`] : [];
}

/** Place of a value in a stack file: the stack, then its keys. */
type Setting = [stack: "shared" | "luna", ...keys: string[]];

const releases: Setting[] = [
  ["shared", "orrery:shared", "releases"],
  ["luna", "orrery:cluster", "release"],
];

/** Settings that cannot be taken back once an event shows that they were applied. */
const lastingChanges: { kind: string; settings: Setting[] }[] = [
  { kind: "node.upgrade", settings: releases },
  { kind: "kubernetes.upgrade", settings: releases },
  { kind: "vm.config", settings: [["luna", "orrery:cluster", "nodes"]] },
];

/** Returns stack files with one value of others. */
function withSetting(
  files: Record<string, string>,
  others: Record<string, string>,
  [stack, object, key = ""]: Setting,
): Record<string, string> {
  const [file, other] = [parse(files[stack] ?? ""), parse(others[stack] ?? "")];
  file.config[object ?? ""][key] = other.config[object ?? ""][key];
  return { ...files, [stack]: stringify(file) };
}
