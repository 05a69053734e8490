import { z } from "zod";
import { changedKeys, isRecord, type Properties, withoutNotes } from "../../protocol/properties.ts";
import type { CallContext, CheckFailure, ResourceType } from "../../protocol/provider.ts";
import { checkInputs, failuresOf } from "../../schema/check-inputs.ts";

/** Defines a resource type of the provider. */
export interface Definition extends Pick<ResourceType, "create" | "read" | "update" | "delete"> {
  token: string;
  /**
   * Defaults for missing inputs. An object contains defaults for a nested block, a list with one object those for each
   * item.
   */
  defaults?: Properties;
  /** Inputs that the provider accepts. @default all that the schema allows */
  type?: z.ZodType;
  /** Additional checks of the provider; must accept unknown values. */
  validate?(inputs: Properties): CheckFailure[];
  /** Inputs that require a replacement if they change. */
  replaces?: string[] | ((news: Properties, olds: Properties) => string[]);
  /** Inputs that the provider only changes if they have a value: without one, the object keeps its own. @default none */
  kept?: string[];
  /** Returns the inputs without those that the provider only compares with its state. @default all inputs */
  compared?(inputs: Properties): Properties;
  /** True if the old object is deleted before the new one is created. @default false */
  deleteBeforeReplace?: boolean;
  /** Returns the inputs with a permanent diff: they differ from the object even if they are unchanged. */
  endless?(news: Properties, context: CallContext, outputs: Properties): string[];
}

/** Creates a resource type that validates inputs, sets defaults and compares inputs. */
export function define({
  token,
  defaults = {},
  type = z.unknown(),
  validate,
  ...definition
}: Definition): [string, ResourceType] {
  const {
    replaces = [],
    kept = [],
    deleteBeforeReplace,
    endless,
    compared = (inputs) => inputs,
    ...operations
  } = definition;
  const resource: ResourceType = {
    ...operations,
    check(news) {
      const failures = checkInputs(token, news);
      const inputs = withDefaults(withoutNotes(news), defaults);
      if (failures.length === 0) failures.push(...failuresOf(type, inputs), ...(validate?.(inputs) ?? []));
      return { inputs, failures };
    },
    diff(_id, oldInputs, oldOutputs, news, context) {
      const edited = changedInputs(compared(oldInputs), compared(news)).filter(
        (name) => !kept.includes(name) || hasValue(news[name]),
      );
      const changed = [...new Set([...edited, ...(endless?.(news, context, oldOutputs) ?? [])])];
      const fixed = typeof replaces === "function" ? replaces(news, oldInputs) : replaces;
      const replacing = changed.filter((key) => fixed.includes(key));
      return {
        changed,
        replaces: replacing,
        ...(replacing.length > 0 && deleteBeforeReplace ? { deleteBeforeReplace } : {}),
      };
    },
    previewCreate: (inputs) => withoutNotes(inputs),
  };
  return [token, resource];
}

/** Returns whether a value is neither missing nor empty. */
export function hasValue(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : (value ?? "") !== "";
}

/**
 * Returns the top-level names with different values. Terraform treats a missing value as false, zero or an empty
 * string.
 */
export function changedInputs(olds: Properties, news: Properties): string[] {
  return changedKeys(withoutNotes(olds, Boolean), withoutNotes(news, Boolean));
}

/** Bridged providers add the defaults to the inputs, and store in each block which ones they added. */
function withDefaults(inputs: Properties, defaults: Properties): Properties {
  const filled: Properties = { ...inputs };
  const noted: string[] = [];
  for (const [name, fallback] of Object.entries(defaults)) {
    const value = inputs[name];
    const [item] = Array.isArray(fallback) ? fallback : [];
    if (isRecord(item)) {
      if (Array.isArray(value)) filled[name] = value.map((each) => (isRecord(each) ? withDefaults(each, item) : each));
    } else if (isRecord(fallback)) {
      if (isRecord(value)) filled[name] = withDefaults(value, fallback);
    } else if (value === undefined) {
      filled[name] = fallback;
      noted.push(name);
    }
  }
  return { ...filled, __defaults: noted.sort() };
}
