import * as pulumi from "@pulumi/pulumi";
import type { ComposedOptions } from "../../../components/composed-options.ts";
import type { Network } from "../../../components/network.ts";
import type { PlatformAddons } from "../../../components/platform-addons.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import type { TalosImage } from "../../../components/talos-image.ts";
import type { ComponentKind, GivenOptions, Wired } from "../../../components/wiring.ts";
import { programObjects } from "../../operations/guards/own-objects/program-objects.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { checkedOptions, unusedProviders, withOwnOptions } from "./component-options.ts";
import type { Components } from "./components.ts";
import { composeError } from "./compose-checks.ts";
import { OwnDependencies, type OwnDependency } from "./own-dependencies.ts";

interface ComponentOf {
  TalosImage: TalosImage;
  Network: Network;
  TalosCluster: TalosCluster;
  PlatformAddons: PlatformAddons;
}

/** One call of a constructor, which has passed the checks. */
interface Call<Component> {
  /** The user's options. */
  own: ComposedOptions;
  /** The user's resources that the component can wait for in this run. */
  dependsOn: OwnDependency[];
  /** Adds the user's options, and records the component once it exists. */
  complete<Args>(planned: Wired<Args, Component>): Wired<Args, Component>;
}

/** Checks how the function `compose` calls the four constructors: each once, in order, with supported options. */
export class ComposeCalls {
  readonly own: OwnDependencies;

  private readonly plan: CheckedPlan;
  private readonly made: Partial<ComponentOf> = {};
  private isComposing = true;

  constructor(plan: CheckedPlan) {
    this.plan = plan;
    this.own = new OwnDependencies(plan);
  }

  /** @throws pulumi.RunError for a second call, another name, or an option that cannot work */
  begin<K extends ComponentKind>(kind: K, name: string, opts: GivenOptions = {}): Call<ComponentOf[K]> {
    const cluster = this.plan.facts.name;
    if (this.made[kind]) throw composeError(`creates ${kind} twice; a stack has one cluster`);
    if (name !== cluster) throw composeError(`gives ${kind} the name "${name}"; use plan.name, which is "${cluster}"`);
    const own = checkedOptions(kind, opts);
    if (own.protect) this.plan.protection.addComponent(kind);
    const dependsOn = this.own.entriesOf(kind, own);
    // The network waits for the checks, which need the image's installers. An image that depends on the network would
    // deadlock.
    if (kind === "TalosImage" && this.made.Network && dependsOn.length > 0)
      throw composeError(
        "must create TalosImage before Network to give it dependsOn, because the network waits for it",
      );
    const endComponent = this.own.beginComponent();
    const objects = programObjects();
    objects.isInComponent = true;
    const transformations = own.protect ? [this.protectOwnChildren(kind)] : [];
    return {
      own,
      dependsOn: this.own.withoutSkipped(dependsOn),
      complete: (planned) => ({
        args: planned.args,
        opts: withOwnOptions(own, pulumi.mergeOptions({ transformations }, planned.opts)),
        created: (component) => {
          this.made[kind] = component;
          for (const warning of unusedProviders(kind, own)) void pulumi.log.warn(warning, component);
          planned.created(component);
          endComponent();
          objects.isInComponent = false;
        },
      }),
    };
  }

  /** Returns the four components, after `compose` has returned. @throws pulumi.RunError if one is missing */
  end(): Components {
    this.isComposing = false;
    return {
      image: this.require("TalosImage"),
      network: this.require("Network"),
      talos: this.require("TalosCluster"),
      platform: this.require("PlatformAddons"),
    };
  }

  /**
   * Checks and returns a component that `compose` passes to another component.
   * @throws pulumi.RunError if it wasn't created from the plan, because the guards have only checked the plan
   */
  argument<K extends ComponentKind>(of: ComponentKind, key: string, given: unknown, kind: K): ComponentOf[K] {
    const component = this.require(kind, of);
    if (given !== component) throw composeError(`must pass its ${kind} to ${of}, as the argument ${key}`);
    return component;
  }

  /** Returns a component that `compose` has created. @throws pulumi.RunError if it has not */
  private require<K extends ComponentKind>(kind: K, before = "it returns"): ComponentOf[K] {
    const component = this.made[kind];
    if (!component) throw composeError(`must create ${kind} from its plan before ${before}`);
    return component;
  }

  /**
   * Passes `protect` on to the user's own children of a component only. Pulumi's `protect` on Orrery's resources would
   * block removing any node or add-on, so a delete hook (the deletion guard) refuses a destroy instead.
   */
  private protectOwnChildren(kind: ComponentKind): pulumi.ResourceTransformation {
    return ({ props, opts }) =>
      this.isComposing && opts.parent && opts.parent === this.made[kind]
        ? { props, opts: { ...opts, protect: opts.protect ?? true } }
        : undefined;
  }
}
