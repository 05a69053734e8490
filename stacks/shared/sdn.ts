import { Applier } from "@muhlba91/pulumi-proxmoxve/sdn/applier.js";
import { Evpn as Controller } from "@muhlba91/pulumi-proxmoxve/sdn/controller/evpn.js";
import { Evpn as Zone } from "@muhlba91/pulumi-proxmoxve/sdn/zone/evpn.js";
import type * as pulumi from "@pulumi/pulumi";
import type { SharedConfig } from "../../config/index.ts";
import { sha256 } from "../../io/checksums.ts";
import { otherVnets } from "./vnets.ts";

/**
 * Creates the EVPN zone that all clusters in SDN mode share, and its controller. Proxmox VE keeps SDN changes pending
 * until they are applied: one applier runs after the zone was created or changed, the other after it was deleted.
 * @returns zone and MTU, known once they are applied; undefined without an SDN configuration
 */
export function evpnZone(
  config: SharedConfig,
  opts: pulumi.CustomResourceOptions,
): pulumi.Output<{ zone: string; mtu: number }> | undefined {
  const { sdn, proxmox } = config;
  if (!sdn) return undefined;
  const hosts = Object.keys(proxmox.hosts).sort();
  const peers = sdn.peers ?? hosts.flatMap((host) => proxmox.hosts[host]?.addresses ?? []);

  const finalizer = new Applier("sdn-finalizer", { onCreate: false, onDestroy: true }, opts);
  const controllerArgs = { sdnControllerEvpnId: sdn.controller, asn: sdn.asn, peers };
  const controller = new Controller("sdn-controller", controllerArgs, {
    ...opts,
    dependsOn: finalizer,
    // Proxmox VE allows only one EVPN controller, which the zone uses. Another name only affects a new one.
    ignoreChanges: ["sdnControllerEvpnId"],
  });

  const zoneArgs = {
    resourceId: sdn.zone,
    controller: sdn.controller,
    vrfVxlan: sdn.vrfVni,
    mtu: sdn.mtu,
    // If this was undefined, the provider would read an empty list and report a change.
    nodes: hosts,
    exitNodes: sdn.exitNodes.length > 0 ? sdn.exitNodes : undefined,
    primaryExitNode: sdn.primaryExitNode,
    // Without this, the exit node itself cannot reach the nodes, including Pulumi if it runs there.
    exitNodesLocalRouting: sdn.exitNodes.length > 0 ? true : undefined,
    rtImport: sdn.routeTargetImport,
    // A cluster's VIP moves between control planes. ARP replies of the hosts would hide that.
    disableArpNdSuppression: true,
  };
  const zone = new Zone("sdn-zone", zoneArgs, {
    ...opts,
    dependsOn: [finalizer, controller],
    // Proxmox VE rejects a second zone with the same VNI. Pulumi would mark the old one for deletion, and a reverted
    // change could not be deployed again.
    deleteBeforeReplace: true,
    // Proxmox VE returns these in another format. Changes in the stack file only affect a new zone.
    ignoreChanges: ["controller", "vrfVxlan"],
  });

  const inputs = sha256(JSON.stringify([controllerArgs, zoneArgs]));
  const applier = new Applier(
    "sdn-applier",
    { onCreate: true, onDestroy: false },
    // An applier has no inputs that could change. A replacement applies the changes again.
    { ...opts, dependsOn: [controller, zone], replacementTrigger: inputs },
  );
  otherVnets(sdn, applier, opts);
  return applier.id.apply(() => ({ zone: sdn.zone, mtu: sdn.mtu }));
}
