/** Derives a release from running nodes. `import` gives each node the rest of its image. Pure functions. */

import { firstRelease } from "../../../../cli/init/templates.ts";
import {
  isCiliumTestedWith,
  knownPatches,
  kubernetesRange,
  minorsAhead,
  supportedTalos,
} from "../../../../config/compatibility.ts";
import type { RunningNode } from "../../operations/running-node.ts";
import { newestVersions } from "../mixed-versions.ts";

type Node = Pick<RunningNode, "name" | "talos" | "kubernetes" | "image">;

/**
 * Returns the settings of the release. Values that are undefined are not written.
 * @param vms the nodes that are imported as VMs, which can't differ from their release in platform or Secure Boot
 * @throws Error if no release can describe the nodes
 */
export function releaseOf(nodes: Node[], vms: Node[]) {
  const { talos, kubernetes } = newestVersions(nodes);
  requireKnownVersions(talos, kubernetes);
  const cilium = knownPatches("cilium").findLast((version) => isCiliumTestedWith(version, kubernetes));
  const usesFirstCilium = cilium === undefined || isCiliumTestedWith(firstRelease.cilium, kubernetes);
  const platform = ofAllVms(vms, "the platform", ({ image }) => image.platform);
  const isSigned = ofAllVms(vms, "Secure Boot", ({ image }) => (image.secureBoot ? "on" : "off"));
  const secureBoot = isSigned ? isSigned === "on" : nodes.every(({ image }) => image.secureBoot);
  // Only an Image Factory guarantees that an extension is an official one.
  const [first = [], ...others] = nodes.map(({ image }) => (image.schematic ? image.extensions : []));
  const extensions = first.filter((name) => others.every((each) => each.includes(name)));
  return {
    talos,
    allowNewerTalos: minorsAhead(talos) > 0 || undefined,
    kubernetes,
    cilium: usesFirstCilium ? firstRelease.cilium : cilium,
    gatewayApi: usesFirstCilium ? firstRelease.gatewayApi : undefined,
    platform: platform === "metal" ? platform : undefined,
    secureBoot,
    extensions,
  };
}

export type FoundRelease = ReturnType<typeof releaseOf>;

function requireKnownVersions(talos: string, kubernetes: string): void {
  const range = kubernetesRange(talos);
  const step = "with your current tool, then run init again";
  if (!range) {
    throw new Error(
      `the cluster runs Talos ${talos}, but Orrery needs ${supportedTalos[0]} or newer; upgrade it ${step}`,
    );
  }
  if (!range.holds(kubernetes)) {
    throw new Error(`the cluster runs Kubernetes ${kubernetes}, but Orrery needs ${range.text}; upgrade it ${step}`);
  }
}

function ofAllVms(vms: Node[], subject: string, settingOf: (node: Node) => string): string | undefined {
  const groups = [...Map.groupBy(vms, settingOf)];
  if (groups.length <= 1) return groups[0]?.[0];
  const found = groups.map(([value, some]) => `${value} for ${some.map(({ name }) => name).join(", ")}`);
  throw new Error(
    `${subject} is ${found.join(", and ")}, but the VMs of a cluster share one image; ` +
      "reinstall the VMs that differ or, if all have the platform metal, pass --endpoint none to manage them as bare metal",
  );
}
