/**
 * Decides which firewall rules in a list are Orrery's, and whether Pulumi's Proxmox VE provider or the REST API can
 * change them without touching an administrator's rules. Pure functions.
 */
import { distinct, type FoundRule, hasRule, type Rule, without } from "../../../src/proxmox/firewall/rules.ts";
import { hasOwnKind, isFormerRule } from "../firewall.ts";

/**
 * The rules that the last run wrote into a list. It is stored in a component's outputs, where no refresh changes it.
 */
export interface ListRecord {
  rules: Rule[];
  /** Whether a transform has added or changed rules. @default false */
  isTransformed?: true;
}

/** A list according to the stack file and the state. */
export interface KnownList {
  planned: Rule[];
  /** Comment of a security group. @default the list belongs to a VM */
  comment?: string;
  /** Outputs of the provider's resource. They include all rules that a refresh has found. @default not in the state */
  stored?: FoundRule[];
  /** The rules that Orrery last wrote. @default the list is new, or was deployed before Orrery recorded its rules */
  record?: ListRecord;
  /**
   * The rules that Orrery writes through the REST API, after taking the list over from the provider.
   * @default the list was not taken over
   */
  handedOver?: Rule[];
}

/** A list as Proxmox VE has it. */
export interface FoundList {
  rules: FoundRule[];
  comment?: string;
}

/** Returns Orrery's rules: the planned ones, and those that earlier runs wrote. Without a record, it guesses those. */
export function ownRules({ planned, stored = [], record, handedOver = [] }: KnownList): Rule[] {
  const written = record?.rules ?? stored.filter((rule) => isFormerRule(rule, stored, planned));
  return distinct([...planned, ...handedOver, ...written]);
}

export function foreignRules(list: KnownList, found: FoundList): FoundRule[] {
  return without(found.rules, ownRules(list));
}

/**
 * Returns the rules that look foreign, but that Orrery may have written for a range that has since left the stack file.
 * Only a list without a record has such rules.
 */
export function doubtfulRules(list: KnownList, found: FoundList): FoundRule[] {
  const { record, stored = [] } = list;
  return record ? [] : foreignRules(list, found).filter((rule) => hasOwnKind(rule) && hasRule(stored, rule));
}

/** Returns whether an administrator's security group has the name of Orrery's. */
export function isForeignGroup(list: KnownList, found: FoundList): boolean {
  const hasOwnRules = foreignRules(list, found).length < found.rules.length;
  return list.comment !== undefined && found.comment !== list.comment && !hasOwnRules;
}

/** Returns the planned rules that are missing or disabled, and Orrery's rules that are no longer planned. */
export function ruleChanges(list: KnownList, rules: readonly FoundRule[]): { added: Rule[]; removed: Rule[] } {
  const own = ownRules(list);
  const enabled = rules.filter(({ enable }) => enable);
  return {
    added: without(list.planned, enabled),
    removed: without(rules, list.planned).filter((rule) => hasRule(own, rule)),
  };
}

/**
 * Who writes a list of rules in this run. With `provider`, the provider updates the list, which deletes all rules that
 * are not in its inputs. With `nobody`, the list has an administrator's rules, and Orrery's need no change. With `api`,
 * the program changes its own rules through the REST API.
 */
export type Writer = "provider" | "nobody" | "api";

export interface Circumstances {
  /** Whether this run enables the firewall of the cluster. */
  isEnabling: boolean;
  /** Whether the user's program has Pulumi transforms, whose results Orrery cannot see. */
  hasTransforms: boolean;
}

/**
 * Decides who writes a list, so that the rules of others are kept.
 * @param found undefined if the list does not exist or cannot be read. A hook then guards the provider's update
 */
export function writerOf(list: KnownList, found: FoundList | undefined, run: Circumstances): Writer {
  const { stored, record, handedOver } = list;
  // A list never goes back from the REST API to the provider, whose state no longer has the deployed rules.
  if (handedOver) return "api";
  if (!found) return "provider";
  if (isForeignGroup(list, found) && !stored) return "provider";
  const foreign = foreignRules(list, found);
  if (foreign.length === 0 && !isForeignGroup(list, found)) return "provider";
  if (!stored) return "api";
  // Leave the list to the provider if a transform may have added the other rules. Only Pulumi sees the result of
  // transforms.
  const canBeTransformed = run.hasTransforms && foreign.length > 0 && without(foreign, stored).length === 0;
  if (record ? record.isTransformed : canBeTransformed) return "provider";
  const needsChange = (rules: FoundRule[]) => Object.values(ruleChanges(list, rules)).flat().length > 0;
  // As with the provider, a rule that was changed by hand is only restored after a refresh.
  return needsChange(found.rules) && (run.isEnabling || needsChange(stored)) ? "api" : "nobody";
}

/**
 * Returns the record for the next run. Rules that are no longer planned stay in it while Proxmox VE may still have
 * them.
 * @param written the rules that the provider reports, if it manages the list and all of them are Orrery's
 */
export function recordOf(list: KnownList, found: FoundList | undefined, written?: Rule[]): ListRecord {
  const rules = written ?? ownRules(list).filter((rule) => !found || hasRule(found.rules, rule));
  const isTransformed = written ? without(written, list.planned).length > 0 : list.record?.isTransformed;
  return { rules: distinct([...list.planned, ...rules]), ...(isTransformed ? { isTransformed: true } : {}) };
}
