import { Evpn as Controller } from "@muhlba91/pulumi-proxmoxve/sdn/controller/evpn.js";
import { Evpn as Zone } from "@muhlba91/pulumi-proxmoxve/sdn/zone/evpn.js";
import * as pulumi from "@pulumi/pulumi";
import type { ApiContext } from "../../../components/network/api-resources.ts";
import { SdnResources } from "../../../components/network/sdn-resources.ts";
import type { SharedConfig } from "../../config/index.ts";
import { types } from "../../model/resource-types.ts";
import { sha256 } from "../../util/checksums.ts";
import { evpnPeers, zoneWarnings } from "./evpn-routing.ts";
import { otherVnets } from "./vnets.ts";

/**
 * Creates the EVPN zone that all clusters in SDN mode share, and its controller. Proxmox VE keeps SDN changes pending
 * until they are applied: the "applier" does so after the zone was created or changed, the "finalizer" after it was
 * deleted.
 * @param importedPeers those of a controller that the state does not have yet
 * @returns zone and MTU, known once they are applied; undefined without an SDN configuration
 */
export function evpnZone(
  config: SharedConfig,
  context: ApiContext,
  opts: pulumi.CustomResourceOptions,
  importedPeers?: string[],
): pulumi.Output<{ zone: string; mtu: number }> | undefined {
  const { sdn, proxmox } = config;
  const resources = new SdnResources(context, sdn ? [sdn.zone, sdn.controller] : []);
  if (!sdn) return undefined;
  const hosts = Object.keys(proxmox.hosts).sort();
  const stored = context.state.outputsOf(types.sdnController, "sdn-controller")?.peers as string[] | undefined;
  const peers = evpnPeers(config, importedPeers ?? stored);
  for (const warning of zoneWarnings(config, peers)) pulumi.log.warn(warning);

  const finalizer = resources.finalizer("sdn-finalizer", { onDestroy: true }, opts);
  const controllerArgs = { sdnControllerEvpnId: sdn.controller, asn: sdn.asn, peers };
  const controller = new Controller("sdn-controller", controllerArgs, {
    ...opts,
    dependsOn: finalizer,
    // Ignore a new name, because Proxmox VE allows only one EVPN controller, and the zone is using it.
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
    // Don't let the hosts answer ARP, because their replies would hide that a VIP has moved to another control plane.
    disableArpNdSuppression: true,
  };
  const values = {
    controller: zoneArgs.controller,
    "vrf-vxlan": String(zoneArgs.vrfVxlan),
    mtu: String(zoneArgs.mtu),
    nodes: hosts.join(),
    exitnodes: zoneArgs.exitNodes?.join(),
    "exitnodes-primary": zoneArgs.primaryExitNode,
    "exitnodes-local-routing": zoneArgs.exitNodesLocalRouting ? "1" : undefined,
    "rt-import": zoneArgs.rtImport,
    "disable-arp-nd-suppression": "1",
  };
  const dependsOn = [finalizer, controller];
  const zone =
    resources.zone("sdn-zone", sdn.zone, values, { dependsOn }) ??
    new Zone("sdn-zone", zoneArgs, {
      ...opts,
      dependsOn,
      // Proxmox VE rejects a second zone with the same VNI. Pulumi would mark the old one for deletion, and a reverted
      // change could not be deployed again.
      deleteBeforeReplace: true,
      // Proxmox VE returns these in another format. Changes in the stack file only affect a new zone.
      ignoreChanges: ["controller", "vrfVxlan"],
    });

  const trigger = { hash: sha256(JSON.stringify([controllerArgs, zoneArgs])), object: "sdn-zone" };
  const applier = resources.applier("sdn-applier", { onCreate: true }, trigger, {
    ...opts,
    dependsOn: [controller, zone],
  });
  otherVnets(sdn, resources, applier, opts);
  return applier.id.apply(() => ({ zone: sdn.zone, mtu: sdn.mtu }));
}
