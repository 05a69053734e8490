import { leavesOf } from "../../config/leaf-values.ts";
import { type Problem, pathOf, toEnable } from "../../config/problems.ts";
import { either } from "../../config/suggest.ts";
import type { Addon, ClusterFacts } from "../addon.ts";
import type { Selected } from "./addon-selection.ts";
import { providedHint } from "./capabilities.ts";

/** URL of a service, with its name and namespace: `https://openbao-active.openbao.svc:8200`. */
const serviceAddress =
  /^[a-z][a-z0-9+.-]*:\/\/([a-z0-9-]+)\.([a-z0-9-]+)(?:\.svc(?:\.cluster\.local)?)?(?::\d+)?(?:\/|$)/;

/** Reports URLs in settings that refer to services of add-ons that are not enabled. */
export function unavailableServices(
  selected: readonly Selected[],
  catalogue: readonly Addon[],
  external: readonly string[],
  invalid: readonly Addon[],
  facts: ClusterFacts,
): Problem[] {
  const chosen = new Set([...selected.map(({ addon }) => addon), ...invalid].map(({ namespace }) => namespace.name));
  return selected.flatMap(({ addon, settings }) =>
    leavesOf(settings, ["addons", addon.name, "settings"]).flatMap(({ path, leaf: value }): Problem[] => {
      const [, service, namespace = ""] = serviceAddress.exec(String(value)) ?? [];
      const capability = `service:${namespace}/${service}`;
      if (service === undefined || chosen.has(namespace) || external.includes(capability)) return [];
      const owners = catalogue.filter((entry) => entry.namespace.name === namespace).map(({ name }) => name);
      if (owners.length === 0) return [];
      const hint = `enable ${either(owners)}, or ${providedHint(capability, facts)}`;
      const message = `refers to a service in the namespace ${namespace} of an add-on that is not enabled`;
      return [{ path: pathOf(path), value, message, hint, edits: owners.map((name) => toEnable(name)) }];
    }),
  );
}
