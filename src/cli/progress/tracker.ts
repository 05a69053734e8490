import { isKeptNamespaceResource } from "../../addons/delivery/object-names.ts";
import type { Warning } from "../../model/effects.ts";
import { probePrefix } from "../../model/guards.ts";
import { decodeDone, decodeProgress, decodeReport } from "../../model/reports.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { fullTypeOf, nameOf } from "../../model/urn.ts";
import { labeled, labelOf } from "../../program/summary/labels.ts";
import type { Change, Reported } from "../../program/summary/plan.ts";
import { Reports, withoutColors } from "../../program/summary/reports.ts";
import type { EngineEvent } from "../engine/engine.ts";
import type { DeploymentResource } from "../state/format.ts";

export type { Change, Reported };

export interface ProgressView {
  done: number;
  /** Expected number of resources, from a preview; otherwise the number of resources seen so far. */
  total: number;
  /** The latest message of the program, then the current operations, longest first: `creating VM lunacp01`. */
  current: string[];
  /** Whether `current` begins with a message, which is a whole sentence. @default false */
  hasMessage?: true;
}

interface Message {
  /** Absent if the message is about the whole stack. */
  urn?: string;
  text: string;
}

const progressVerbs: Record<string, string> = {
  create: "creating",
  update: "updating",
  delete: "deleting",
  replace: "replacing",
  "create-replacement": "replacing",
  "delete-replaced": "deleting the old",
  read: "reading",
  refresh: "looking up",
};

const changeOf: Record<string, Change["operation"]> = {
  create: "create",
  update: "update",
  delete: "delete",
  replace: "replace",
  "create-replacement": "replace",
  "delete-replaced": "replace",
};

/** Milliseconds for which a message stays visible if no end is reported. Long operations repeat theirs more often. */
const messageMs = 45_000;

export class Tracker extends Reports {
  readonly errors: Message[] = [];
  readonly warnings: Message[] = [];
  /** Outputs of the stack or of its `Cluster` after the operation, without secrets. */
  outputs?: Record<string, unknown>;
  readonly failed = new Set<string>();
  /** Inputs of failed creations, without secrets. */
  readonly failedCreates: DeploymentResource[] = [];
  /** Paths of the changed fields by URN, as far as the providers report them. */
  readonly changedPaths = new Map<string, string[]>();
  private readonly expected: number;
  private readonly seen = new Set<string>();
  private readonly finished = new Set<string>();
  private readonly running = new Map<string, string>();
  private readonly changed = new Map<string, Change>();
  private readonly same = new Set<string>();
  private readonly recentMessages = new Map<string, { text: string; atMs: number }>();
  /** Current part of a long step, such as the node that an upgrade has reached. Shown between the other messages. */
  private milestone?: string;
  private outputsDiffer = false;
  /** Whether the cluster has got another parent. */
  private hasMoved = false;

  /** @param expected number of resources, from a preview */
  constructor(expected = 0) {
    super();
    this.expected = expected;
  }

  take(event: EngineEvent): void {
    if (event.resourcePreEvent) this.begin(event.resourcePreEvent.metadata, event.resourcePreEvent.planning);
    else if (event.resOutputsEvent) this.end(event.resOutputsEvent.metadata);
    else if (event.resOpFailedEvent) this.fail(event.resOpFailedEvent.metadata);
    else if (event.diagnosticEvent) this.listen(event.diagnosticEvent);
    else if (event.policyEvent) this.violate(event.policyEvent);
  }

  /** Shows a line of progress in place of the last one about the same resource. */
  show(line: string, urn = ""): void {
    const ended = decodeDone(line);
    // Another activity can have replaced the message.
    if (ended !== undefined && !this.recentMessages.get(urn)?.text.startsWith(ended)) return;
    this.recentMessages.delete(urn);
    if (ended === undefined) this.recentMessages.set(urn, { text: line, atMs: performance.now() });
  }

  get view(): ProgressView {
    const recentMessages = [...this.recentMessages].filter(
      ([urn, { atMs }]) => this.running.has(urn) || performance.now() - atMs < messageMs,
    );
    const messages = [this.milestone ?? [], recentMessages.map(([, { text }]) => text)].flat().reverse();
    return {
      done: this.finished.size,
      total: Math.max(this.expected, this.seen.size),
      ...(messages.length > 0 && { hasMessage: true }),
      current: [...messages, ...[...this.running].map(([urn, operation]) => `${operation} ${labelOf(urn)}`)],
    };
  }

  /** Number of resources, without the stack and its components. */
  get resources(): number {
    return this.seen.size;
  }

  /** Number of unchanged resources, without the stack and its components. */
  get unchangedResources(): number {
    return this.same.size;
  }

  /** Number of unchanged resources that an earlier operation has not changed either. */
  unchangedWithout(earlier: readonly Change[]): number {
    return this.same.size - earlier.filter(({ urn }) => this.same.has(urn)).length;
  }

  /** Changed resources, without the stack and its components. */
  get changes(): Change[] {
    return [...this.changed.values()].map((change) => this.explained(change));
  }

  get unchanged(): boolean {
    return this.changed.size === 0 && !this.outputsDiffer && !this.hasMoved;
  }

  /** After a preview: whether an update would change or check anything, even if the plan shows no step for it. */
  get needsUpdate(): boolean {
    return !this.unchanged || this.hasOutdatedRecords || this.warningsWith("unchecked-nodes").length > 0;
  }

  private begin(step: Step, isPlanning = false): void {
    if (!isCustom(step) || leavesNamespace(step)) return;
    this.seen.add(step.urn);
    const operation = isPlanning && changeOf[step.op] ? "checking" : progressVerbs[step.op];
    if (operation) this.running.set(step.urn, operation);
  }

  private end(step: Step): void {
    if (leavesNamespace(step)) {
      this.hasOutdatedRecords = true;
      return;
    }
    if (step.type === types.stack) {
      this.outputs = this.clusterView ?? step.new?.outputs;
      this.outputsDiffer ||= JSON.stringify(step.old?.outputs ?? {}) !== JSON.stringify(step.new?.outputs ?? {});
    }
    if (step.type === types.outputs && step.op === "update" && this.clusterView) this.outputsDiffer = true;
    if (step.type === types.talosCluster && step.old && step.new && step.old.urn !== step.new.urn) this.hasMoved = true;
    // New settings of a provider must reach the state, because refreshes and deletions read them there.
    const isProviderUpdate = step.op === "update" && isOfFamily(step.type, "provider");
    if (!isCustom(step) && !isProviderUpdate) return;
    this.seen.add(step.urn);
    this.running.delete(step.urn);
    this.recentMessages.delete(step.urn);
    this.milestone = undefined;
    this.finished.add(step.urn);
    const operation = changeOf[step.op];
    if (step.op === "same") this.same.add(step.urn);
    if (!operation) return;
    if (step.detailedDiff) this.changedPaths.set(step.urn, Object.keys(step.detailedDiff));
    const before = this.changed.get(step.urn);
    this.changed.set(step.urn, {
      urn: step.urn,
      operation: before && before.operation !== operation ? "replace" : operation,
      properties: [...new Set([...(before?.properties ?? []), ...propertiesOf(step)])].sort(),
    });
  }

  private fail(step: Step): void {
    this.running.delete(step.urn);
    this.recentMessages.delete(step.urn);
    this.milestone = undefined;
    this.failed.add(step.urn);
    if ((step.op === "create" || step.op === "create-replacement") && isCustom(step) && step.new) {
      const { urn, type, parent, provider, inputs, protect } = step.new;
      const options = Object.entries({ parent, provider, protect }).filter(([, value]) => value);
      this.failedCreates.push({ urn, type, custom: true, inputs, ...Object.fromEntries(options) });
    }
  }

  /** Removes failures that were resolved, because the operation continues. */
  clearFailures(): void {
    this.errors.length = 0;
    this.failed.clear();
    this.failedCreates.length = 0;
  }

  warningsWith(reason: Warning["reason"]): Warning[] {
    return [...this.reported.warnings.values()].filter((warning) => warning.reason === reason);
  }

  /** @param text begins with the resource */
  dropWarning(text: string): void {
    const others = this.warnings.filter((each) => labeled(each.urn, each.text) !== text);
    this.warnings.splice(0, this.warnings.length, ...others);
    this.reported.warnings.delete(text);
  }

  clearWarnings(): void {
    this.warnings.length = 0;
    this.reported.warnings.clear();
  }

  /** The engine reports the violation of a policy only in this event, and then fails with "preview failed". */
  private violate(event: NonNullable<EngineEvent["policyEvent"]>): void {
    const text = `policy ${event.policyPackName}/${event.policyName}: ${withoutColors(event.message)}`;
    const messages = event.enforcementLevel === "mandatory" ? this.errors : this.warnings;
    messages.push({ urn: event.resourceUrn || undefined, text });
  }

  private listen(event: NonNullable<EngineEvent["diagnosticEvent"]>): void {
    const text = withoutColors(event.message);
    const report = decodeReport(event.severity, text);
    if (report) this.receive(report, event.urn);
    if (event.severity === "info" && event.urn) {
      // The display has one line for each stack.
      const [line] = (isComponent(event.urn) ? text : decodeProgress(text))?.split("\n") ?? [];
      if (isComponent(event.urn) && !event.ephemeral) this.milestone = line || undefined;
      else if (line) this.show(line, event.urn);
    }
    if (event.ephemeral || (event.severity !== "error" && event.severity !== "warning")) return;
    const message = { urn: event.urn || undefined, text };
    if (text === "") return;
    (event.severity === "error" ? this.errors : this.warnings).push(message);
  }
}

type Step = NonNullable<EngineEvent["resourcePreEvent"]>["metadata"];

function isCustom(step: Step): boolean {
  if (nameOf(step.urn).startsWith(probePrefix)) return false;
  return (step.new ?? step.old)?.custom === true && !isOfFamily(step.type, "pulumi");
}

/** Only components of this project have short messages; those of providers do not fit into a line. */
function isComponent(urn: string): boolean {
  return isOfFamily(fullTypeOf(urn), "orrery");
}

function propertiesOf(step: Step): string[] {
  if (step.op === "create" || step.op === "delete") return [];
  const paths = Object.keys(step.detailedDiff ?? {});
  const named = paths.length > 0 ? paths : [...(step.diffs ?? []), ...(step.keys ?? [])];
  return named.map((path) => path.split(/[.[]/)[0] ?? path).filter((name) => !name.startsWith("__"));
}

/** The engine reports a deletion, although a kept namespace only leaves the state. */
function leavesNamespace({ op, urn }: Step): boolean {
  return op === "delete" && isKeptNamespaceResource(nameOf(urn));
}
