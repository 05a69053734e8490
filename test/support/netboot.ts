/** Stack files with machines that boot from the network. */
import { checkCluster } from "../../src/program/plan/plan.ts";
import { externalNetwork, testCluster, testShared } from "./site.ts";

export const stable = { talos: "v1.12.0", kubernetes: "1.32.10", cilium: "1.18.4", image: { source: "factory" } };
export const controlPlane = { role: "controlplane", suffix: 11, installDisk: "/dev/sda" };
export const worker = { role: "worker", suffix: 21, installDisk: "/dev/sda", macAddress: "a0:36:9f:00:00:21" };

/** Returns a cluster of bare-metal machines in `192.168.<id>.0/24`. */
export function metalCluster(stack: string, id: number, metal: object[], changes: object = {}) {
  const network = {
    ...externalNetwork,
    nodeSubnets: [`192.168.${id}.0/24`],
    gateways: [`192.168.${id}.1`],
    vip: `192.168.${id}.10`,
    podSubnets: [`10.${id}.0.0/16`],
    serviceSubnets: [`172.16.${id}.0/24`],
    loadBalancerRanges: [`192.168.${id}.224/27`],
  };
  const machine = { scheduleOnControlPlanes: true, dnsServers: [`192.168.${id}.1`] };
  return testCluster({ id, network, controlPlanes: { count: 0 }, workers: {}, machine, metal, ...changes }, stack);
}

/** Returns the add-ons of the cluster with ID 1. */
export function withTinkerbell(dhcp: string) {
  return {
    addons: { tinkerbell: { settings: { address: "192.168.1.230", artifactsAddress: "192.168.1.231", dhcp } } },
  };
}

export function planNetboot(stack: string, clusters: Record<string, ReturnType<typeof testCluster>>, release = {}) {
  const shared = testShared({ releases: { stable: { ...stable, ...release } } });
  const { plan, problems } = checkCluster(stack, { shared, clusters });
  const objects = plan?.addons.find(({ name }) => name === "tinkerbell")?.objects ?? [];
  return { plan, problems, hardware: objects.filter(({ kind }) => kind === "Hardware") };
}
