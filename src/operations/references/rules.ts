/** The list of everything that an add-on can provide to users' objects, by its kind. */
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

/** Returns undefined for an object that others do not refer to. */
export function ruleOf({ apiVersion, kind }: KubernetesObject): Rule | undefined {
  const rule = rules[kind];
  return rule && (rule.group ?? "") === groupOf(apiVersion) ? rule : undefined;
}

/** Returns the resource types of a provider and of its alternatives; none if the API server has no such objects. */
export function typesOfProvider(provider: KubernetesObject): string[] {
  const { group, alternatives = [] } = ruleOf(provider) ?? {};
  return group ? [provider.kind, ...alternatives].map((kind) => `${kind.toLowerCase()}.${group}`) : [];
}
