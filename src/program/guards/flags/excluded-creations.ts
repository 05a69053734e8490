import { matchesAny, type Selection } from "../../../model/selection.ts";
import { fullTypeOf, nameOf, resourceOf } from "../../../model/urn.ts";
import type { Registration } from "../../../operations/sdk-patches/registrations.ts";

/**
 * Follows `--exclude` through the registrations of a run, and refuses a resource that depends on a skipped creation.
 * Pulumi would deploy it, and then write an invalid state, which no later run can open.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step_generator.go (`isExcludedFromUpdate`).
 */
export class ExcludedCreations {
  private readonly selection: Selection;
  private readonly stored: ReadonlySet<string>;
  private readonly excluded = new Set<string>();
  private readonly skipped = new Set<string>();

  /** @param urns of all resources in the state */
  constructor(selection: Selection, urns: readonly string[]) {
    this.selection = selection;
    this.stored = new Set(urns.map(keyOf));
  }

  problemOf({ urn, dependencies }: Registration): string | undefined {
    const { excludes, withDependents } = this.selection;
    const isProvider = fullTypeOf(urn).startsWith("pulumi:providers:");
    const isDependent = withDependents && dependencies.some((each) => this.excluded.has(each));
    if (!isProvider && (isDependent || matchesAny(excludes, urn))) {
      this.excluded.add(urn);
      if (!this.stored.has(keyOf(urn))) this.skipped.add(urn);
      return undefined;
    }
    const missing = dependencies.find((each) => this.skipped.has(each));
    const others = isProvider ? "" : "add --exclude-dependents, or ";
    return (
      missing &&
      `${resourceOf(urn)} depends on ${resourceOf(missing)}, which is new and excluded; ${others}run \`up\` without --exclude`
    );
  }

  /**
   * Notes that a resource has an ID, and so isn't a skipped creation: it was renamed, and the state has it under its
   * alias.
   */
  noteId(urn: string): void {
    this.skipped.delete(urn);
  }
}

/** Identifies a resource by its type and name. It ignores the parents, which can change through aliases. */
function keyOf(urn: string): string {
  return `${fullTypeOf(urn)} ${nameOf(urn)}`;
}
