/** The list of everything that an add-on can provide to users' objects, by its kind. */
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import { poolRule } from "./addresses.ts";
import { controllerRule } from "./controllers.ts";
import { namedRules } from "./names.ts";
import { gatewayRule } from "./routes.ts";
import type { Rule } from "./rule.ts";

export const rules: Readonly<Record<string, Rule>> = {
  CiliumLoadBalancerIPPool: poolRule,
  Controller: controllerRule,
  Gateway: gatewayRule,
  ...namedRules,
};

export const providerKinds: readonly string[] = Object.keys(rules);

/** Returns undefined for an object that others do not refer to. */
export function ruleOf({ apiVersion, kind }: KubernetesObject): Rule | undefined {
  const rule = rules[kind];
  return rule && (rule.group ?? "") === groupOf(apiVersion) ? rule : undefined;
}

/** Returns the resource type of a provider; undefined if the API server has no such objects. */
export function typeOfProvider(provider: KubernetesObject): string | undefined {
  const group = ruleOf(provider)?.group;
  return group && `${provider.kind.toLowerCase()}.${group}`;
}
