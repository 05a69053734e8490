import { types } from "../../src/model/resource-types.ts";
import { StoredResources } from "../../src/model/stored-resources.ts";
import { urnOf } from "../../src/model/urn.ts";

/** Returns a state with these resources, by URN. */
export function stateOf(resources = {}): StoredResources {
  return StoredResources.of(Object.entries(resources).map(([urn, resource]) => ({ ...resource, urn })));
}

/** Returns a state with these Kubernetes objects of the add-ons. */
export function stateWithObjects(objects: readonly object[]): StoredResources {
  return StoredResources.of(
    objects.map((outputs, index) => {
      const type = `kubernetes:${outputs.apiVersion}:${outputs.kind}`;
      return { urn: urnOf({ project: "orrery", stack: "x" }, [types.platformAddons, type], `${index}`), type, outputs };
    }),
  );
}
