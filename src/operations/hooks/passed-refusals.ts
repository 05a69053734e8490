/**
 * Enforces a guard's refusal step by step, for runs that it can't stop in advance: an update with `--target`, whose
 * steps only Pulumi's engine knows, and a run that might be a destroy. Such a run passes the guard, and hooks then fail
 * each step of an update that the refusal affects.
 */
import { AsyncResource } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import { everything, type GuardName, guards, type Operation } from "../../model/guards.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { chainOf, fullTypeOf, nameOf, resourceOf } from "../../model/urn.ts";
import { errorOf, type Refused } from "../../model/verdict.ts";
import { isMocked } from "../sdk-patches/mock-monitor.ts";
import { hookLog, resourceHook } from "./hooks.ts";
import { failForRefusals } from "./strict-preview.ts";

export interface PassedRefusal extends Refused {
  guard: GuardName;
  /**
   * Limits the refusal to the resources in `PlatformAddons` with these name prefixes. @default all resources that the
   * guard's `affects` names
   */
  prefixes?: readonly string[] | undefined;
}

/** Returns whether a refusal is about a step. Providers are never affected, so that a lost endpoint can be replaced. */
export function affects({ guard, prefixes }: PassedRefusal, operation: Operation, urn: string): boolean {
  const { components = everything, operations = [operation] } = guards[guard].affects ?? {};
  const parents = chainOf(urn).slice(0, -1);
  if (isOfFamily(fullTypeOf(urn), "pulumi", "orrery") || !operations.includes(operation)) return false;
  if (!prefixes) return parents.some((type) => components.includes(type));
  return parents.includes(types.platformAddons) && prefixes.some((prefix) => nameOf(urn).startsWith(prefix));
}

class PassedRefusals {
  /** Returns whether a deletion is known to belong to an update. */
  isUpdate = (): boolean => false;
  /** Returns why the deletion guard (the component that protects a stack) would refuse a destroy. */
  destroyProblem = async (): Promise<string | undefined> => undefined;
  /** Whether the run reinstalls a broken node. That can be the way out of a refusal, so refusals are then ignored. */
  isReplacing = false;
  private readonly refusals: PassedRefusal[] = [];
  /** Types and names of the resources that the program has declared since {@link watch} was called. */
  private readonly planned = new Set<string>();
  private readonly isPreview = pulumi.runtime.isDryRun();
  private warn?: (text: string, refusals: readonly Refused[]) => void;

  add(refusals: readonly PassedRefusal[]): void {
    if (this.isReplacing) return;
    this.refusals.push(...refusals);
    this.watch();
  }

  /** Adds the enforcing hooks to all resources declared from now on. Call it early if {@link add} can come later. */
  watch(): void {
    // Mocks call no hooks.
    if (this.warn || isMocked()) return;
    const warn = hookLog("warn");
    this.warn = AsyncResource.bind((text: string, refusals: readonly Refused[]) => {
      warn(text);
      failForRefusals(refusals);
    });
    const hookOf = (operation: Operation): pulumi.ResourceHook =>
      resourceHook(`refused-${operation}`, ({ urn }) => this.enforce(operation, urn), { onDryRun: true });
    const [create, update] = [hookOf("create"), hookOf("update")];
    pulumi.runtime.registerStackTransformation(({ type, name, props, opts }) => {
      if (isOfFamily(type, "pulumi", "orrery")) return undefined;
      this.planned.add(`${type} ${name}`);
      const { beforeCreate = [], beforeUpdate = [], ...others } = opts.hooks ?? {};
      const hooks = { ...others, beforeCreate: [create, ...beforeCreate], beforeUpdate: [update, ...beforeUpdate] };
      return { props, opts: { ...opts, hooks } };
    });
  }

  /**
   * Enforces the refusals for a deletion. No hook can be added to a resource that has left the program, so the guard
   * hooks that the state lists for it call this.
   */
  beforeDeletion(urn: string): void {
    if (this.isUpdate() && !this.planned.has(`${fullTypeOf(urn)} ${nameOf(urn)}`)) this.enforce("delete", urn);
  }

  private enforce(operation: Operation, urn: string): void {
    const refusals = this.refusals.filter((refusal) => affects(refusal, operation, urn));
    if (refusals.length === 0) return;
    const text = `${resourceOf(urn)} was not ${operation}d: ${refusals.map(errorOf).join("\n")}`;
    if (!this.isPreview || refusals.some(({ guard }) => guards[guard].preview !== "warns")) throw new Error(text);
    this.warn?.(text, refusals);
  }
}

const ofRuns = new WeakMap<object, PassedRefusals>();

/** Returns the deferred refusals of the current run. Must be called by the program, because a hook has no run. */
export function passedRefusals(): PassedRefusals {
  const run = pulumi.runtime.getMonitor() ?? {};
  const passed = ofRuns.get(run) ?? new PassedRefusals();
  ofRuns.set(run, passed);
  return passed;
}
