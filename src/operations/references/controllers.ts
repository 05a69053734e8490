/** Custom resources depend on the controller that an add-on runs for their API group. Pure functions. */
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import { gatewayGroup } from "./routes.ts";
import type { Rule } from "./rule.ts";

/** Returns a provider that stands for a controller. No cluster has such an object. */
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
