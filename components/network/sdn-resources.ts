import { Applier } from "@muhlba91/pulumi-proxmoxve/sdn/applier.js";
import { Subnet, type SubnetArgs } from "@muhlba91/pulumi-proxmoxve/sdn/subnet.js";
import { Vnet } from "@muhlba91/pulumi-proxmoxve/sdn/vnet.js";
import * as pulumi from "@pulumi/pulumi";
import { settingsIn } from "../../src/model/api-settings.ts";
import { isOfFamily, types } from "../../src/model/resource-types.ts";
import { isPartOf } from "../../src/model/urn.ts";
import { refusalHook } from "../../src/operations/hooks/guard-hooks.ts";
import { type ApiContext, ApiResources, type ChangePlan } from "./api-resources.ts";
import { type Bridge, planBridge } from "./sdn-apply.ts";
import { planSdnObject, planSubnetRemoval, type SdnObject } from "./sdn-objects.ts";
import { foreignChanges } from "./sdn-pending.ts";
import { storedGuestIds, usedVnetsProblem } from "./sdn-users.ts";
import { storedSdn } from "./stored-sdn.ts";

type Options = pulumi.CustomResourceOptions;

/**
 * Registers a stack's resources in the software-defined network (SDN) of Proxmox VE. Zones and VNets are created
 * through the REST API, because version 8.3.0 of Pulumi's Proxmox VE provider panics when it creates or reads one.
 * Zones and VNets that the provider created in earlier runs stay with the provider. Every SDN change is pending until
 * an `Applier` resource applies it on all hosts.
 * Source: github.com/muhlba91/pulumi-proxmoxve, v8.3.0: provider/resources.go (`resourceComputeIDOverride`).
 */
export class SdnResources {
  private readonly context: ApiContext;
  private readonly objects: ApiResources<SdnObject>;
  private readonly bridges: ApiResources<Bridge>;
  private readonly guards: pulumi.ResourceHook[];
  private readonly subnetOptions: Options;
  /** The deployed and the planned VNets. */
  private readonly vnets: SdnObject[] = [];

  /** @param names the zone and the controller in the stack file. Pending changes to other objects block an apply */
  constructor(context: ApiContext, names: readonly string[]) {
    const { api } = context;
    const own = [...names, ...deployedNames(context)];
    this.context = context;
    this.objects = new ApiResources("sdn", context, (wanted, deployed) => planSdnObject(api, wanted, deployed));
    // Read this now, because in an inline program of Pulumi's Automation API, a hook can't ask whether the run is a
    // preview.
    const isPreview = pulumi.runtime.isDryRun();
    this.bridges = new ApiResources("bridge", context, (wanted, deployed) =>
      wanted ? planBridge(api, own, wanted, deployed) : planDisconnection(context, deployed, isPreview),
    );
    this.vnets.push(...storedSdn(context.state).vnets.values());
    const removal = this.objects.deletionHook("own-subnet", ({ oldOutputs = {} }) =>
      planSubnetRemoval(api, oldOutputs, this.vnets),
    );
    this.subnetOptions = { retainOnDelete: true, hooks: { beforeDelete: [removal] } };
    this.guards = [refusalHook("pending-sdn", "pending-sdn-changes", () => foreignChanges(api, own))];
  }

  /**
   * Registers an `Applier` that applies the SDN when Pulumi deletes it. Make zones, VNets and subnets depend on it, so
   * that Pulumi deletes them first and their deletion takes effect.
   */
  finalizer(name: string, args: { onDestroy?: true }, opts: Options): Applier {
    return new Applier(name, { onCreate: false, ...args }, { ...opts, hooks: { beforeDelete: this.guards } });
  }

  /**
   * Registers an `Applier` that applies the SDN when Pulumi creates it. A new `hash` of the objects' settings replaces
   * the `Applier`, which applies the SDN again.
   * @param object name of the zone's or VNet's resource. When a run reverts a manual change to that object, the SDN is
   * applied again too
   */
  applier(name: string, args: { onCreate?: true }, { hash, object }: { hash: string; object: string }, opts: Options) {
    const repairs = this.objects.repairsOf(object);
    const replacementTrigger = repairs?.then((count) => (count === "0" ? hash : `${hash}-${count}`)) ?? hash;
    const hooks = { beforeCreate: this.guards };
    return new Applier(name, { ...args, onDestroy: false }, { ...opts, replacementTrigger, hooks });
  }

  /**
   * Registers a zone through the REST API, or returns undefined if the provider manages it. A deployed zone keeps its
   * controller and VXLAN ID (VNI) unless it is renamed.
   */
  zone(name: string, id: string, values: SdnObject["values"], opts: Options): pulumi.Resource | undefined {
    if (this.context.state.outputsOf(types.sdnZone, name)) return undefined;
    const deployed = this.objects.deployed(name);
    const { controller, "vrf-vxlan": vni } = deployed?.id === id ? deployed.values : values;
    return this.objects.add(name, { kind: "zone", id, values: { ...values, controller, "vrf-vxlan": vni } }, opts);
  }

  vnet(name: string, args: { resourceId: string; zone: string; tag: number; alias?: string }, opts: Options) {
    const { resourceId: id, zone, tag, alias } = args;
    const vnet: SdnObject = { kind: "vnet", id, values: { zone, tag: String(tag), alias } };
    this.vnets.push(vnet);
    if (this.context.state.outputsOf(types.vnet, name)) return new Vnet(name, args, opts);
    return this.objects.add(name, vnet, opts);
  }

  subnet(name: string, args: SubnetArgs, opts: Options): Subnet {
    // Delete before replacing: the provider replaces a changed subnet, and Proxmox VE rejects a second one with the
    // same range.
    return new Subnet(name, args, { ...opts, ...this.subnetOptions, deleteBeforeReplace: true });
  }

  /** Registers the check that all hosts have a VNet's bridge, and returns the resource that VMs must wait for. */
  bridge(name: string, bridge: Bridge, applier: Applier, { parent }: Options): pulumi.Resource {
    const check = this.bridges.add(name, bridge, { parent, dependsOn: applier });
    // If the check is new in a deployed stack, let others wait for the applier instead. A destroy or an `up --target`
    // skips new resources, and would then also skip their deployed dependents.
    const isAdded = this.context.deployed.has("deletion-guard") && !this.context.deployed.has(name);
    return isAdded ? applier : check;
  }
}

/**
 * Stops the deletion of a VNet that guests still use. It runs when Pulumi deletes the bridge check, which is after
 * Orrery's VMs and before the subnets and the VNet. In a preview, Orrery's VMs still exist, so this does nothing, and a
 * separate guard reports the other guests.
 */
async function planDisconnection(
  { api, state }: ApiContext,
  bridge: Bridge | undefined,
  isPreview: boolean,
): Promise<ChangePlan> {
  if (isPreview) return { changes: [] };
  const stored = storedSdn(state);
  const vnets = [...stored.vnets.values()].filter(({ id }) => id === bridge?.vnet);
  // Ignore the VMs and containers that the user's program has created in this stack, because Pulumi can delete them
  // later in this run.
  const isOrrerys = (urn: string) => [types.talosCluster, types.downstreamClusters].some((type) => isPartOf(urn, type));
  const later = storedGuestIds(state, (urn) => !isOrrerys(urn));
  return { changes: [], refusal: await usedVnetsProblem(api, vnets, stored, ({ vmId }) => later.includes(vmId)) };
}

/** Returns the zones and controllers that the state names. */
function deployedNames({ state }: ApiContext): string[] {
  return [...state].flatMap(({ type, outputs }) => {
    const object = settingsIn<Partial<SdnObject>>(outputs);
    const names = isOfFamily(type, "sdn")
      ? [outputs.sdnControllerEvpnId, type === types.sdnZone ? outputs.resourceId : outputs.zone]
      : [object?.kind === "zone" ? object.id : object?.values?.zone];
    return names.filter((name) => typeof name === "string");
  });
}
