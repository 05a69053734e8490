import { includes, type Selection } from "../../../model/selection.ts";
import { resourceOf } from "../../../model/urn.ts";
import type { Registration } from "../../../operations/sdk-patches/registrations.ts";

/**
 * Refuses to leave out a resource that depends on one that the run renames. The engine would keep the dependency under
 * its old name too, and write an invalid state with both.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step_generator.go (`getDependencySteps` ignores aliases).
 */
export class RenamedDependencies {
  private readonly selection: Selection;
  private readonly stored: ReadonlySet<string>;
  private readonly renamed = new Set<string>();

  /** @param urns of all resources in the state */
  constructor(selection: Selection, urns: readonly string[]) {
    this.selection = selection;
    this.stored = new Set(urns);
  }

  problemOf({ urn, parent, hasAliases, dependencies }: Registration): string | undefined {
    // Children inherit the aliases of their parent.
    if (!this.stored.has(urn) && (hasAliases || this.renamed.has(parent))) this.renamed.add(urn);
    const exists = this.stored.has(urn) || this.renamed.has(urn);
    if (!exists || includes(this.selection, urn) !== false) return undefined;
    const moved = dependencies.find((each) => this.renamed.has(each) && includes(this.selection, each));
    return (
      moved &&
      `${resourceOf(urn)} is left out, but depends on ${resourceOf(moved)}, which is renamed; run \`up\` without --target and --exclude`
    );
  }
}
