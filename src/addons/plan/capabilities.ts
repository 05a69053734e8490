/** Derives the dependencies between add-ons from the capabilities that they need and provide, such as `cni`. */
import { either, suggestion } from "../../config/suggest.ts";
import { describeSetting } from "../../model/answers.ts";
import type { Addon, ClusterFacts, Need, Problem } from "../addon.ts";
import type { Selected } from "./addon-selection.ts";
import { type Choices, editsFor } from "./enable-edits.ts";
import { withDependencies } from "./order.ts";

/** Types of objects that settings can name, by capability. */
const namedKinds: Readonly<Record<string, string>> = {
  "cluster-issuer": "ClusterIssuer",
  "storage-class": "StorageClass",
  gateway: "Gateway",
  secret: "Secret",
};

/**
 * Returns the dependencies of each add-on by name, the add-ons that provide each capability, and the problems of the
 * selection.
 * @param external capabilities that other tools provide
 * @param invalid enabled add-ons with invalid settings; their capabilities are not reported as missing
 */
export function dependenciesOf(
  selected: readonly Selected[],
  catalogue: readonly Addon[],
  facts: ClusterFacts,
  external: readonly string[],
  invalid: readonly Addon[],
): { dependencies: Map<string, string[]>; providers: ReadonlyMap<string, string[]>; problems: Problem[] } {
  const providers = providersOf(selected, facts);
  const problems = conflictingProviders(providers, selected);
  const canProvide = capabilitiesOf(invalid, facts);
  const dependencies = new Map<string, string[]>();
  const reported = new Set<string>();
  const deliveries = new Map(selected.map(({ addon, delivery }) => [addon.name, delivery]));
  for (const { addon, settings, values, delivery } of selected) {
    const before = new Set<string>();
    for (const need of addon.needs?.(facts, settings, values) ?? []) {
      const found = providers.get(need.capability) ?? [];
      if (!need.anytime) for (const name of found) before.add(name);
      if (found.length > 0 || external.includes(need.capability) || canProvide(need.capability)) continue;
      reported.add(need.capability);
      const rest = catalogue.filter((entry) => !selected.some((one) => one.addon === entry));
      const chosen = selected.map((one) => one.addon);
      const choices = { chosen, rest, facts, known: [...providers.keys(), ...external] };
      problems.push(
        need.namedBy === undefined
          ? unmetNeed(addon, need, choices)
          : unknownNameProblem(`addons.${addon.name}.settings.${need.namedBy}`, need, choices),
      );
    }
    // An add-on depends on the engine that delivers it (Argo CD, Flux or Sveltos), if that is one of the add-ons.
    for (const capability of [...(addon.after ?? []), `delivery:${delivery}`]) {
      for (const name of providers.get(capability) ?? []) {
        // An engine does not depend on the add-ons that it delivers.
        if (!providers.get(`delivery:${deliveries.get(name)}`)?.includes(addon.name)) before.add(name);
      }
    }
    before.delete(addon.name);
    if (providers.get("dns")?.includes(addon.name)) {
      for (const other of selected) if (other.addon.waitsForDns?.(other.values)) before.delete(other.addon.name);
    }
    dependencies.set(addon.name, [...before].sort());
  }
  orderIfPossible(dependencies, selected, providers);
  orderAfterSecretStore(dependencies, selected, providers.get("crd:external-secrets.io")?.[0]);
  if (external.includes("cni")) {
    const message = "would be a second network plugin, because `provided` contains cni";
    for (const name of providers.get("cni") ?? []) {
      problems.push({ path: `addons.${name}`, message, hint: "set it to false" });
    }
  } else if (!providers.has("cni") && !canProvide("cni") && !reported.has("cni")) {
    problems.push({
      path: "addons",
      message: "no enabled add-on provides cni, which nodes need to become ready",
      hint: suggestAddons("cni", catalogue, facts),
      ...editsOf("cni", { chosen: [], rest: catalogue, facts, known: [...providers.keys(), ...external] }),
    });
  }
  return { dependencies, providers, problems };
}

function orderIfPossible(
  dependencies: Map<string, string[]>,
  selected: readonly Selected[],
  providers: ReadonlyMap<string, string[]>,
): void {
  for (const { name, afterIfPossible = [] } of selected.map(({ addon }) => addon)) {
    const possible = afterIfPossible
      .flatMap((capability) => providers.get(capability) ?? [])
      .filter((other) => !withDependencies(other, dependencies).has(name));
    dependencies.set(name, [...new Set([...(dependencies.get(name) ?? []), ...possible])].sort());
  }
}

/**
 * Makes add-ons with `existingSecrets` wait for `secretStore`, the External Secrets add-on, which may create their
 * Secrets. The add-ons that the store itself depends on cannot wait, and start without their Secrets.
 */
function orderAfterSecretStore(
  dependencies: Map<string, string[]>,
  selected: readonly Selected[],
  secretStore?: string,
): void {
  if (secretStore === undefined) return;
  const before = withDependencies(secretStore, dependencies);
  for (const { addon, existingSecrets } of selected) {
    if (!existingSecrets || before.has(addon.name)) continue;
    const others = dependencies.get(addon.name) ?? [];
    dependencies.set(addon.name, [...new Set([...others, secretStore])].sort());
  }
}

function unmetNeed(addon: Addon, { capability, otherwise, nodes }: Need, choices: Choices): Problem {
  const { chosen, rest, facts } = choices;
  const settings = chosen.flatMap(({ name, providesWith }) => {
    const setting = providesWith?.[capability];
    return setting === undefined ? [] : [`set addons.${name}.settings.${setting} to true`];
  });
  const hint = [...settings, suggestAddons(capability, rest, facts), otherwise].filter(Boolean).join(", ");
  return {
    path: `addons.${addon.name}`,
    message: `needs ${capability}, which ${nodes ? `is missing on ${nodes.join(", ")}` : "no enabled add-on provides"}`,
    ...(hint ? { hint } : {}),
    ...editsOf(capability, choices),
  };
}

/** Reports a name in a setting whose object no add-on creates. The name can have a typo, or belong to another tool. */
export function unknownNameProblem(
  path: string,
  { capability, otherwise }: Pick<Need, "capability" | "otherwise">,
  { rest, facts, known }: Omit<Choices, "chosen">,
): Problem {
  const kind = kindOf(capability);
  const name = capability.slice(kind.length + 1);
  const names = known.flatMap((one) => (one.startsWith(`${kind}:`) ? [one.slice(kind.length + 1)] : [])).sort();
  const hint = [
    suggestion(name, names),
    suggestAddons(capability, rest, facts),
    otherwise,
    `or ${providedHint(capability, facts)}`,
  ];
  return {
    path,
    value: name,
    message: `names a ${namedKinds[kind] ?? kind} that no enabled add-on creates`,
    ...(names.length > 0 ? { allowed: either(names) } : {}),
    hint: hint.filter(Boolean).join(", ").replace(/^or /, ""),
    ...editsOf(capability, { chosen: [], rest, facts, known }),
  };
}

function editsOf(capability: string, choices: Choices): Pick<Problem, "edits"> {
  const edits = editsFor(capability, choices);
  return edits.length > 0 ? { edits } : {};
}

export function providedHint(capability: string, { clusterApi }: ClusterFacts): string {
  return `add ${capability} to ${clusterApi ? "downstream." : ""}provided if another tool creates it`;
}

/**
 * Returns a test for the capabilities that add-ons with invalid settings may provide. Their settings can give an object
 * any name, so only the kind of a named capability is compared.
 */
function capabilitiesOf(addons: readonly Addon[], facts: ClusterFacts): (capability: string) => boolean {
  const capabilities = new Set(possibleCapabilities(addons, facts));
  const kinds = new Set([...capabilities].flatMap((one) => (one.includes(":") ? [kindOf(one)] : [])));
  return (capability) =>
    capabilities.has(capability) || (kindOf(capability) in namedKinds && kinds.has(kindOf(capability)));
}

/** Returns what add-ons provide with their default or example settings, or with one more setting. */
export function possibleCapabilities(addons: readonly Addon[], facts: ClusterFacts): string[] {
  return addons.flatMap(({ settings, example, provides, providesWith = {} }) => {
    const read = settings.safeParse(example ?? {});
    return [...Object.keys(providesWith), ...(read.success ? (provides?.(facts, read.data) ?? []) : [])];
  });
}

function kindOf(capability: string): string {
  return capability.split(":", 1)[0] ?? "";
}

function providersOf(selected: readonly Selected[], facts: ClusterFacts): Map<string, string[]> {
  const providers = new Map<string, string[]>();
  for (const { addon, settings } of selected) {
    for (const capability of addon.provides?.(facts, settings) ?? []) {
      providers.set(capability, [...(providers.get(capability) ?? []), addon.name]);
    }
  }
  return providers;
}

function conflictingProviders(providers: ReadonlyMap<string, string[]>, selected: readonly Selected[]): Problem[] {
  const isEarly = (name: string): boolean => selected.some(({ addon }) => addon.name === name && addon.beforeNetwork);
  // Two add-ons may provide the same API group if one installs the CRDs before the network, and the other their
  // operator after it.
  const isSplit = (capability: string, names: string[]): boolean =>
    kindOf(capability) === "crd" &&
    names.length === 2 &&
    names.filter(isEarly).length === 1 &&
    !selected.some(({ addon }) => names.includes(addon.name) && addon.byDefault);
  return [...providers]
    .filter(([capability, names]) => names.length > 1 && capability !== "storage-class" && !isSplit(capability, names))
    .map(([capability, names]) => ({
      path: "addons",
      message: `${names.join(" and ")} both provide ${capability}, but a cluster can only have one`,
      hint:
        capability === "default-storage-class"
          ? "in the settings of one of them, make its classes non-default"
          : `disable one of them: set ${describeSetting(`addons.${names.includes("cilium") && capability === "cni" ? "cilium" : names.at(-1)}`, false)}`,
    }));
}

/**
 * Suggests the add-ons that provide a capability with their default or example settings, or with one more setting:
 * `enable longhorn or openebs with defaultClass`.
 */
function suggestAddons(capability: string, catalogue: readonly Addon[], facts: ClusterFacts): string | undefined {
  const names = catalogue.flatMap(({ name, settings, example, provides, providesWith }) => {
    const read = settings.safeParse(example ?? {});
    if (read.success && provides?.(facts, read.data).includes(capability)) return [name];
    const setting = providesWith?.[capability];
    return setting === undefined ? [] : [`${name} with ${setting}`];
  });
  return names.length > 0 ? `enable ${either(names)}` : undefined;
}
