/**
 * Warns about a release whose Talos platform cannot configure downstream machines.
 * The Proxmox provider gives a machine its address and its configuration on a cloud-init drive, which only the platform
 * nocloud reads. Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/runtime/v1alpha1/platform.
 */
import type { Release } from "../../../config/index.ts";
import type { DownstreamCluster } from "./downstream-cluster.ts";

export function ignoresConfiguration(infrastructure: string, release: Release | undefined): boolean {
  return infrastructure === "proxmox" && release?.platform === "metal";
}

export function talosPlatformWarnings({ name, config, release, releaseName }: DownstreamCluster): string[] {
  if (!ignoresConfiguration(config.infrastructure, release)) return [];
  return [
    `cluster ${name}: new machines get no address and no configuration, because the release ${releaseName} has the platform metal; set downstream.clusters.${name}.release to a release with the platform nocloud`,
  ];
}
