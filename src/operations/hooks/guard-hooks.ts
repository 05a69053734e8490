/**
 * Runs guards (safety checks) as resource hooks of Pulumi's engine. A preview reports their verdicts, and `up` obeys
 * them. The preflight can also ask a guard before the first change, with a step that it predicts.
 */
import * as pulumi from "@pulumi/pulumi";
import { meaningOf } from "../../model/effects.ts";
import { decided, type GuardName, guards } from "../../model/guards.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { messageOf } from "../../model/message.ts";
import { enforce, refusedIf, unknown, type Verdict } from "../../model/verdict.ts";
import type { StepOptions } from "../sdk-patches/step-options.ts";
import { hookLog, resourceHook, valueForHook } from "./hooks.ts";
import { passedRefusals } from "./passed-refusals.ts";

/** The creation, update or deletion of a resource. */
export interface Step
  extends Pick<pulumi.ResourceHookArgs, "urn" | "name" | "type" | "oldInputs" | "oldOutputs" | "newInputs"> {
  /** Options of the resource. @default the preflight predicts the step, so the engine has sent none */
  options?: StepOptions;
  /** Set if the preflight predicts the step, when outputs have no values yet. @default the engine runs the step */
  early?: { storedKubeconfig: KubeconfigText | undefined };
}

/** Judges one step of the engine, and only reads. If it throws, its verdict is "unknown". */
export type Guard = (step: Step) => Promise<Verdict>;

/** `preflight` also asks the guard before the first change. */
type GuardMode = "preflight";

const earlyGuards = new WeakMap<object, Guard>();

/**
 * Makes the preflight ask a guard about each planned resource that has this hook. For `beforeUpdate`, these include
 * unchanged resources, so the guard must compare the inputs itself.
 */
export function withPreflight(hook: pulumi.ResourceHook, guard: Guard): pulumi.ResourceHook {
  earlyGuards.set(hook, guard);
  return hook;
}

export function preflightGuardsOf(hooks: readonly object[] = []): Guard[] {
  return hooks.flatMap((hook) => earlyGuards.get(hook) ?? []);
}

export function verdictOf(guard: Guard, step: Step): Promise<Verdict> {
  return guard(step).catch((error: unknown) => unknown(messageOf(error)));
}

/** Creates a log function that reports each verdict once. */
export function verdictLog(): (verdict: Verdict) => void {
  const warn = hookLog("warn");
  const reported = new Set<string>();
  return (verdict) => {
    if (verdict.kind === "allowed" || reported.has(verdict.text)) return;
    reported.add(verdict.text);
    warn(verdict.text, meaningOf(verdict));
  };
}

/**
 * Creates a hook that runs a guard before a step. In `up`, a refusal fails the step. A preview only logs it, unless the
 * guard is registered with `preview: "ends"`.
 * @param name of the hook, unique in the stack
 */
export function guardHook(guardName: GuardName, name: string, guard: Guard, mode?: GuardMode): pulumi.ResourceHook {
  const isEnforced = !pulumi.runtime.isDryRun() || guards[guardName].preview === "ends";
  const report = verdictLog();
  const passed = passedRefusals();
  const obey = async (step: Step): Promise<void> => {
    if (Object.keys(step.newInputs ?? {}).length === 0) passed.beforeDeletion(step.urn);
    const verdict = decided(guardName, await verdictOf(guard, step));
    if (isEnforced) enforce(verdict);
    report(verdict);
  };
  const hook = resourceHook(name, obey, { onDryRun: true });
  return mode === "preflight" ? withPreflight(hook, guard) : hook;
}

/** Like {@link guardHook}, for a guard that no setting overrides. @param problemOf returns why the step is refused */
export function refusalHook(
  guardName: GuardName,
  name: string,
  problemOf: (step: Step) => Promise<string | undefined>,
  mode?: GuardMode,
): pulumi.ResourceHook {
  return guardHook(guardName, name, async (step) => refusedIf(await problemOf(step)), mode);
}

/** Returns a function that returns the kubeconfig for a step; undefined if the cluster is only planned. */
export function kubeconfigFor(kubeconfig: pulumi.Output<string>): (step?: Step) => Promise<KubeconfigText | undefined> {
  const current = valueForHook(kubeconfig);
  return async (step) => (step?.early ? step.early.storedKubeconfig : current());
}

/**
 * Returns a function that caches `read`, with one result for the preflight and another for the engine's steps. That
 * function returns undefined if the cluster doesn't exist yet.
 */
export function readOnce<T>(
  kubeconfig: pulumi.Output<string>,
  read: (kubeconfig: KubeconfigText) => Promise<T>,
): (step?: Step) => Promise<T | undefined> {
  const configuration = kubeconfigFor(kubeconfig);
  const found = new Map<Step["early"], Promise<T>>();
  return async (step) => {
    const config = await configuration(step);
    if (config === undefined) return undefined;
    if (!found.has(step?.early)) found.set(step?.early, read(config));
    return found.get(step?.early);
  };
}
