/**
 * The resources in the state of a stack, as the program and the commands read them. The engine gives them to the
 * program (`readState`), and commands export them (`storedIn`). Only code that edits a state needs Pulumi's own format.
 */
import { isOfFamily } from "./resource-types.ts";
import { isPartOf, nameOf } from "./urn.ts";

type Values = Record<string, unknown>;

export interface StoredResource {
  urn: string;
  name: string;
  type: string;
  /** Pulumi only gives the inputs to Orrery's commands, and not to the program. */
  inputs?: Values;
  outputs: Values;
}

/** The resources are in a private field, so that their secrets cannot end up in a log or an output. */
export class StoredResources implements Iterable<StoredResource> {
  static readonly none: StoredResources = new StoredResources([]);

  readonly #all: readonly StoredResource[];
  #byUrn?: Map<string, StoredResource>;
  readonly #parts = new Map<string, StoredResources>();

  private constructor(all: readonly StoredResource[]) {
    this.#all = all;
  }

  /** @param resources in the order of the state, without those that are about to be deleted */
  static of(resources: Iterable<{ urn: string; type: string; inputs?: Values; outputs?: Values }>): StoredResources {
    return new StoredResources(
      Array.from(resources, ({ urn, type, inputs, outputs = {} }) => ({
        urn,
        name: nameOf(urn),
        type,
        inputs,
        outputs,
      })),
    );
  }

  [Symbol.iterator](): Iterator<StoredResource> {
    return this.#all.values();
  }

  get isEmpty(): boolean {
    return this.#all.length === 0;
  }

  get urns(): string[] {
    return this.#all.map(({ urn }) => urn);
  }

  get(urn: string): StoredResource | undefined {
    this.#byUrn ??= new Map(this.#all.map((each) => [each.urn, each]));
    return this.#byUrn.get(urn);
  }

  has(type: string): boolean {
    return this.#all.some((each) => each.type === type);
  }

  ofType(type: string): StoredResource[] {
    return this.#all.filter((each) => each.type === type);
  }

  /** Returns the outputs of the last resource of a type; undefined if there is none. @param name @default any */
  outputsOf(type: string, name?: string): Values | undefined {
    return this.#all.findLast((each) => each.type === type && (name === undefined || each.name === name))?.outputs;
  }

  /** Returns the resources of the Kubernetes provider, as the provider last saw them. Helm releases are among them. */
  objects(): Values[] {
    return this.#all.flatMap(({ type, outputs }) => (isOfFamily(type, "kubernetes") ? [outputs] : []));
  }

  /** Returns the resources inside one of these components, such as `types.platformAddons`. */
  within(...components: string[]): StoredResources {
    // Callers ask once for each node or add-on, and parsing all URNs each time would be quadratic.
    return this.#parts.getOrInsertComputed(components.join(), () =>
      this.where(({ urn }) => components.some((component) => isPartOf(urn, component))),
    );
  }

  where(isWanted: (resource: StoredResource) => boolean): StoredResources {
    return new StoredResources(this.#all.filter(isWanted));
  }
}
