interface Kinds {
  namespaced?: readonly string[];
  clusterWide?: readonly string[];
}

/** Fields of add-ons in their earlier form. */
export interface DeprecatedFields {
  /** @deprecated The name of the file is the name of the add-on. */
  name?: string;
  /** @deprecated Use `keptBy`. */
  leftTo?: string;
  /** Kinds by API version. The form as a list is deprecated. */
  definitions?: Readonly<Record<string, Kinds>> | readonly (Kinds & { group: string; version: string })[];
}

/** Returns an add-on with the current form of its fields. */
export function withCurrentFields<Fields extends DeprecatedFields>({ name, leftTo, definitions, ...others }: Fields) {
  const byVersion = Array.isArray(definitions)
    ? Object.fromEntries(definitions.map(({ group, version, ...kinds }) => [`${group}/${version}`, kinds]))
    : definitions;
  return {
    // Add-ons with a name were written before these fields had defaults.
    ...(name === undefined ? {} : { after: [], selectedBy: [], workloads: () => [] }),
    ...(leftTo === undefined ? {} : { keptBy: leftTo }),
    ...(byVersion ? { definitions: byVersion as Readonly<Record<string, Kinds>> } : {}),
    ...others,
  };
}
