/**
 * Runs the guards (the checks that refuse harmful steps) before the first change of an update. Pulumi's hooks alone
 * would refuse too late: Pulumi only calls a hook when it reaches its step, and deletes last. A preview does not
 * replace this: `pulumi up` continues after warnings, and the Automation API runs no preview.
 */

import * as pulumi from "@pulumi/pulumi";
import { annotateErrorsIn } from "../../config/annotations.ts";
import { isUsersUpdate } from "../../model/engine-command.ts";
import { reasonsIn } from "../../model/guards.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { includes, matchesAny, replaces } from "../../model/selection.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { stopsRun, type Verdict } from "../../model/verdict.ts";
import { whileAnswering } from "../../util/idle-timeout.ts";
import { endsWithEngine } from "../hooks/ends-with-engine.ts";
import { engineCommand } from "../hooks/engine-command.ts";
import { type Guard, preflightGuardsOf, type Step, verdictOf } from "../hooks/guard-hooks.ts";
import { abandonRegistrations } from "../sdk-patches/whole-program.ts";
import { keyOf, plannedStep, storedSteps } from "./expected-steps.ts";
import { HeldResources } from "./held-resources.ts";
import { rejectUnlessDestroyed } from "./rejection.ts";

const rejection = "preflight";

interface PreflightArgs {
  state: StoredResources;
  storedKubeconfig?: KubeconfigText;
  /** Whether this run belongs to `replace`, which erases a node that a refused `up` can't restore. @default false */
  isReplacing?: boolean;
}

/**
 * Delays the program's resources with {@link hold}. {@link run} then predicts each step from the state, asks that
 * step's guards, and either fails the update or releases the resources.
 */
export class Preflight {
  private readonly args: PreflightArgs;
  private readonly planned = new Map<string, pulumi.ResourceTransformationArgs>();
  private readonly ofDeletions: Guard[] = [];
  private readonly ofCreations: Guard[] = [];
  private readonly ofTargets: (() => Promise<Verdict>)[] = [];
  private readonly selection = engineCommand().selection;
  private readonly needed: Promise<unknown>[] = [];
  private readonly held = new HeldResources();

  /** Must be called after the user's transformations are registered. */
  constructor(args: PreflightArgs) {
    this.args = args;
    // Record each resource again, because the transformations of its parent and of the stack run after `hold`, and can
    // change its inputs.
    pulumi.runtime.registerStackTransformation((transformed) => {
      const key = keyOf(transformed);
      if (this.planned.get(key)?.resource === transformed.resource) this.planned.set(key, transformed);
      return undefined;
    });
  }

  /** Records a resource, and delays its registration until the guards have decided. The state gets no dependency. */
  readonly hold: pulumi.ResourceTransformation = ({ resource, type, name, props, opts }) => {
    this.planned.set(keyOf({ type, name }), { resource, type, name, props, opts });
    // Don't hold the resources that the guards themselves need: the one that reports a refusal, the Talos secrets (for
    // the next machine configurations), and Pulumi's built-in types.
    const isFree = name === rejection || type === types.secrets || isOfFamily(type, "pulumi");
    return isFree ? undefined : this.held.hold({ resource, type, name, props, opts });
  };

  /** Resolves when changes can begin. */
  get whenPassed(): Promise<void> {
    return this.held.whenReleased;
  }

  /**
   * Adds a guard for the resources that are in the state, but no longer in the program. Their own hooks can't be used,
   * because only Pulumi's engine knows them.
   */
  beforeDeletions(guard: Guard): void {
    this.ofDeletions.push(guard);
  }

  /** Adds a guard for all new resources. Use it for a hook that a transformation adds, which {@link hold} misses. */
  beforeCreations(guard: Guard): void {
    this.ofCreations.push(guard);
  }

  /** Adds a guard that runs once, and only in an update with `--target`. */
  beforeTargets(guard: () => Promise<Verdict>): void {
    if (this.selection.targets.length > 0) this.ofTargets.push(guard);
  }

  /** Makes the guards wait for a value before their time limit starts. The value must not wait for held resources. */
  needs(value: Promise<unknown>): void {
    this.needed.push(value);
  }

  /** Adds a check that runs once the resources declared so far are released. All later resources wait for it. */
  thenRequire(check: () => Promise<void>): void {
    this.held.thenRequire(check);
  }

  /**
   * Must be called when all resources are constructed. Fails an update that contains a step that a guard refuses.
   * A destroy and a refresh continue.
   */
  async run(): Promise<void> {
    await Promise.all(this.needed);
    const verdicts = await endsWithEngine(() => this.verdicts())();
    const problems = reasonsIn(verdicts.filter(stopsRun));
    if (problems && (this.args.isReplacing || isUsersUpdate(engineCommand()))) {
      annotateErrorsIn(problems);
      throw new pulumi.RunError(problems);
    }
    if (problems) await rejectUnlessDestroyed(rejection, problems);
    await this.held.run();
  }

  /** Call this if the program fails before {@link run} returns, or it would wait forever for the held resources. */
  abandon(): void {
    if (this.planned.size > 0) abandonRegistrations();
  }

  /** Runs the guards for all expected steps. A guard that times out here still runs in the hook of its step. */
  private async verdicts(): Promise<Verdict[]> {
    const stored = storedSteps(this.args.state);
    const early = { storedKubeconfig: this.args.storedKubeconfig };
    const found: Verdict[][] = [];
    const { selection } = this;
    // With `--target`, skip new resources: they have no URN to match yet, so their hooks check them later.
    const isAsked = ({ urn }: Step): boolean =>
      selection.targets.length > 0
        ? urn !== "" && includes(selection, urn) === true
        : !matchesAny(selection.excludes, urn);
    const ask = (guards: Guard[], step: Step): Promise<Verdict[]> =>
      Promise.all(guards.filter(() => isAsked(step)).map((guard) => verdictOf(guard, { ...step, early })));
    const changes = [...this.planned].map(([key, resource]) => async (): Promise<Verdict[]> => {
      const { beforeCreate, beforeUpdate } = resource.opts.hooks ?? {};
      const old = stored.get(key);
      const isReplaced = old && replaces(selection, old.urn);
      const ofStep = preflightGuardsOf(old && !isReplaced ? beforeUpdate : beforeCreate);
      const guards = old ? ofStep : [...this.ofCreations, ...ofStep];
      if (isReplaced) return ask(guards, { ...(await plannedStep(resource)), urn: old.urn });
      return guards.length > 0 ? ask(guards, await plannedStep(resource, old)) : [];
    });
    // Check a chart before its Secrets and its namespace, as Pulumi deletes them, so that a refusal names the add-on.
    const isLate = (key: string): number => Number(/^(Secret|Namespace) /.test(key));
    const deletions = [...stored]
      .filter(([key]) => !this.planned.has(key))
      .sort(([a], [b]) => isLate(a) - isLate(b))
      .map(
        ([, step]) =>
          () =>
            ask(this.ofDeletions, step),
      );
    await whileAnswering(() =>
      Promise.all(
        [...changes, ...deletions, ...this.ofTargets.map((guard) => async () => [await guard()])].map(
          async (judge, index) => {
            found[index] = await judge();
          },
        ),
      ),
    );
    return found.flat();
  }
}
