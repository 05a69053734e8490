/** Firewall rules as the API of Proxmox VE names them. A rule has no ID, so only its content tells it from others. */

/** Parameters that tell rules apart. Disabling a rule or logging its packets does not make it another one. */
const identity = [
  "type",
  "action",
  "macro",
  "proto",
  "icmp-type",
  "iface",
  "source",
  "sport",
  "dest",
  "dport",
  "comment",
] as const;

/** A rule of the type `group` has a security group as its action. */
export type Rule = Partial<Record<(typeof identity)[number], string>>;

/** A rule in a list. */
export interface FoundRule extends Rule {
  enable?: number;
}

export function isSameRule(one: Rule, other: Rule): boolean {
  return identity.every((key) => (one[key] ?? "") === (other[key] ?? ""));
}

export function hasRule(rules: readonly Rule[], rule: Rule): boolean {
  return rules.some((each) => isSameRule(each, rule));
}

/** Returns the rules that are not among the others. */
export function without<R extends Rule>(rules: readonly R[], others: readonly Rule[]): R[] {
  return rules.filter((rule) => !hasRule(others, rule));
}

/** Returns each rule once, with only the parameters that identify it. */
export function distinct(rules: readonly Rule[]): Rule[] {
  return rules
    .filter((rule, index) => !hasRule(rules.slice(0, index), rule))
    .map((rule) => Object.fromEntries(identity.flatMap((key) => (rule[key] ? [[key, rule[key]]] : []))));
}

/** Returns the rules in the inputs or outputs of one of the provider's resources. */
export function providerRules({ rules }: { rules?: unknown } = {}): FoundRule[] {
  const given = (Array.isArray(rules) ? rules : []) as (Rule & { securityGroup?: string; enabled?: boolean })[];
  return given.map(({ securityGroup, enabled = true, ...rule }) => ({
    ...rule,
    ...(securityGroup ? { type: "group", action: securityGroup } : {}),
    enable: Number(enabled),
  }));
}

/** Returns `IN ACCEPT proto tcp dport 30080 (by hand)`. */
export function describeRule({ type = "", action, comment, ...rule }: Rule): string {
  const values = identity.flatMap((key) => (key in rule && (rule as Rule)[key] ? [key, (rule as Rule)[key]] : []));
  return [type.toUpperCase(), action, ...values, ...(comment ? [`(${comment})`] : [])].join(" ");
}
