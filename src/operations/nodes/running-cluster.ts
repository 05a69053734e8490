/** Turns the plan of a cluster into the plain values that operations work with. */

import type * as pulumi from "@pulumi/pulumi";
import type { Deployed, DeployedNode, NodePlan } from "../../model/facts.ts";
import { onlineNodes, splitOffline } from "../../model/offline.ts";
import { formOf } from "../../talos/config/forms/versions.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import type { AnyNode, RunningCluster } from "../clients/cluster-description.ts";
import type { SystemGoal } from "../clients/cluster-nodes.ts";
import type { Created } from "../health/absence.ts";
import { whenKnown } from "../hooks/hooks.ts";
import type { ExpectedSystem } from "../observed/running-differences.ts";

/**
 * Returns the nodes whose machine or configuration this run creates, because it is missing from the state. A VM also
 * counts as created if `replace` has erased its system disk, and a bare-metal machine if its MAC address has changed.
 */
export function createdIn({ facts, deployed }: Pick<MachineContext, "facts"> & { deployed: Deployed }): Created {
  const nodesWith = (isCreated: (node: NodePlan, state: DeployedNode | undefined) => unknown) =>
    new Set(
      onlineNodes(facts.nodes)
        .filter((node) => isCreated(node, deployed.nodes.get(node.name)))
        .map(({ name }) => name),
    );
  return {
    machines: nodesWith(({ vm, macAddress }, state) =>
      vm ? !state?.disks || state.isEmptied : state?.netbootMac && macAddress && state.netbootMac !== macAddress,
    ),
    configurations: nodesWith((_, state) => state?.address === undefined),
  };
}

export function runningCluster(facts: MachineContext["facts"], talosconfig: pulumi.Output<string>): RunningCluster {
  const lists = splitOffline(gateNodesOf(facts));
  return { name: facts.name, talos: facts.release.talos, ...lists, talosconfig: () => whenKnown(talosconfig) };
}

/** Adds the Talos image that each node must run, so that the Talos on a reused machine can be compared with it. */
export function withSystems<Cluster extends Pick<RunningCluster, "nodes">>(
  cluster: Cluster,
  facts: MachineContext["facts"],
  systems: ReadonlyMap<string, ExpectedSystem>,
  situation: Pick<SystemGoal, "isNewCluster" | "hasEtcdPair">,
): Cluster {
  const form = facts.configurationVersion ?? formOf(facts.release.talos);
  const nodes = cluster.nodes.map((node) => {
    const system = systems.get(node.name);
    return system ? { ...node, system: { ...system, form, ...situation } } : node;
  });
  return { ...cluster, nodes };
}

export function gateNodesOf(facts: MachineContext["facts"]): AnyNode[] {
  return facts.nodes.map(
    ({
      name,
      role,
      addresses: [address = "", second],
      metal,
      image,
      settings,
      macAddress,
      isKept,
      isOffline,
      diskEncryption,
    }) => {
      const node = {
        name,
        role,
        address,
        ...(isOffline && { isOffline }),
        ...(settings.sysctls && { sysctlNames: Object.keys(settings.sysctls) }),
      };
      if (!metal) return node;
      const { maintenanceAddress, installDisk } = metal;
      const macAddresses = [...new Set([macAddress ?? [], metal.bond?.links ?? []].flat())].filter((link) =>
        link.includes(":"),
      );
      const { userVolumes } = settings;
      const machine = {
        ...node,
        ...(userVolumes && { userVolumes }),
        ...(diskEncryption && { diskEncryption }),
        ...(image && (image.secureBoot || !image.installer) && { secureBoot: image.secureBoot === true }),
        macAddresses,
        installDisk,
        isKept,
        bondLinks: metal.bond?.links,
      };
      if (maintenanceAddress === second) return { ...machine, leasedAddress: second };
      return { ...machine, ...(maintenanceAddress === address ? {} : { maintenanceAddress }) };
    },
  );
}
