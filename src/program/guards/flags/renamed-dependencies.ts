import { isOfFamily } from "../../../model/resource-types.ts";
import { includesWith, matchesAny, type Selection } from "../../../model/selection.ts";
import { chainOf, fullTypeOf, nameOf, resourceOf, stackOf, urnOf } from "../../../model/urn.ts";
import type { Registration } from "../../../operations/sdk-patches/registrations.ts";

/**
 * Refuses to leave out a resource that depends on one that the run renames. Pulumi would keep the dependency under its
 * old name too, and write an invalid state with both. Pulumi only follows the alias of a resource's own provider.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step_generator.go (`getDependencySteps` ignores
 * aliases).
 */
export class RenamedDependencies {
  private readonly selection: Selection;
  private readonly stored: ReadonlySet<string>;
  /** Types and names in the state. */
  private readonly keys: ReadonlySet<string>;
  /** The former names of the resources that the run renames or moves, by URN. */
  private readonly renamed = new Map<string, string>();
  /**
   * For each resource that `--target` or `--exclude` selects, directly or as a dependent, the URN that the flag names.
   */
  private readonly reached = new Map<string, string>();

  /** @param urns of all resources in the state */
  constructor(selection: Selection, urns: readonly string[]) {
    this.selection = selection;
    this.stored = new Set(urns);
    this.keys = new Set(urns.map((urn) => `${fullTypeOf(urn)} ${nameOf(urn)}`));
  }

  problemOf(registration: Registration): string | undefined {
    const { urn, dependencies, isRemote } = registration;
    const former = this.formerNameOf(registration);
    if (!this.isIncluded(registration)) {
      const exists = this.stored.has(urn) || former !== undefined;
      const moved = exists ? dependencies.find((each) => this.renamed.has(each)) : undefined;
      return moved && refusal(urn, moved);
    }
    if (former === undefined) return undefined;
    this.renamed.set(urn, former);
    const named = [this.reached.get(urn) ?? []].flat();
    const children = isRemote ? this.storedChildren(urn, former) : [];
    const child = children.find((each) => !includesWith(this.selection, each, named));
    return child && refusal(child, urn);
  }

  /** Returns the new URNs of the children of a component such as a chart, whose names begin with its own. */
  private storedChildren(component: string, former: string): string[] {
    return [...this.stored]
      .filter((urn) => chainOf(urn).at(-2) === fullTypeOf(component) && nameOf(urn).startsWith(`${former}:`))
      .map((urn) => {
        const name = nameOf(component) + nameOf(urn).slice(former.length);
        return urnOf(stackOf(component), [...chainOf(component), fullTypeOf(urn)], name);
      });
  }

  /**
   * Returns whether the run includes a resource. It always includes providers, and `--exclude-dependents` stops at
   * them.
   */
  private isIncluded({ urn, provider, dependencies }: Registration): boolean {
    const { targets, excludes } = this.selection;
    const isProvider = isOfFamily(fullTypeOf(urn), "provider");
    const named = [provider, ...dependencies].flatMap((each) => this.reached.get(each) ?? []);
    const cause = matchesAny([...targets, ...excludes], urn) ? urn : named[0];
    if (cause && (!isProvider || targets.length > 0)) this.reached.set(urn, cause);
    return isProvider || includesWith(this.selection, urn, named);
  }

  /**
   * Returns the name under which the state has a resource with a new URN. Many types list aliases even for a new
   * resource. A child inherits the alias of its parent, also for the start of its name (`inheritedChildAlias`).
   */
  private formerNameOf({ urn, parent, aliases }: Registration): string | undefined {
    if (this.stored.has(urn)) return undefined;
    const [before, now] = [this.renamed.get(parent), nameOf(parent)];
    const inherited = (before === undefined ? [] : [{ type: fullTypeOf(urn), name: nameOf(urn) }, ...aliases]).map(
      ({ type, name }) => ({ type, name: name.startsWith(now) ? before + name.slice(now.length) : name }),
    );
    return [...aliases, ...inherited].find(({ type, name }) => this.keys.has(`${type} ${name}`))?.name;
  }
}

function refusal(urn: string, renamed: string): string {
  return `${resourceOf(urn)} is left out, but depends on ${resourceOf(renamed)}, which is renamed; run \`up\` without --target and --exclude`;
}
