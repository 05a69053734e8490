import * as pulumi from "@pulumi/pulumi";
import type { ComposedOptions } from "../../../components/composed-options.ts";
import type { ComponentKind } from "../../../components/wiring.ts";
import { fullTypeOf, nameOf } from "../../model/urn.ts";
import { knownValue } from "../../operations/hooks/after-up.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { composeError } from "./compose-checks.ts";
import { keepsNodes } from "./outputs.ts";

/** An entry of a user's `dependsOn`. A promise stands for an output or a promise of any number of resources. */
export type OwnDependency = pulumi.Resource | Promise<pulumi.Resource[]>;

/** Selects the resources in a user's `dependsOn` that a component can wait for in this run. */
export class OwnDependencies {
  private readonly plan: CheckedPlan;
  private readonly added = new Set<pulumi.Resource>();
  private readonly order: pulumi.Resource[] = [];
  /** How many of the resources in `order` the four components have constructed. */
  private ofComponents = 0;
  private hasDependencies = false;

  /** Must be called before the function `compose`. */
  constructor(plan: CheckedPlan) {
    this.plan = plan;
    const stored = new Set(plan.deployed.urns.map((urn) => `${fullTypeOf(urn)} ${nameOf(urn)}`));
    pulumi.runtime.registerStackTransformation(({ resource, type, name }) => {
      this.order.push(resource);
      if (!stored.has(`${type} ${name}`)) this.added.add(resource);
      return undefined;
    });
  }

  /** Whether the function `compose` has constructed or named anything besides the components. */
  get hasResources(): boolean {
    return this.hasDependencies || this.order.length > this.ofComponents;
  }

  /** Counts new resources as a component's instead of the user's, until the returned function is called. */
  beginComponent(): () => void {
    const first = this.order.length;
    return () => {
      this.ofComponents += this.order.length - first;
    };
  }

  /** Returns the entries of a component's `dependsOn`. @throws pulumi.RunError if one is not a resource */
  entriesOf(kind: ComponentKind, { dependsOn }: ComposedOptions): OwnDependency[] {
    const checked = (value: unknown): pulumi.Resource[] => {
      const resources = [value].flat(2).filter((each) => each !== undefined && each !== null);
      if (resources.every(pulumi.Resource.isInstance)) return resources;
      throw composeError(`must pass resources in dependsOn of ${kind}`);
    };
    const entries = [dependsOn].flat().flatMap((each): OwnDependency[] => {
      const isLate = each instanceof Promise || pulumi.Output.isInstance(each);
      return isLate ? [knownValue(pulumi.output<unknown>(each)).then(checked)] : checked(each);
    });
    this.hasDependencies ||= entries.length > 0;
    return entries;
  }

  /**
   * Removes the user's new resources in runs that don't create them: an import, a destroy, and the first run of a
   * node's replacement. Pulumi would fail or skip everything that depends on them.
   * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/step_generator.go (`skippedCreates`).
   */
  withoutSkipped(entries: OwnDependency[]): OwnDependency[] {
    if (this.plan.mode.kind === "import") return [];
    return keepsNodes(this.plan) ? filtered(entries, (each) => !this.added.has(each)) : entries;
  }

  /** Returns the resources that were constructed before a component, and so cannot wait for it. */
  before(component: pulumi.Resource, entries: OwnDependency[]): OwnDependency[] {
    return filtered(entries, (each) => this.order.indexOf(each) < this.order.indexOf(component));
  }
}

function filtered(entries: OwnDependency[], keep: (resource: pulumi.Resource) => boolean): OwnDependency[] {
  return entries.flatMap((each): OwnDependency[] =>
    each instanceof Promise ? [each.then((resources) => resources.filter(keep))] : [each].filter(keep),
  );
}
