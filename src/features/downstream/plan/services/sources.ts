import type { Source } from "../../resources/services/secrets.ts";

/**
 * Collects the secret values that the services need. A source is one such value, in a Secret in the namespace of the
 * services. Several clusters can need the same source, which must exist only once.
 */
export class Sources {
  private readonly byName = new Map<string, Source>();

  /** Adds a source unless it is known, and returns the name of its Secret. */
  add(source: Source): string {
    if (!this.byName.has(source.name)) this.byName.set(source.name, source);
    return source.name;
  }

  list(): Source[] {
    return [...this.byName.values()];
  }
}
