/**
 * Collects the rules that detect when a change to an add-on breaks other objects. There is one rule for each kind of
 * "provider": an object of an add-on that others refer to, such as a Gateway or a StorageClass.
 */
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import { poolRule } from "./addresses.ts";
import { announcementRules } from "./announcements.ts";
import { controllerRule } from "./controllers.ts";
import { namedRules } from "./names.ts";
import { gatewayRule } from "./routes.ts";
import type { Rule } from "./rule.ts";

export const rules: Readonly<Record<string, Rule>> = {
  CiliumLoadBalancerIPPool: poolRule,
  Controller: controllerRule,
  Gateway: gatewayRule,
  ...announcementRules,
  ...namedRules,
};

export const providerKinds: readonly string[] = Object.keys(rules);

/** Returns the rule for an object's kind; undefined if the object is not a provider. */
export function ruleOf({ apiVersion, kind }: KubernetesObject): Rule | undefined {
  const rule = rules[kind];
  return rule && (rule.group ?? "") === groupOf(apiVersion) ? rule : undefined;
}

/**
 * Returns the resource types under which kubectl lists a provider's kind and the kinds that can replace it. The list is
 * empty for kinds that only Orrery defines, such as `Controller`.
 */
export function typesOfProvider(provider: KubernetesObject): string[] {
  const { group, alternatives = [] } = ruleOf(provider) ?? {};
  return group ? [provider.kind, ...alternatives].map((kind) => `${kind.toLowerCase()}.${group}`) : [];
}
