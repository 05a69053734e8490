/** Names of the resources that create an image: a schematic in an Image Factory, or a build. */
import type { Release } from "../../src/config/index.ts";
import type { ClusterFacts } from "../../src/model/facts.ts";
import { types } from "../../src/model/resource-types.ts";
import { machinesIn, planInstallers } from "./image-plan.ts";

const publicFactory = "https://factory.talos.dev";

/** Returns the private Image Factory of a release, with its host as a part of names. */
export function privateFactoryOf({ image }: Release): { origin: string; host: string } | undefined {
  const url = image.source === "factory" ? new URL(image.url) : undefined;
  return url && url.origin !== publicFactory ? { origin: url.origin, host: url.host.replaceAll(":", "-") } : undefined;
}

/**
 * Returns the type and name of the resource that creates an image. Another factory needs another resource, because the
 * provider only registers a schematic when it is created.
 */
export function imageResourceOf(release: Release, image: string): { type: string; name: string } {
  if (release.image.source !== "factory") return { type: types.localCommand, name: `${image}-build` };
  const host = privateFactoryOf(release)?.host;
  return { type: types.schematic, name: host ? `${image}-schematic-${host}` : `${image}-schematic` };
}

/**
 * Returns the name of the `TalosImage` with the installers of a cluster's canaries, the nodes that are upgraded first.
 */
export function canaryImageOf(cluster: string): string {
  return `${cluster}-canaries`;
}

/** The resource of one of the cluster's own installers. */
export interface InstallerResource {
  /** Name of its `TalosImage`. */
  image: string;
  type: string;
  name: string;
  /** Nodes that use it. */
  nodes: readonly string[];
}

/**
 * Returns the resources of the installers that a cluster creates itself.
 * @param canaries has the new release, and only the canaries as nodes.
 * @default none
 */
export function installerResources(facts: ClusterFacts, canaries?: ClusterFacts): InstallerResource[] {
  const resourcesOf = (image: string, of: ClusterFacts): InstallerResource[] =>
    planInstallers(of.release, machinesIn(of, "metal"), machinesIn(of, "vm")).map(({ name, machines }) => ({
      image,
      ...imageResourceOf(of.release, `${image}-${name}`),
      nodes: machines,
    }));
  if (!canaries) return resourcesOf(facts.name, facts);
  const nodes = facts.nodes.filter(({ name }) => !canaries.nodes.some((canary) => canary.name === name));
  return [...resourcesOf(facts.name, { ...facts, nodes }), ...resourcesOf(canaryImageOf(facts.name), canaries)];
}
