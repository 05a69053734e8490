/**
 * Add-on settings of a downstream cluster, and their paths in the stack file: for all clusters, or only for this one.
 */

import type { Addon, AddonPlan } from "../../../addons/addon.ts";
import { deliveryNamed } from "../../../addons/delivery/delivery.ts";
import { partEndings } from "../../../addons/delivery/object-names.ts";
import { mergeAddons } from "../../../addons/merge.ts";
import { isChosen } from "../../../addons/plan/addon-selection.ts";
import { inOrder } from "../../../addons/plan/order.ts";
import {
  type DownstreamClusterConfig,
  type DownstreamConfig,
  type Problem,
  pathOf,
  problemIf,
} from "../../../config/index.ts";
import { withEditPaths } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { type DownstreamPlatform, sharedDependencies } from "../delivery/sveltos-downstream.ts";

/** Rejects own add-ons whose objects in the management cluster, `<cluster>-<add-on>`, could replace those of another. */
export function ownNameProblems(
  clusters: Readonly<Record<string, readonly AddonPlan[]>>,
  paths: AddonPaths,
): Problem[] {
  const all = Object.entries(clusters).flatMap(([cluster, addons]) =>
    addons.map(({ name, template }) => ({
      cluster,
      name,
      isOwn: template?.isPrivate,
      objects: ["", ...partEndings].map((ending) => `${cluster}-${name}${ending}`),
    })),
  );
  const users = Map.groupBy(
    all.flatMap((addon) => addon.objects.map((object) => ({ object, addon }))),
    ({ object }) => object,
  );
  return all
    .filter(({ isOwn }) => isOwn)
    .flatMap((own) => {
      const other = own.objects.flatMap((object) => users.get(object) ?? []).find(({ addon }) => addon !== own);
      return problemIf(other || /^apps(-|$)/.test(own.name), {
        path: paths(own.cluster).pathOfAddon(own.name),
        message: other
          ? `needs the name ${other.object} in the management cluster, as does ${other.addon.name} of ${other.addon.cluster}`
          : "has a name that is reserved for the Applications of downstream.apps",
        hint: `use another name, such as my-${own.name}`,
      });
    });
}

/**
 * Refuses settings that give downstream clusters contradicting orders of add-ons.
 * Clusters share the profiles of Sveltos, so they must agree on the order of the catalogue's add-ons.
 */
export function orderProblems(clusters: readonly DownstreamPlatform[], downstream: DownstreamConfig): Problem[] {
  const edited = Object.values(downstream.clusters).flatMap(({ addons }) =>
    Object.entries(mergeAddons(downstream.addons, addons)).flatMap(([name, each]) =>
      typeof each === "object" && (each.after ?? each.manifests) ? name : [],
    ),
  );
  const order = inOrder(sharedDependencies(clusters));
  const cycle = "cycle" in order && deliveryNamed(downstream.platform).templates ? order.cycle : [];
  return problemIf(
    cycle.some((name) => edited.includes(name)),
    {
      path: "downstream.clusters",
      message: `order their add-ons in opposite ways: ${cycle.join(" -> ")}`,
      hint: "change `after` or `manifests`, so that all clusters have the same order",
    },
  );
}

/** Maps a cluster to the stack file paths of its add-ons. */
type AddonPaths = (cluster: string) => {
  /** Converts a problem of the add-on planner: path and hint are below `downstream` then. */
  relocate: (problem: Problem) => Problem;
  /** Returns the path of an add-on, for this cluster or for all: `downstream.addons.minio`. */
  pathOfAddon: (addon: string) => string;
  isOwn: (addon: string) => boolean;
};

/**
 * Creates the function that finds the paths. If only some clusters have an add-on, it returns a path for each of them,
 * because the common setting would add it to all.
 */
export function addonPaths({ clusters, addons: common }: DownstreamConfig, entries: readonly Addon[]): AddonPaths {
  const configOf = ({ labels, addons }: DownstreamClusterConfig) => ({ labels, addons: mergeAddons(common, addons) });
  const all = Object.values(clusters).map(configOf);
  const isForAll = (name: string) => {
    if (name in common) return true;
    const entry = entries.find((addon) => addon.name === name);
    if (!entry) return true;
    return entry.byDefault === true || (all.length > 1 && all.every((config) => isChosen(entry, config)));
  };
  return (cluster) => {
    const config = clusters[cluster];
    const own = config?.addons ?? {};
    const alone = pathOf(["downstream", "clusters", cluster, "addons"]);
    const prefixOf = (name: string) => (name in own || !isForAll(name) ? alone : "downstream.addons");
    const pathBelow = (path: string) => {
      const keys = keysOf(path);
      const [name = ""] = keys;
      if (name === "") return "downstream.addons";
      // Both settings are merged. The problem belongs to the one that contains the value.
      const isCommon = valueAt(own, keys) === undefined && valueAt(common, keys) !== undefined;
      const start = isCommon ? "downstream.addons" : prefixOf(name);
      return `${start}${path}`;
    };
    return {
      pathOfAddon: (name) => `${prefixOf(name)}.${name}`,
      isOwn: (name) => name in own,
      relocate: ({ path, hint, ...problem }) => {
        const below = path.startsWith("addons") ? path.slice("addons".length) : undefined;
        const [concerned = ""] = below === undefined ? [] : keysOf(below);
        const prefixIn = (name: string) => {
          const entry = entries.find((addon) => addon.name === name);
          const isThere = name in own || name in common || (entry && config && isChosen(entry, configOf(config)));
          // A missing setting belongs to the clusters that lack it.
          return prefixOf(isThere || concerned === "" ? name : concerned);
        };
        // Add-ons, including those of users, name settings by their paths in `orrery:cluster`.
        const move = (text: string) =>
          text
            .replace(/\baddons\.([a-z0-9-]+)/g, (_, name: string) => `${prefixIn(name)}.${name}`)
            .replace(/(?<=`([a-z0-9-]+): \w+` under `)addons(?=`)/g, (_, name: string) => prefixIn(name));
        const text = hint === undefined ? undefined : move(hint);
        const other = /^(labels|backup)\b/.test(path) ? `${pathOf(["downstream", "clusters", cluster])}.${path}` : path;
        return {
          ...withEditPaths({ path, ...problem }, move),
          path: below === undefined ? other : pathBelow(below),
          ...(text === undefined ? {} : { hint: text }),
        };
      },
    };
  };
}

/** Splits a path into its keys: `.minio.settings.users[0]`. */
function keysOf(path: string): string[] {
  return [...path.matchAll(/\["((?:[^"\\]|\\.)*)"\]|[^.[\]]+/g)].map(([key, quoted]) => quoted ?? key);
}
