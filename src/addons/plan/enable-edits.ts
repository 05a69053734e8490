/**
 * Finds the edits of a stack file that provide a capability that an add-on needs, such as a default storage class.
 * Orrery prints them, and never applies them.
 */
import type { Edit } from "../../config/problems.ts";
import type { Addon, ClusterFacts } from "../addon.ts";

export interface Choices {
  /** The enabled add-ons. */
  chosen: readonly Addon[];
  /** Add-ons that are not enabled. */
  rest: readonly Addon[];
  facts: ClusterFacts;
  /** Capabilities of the enabled add-ons and of other tools. */
  known: readonly string[];
}

/**
 * Returns the edits that provide a capability without a setting that only the user knows. If an enabled add-on can
 * provide it, no other add-on is suggested.
 */
export function editsFor(capability: string, choices: Choices): Edit[] {
  const { chosen, rest, facts } = choices;
  const switches = chosen.flatMap((addon) => {
    const set = switchOf(addon, capability);
    return set ? { purpose: `use ${addon.name} for it`, set } : [];
  });
  if (switches.length > 0) return switches;
  const candidates = rest.filter((addon) => providesByDefault(addon, capability, facts) || switchOf(addon, capability));
  // Among several candidates, skip those that need credentials: they only work with a system that the user might not
  // have.
  const isSelfContained = (addon: Addon) => !addon.secrets?.(facts, defaultsOf(addon)).length;
  return candidates
    .filter((addon) => defaultsOf(addon) && (candidates.length === 1 || isSelfContained(addon)))
    .map((addon) => {
      const own = providesByDefault(addon, capability, facts) ? undefined : switchOf(addon, capability);
      const names = [...withNeeds(addon, choices)].filter((name) => !own || name !== addon.name);
      const set = { ...own, ...Object.fromEntries(names.map((name) => [`addons.${name}`, true])) };
      return { purpose: `enable ${addon.name}`, set };
    });
}

/** Returns an add-on with those that it needs in turn, unless the user has to choose among several. */
function withNeeds(first: Addon, { rest, facts, known }: Choices): string[] {
  const all = new Set([first]);
  for (const addon of all) {
    for (const { capability } of addon.needs?.(facts, defaultsOf(addon), {}) ?? []) {
      if (known.includes(capability)) continue;
      const [only, second] = rest.filter((each) => providesByDefault(each, capability, facts));
      if (only && !second) all.add(only);
    }
  }
  return [...all].map(({ name }) => name);
}

/** Returns the default settings of an add-on; undefined if it has a required setting. */
function defaultsOf({ settings }: Addon): unknown {
  return settings.safeParse({}).data;
}

function providesByDefault(addon: Addon, capability: string, facts: ClusterFacts): boolean {
  const defaults = defaultsOf(addon);
  return defaults !== undefined && addon.provides?.(facts, defaults).includes(capability) === true;
}

/**
 * Returns the setting that makes an add-on provide a capability, unless it is inside a list, such as
 * `storageClasses[0].default`.
 */
function switchOf({ name, providesWith }: Addon, capability: string): Edit["set"] | undefined {
  const setting = providesWith?.[capability];
  return setting && !setting.includes("[") ? { [`addons.${name}.settings.${setting}`]: true } : undefined;
}
