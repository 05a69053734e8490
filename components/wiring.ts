/** Gives a component its complete arguments from the stack that has made its plan. */
import * as pulumi from "@pulumi/pulumi";
import { acceptHooksInMocks } from "../operations/sdk-patches/mock-monitor.ts";
import type { ComposedArgs, ComposedOptions, StackPlan } from "./stack-plan.ts";

export type ComponentKind = "TalosImage" | "Network" | "TalosCluster" | "PlatformAddons";

export type GivenOptions = ComposedOptions | pulumi.ComponentResourceOptions;

export interface Wired<Args, Component = pulumi.Resource> {
  args: Args;
  opts: pulumi.ComponentResourceOptions;
  /** The constructor calls it last. Absent if the caller has passed the complete arguments. */
  created?(component: Component): void;
}

export type Wiring = (kind: ComponentKind, name: string, opts: GivenOptions) => Wired<object>;

const wirings = new WeakMap<StackPlan, Wiring>();

export function setWiring(plan: StackPlan, wiring: Wiring): void {
  wirings.set(plan, wiring);
}

/**
 * Returns the complete arguments and options of a component.
 * @throws pulumi.RunError if the component does not fit its plan
 */
export function wire<Args extends object>(
  kind: ComponentKind,
  name: string,
  args: ComposedArgs | NoInfer<Args>,
  opts: GivenOptions = {},
): Wired<Args> {
  acceptHooksInMocks();
  if (!("plan" in args)) return { args, opts: opts as pulumi.ComponentResourceOptions };
  const refusal = (reason: string): Error => new pulumi.RunError(`${kind} "${name}": ${reason}`);
  const wiring = wirings.get(args.plan);
  if (!wiring) throw refusal("plan must be the unchanged argument of the function compose; see docs/own-program.md");
  const unknown = Object.keys(args).find((key) => !["plan", "image", "network", "cluster"].includes(key));
  if (unknown) throw refusal(`${unknown} is not an argument; the cluster's settings belong in its stack file`);
  return wiring(kind, name, opts) as Wired<Args>;
}
