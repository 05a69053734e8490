import { valueAt } from "../../../config/schema-tree.ts";
import type { BootstrapConfig } from "../../../model/downstream-talos.ts";
import { installedTalos } from "../../../model/downstream-talos.ts";
import type { DeployedDownstream, KubernetesObject, Versions } from "../../../model/facts.ts";
import { clusterApiMachines } from "../infrastructure/infrastructures.ts";
import { compositionValues } from "./new-machines.ts";

/** Reads clusters by name from the objects of Cluster API, or from a `TenantCluster` and the composition. */
export function deployedDownstream(objects: readonly Partial<KubernetesObject>[]): Map<string, DeployedDownstream> {
  const compositions = objects.map(compositionValues);
  const releases: Record<string, Versions & { tags?: string[]; installer: string }> = Object.assign(
    {},
    ...compositions.map((each) => each.releases),
  );
  const blocks: Record<string, DeployedDownstream & { first: string; last: string }> = Object.assign(
    {},
    ...compositions.map((each) => each.blocks),
  );
  const { vlanId, gateway } = compositions.find((each) => each.gateway) ?? {};
  const clusters: Record<string, Partial<DeployedDownstream>> = {};
  for (const { kind = "", metadata, spec } of objects) {
    const at = (...path: PropertyKey[]) => valueAt(spec, path) as string;
    const release = releases[at("release")];
    const block = blocks[at("id")];
    const byKind: Record<string, Partial<DeployedDownstream>> = {
      TenantCluster: {
        ...(release
          ? {
              talos: installedTalos({ strategicPatches: [release.installer] }) ?? release.talos,
              kubernetes: release.kubernetes,
            }
          : {}),
        ...(block
          ? { vip: block.vip, pods: block.pods, services: block.services, nodes: `${block.first}-${block.last}` }
          : {}),
        infrastructure: at("infrastructure"),
        ...(vlanId !== undefined && at("infrastructure") === "proxmox"
          ? { vlanId, templateTag: release?.tags?.[0], image: release?.tags?.[1] }
          : {}),
        ...(gateway === undefined ? {} : { gateway }),
      },
      TalosControlPlane: {
        talos: installedTalos(valueAt(spec, ["controlPlaneConfig", "controlplane"]) as BootstrapConfig) ?? "",
        kubernetes: String(at("version")).replace(/^v/, ""),
      },
      Cluster: {
        pods: at("clusterNetwork", "pods", "cidrBlocks", 0),
        services: at("clusterNetwork", "services", "cidrBlocks", 0),
      },
    };
    const name = metadata?.namespace ?? "";
    const machines = Object.values(clusterApiMachines).map(({ deployed }) => deployed(at)[kind]);
    clusters[name] = Object.assign({}, clusters[name], byKind[kind], ...machines);
  }
  return new Map(
    Object.entries(clusters).filter((entry): entry is [string, DeployedDownstream] => "talos" in entry[1]),
  );
}
