import { stringify } from "yaml";
import { type ClusterConfig, either, type Problem, pathOf, suggestion } from "../../config/index.ts";
import { problemsOf } from "../../config/issues.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Addon, DeliveryName, Values } from "../addon.ts";
import { exampleKey } from "../backup-store.ts";
import { isByPulumi } from "../delivery/delivery.ts";
import { labelTypos } from "./label-typos.ts";

/** An enabled add-on with its configuration from the stack file. */
export interface Selected {
  addon: Addon;
  delivery: DeliveryName;
  /** Settings with defaults, parsed by the schema. */
  settings: unknown;
  values: Values;
  /** Paths of the catalogue's values that the chart does not get. @default none */
  omitValues?: readonly string[];
  /** True if another tool creates the add-on's Secrets. @default false */
  existingSecrets?: true;
  keepNamespace?: true;
  /** @default that of the catalogue */
  timeoutSeconds?: number;
}

/** Popular software that the catalogue does not have, by the catalogue add-on that a hint suggests instead. */
const alternatives: Record<string, string[]> = {
  cilium: ["calico", "canal", "flannel", "kube-proxy", "kube-vip", "metallb", "weave"],
  "ingress-nginx": ["contour", "haproxy", "haproxy-ingress", "kong", "nginx-ingress", "traefik"],
  "envoy-gateway": ["contour", "kong", "traefik"],
  "kube-prometheus-stack": ["alertmanager", "grafana", "node-exporter", "prometheus", "prometheus-operator"],
  openbao: ["hashicorp-vault", "vault"],
  volsync: ["velero"],
  zitadel: ["authelia", "authentik", "dex", "keycloak"],
};

/**
 * Returns the enabled add-ons. Those with invalid settings are separate, because their content is unknown.
 * `hasUnknown` is true if the stack file contains unknown names, which can be typos of add-ons.
 */
export function selectAddons(config: ClusterConfig, catalogue: readonly Addon[]) {
  const names = catalogue.map(({ name }) => name);
  const unknown = Object.keys(config.addons).filter((name) => !names.includes(name));
  const problems: Problem[] = unknown.map((name) => {
    const instead = Object.keys(alternatives).filter(
      (each) => alternatives[each]?.includes(name) && names.includes(each),
    );
    const hint = instead.length > 0 ? `use ${either(instead)} instead` : suggestion(name, names);
    // List all add-ons only if there is no suggestion, which the long list would hide.
    const help = hint === undefined ? { allowed: either(names) } : { hint };
    return { path: `addons.${name}`, message: "no such add-on in the catalogue", ...help };
  });
  const invalid: Addon[] = [];
  const chosen = catalogue.filter((addon) => isChosen(addon, config));
  const unselected = catalogue.filter((addon) => !chosen.includes(addon) && config.addons[addon.name] === undefined);
  problems.push(...labelProblems(config, catalogue), ...labelTypos(config.labels, catalogue, unselected));
  problems.push(...deliveryProblems(config, chosen));
  const selected = chosen.flatMap((addon): Selected[] => {
    const configured = detailsOf(config, addon.name);
    problems.push(...valueProblems(addon, configured.values ?? {}));
    if (configured.timeoutSeconds && !addon.chart) {
      const hint = "remove it; an object in manifests accepts the annotation pulumi.com/timeoutSeconds";
      problems.push({ path: `addons.${addon.name}.timeoutSeconds`, message: "has no effect without a chart", hint });
    }
    const settings = addon.settings.safeParse(configured.settings ?? {});
    if (!settings.success) {
      invalid.push(addon);
      problems.push(
        ...problemsOf(settings.error.issues, addon.settings, configured.settings ?? {}).map((problem) => ({
          ...problem,
          hint: problem.hint || exampleFor(addon, problem),
          path: ["addons", addon.name, "settings", problem.path].filter(Boolean).join("."),
        })),
      );
      return [];
    }
    return [
      {
        addon,
        delivery: addon.directOnly ? "direct" : (configured.delivery ?? config.delivery),
        settings: settings.data,
        values: configured.values ?? {},
        omitValues: configured.chart?.omitValues,
        ...(configured.timeoutSeconds ? { timeoutSeconds: configured.timeoutSeconds } : {}),
        ...(configured.keepNamespace ? { keepNamespace: true as const } : {}),
        ...(configured.existingSecrets ? { existingSecrets: true as const } : {}),
      },
    ];
  });
  return { selected, invalid, hasUnknown: unknown.length > 0, problems };
}

/** Reports labels that look as if they select an add-on but do not. */
function labelProblems({ labels }: ClusterConfig, catalogue: readonly Addon[]): Problem[] {
  const selectors = new Set(catalogue.flatMap(({ selectedBy = [] }) => selectedBy.flatMap((set) => Object.keys(set))));
  return Object.entries(labels)
    .filter(([key, value]) => selectors.has(key) && /^(yes|y|on|1|enabled|TRUE|True)$/.test(value))
    .map(([key, value]) => ({
      path: pathOf(["labels", key]),
      value,
      message: "does not select the add-on",
      allowed: '"true"',
    }));
}

export function isChosen(addon: Addon, config: Pick<ClusterConfig, "addons" | "labels">): boolean {
  const configured = config.addons[addon.name];
  if (configured !== undefined) return configured !== false;
  if (addon.byDefault) return true;
  return (addon.selectedBy ?? []).some((labels) =>
    Object.entries(labels).every(([key, value]) => config.labels[key] === value),
  );
}

/** Suggests the value from the add-on's example for a setting that is missing, or that should be a map. */
function exampleFor({ example }: Addon, { path, message }: Problem): string | undefined {
  const value = valueAt(example, path.split("."));
  if (value === undefined || !["is missing", "must be keys and values"].includes(message)) return undefined;
  if (value === exampleKey) return "create one with `age-keygen -o ~/backup-key.txt`";
  return `for example ${stringify(value, { collectionStyle: "flow", lineWidth: 0 }).trim()}`;
}

export function detailsOf(
  config: Pick<ClusterConfig, "addons">,
  name: string,
): Exclude<ClusterConfig["addons"][string], boolean> {
  const configured = config.addons[name];
  return typeof configured === "object" ? configured : {};
}

function deliveryProblems(config: ClusterConfig, chosen: readonly Addon[]): Problem[] {
  return chosen.flatMap(({ name, directOnly }): Problem[] => {
    const { delivery } = detailsOf(config, name);
    if (!directOnly || delivery === undefined || isByPulumi(delivery)) return [];
    const path = `addons.${name}.delivery`;
    return [{ path, value: delivery, message: "is applied by Pulumi itself", allowed: "direct", hint: directOnly }];
  });
}

function valueProblems(addon: Addon, values: Values): Problem[] {
  const known = addon.valueKeys ?? Object.keys(values);
  return Object.keys(values)
    .filter((key) => !known.includes(key))
    .map((key) => {
      const [first = "", ...rest] = key.split(".");
      const isDotted = rest.length > 0 && known.includes(first);
      return {
        path: pathOf(["addons", addon.name, "values", key]),
        message: "the chart has no such value",
        hint: isDotted ? `write ${first} as a key, and ${rest.join(".")} below it` : suggestion(key, known),
      };
    });
}
