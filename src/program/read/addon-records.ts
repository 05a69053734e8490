/**
 * Reads the "records" of add-ons: facts such as their namespace, values and keys, which the Pulumi state stores as
 * outputs of `PlatformAddons`. A run writes them before it changes anything, so that they survive its failure. A record
 * therefore only counts once the thing it describes is in the state, or was part of a successful `up`.
 */
import type { AddonRecords, RecordOutputs } from "../../model/addon-records.ts";
import { types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";

/** Tells whether the state has resources for the things that records describe. */
interface Subjects {
  hasAddon(name: string): boolean;
  hasSecret(place: string): boolean;
  hasCluster(name: string): boolean;
  hasDownstreamAddon(cluster: string, name: string): boolean;
}

export function recordOutputsIn(resources: StoredResources): RecordOutputs {
  return resources.outputsOf(types.platformAddons) ?? {};
}

/**
 * Reads the records from the state, for the add-ons and clusters that were really installed.
 * @param finished outputs of the last successful `up`
 */
export function recordsIn(outputs: RecordOutputs, finished: Record<string, unknown>, state: Subjects): AddonRecords {
  const { addons = [], downstream } = finished as { addons?: { name: string }[]; downstream?: { clusters?: string[] } };
  const hadAddon = (addon: string): boolean => addons.some(({ name }) => name === addon);
  const isInstalled = (key: string): boolean => {
    const [first = "", addon] = key.split("/");
    if (addon === undefined) return hadAddon(first) || state.hasAddon(first);
    return downstream?.clusters?.includes(first) || state.hasDownstreamAddon(first, addon);
  };
  return {
    addons: only(outputs.addonRecords, isInstalled),
    values: only(parsed(outputs.addonValues), isInstalled),
    keys: only(parsed(outputs.keyRecords), (place, { addon }) => hadAddon(addon) || state.hasSecret(place)),
    downstream: only(outputs.downstreamRecords, state.hasCluster),
  };
}

/** Parses a secret output. It isn't a string if the command hasn't decrypted the state. */
function parsed<T>(text: unknown): Record<string, T> {
  return typeof text === "string" ? JSON.parse(text) : {};
}

function only<T>(all: Record<string, T> = {}, counts: (key: string, value: T) => boolean): Record<string, T> {
  return Object.fromEntries(Object.entries(all).filter(([key, value]) => counts(key, value)));
}
