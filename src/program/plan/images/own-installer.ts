/**
 * Custom installer images that the user has built. Orrery can't add anything to them, and only knows their Talos
 * version from their tag or the stack file. Pure functions.
 */
import { type ClusterConfig, type Problem, problemIf, type Release } from "../../../config/index.ts";
import type { NodePlan } from "../../../model/facts.ts";
import type { NodeImage } from "../../../model/node-image.ts";
import { settingsLayers, settingsPath } from "../../../talos/nodes/node-settings.ts";
import type { ImageContext } from "./extensions.ts";
import { machineOf } from "./variants.ts";

const talosVersion = /(?<![\d.])1\.\d+\.\d+(-(alpha|beta|rc)\.\d+)?/g;

/** Returns the image reference of a node's custom installer; undefined if it has none. */
export function ownInstallerOf({ talos }: Release, { settings }: NodePlan): Pick<NodeImage, "installer"> | undefined {
  if (!settings.installer) return undefined;
  const image = typeof settings.installer === "string" ? settings.installer : settings.installer.image;
  return { installer: followsRelease(image) ? `${image}:${talos}` : image };
}

export function ownInstallerProblems(context: ImageContext, node: NodePlan): Problem[] {
  if (!node.settings.installer) return [];
  const { config } = context;
  const own = machineOf(config, node);
  const paths = [
    ...splitLayers(config, node).specific.flatMap(({ path, settings }) =>
      settings.kernelArguments?.length ? `${path}.kernelArguments` : [],
    ),
    ...(own?.machine.overlay ? [`${own.path}.overlay`] : []),
  ];
  const message = `cannot be added to the image in ${settingsPath(config, node, "installer")}`;
  const hint = "build the installer with it, and remove this key";
  return [...versionProblems(context, node), ...paths.map((path) => ({ path, message, hint }))];
}

/**
 * Returns the paths of more general settings, such as those for all nodes, that a node's custom installer overrides.
 */
export function unusedSettings(config: ClusterConfig, node: NodePlan): string[] {
  if (!node.settings.installer) return [];
  return splitLayers(config, node).general.flatMap(({ path, settings: { kernelArguments = [], extensions = [] } }) => [
    ...(kernelArguments.length > 0 ? [`${path}.kernelArguments`] : []),
    ...(extensions.some((name) => !node.settings.extensions?.includes(name)) ? [`${path}.extensions`] : []),
  ]);
}

function versionProblems({ facts, config }: ImageContext, node: NodePlan): Problem[] {
  const { installer: value } = node.settings;
  const { talos } = facts.release;
  const path = settingsPath(config, node, "installer");
  const release = `release "${facts.releaseName}" has ${talos}`;
  if (typeof value === "object") {
    return problemIf(value.talos !== talos, {
      path: `${path}.talos`,
      value: value.talos,
      message: `is another Talos version than that of the cluster: ${release}`,
      hint: `build the installer for ${talos}, then change image and talos`,
    });
  }
  if (!value || followsRelease(value)) return [];
  const named: string[] = tagOf(value)?.match(talosVersion) ?? [];
  if (named.includes(talos.slice(1))) return [];
  const message = named[0] ? `installs Talos v${named[0]}, but ${release}` : "does not name its Talos version";
  const hint = named[0]
    ? `use the installer for ${talos}, or remove the tag to follow the release`
    : `write { image: "${value}", talos: ${talos} } if it installs this version`;
  return [{ path, value, message, hint }];
}

/** Splits a node's settings into the layers before the one that sets its installer, and the rest. */
function splitLayers(config: ClusterConfig, node: NodePlan) {
  const layers = settingsLayers(config, node);
  const index = layers.findLastIndex(({ settings }) => settings.installer);
  return { general: layers.slice(0, index), specific: layers.slice(index) };
}

function followsRelease(image: string): boolean {
  return !image.includes("@") && tagOf(image) === undefined;
}

function tagOf(image: string): string | undefined {
  return /:([^:/]+)$/.exec(image.replace(/@.*$/, ""))?.[1];
}
