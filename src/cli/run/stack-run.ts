import type { ReleaseChanges, UncheckedRelease } from "../../model/chart-changes.ts";
import { releaseKey, sortedReleases } from "../../model/chart-text.ts";
import type { Effect, Warning } from "../../model/effects.ts";
import type { Condition } from "../../operations/conditions/conditions.ts";
import type { Objects } from "../../program/charts/delivered-addons.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { labeled } from "../../program/summary/labels.ts";
import type { Askpass } from "../../util/askpass.ts";
import type { Selection } from "../cluster-state/stack-selection.ts";
import { withStoredDefaults } from "../cluster-state/stored-defaults.ts";
import type { RunRequest } from "../command-line/arguments.ts";
import type { ConditionReader } from "../conditions/condition-reader.ts";
import type { Engine, EngineStack, OperationOptions } from "../engine/engine.ts";
import type { Display } from "../progress/display.ts";
import type { RunOptions } from "../progress/run-options.ts";
import { type Change, Tracker } from "../progress/tracker.ts";
import type { Settled } from "../state-repair/settle.ts";
import { emptyOutcome, type StackOutcome } from "../summary/outcome.ts";

/** Data that all stacks of a run share. */
export interface RunContext {
  request: RunRequest;
  options: RunOptions;
  selection: Selection;
  engine: Engine;
  display: Display;
  conditions: ConditionReader;
  /** True after a preview of `shared` with changes. The previews of clusters then use its planned outputs. */
  hasSharedChanges?: boolean;
  /** Reboots and deletions to which the user has agreed, and steps that were announced. @default none */
  confirmed?: string[];
  /** Has the answers to the questions of Git. @default Git has not run in a terminal */
  askpass?: Askpass;
}

/** Progress and outcome of one stack in a run. */
export class StackRun {
  readonly stack: string;
  readonly context: RunContext;
  readonly outcome: StackOutcome;
  phase = "opening";
  /** Command that continues after a failure. @default that of the request */
  command?: string;
  /** Events of the current or the last operation of the engine. */
  tracker = new Tracker();
  private readonly trackers: Tracker[] = [];
  /** True after the first operation that can change something. */
  touched = false;
  /** True if the state records files that this checkout has replaced. Other clones are refused until an `up` runs. */
  hasUnrecordedFiles = false;
  /** Changes of an earlier deployment in the same run. */
  earlierChanges: Change[] = [];
  /** Steps that need a preparation or cannot be undone, in the files that this run pushes, and what a move can prune. */
  announcedInGit: Effect[] = [];
  /** Effects of the plans that this run deploys. @default it has made no preview */
  plannedEffects?: Effect[];
  /** The objects in the rendered files that the announced steps in Git start from. */
  objectsBeforePush: Objects = [];
  /** Add-ons whose backup before an upgrade this run has started. */
  readonly savedAddons = new Set<string>();
  /** The objects in the rendered files of the repository, once this run has compared them. */
  objectsInGit?: Objects;
  /** Resources that a refresh must skip, and the warnings that say why. @default none */
  unreadable?: { urns: string[]; warnings: { host: string; text: string }[] };
  /** True if the command itself compares the volumes and databases with the state. */
  comparesData = false;
  /** Only after a preview with `--refresh`. */
  chartDrift?: { findings: { text: string; object?: object }[]; failures: string[]; unseen: string[] };

  constructor(stack: string, context: RunContext) {
    this.stack = stack;
    this.context = context;
    this.outcome = emptyOutcome(stack);
    this.command = context.options.command;
  }

  /** Undefined for the stack `shared`. */
  get plan(): ClusterPlan | undefined {
    return this.context.selection.plans[this.stack];
  }

  /**
   * Applies the versions that the cluster keeps from its state to the plan, which until then only reflects the stack
   * files.
   */
  async planWithState(stack: EngineStack): Promise<void> {
    const { plans, files } = this.context.selection;
    if (this.plan) plans[this.stack] = await withStoredDefaults(this.plan, files, stack);
  }

  /** Aborted when no new operations must be started. */
  get stopped(): AbortSignal {
    return this.context.options.stop.run;
  }

  /**
   * Starts the next phase.
   * @throws the reason if the run was stopped
   */
  begin(phase: string, expected = 0): OperationOptions {
    return this.follow(phase, new Tracker(expected));
  }

  returnTo(phase: string, tracker: Tracker): OperationOptions {
    this.trackers.splice(this.trackers.indexOf(tracker), 1);
    return this.follow(phase, tracker);
  }

  private follow(phase: string, tracker: Tracker): OperationOptions {
    this.phase = phase;
    this.tracker = tracker;
    this.trackers.push(tracker);
    // The engine only receives a stop during an operation.
    this.stopped.throwIfAborted();
    this.context.display.phase(this.stack, phase, () => tracker.view);
    return this.operation;
  }

  /** Options for an operation of the engine in the current phase. */
  get operation(): OperationOptions {
    const { tracker } = this;
    return { onEvent: (event) => tracker.take(event), signal: this.context.options.stop.engine };
  }

  /** Reads the conditions of the stack, and adds them to the outcome. */
  async readConditions(stack: EngineStack | undefined, warn?: (text: string) => void): Promise<Condition[]> {
    const conditions = await this.context.conditions.read(stack, warn);
    this.outcome.conditions = conditions.length > 0 ? conditions : undefined;
    return conditions;
  }

  /** Whether the conditions that were read last include a shutdown of the cluster. */
  get isShutDown(): boolean {
    return this.outcome.conditions?.some(({ kind }) => kind === "shutdown") ?? false;
  }

  /** Adds the results of unrecorded creates to the outcome. */
  note({ adopted, cleared, refused }: Settled): void {
    this.outcome.adopted.push(...adopted);
    this.outcome.cleared.push(...cleared);
    this.outcome.warnings.push(...refused);
  }

  /**
   * Changes of the last operation with resources. Resources that are removed from the state first are planned as
   * deletions in a preview, but are not deleted.
   */
  get changes(): Change[] {
    // A deployment that has failed before its first resource counts too, or it would show the changes of its preview.
    const changes = this.trackers.findLast((tracker) => tracker.view.total > 0)?.changes ?? [];
    const earlier = this.earlierChanges.filter(({ urn }) => !changes.some((change) => change.urn === urn));
    return [...earlier, ...changes].filter(({ urn }) => !this.outcome.leftToGit.includes(urn));
  }

  /** Changes of each chart, from the last operation that has reported it. */
  get charts(): ReleaseChanges[] {
    const all = this.trackers.flatMap(({ charts }) => charts);
    return sortedReleases([...new Map(all.map((release) => [releaseKey(release), release])).values()]);
  }

  /** Reasons for the fixes that any phase has reported. */
  get fixes(): string[] {
    return [...new Set(this.trackers.flatMap(({ reported }) => reported.fixes ?? []))].sort();
  }

  /** Returns whether the last check of a chart has fully compared it with its cluster. */
  hasChecked({ name, cluster }: UncheckedRelease): boolean {
    const last = this.trackers.findLast(({ charts }) =>
      charts.some((each) => each.addon === name && each.cluster === cluster),
    );
    return last !== undefined && !last.uncheckedReleases.some((each) => each.name === name && each.cluster === cluster);
  }

  /** Removes the warnings of earlier phases. A successful deployment repeats those that still apply. */
  clearEarlierWarnings(): void {
    for (const tracker of this.trackers) if (tracker !== this.tracker) tracker.clearWarnings();
  }

  /** Warnings about work that a later run must do. */
  get postponed(): Warning[] {
    return this.warningsWith("postponed");
  }

  /** Returns the warnings of all phases that have a reason. */
  warningsWith(reason: Warning["reason"]): Warning[] {
    return this.trackers.flatMap((tracker) => tracker.warningsWith(reason));
  }

  /** The structured warnings of all phases, by their text. */
  get reportedWarnings(): Map<string, Warning> {
    return new Map(this.trackers.flatMap(({ reported }) => [...reported.warnings]));
  }

  get warnings(): string[] {
    const messages = this.trackers.flatMap((tracker) => tracker.warnings);
    return [...new Set(messages.map(({ urn, text }) => labeled(urn, text)))];
  }
}
