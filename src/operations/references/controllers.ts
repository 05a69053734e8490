/** Detects the custom resources that stop working when an add-on's controller is removed. Pure functions. */
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import { gatewayGroup } from "./routes.ts";
import type { Rule } from "./rule.ts";

/**
 * Returns a made-up object that represents the controller of an API group, so that {@link controllerRule} can treat it
 * like the real objects of an add-on.
 */
export function controllerOf(group: string, kinds: readonly string[]): KubernetesObject {
  return { apiVersion: "v1", kind: "Controller", metadata: { name: group }, kinds };
}

export const controllerRule: Rule = {
  loses: "controller",
  remedy: "delete these objects",
  typesFor: ({ metadata, kinds }) => [
    ...(kinds as string[]).map((kind) => `${kind.toLowerCase()}.${metadata.name}`),
    `gatewayclasses.${gatewayGroup}`,
  ],
  narrows: () => false,
  lossOf({ apiVersion, spec }, { metadata: { name: group } }) {
    const isOfController = String(valueAt(spec, ["controllerName"])).startsWith(`${group}/`);
    return groupOf(apiVersion) === group || isOfController ? {} : undefined;
  },
};
