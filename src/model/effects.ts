/** The effects of `up` that a reviewer must know. Each view of a preview is built from these values. */
import { offlineHint } from "./offline.ts";
import { type Refused, type ReportedVerdict, refused, unknown } from "./verdict.ts";
import type { WaitsFor } from "./waits.ts";

/**
 * The kinds whose names need an explanation:
 * - `drain`: includes drains that `up` only performs if it must.
 * - `wipe`: a machine is reset, but not deleted.
 * - `new-machine`: a machine of a downstream cluster is replaced.
 * - `eviction`: a taint deletes pods without a drain.
 * - `prune`: Argo CD or Flux can delete objects.
 * - `irreversible`: an upgrade that Orrery will refuse to roll back.
 * - `preparation`: the user must know or do something before a chart changes.
 * - `unknown`: the preview cannot tell whether a node reboots.
 */
export type EffectKind =
  | "reboot"
  | "drain"
  | "wipe"
  | "new-machine"
  | "data-loss"
  | "device-loss"
  | "eviction"
  | "prune"
  | "irreversible"
  | "preparation"
  | "unknown"
  | "refusal";

export interface Effect {
  kind: EffectKind;
  /** @default it does not concern a single node */
  node?: string;
  /** Cause of the effect, for people. */
  text: string;
}

interface Impact {
  effects: readonly EffectKind[];
  describe: (what: string, detail: string) => string;
}

const followedBy = (words: string, ...effects: EffectKind[]): Impact => ({
  effects,
  describe: (what, detail) => `${what}, ${words}${detail}`,
});

/** The possible impacts of a change. Each entry has both the wording and the effects, so that they can't disagree. */
const impacts = {
  none: { effects: [], describe: (what) => what },
  "no-reboot": followedBy("without a reboot"),
  reboot: followedBy("with a reboot", "drain", "reboot"),
  "after-upgrade": followedBy("after the upgrade"),
  "reboot-after-upgrade": followedBy("with a reboot after the upgrade", "drain", "reboot"),
  restart: followedBy("with a drain and a restart", "drain", "reboot"),
  drain: followedBy("with a drain", "drain"),
  "drain-for-volumes": followedBy("with a drain if its pods have volumes", "drain"),
  wipe: followedBy("with a drain and a reset of its machine", "drain", "wipe"),
  refusal: followedBy("which `up` rejects: ", "refusal"),
  unknown: { effects: ["unknown"], describe: (_, detail) => `not known, because ${detail}; it can reboot` },
} satisfies Record<string, Impact>;

/** The change of one resource. It must not contain secrets. */
export interface PlannedChange {
  /** The part that changes: `hardware`. */
  what: string;
  impact: keyof typeof impacts;
  /** Why the change is refused or unknown. For other impacts, the end of the description. @default none */
  detail?: string;
  /** Only for the impact `refusal`. @default it stops `up`, and the node "was not changed" */
  refusal?: Pick<Refused, "error" | "isProvisional">;
  /** In an upgrade, the settings that change in addition to the versions. @default it is not an upgrade */
  patched?: { what: string; values: string[] };
}

/** Returns a text such as `hardware, with a drain and a restart`. */
export function describeChange({ what, impact, detail = "" }: PlannedChange): string {
  return impacts[impact].describe(what, detail);
}

export function effectsOfChange(node: string, change: PlannedChange): Effect[] {
  return impacts[change.impact].effects.map((kind) => ({ kind, node, text: `${node}: ${describeChange(change)}` }));
}

/** Returns the verdict for a refused or unknown change; undefined if the change is allowed. */
export function verdictOfChange(node: string, change: PlannedChange): ReportedVerdict | undefined {
  const text = `${node}: ${describeChange(change)}`;
  if (change.impact === "unknown") return unknown(text);
  if (change.impact !== "refusal") return undefined;
  return refused(text, { error: `${node} was not changed: ${change.detail}`, ...change.refusal });
}

export interface PlannedUpgrade {
  release: string;
  /** One line for each step. */
  steps: string[];
  /** Nodes that are drained and rebooted. */
  reboots: string[];
  /** Duration of the last upgrade, for people. @default not measured */
  duration?: string;
  /** Why `up` refuses the upgrade. */
  blockers: string[];
}

export function upgradeLines({ steps, duration, blockers }: PlannedUpgrade): string[] {
  return [
    ...steps,
    ...(duration ? [`Duration     ${duration}`] : []),
    ...blockers.map((problem) => `Blocked by   ${problem}`),
    ...(blockers.length > 0 ? [`Hint         ${offlineHint}`] : []),
  ];
}

export function describeUpgrade(upgrade: PlannedUpgrade): string {
  return [`upgrade to release ${upgrade.release}`, ...upgradeLines(upgrade)].join("\n  ");
}

/**
 * Returns an upgrade's blockers as provisional refusals, with which `up` still starts. It waits for a node that doesn't
 * answer, because an interrupted run might have left that node rebooting.
 */
export function verdictsOfUpgrade({ blockers }: PlannedUpgrade): Refused[] {
  return blockers.map((problem) => refused(`the upgrade is blocked: ${problem}`, { isProvisional: true }));
}

export function effectsOfUpgrade(upgrade: PlannedUpgrade): Effect[] {
  const { release, reboots } = upgrade;
  return [
    ...reboots.flatMap((node) => effectsOfChange(node, { what: `upgrade to release ${release}`, impact: "reboot" })),
    ...verdictsOfUpgrade(upgrade).map(({ text }): Effect => ({ kind: "refusal", text })),
  ];
}

/** Machine-readable data that accompanies a warning, so that the Orrery CLI need not parse its text. */
export interface Meaning {
  /** The effects that the warning announces. They apply to each of `nodes`, or else to the stack. @default none */
  effects?: readonly EffectKind[];
  /** Set it with {@link meaningOf}, which adds its effects. @default the warning is not from a guard */
  verdict?: ReportedVerdict;
  /**
   * - `postponed`: a later run must do some work, and `nodes` might be off on purpose.
   * - `lost-vm`: the state needs a refresh.
   * - `unchecked-nodes`: `up` must run even if the preview shows no changes.
   * - `broken-node`: `nodes` won't become ready by waiting.
   * - `refused-plan`: the preview fails after it has shown its plan.
   * - `pending-backup`: a later `up` must start a backup.
   * - `pending-release`: the preview includes edits that the stack `shared` has not published.
   * @default none
   */
  reason?:
    | "postponed"
    | "lost-vm"
    | "unchecked-nodes"
    | "broken-node"
    | "refused-plan"
    | "pending-backup"
    | "pending-release";
  /** @default none */
  nodes?: string[];
  /** The warning without the parts that change with time. @default the warning */
  stableText?: string;
  /** @default the warning is not about a change that waits for another cluster */
  waitsFor?: WaitsFor;
}

export function meaningOf(verdict: ReportedVerdict): Meaning {
  if (verdict.kind === "refused") return { verdict, effects: ["refusal"] };
  return { verdict, effects: verdict.losesData ? ["data-loss"] : [] };
}

export interface Warning extends Meaning {
  text: string;
}

export type WarningLog = (message: string, meaning?: Meaning) => void;

export function effectsOfWarning({ text, effects = [], nodes }: Warning): Effect[] {
  return effects.flatMap((kind) => nodes?.map((node) => ({ kind, node, text })) ?? { kind, text });
}
