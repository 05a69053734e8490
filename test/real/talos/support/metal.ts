import type { RealCluster } from "./cluster.ts";
import { driver } from "./driver.ts";
import { inMaintenance } from "./suite.ts";

/** Returns the name by which the driver knows a bare-metal machine. @param serial two digits */
export function machineName(serial: number): string {
  return `machine${serial}`;
}

/** Returns the keys of `metal` that belong to a machine instead of its node. Its lease is no node's address. */
export function hardwareOf(serial: number) {
  return { macAddress: `02:00:00:00:66:${serial}`, maintenanceAddress: `10.102.0.1${serial}`, installDisk: "/dev/sda" };
}

/** Boots an empty machine into maintenance mode. */
export async function bootMachine(cluster: RealCluster, serial: number): Promise<void> {
  const { macAddress, maintenanceAddress } = hardwareOf(serial);
  const link = [macAddress, `${maintenanceAddress}/24`, "10.102.0.254"];
  await driver("start", machineName(serial), ...link, "", cluster.facts.release.talos);
  await inMaintenance(cluster, maintenanceAddress);
}
