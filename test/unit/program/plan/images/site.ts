/** Plans small clusters on one host with GPUs, and returns them as deployed. */

import { nodeRecords } from "../../../../../components/talos-cluster/node-records.ts";
import { installerOf, planImage } from "../../../../../components/talos-image/image-plan.ts";
import { describe } from "../../../../../src/config/index.ts";
import type { Deployed, DeployedNode } from "../../../../../src/model/facts.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { type ClusterPlan, checkCluster } from "../../../../../src/program/plan/plan.ts";
import { pciMappingsOf } from "../../../../../src/talos/nodes/node-provisions.ts";
import { externalNetwork, testCluster, testShared } from "../../../../support/site.ts";

type Values = Record<string, unknown>;

export const agent = "siderolabs/qemu-guest-agent";
export const nvidia = ["siderolabs/nonfree-kmod-nvidia-production", "siderolabs/nvidia-container-toolkit-production"];
export const machine = { name: "box", role: "worker", suffix: 51, installDisk: "/dev/nvme0n1" };

export function sharedWith({ extensions = [agent], ...release }: Values = {}) {
  const images = { content: ["images"] };
  return testShared({
    proxmox: {
      hosts: { pve: { addresses: ["10.255.0.1"] }, pve2: {} },
      storages: { local: { content: ["iso"] }, lvm: images, tank: images },
      imageStorage: "local",
      diskStorage: "lvm",
      pciMappings: {
        rtx: [{ host: "pve", id: "10de:2504", path: "0000:01:00.0" }],
        card: [{ host: "pve", id: "10de:2504", path: "0000:01:00" }],
        igpu: [{ host: "pve", id: "8086:a780", path: "0000:00:02.0" }],
      },
      usbMappings: { stick: [{ host: "pve", id: "10c4:ea60" }], zigbee: [{ host: "pve", id: "10c4:ea60" }] },
    },
    releases: {
      stable: {
        ...{ talos: "v1.13.9", kubernetes: "1.35.12", cilium: "1.19.11", image: { source: "factory" }, ...release },
        extensions: (extensions as (string | object)[]).map((name) => (typeof name === "string" ? { name } : name)),
      },
    },
  });
}

export function clusterWith(changes: Values, stack = "x") {
  return testCluster({ id: 50, network: externalNetwork, controlPlanes: { count: 1 }, workers: {}, ...changes }, stack);
}

export function check(changes: Values, release?: Values, deployed?: Deployed) {
  const site = { shared: sharedWith(release), clusters: { x: clusterWith(changes) } };
  const result = checkCluster("x", site, { deployed });
  const plan = result.plan as ClusterPlan;
  const byNode = <T>(value: (node: ClusterPlan["facts"]["nodes"][number]) => T) =>
    Object.fromEntries(plan.facts.nodes.map((node) => [node.name, value(node)]));
  return {
    plan,
    problems: result.problems.map((problem) => describe(problem).replace("Pulumi.x.yaml: orrery:cluster.", "")),
    warnings: plan.imageWarnings ?? [],
    extensions: byNode(({ image }) => image?.extensions),
    installers: byNode((node) => installerOf(plan.facts.release, node)),
  };
}

/** @param hasRecords false for the state of an earlier version, which records neither images nor numbers */
export function deploy(changes: Values, release?: Values, hasRecords = true): Deployed {
  const { facts, shared } = check(changes, release).plan;
  const records = hasRecords ? nodeRecords(facts, { nodes: new Map() }) : {};
  const nodes = facts.nodes.map((node): [string, DeployedNode] => {
    const { name, role, vm, macAddress, addresses, image } = node;
    const hasAgent = image?.extensions.includes(agent);
    const virtual = vm ? { ...vm, macAddress, hasAgent, pciMappings: pciMappingsOf(node) } : { isMetal: true };
    return [name, { role, address: addresses[0], ...virtual, ...records[name] }];
  });
  const { published } = planImage(facts.release, shared.proxmox);
  return {
    ...{ nodes: new Map(nodes), clusterNames: ["x"], hasSecrets: true, isBootstrapped: true, urns: [] },
    resources: StoredResources.none,
    release: { ...facts.release, name: "stable", published },
  };
}
