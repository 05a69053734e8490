/** System extensions that the stack files request for a node. */
import { type ClusterConfig, type NodeSettings, type Release, suggestion } from "../../config/index.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import type { NodePlan } from "../../model/facts.ts";
import { settingsPlaces } from "./node-settings.ts";

type Extensions = Pick<Release, "extensions"> & Partial<Pick<Release, "customExtensions">>;

/** Returns the names of the extensions in the boot image of a release. */
export function releaseExtensions({ extensions, customExtensions = [] }: Extensions): string[] {
  return [...extensions, ...customExtensions.filter(({ enabled }) => enabled)].map(({ name }) => name);
}

/** Returns the extensions that the cluster's stack file adds to a node. */
export function ownExtensions({ settings, metal }: Pick<NodePlan, "settings" | "metal">): string[] {
  return [...new Set([...(settings.extensions ?? []), ...(metal?.extensions ?? [])])];
}

/** Returns the extensions of a node, sorted, including those whose services cannot start on it. */
export function requestedExtensions(release: Extensions, node: Pick<NodePlan, "settings" | "metal">): string[] {
  const { settings, metal } = node;
  const isInherited = (metal?.releaseExtensions ?? settings.releaseExtensions) !== false;
  const inherited = releaseExtensions(release).filter((name) => !settings.excludedExtensions?.includes(name));
  return [...new Set([...(isInherited ? inherited : []), ...ownExtensions(node)])].sort();
}

/** Reports an extension that is listed twice, which usually means that the second entry should be another extension. */
export function repeatedExtensions(config: ClusterConfig): Problem[] {
  return settingsPlaces(config, []).flatMap(({ path, settings: { extensions = [] } }) =>
    extensions.flatMap((name, index) =>
      problemIf(extensions.indexOf(name) < index, {
        path: `${path}.extensions[${index}]`,
        message: `lists the extension ${name} again`,
        allowed: "each extension once",
      }),
    ),
  );
}

/** Reports extensions that an image cannot contain, and exclusions that have no effect. */
export function extensionProblems(config: ClusterConfig, release: Release | undefined): Problem[] {
  if (!release) return [];
  const places = settingsPlaces(config, []);
  const withImage = [...release.extensions, ...release.customExtensions].map(({ name }) => name);
  const added = [...releaseExtensions(release), ...places.flatMap(({ settings }) => settings.extensions ?? [])];
  const each = (key: "extensions" | "excludedExtensions") =>
    places.flatMap(({ path, settings }: { path: string; settings: NodeSettings }) =>
      (settings[key] ?? []).map((value, index) => ({ path: `${path}.${key}[${index}]`, value })),
    );
  const isBuilt = (at: string) => !places.some(({ path, settings }) => settings.installer && at.startsWith(`${path}.`));
  return [
    ...each("extensions").flatMap((place) =>
      problemIf(release.image.source === "imager" && !withImage.includes(place.value) && isBuilt(place.path), {
        ...place,
        message: "has no image, which the imager needs",
        hint: "add it to customExtensions of the release; with enabled: false, other machines do not get it",
      }),
    ),
    ...each("excludedExtensions").flatMap((place) =>
      problemIf(!added.includes(place.value), {
        ...place,
        message: "is not an extension of the release or of a node",
        hint: suggestion(place.value, added) ?? "remove it",
      }),
    ),
  ];
}
