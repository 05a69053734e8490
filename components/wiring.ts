/** How a component gets its complete arguments and options from the `plan` that a program passes to it. */
import * as pulumi from "@pulumi/pulumi";
import { isObject } from "../src/config/is-object.ts";
import type { ComposedOptions } from "./composed-options.ts";
import type { NetworkArgs } from "./network/args.ts";
import type { PlatformAddonsArgs } from "./platform-addons/args.ts";
import type { StackPlan } from "./stack-plan.ts";
import type { TalosClusterArgs } from "./talos-cluster/args.ts";
import type { TalosImageArgs } from "./talos-image/args.ts";

export type ComponentKind = "TalosImage" | "Network" | "TalosCluster" | "PlatformAddons";

/** The other components in the arguments of a constructor, before they are checked. */
export type Given<Argument extends string> = Record<Argument, unknown>;

/** The options that a program passes to a constructor, before they are checked. */
export type GivenOptions = ComposedOptions | pulumi.ComponentResourceOptions;

/** Everything that the constructor of a component needs. */
export interface Wired<Args, Component = pulumi.Resource> {
  args: Args;
  opts: pulumi.ComponentResourceOptions;
  /** Reports the finished component to the stack. The constructor calls it last. */
  created(component: Component): void;
}

/**
 * Completes the arguments of the four components from the checked plan. Each method throws `pulumi.RunError` if the call
 * does not fit that plan. The implementation is `ComponentWiring` in `src/program/cluster/component-wiring.ts`.
 */
export interface Wiring {
  image(name: string, opts?: GivenOptions): Wired<TalosImageArgs>;
  network(name: string, opts?: GivenOptions): Wired<NetworkArgs>;
  cluster(name: string, given: Given<"image" | "network">, opts?: GivenOptions): Wired<TalosClusterArgs>;
  platform(name: string, given: Given<"cluster">, opts?: GivenOptions): Wired<PlatformAddonsArgs>;
}

/** The `plan` of the function `compose`: a summary for the program, and the wiring for the components. */
export class WiredPlan {
  // Private, because it refers to the secrets and the decrypted state, and a program can print the plan or return it as
  // an output.
  readonly #wiring: Wiring;

  private constructor(wiring: Wiring) {
    this.#wiring = wiring;
  }

  static create(summary: StackPlan, wiring: Wiring): StackPlan {
    return Object.freeze(Object.assign(new WiredPlan(wiring), summary));
  }

  /**
   * Returns the wiring of a component's `plan`. Node.js does not check types, so `args` can be any value.
   * @throws pulumi.RunError for settings, a copy of the plan, or an unknown argument
   */
  static wiringOf(kind: ComponentKind, name: string, args: unknown): Wiring {
    const refusal = (reason: string): Error => new pulumi.RunError(`${kind} "${name}": ${reason}`);
    if (!isObject(args) || !("plan" in args))
      throw refusal(
        'takes { plan } from the function compose, not settings; to write the settings in code, use new Cluster("<name>", { id, release, ... }); see docs/pulumi.md#use-a-cluster-in-your-own-program',
      );
    const { plan } = args;
    if (!isObject(plan) || !(#wiring in plan))
      throw refusal(
        "plan must be the unchanged argument of the function compose; see docs/pulumi.md#compose-the-four-components",
      );
    const unknown = Object.keys(args).find((key) => !["plan", "image", "network", "cluster"].includes(key));
    if (unknown)
      throw refusal(
        `${unknown} is not an argument; the cluster's settings belong in its stack file, or in the arguments of Cluster`,
      );
    return plan.#wiring;
  }
}
