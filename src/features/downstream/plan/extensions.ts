/** Extensions of a release whose services cannot start on the machines of downstream clusters. */

import type { DownstreamClusterConfig, Release } from "../../../config/index.ts";
import { needsOf, qemuGuest } from "../../../talos/nodes/extension-services.ts";
import type { DownstreamCluster } from "./downstream-cluster.ts";
import { patchesByGroup } from "./machine-groups.ts";

/**
 * Returns the extensions whose services would wait indefinitely for a configuration or for hardware.
 * @param config whose patches can configure a service or load its module
 */
export function waitingExtensions(release: Release, config?: DownstreamClusterConfig): string[] {
  const texts = (config ? patchesByGroup(config) : [[]]).map((patches) => JSON.stringify(patches));
  const all = [...release.extensions, ...release.customExtensions.filter(({ enabled }) => enabled)];
  return all
    .map(({ name }) => name)
    .filter((name) => {
      const { configuration, module, file, hardware = qemuGuest } = needsOf(name, release);
      const wanted = configuration ?? module ?? file;
      // Drivers for a GPU have no service.
      return wanted ? texts.some((text) => !text.includes(wanted)) : hardware !== qemuGuest && !name.includes("nvidia");
    });
}

/** Warns about extensions that cannot start. A refusal would require another image, which replaces the machines. */
export function extensionWarnings({ name, release, releaseName, config }: DownstreamCluster): string[] {
  const waiting = waitingExtensions(release, config);
  if (waiting.length === 0) return [];
  return [
    `cluster ${name}: its machines reboot every 70 minutes, because they cannot start ${waiting.join(" and ")} of the release ${releaseName}; set downstream.clusters.${name}.release to a release without it`,
  ];
}
