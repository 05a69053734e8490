/**
 * Keeps the nodes' registry mirrors in use beside Spegel. Talos writes one folder of containerd settings per registry,
 * and Spegel replaces them all with its own. It only carries over the mirrors and certificates of the registries in its
 * `mirroredRegistries`, and never the top-level server that containerd falls back to.
 * Source: github.com/spegel-org/spegel, v0.7.4: pkg/oci/containerd.go, pkg/oci/filter.go.
 */
import { hash } from "node:crypto";
import { isIpv6First } from "../../catalogue/spegel.ts";
import { problemIf } from "../../config/problems.ts";
import { listAt, type Plain, settingAt } from "../../talos/config/patches/stack-patches.ts";
import { type RegistryHosts, registryHostsOf } from "../../talos/config/registry-hosts.ts";
import type { AddonPlan, ClusterFacts, Problem, Values } from "../addon.ts";
import { mergeValues } from "../merge.ts";
import { withContent } from "./addon-content.ts";

const path = "addons.spegel";
const otherwise = "or disable addons.spegel";

/**
 * Adds the registries that have mirrors to Spegel's values, and reports the mirrors that would be lost.
 * @param patchesOfNodes returns the patches of each node; only called if Spegel is enabled
 */
export function withSpegelMirrors(
  addons: AddonPlan[],
  facts: ClusterFacts,
  patchesOfNodes: () => Plain[][],
): AddonPlan[] {
  const spegel = addons.find(({ name }) => name === "spegel");
  if (!spegel) return addons;
  const nodes = patchesOfNodes().map(registryHostsOf);
  const listed = listAt(spegel.values, "spegel.mirroredRegistries").map(String).map(registryOf);
  return withoutPrivateImages(withMirrors(addons, facts, spegel, uniqueBy(nodes, textOf)), nodes, listed);
}

/**
 * Excludes registries with credentials from sharing, unless the stack file lists them, because Spegel bypasses a
 * registry's authentication.
 */
function withoutPrivateImages(
  addons: AddonPlan[],
  nodes: readonly RegistryHosts[],
  listed: readonly string[],
): AddonPlan[] {
  // Images of Docker Hub are named after docker.io, so credentials for its other host names are mapped to that name.
  const names = nodes
    .flatMap(({ logins }) => logins)
    .map((host) => host.replace(/^(registry-1|index)\.(?=docker\.io$)/, ""));
  const hidden = [...new Set(names)].filter((name) => !listed.includes(name)).sort();
  if (hidden.length === 0 || !sharesAllOf(listed)) return addons;
  const filter = `^(?:${hidden.map((name) => name.replace(/[^\w:-]/g, "\\$&")).join("|")})/`;
  return withContent(addons, "spegel", ({ values }) => {
    const registryFilters = [...listAt(values, "spegel.registryFilters"), filter];
    return { values: mergeValues(values, { spegel: { registryFilters } }) };
  });
}

function sharesAllOf(registries: readonly string[]): boolean {
  return registries.length === 0 || registries.includes("*");
}

function withMirrors(addons: AddonPlan[], facts: ClusterFacts, spegel: AddonPlan, nodes: RegistryHosts[]): AddonPlan[] {
  if (settingAt(spegel.values, "spegel.containerdMirrorAdd") === false) return addons;
  const mirrored = [...new Set(nodes.flatMap(({ mirrors }) => [...mirrors.keys()]))].sort();
  const listed = listAt<string>(spegel.values, "spegel.mirroredRegistries").map(String);
  const sharesAll = sharesAllOf(listed.map(registryOf));
  const conflictsOf = (name: string): Problem[] => nodes.flatMap((node) => listingProblems(name, node, sharesAll));
  const problems = [
    ...targetProblems(facts, spegel.values),
    ...[...mirrored, ...listed.map(registryOf).filter(() => mirrored.includes("*") && sharesAll)].flatMap(conflictsOf),
    ...nodes.flatMap(lastResortProblems),
  ];
  const hazards = [...(spegel.hazards ?? []), ...uniqueBy(problems, ({ message }) => message)];
  const checked = addons.map((addon) => (addon === spegel && hazards.length > 0 ? { ...addon, hazards } : addon));
  if (mirrored.length === 0) return checked;

  const own = listed.length > 0 ? listed : ["*"];
  const added = mirrored
    .filter((name) => conflictsOf(name).length === 0)
    .map(folderOf)
    .filter((folder) => !own.map(registryOf).includes(folder));
  // If Spegel only shares some registries, filter out those that are only added to keep their mirrors.
  const filters = sharesAll ? [] : added.map((folder) => `^${folder.replaceAll(".", "\\.")}/`);
  const registryFilters = [...listAt(spegel.values, "spegel.registryFilters"), ...filters];
  const changed = {
    spegel: {
      mirroredRegistries: [...own, ...added.map((folder) => `https://${folder}`)],
      ...(filters.length > 0 ? { registryFilters } : {}),
    },
    // This hash restarts Spegel when the nodes' registry settings change. Talos then deletes Spegel's files, and Spegel
    // only writes them when its pod starts.
    podAnnotations: { "orrery/registries": `sha256-${hash("sha256", nodes.map(textOf).sort().join()).slice(0, 16)}` },
  };
  return withContent(checked, spegel.name, ({ values }) => ({ values: mergeValues(values, changed) }));
}

/**
 * Returns the name of Talos' folder for a registry: `host_5000_` for `host:5000`. Spegel must list that name, because
 * it finds the folder by the host of a listed URL.
 */
function folderOf(registry: string): string {
  return registry.replace(/:(\d+)$/, "_$1_");
}

function registryOf(url: string): string {
  return url === "_default" ? "*" : url.replace(/^https?:\/\//, "");
}

/** Returns why a node would lose a source of images if this registry were in Spegel's `mirroredRegistries`. */
function listingProblems(name: string, { mirrors }: RegistryHosts, sharesAll: boolean): Problem[] {
  if (name === "*") {
    const message = "cannot keep the mirror for all registries while it only shares some registries";
    return problemIf(!sharesAll, { path, message, hint: "remove addons.spegel.settings.registries" });
  }
  if (name.startsWith("[")) {
    const message = `cannot keep the mirrors of ${name}, because its name is an IPv6 address`;
    return [{ path, message, hint: `give the registry a host name, ${otherwise}` }];
  }
  const hint = `add the mirrors of ${name} to registryMirrors, ${otherwise}`;
  if (!mirrors.has(name) && mirrors.has("*")) {
    return [{ path, message: `would bypass the mirror for all registries on nodes without a mirror of ${name}`, hint }];
  }
  // A registry with a port must be its own mirror: containerd falls back to the folder's name as a host name, and no
  // server has that name.
  const isOwnMirror = mirrors.get(name)?.endpoints.some((url) => registryOf(url).split("/")[0] === name);
  return problemIf(folderOf(name) !== name && !isOwnMirror, {
    path,
    message: `cannot keep both the registry ${name} and its mirrors, because its name has a port`,
    hint: ownMirrorHint(name),
  });
}

function lastResortProblems({ mirrors, tls }: RegistryHosts): Problem[] {
  return [
    ...[...mirrors].flatMap(([name, { endpoints, skipFallback }]) =>
      problemIf(skipFallback && endpoints.length > 0, {
        path,
        message: `replaces the last mirror of "${name}" with the registry itself, because a patch sets skipFallback`,
        hint: `remove skipFallback, ${otherwise}`,
      }),
    ),
    ...[...tls.keys()].flatMap((name) =>
      problemIf(!mirrors.has(name), {
        path,
        message: `removes the TLS settings for images from ${name}, because that registry has no mirror`,
        hint: ownMirrorHint(name),
      }),
    ),
  ];
}

function ownMirrorHint(name: string): string {
  return `add "https://${name}" to registryMirrors as the last mirror of "${name}", ${otherwise}`;
}

function targetProblems(facts: ClusterFacts, values: Values): Problem[] {
  const isSet = (key: string): unknown => settingAt(values, ["service", "registry", key]);
  return problemIf(isIpv6First(facts) && !isSet("usePreferSameNodeTrafficDistribution") && !isSet("nodeIp"), {
    path,
    message: "writes registry files that containerd rejects, because the first address of the nodes is IPv6",
    hint: `use Kubernetes 1.34 or newer, where Orrery sets the chart's usePreferSameNodeTrafficDistribution, ${otherwise}`,
  });
}

function textOf({ mirrors, tls }: RegistryHosts): string {
  return JSON.stringify([[...mirrors], [...tls]]);
}

function uniqueBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): Item[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}
