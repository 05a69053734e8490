/**
 * Converts ("unfolds") patches with the older v1alpha1 keys to the separate documents of Talos 1.14. Pure functions.
 */
import { isObject } from "../../../config/is-object.ts";
import { isDeletion, type Plain, settingAt } from "../patches/stack-patches.ts";
import { deletion, documentOf, isEmpty, put, take } from "./paths.ts";
import { type Kind, type Section, sections } from "./sections.ts";

/** Sections that have documents in a new cluster. */
export const defaultSections = sections.filter(({ isDefault = true }) => isDefault);

/**
 * Returns a patch as documents, after a main document with the keys that have none.
 * @param wanted sections that have documents
 * @param namesOf returns the names of the documents of a kind, for a patch that deletes their whole list
 */
export function unfolded(
  patch: Plain,
  wanted: readonly Section[] = defaultSections,
  namesOf = (_kind: string): unknown[] => ["PodSecurity"],
): Plain[] {
  if (patch.kind !== undefined) return [patch];
  const main = structuredClone(patch);
  const documents = wanted
    .flatMap(({ kinds }) => Object.entries(kinds))
    .flatMap(([name, kind]) => (kind.list ? takeEntries(main, name, kind, namesOf) : takeDocument(main, name, kind)));
  // An empty object would conflict with its document.
  for (const path of wanted.flatMap(({ olderKeys }) => olderKeys)) if (isEmpty(settingAt(main, path))) take(main, path);
  return [...(isEmpty(main) ? [] : [main]), ...documents];
}

function takeDocument(main: Plain, name: string, { fields = [], switch: toggle, implies = {} }: Kind): Plain[] {
  const settings: Plain = {};
  for (const [path, value] of Object.entries(implies)) if (settingAt(main, path) === value) take(main, path);
  for (const [key, path, codec] of fields) {
    const value = settingAt(main, path);
    if (value === undefined || codec?.fitsDocument?.(value) === false) continue;
    take(main, path);
    if (isDeletion(value) && fields.length === 1) return [{ ...documentOf(name), ...deletion }];
    put(settings, key, codec?.toDocument?.(value) ?? value);
  }
  const state = toggle && settingAt(main, toggle.older);
  if (toggle && (state === toggle.on || state === toggle.off)) {
    take(main, toggle.older);
    return [{ ...documentOf(name), ...(state === toggle.on ? { ...toggle.defaults, ...settings } : deletion) }];
  }
  return isEmpty(settings) ? [] : [{ ...documentOf(name), ...settings }];
}

function takeEntries(main: Plain, name: string, { list = "" }: Kind, namesOf: (kind: string) => unknown[]): Plain[] {
  const value = settingAt(main, list);
  const entries = isDeletion(value) ? namesOf(name).map((each) => ({ name: each, ...deletion })) : value;
  if (!Array.isArray(entries) || !entries.every(isObject)) return [];
  take(main, list);
  return entries.map((entry) => ({ ...documentOf(name), ...entry }));
}
