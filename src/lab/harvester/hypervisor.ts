/**
 * Simulated Harvester for Cluster API. The provider converts a machine's configuration to a cloud-config, which Talos
 * ignores.
 * Source: github.com/rancher-sandbox/cluster-api-provider-harvester, v0.10.1: api/v1beta1/harvestermachine_types.go,
 * internal/controller/harvestermachine_controller.go (a VM is an object of the target namespace).
 */
import type { Hypervisor } from "../kubernetes/cluster-api/hypervisor.ts";
import type { World } from "../world/world.ts";

declare module "../world/state.ts" {
  interface WorldParts {
    /** Virtual machines by `namespace/name`. */
    harvester: Record<string, { cpu: number; memory: string; network: string }>;
    /** Versions of Talos in the images that the user has uploaded, by `namespace/name`. */
    harvesterImages: Record<string, string>;
  }
}

function imageOf({ volumes }: Record<string, unknown>): string {
  return (volumes as { imageName?: string }[])[0]?.imageName ?? "";
}

export function harvesterHypervisor(world: World): Hypervisor {
  const vms = () => world.part("harvester", () => ({}));
  return {
    clusterKind: "HarvesterCluster",
    templateKind: "HarvesterMachineTemplate",
    startsInMaintenance: true,

    talosVersion: (spec) => world.state.parts.harvesterImages?.[imageOf(spec)],

    create({ name, spec, cluster }) {
      if (!imageOf(spec)) return { problem: "spec.volumes[0].imageName is required when volumeType is 'image'" };
      const id = `${cluster.targetNamespace}/${name}`;
      const [network = ""] = spec.networks as string[];
      vms()[id] = { cpu: Number(spec.cpu), memory: String(spec.memory), network };
      return { id };
    },

    runs: (id) => id in vms(),

    remove(id) {
      delete vms()[id];
    },
  };
}
