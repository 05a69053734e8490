import { resourceOf } from "../../facts/urn.ts";
import type { FaultRule } from "../../lab/world/faults.ts";
import type { FleetRequest } from "../command-line/arguments.ts";
import type { Engine, OperationOptions } from "../engine/engine.ts";
import type { Display } from "../progress/display.ts";
import { type Change, Tracker } from "../progress/tracker.ts";
import type { Folders } from "../project/folders.ts";
import type { Settled } from "../resume/settle.ts";
import { emptyOutcome, type StackOutcome } from "./outcome.ts";
import type { Selection } from "./stack-selection.ts";
import type { Stop } from "./stop.ts";

export interface RunOptions {
  display: (stacks: string[]) => Display;
  /** Stops the run after the current operations have finished. */
  stop: Stop;
  /** Asks for confirmation before stacks are destroyed; false stops the run. @default always yes */
  confirm?: (stacks: string[]) => Promise<boolean>;
  /** Asks for confirmation before a node loses its system disk; false stops the run. @default always yes */
  confirmReplace?: (node: string) => Promise<boolean>;
  /** Folder with the stack files to use instead of those of the project. @default the project's folder */
  stackFiles?: string;
  /** Command that continues after a failure. @default that of the request */
  command?: string;
  /** Node to replace before the `up` of its cluster. @default none */
  replacedNode?: string;
  /** Further work on each stack after the command has succeeded for it. @default none */
  afterStack?: (work: Work) => Promise<void>;
  /** Simulated failures in the lab. @default none */
  faults?: FaultRule[];
  /** Seed for failures with a probability. @default 0 */
  seed?: number;
  /** Whether stacks without changes since their last `up` are skipped. @default true */
  skipUpToDate?: boolean;
  /** Whether `up` previews a stack before it deploys the stack. @default true */
  previewFirst?: boolean;
  /** Kubeconfig of a real Kubernetes cluster, which replaces the Kubernetes of the lab's clusters. @default none */
  kubeconfig?: string;
}

export interface Context extends Omit<RunOptions, "display"> {
  request: FleetRequest;
  selection: Selection;
  folders: Folders;
  engine: Engine;
  display: Display;
  /** Folder of the backend's files, if it uses files. */
  stateFolder?: string;
  /** True after a preview of `shared` with changes. The previews of clusters then use its planned outputs. */
  hasSharedChanges?: boolean;
}

export class Work {
  readonly stack: string;
  readonly context: Context;
  readonly outcome: StackOutcome;
  phase = "opening";
  /** Events of the current or the last operation of the engine. */
  tracker = new Tracker();
  private readonly trackers: Tracker[] = [];
  /** True after the first operation that can change something. */
  touched = false;
  /** Changes of an earlier deployment in the same run. */
  earlierChanges: Change[] = [];

  constructor(stack: string, context: Context) {
    this.stack = stack;
    this.context = context;
    this.outcome = emptyOutcome(stack);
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
    const { display, stop } = this.context;
    // The engine only receives a stop during an operation.
    stop.run.throwIfAborted();
    display.phase(this.stack, phase, () => tracker.view);
    return { onEvent: (event) => tracker.take(event), signal: stop.engine };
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
    const changes = this.trackers.findLast((tracker) => tracker.resources > 0)?.changes ?? [];
    const earlier = this.earlierChanges.filter(({ urn }) => !changes.some((change) => change.urn === urn));
    return [...earlier, ...changes].filter(({ urn }) => !this.outcome.leftToGit.includes(urn));
  }

  /** Removes the warnings of earlier phases. A successful deployment repeats those that still apply. */
  clearEarlierWarnings(): void {
    for (const tracker of this.trackers) if (tracker !== this.tracker) tracker.warnings.length = 0;
  }

  get warnings(): string[] {
    const messages = this.trackers.flatMap((tracker) => tracker.warnings);
    return [...new Set(messages.map(({ urn, text }) => (urn ? `${resourceOf(urn)}: ${text}` : text)))];
  }
}
