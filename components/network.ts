import { GroupLegacy } from "@muhlba91/pulumi-proxmoxve/cluster/firewall/security/groupLegacy.js";
import * as pulumi from "@pulumi/pulumi";
import { types } from "../src/model/resource-types.ts";
import { refusalHook } from "../src/operations/hooks/guard-hooks.ts";
import { whenKnown, whenRegistered } from "../src/operations/hooks/hooks.ts";
import { providerOnly } from "../src/proxmox/firewall/rule-keeper.ts";
import { clientOf } from "../src/proxmox/group-access.ts";
import type { GroupProvider } from "../src/proxmox/group-providers.ts";
import type { ComposedOptions } from "./composed-options.ts";
import type { NetworkArgs } from "./network/args.ts";
import { foreignGroup, groupResourceName, groupsWithNodes, securityGroup } from "./network/firewall.ts";
import { planSdn } from "./network/sdn.ts";
import { SdnResources } from "./network/sdn-resources.ts";
import { noUplink, type RouterConfiguration } from "./network/uplink.ts";
import type { ComposedArgs } from "./stack-plan.ts";
import { WiredPlan } from "./wiring.ts";

/**
 * The network of a cluster, with its firewall security group and the configuration for your routers. In `sdn` mode, it
 * creates a VNet and its subnets. In `vlan` and `external` mode, the network must already exist.
 */
export class Network extends pulumi.ComponentResource {
  /** Resources that must exist before VMs are created. */
  readonly ready: pulumi.Resource[];
  /**
   * Resources that must exist before machines of managed clusters are created.
   * @internal
   */
  readonly managedReady: pulumi.Resource[];
  /** Name of the security group; undefined if the firewall is disabled. */
  readonly securityGroup?: string;
  /** Configuration for the routers that you manage yourself. */
  readonly routerConfiguration: RouterConfiguration;
  /** Each function waits until a security group has its rules, and returns false if the group has different rules. */
  private readonly ruleChecks: (() => Promise<boolean>)[] = [];

  /**
   * Creates what `network` in the stack file needs: a VNet in mode `sdn`, a security group, and the router configuration.
   * @param name `plan.name`
   * @param opts resource options, such as `protect`, `transforms` and `dependsOn`
   */
  constructor(name: string, args: ComposedArgs, opts?: ComposedOptions) {
    const wired = WiredPlan.wiringOf("Network", name, args).network(name, opts);
    super(types.network, name, {}, wired.opts);
    const planned = wired.args;

    const vnet = this.createVnet(name, planned);
    const group = this.createSecurityGroup(name, planned);
    const uplink = planned.uplink?.(name, this) ?? noUplink;

    this.ready = [...vnet, ...group.resources, ...uplink.ready];
    this.managedReady = uplink.managedReady;
    this.securityGroup = planned.firewall ? group.name : undefined;
    this.routerConfiguration = uplink.configuration;
    this.registerOutputs(planned.ruleLists?.outputs("group") ?? {});
    wired.created(this);
  }

  /**
   * Waits until the firewall allows access to the nodes.
   * @throws pulumi.RunError if the security group lacks rules, because Pulumi's Proxmox VE provider has adopted an
   * existing group without writing them
   * @internal
   */
  async requireRules(): Promise<void> {
    if (pulumi.runtime.isDryRun()) return;
    if ((await Promise.all(this.ruleChecks.map((check) => check()))).every(Boolean)) return;
    throw new pulumi.RunError(
      `the security group ${this.securityGroup} already existed with other rules; run \`up\` again to update them`,
    );
  }

  /**
   * Creates the cluster's VNet and subnets. Changes to the software-defined network (SDN) of Proxmox VE are pending
   * until they are applied, on all hosts at once. Two resources apply them: `sdn-applier` after all objects were
   * created, and `sdn-finalizer` after all were deleted.
   */
  private createVnet(name: string, { addresses, shared, proxmox }: NetworkArgs): pulumi.Resource[] {
    const zone = shared.sdn?.zone;
    const plan = zone ? planSdn(addresses, zone) : undefined;
    // Create `SdnResources` even if no VNet is planned: Pulumi needs its hooks to delete a VNet that is in the state.
    const resources = new SdnResources(proxmox, [zone ?? [], proxmox.controller ?? []].flat());
    if (!plan) return [];
    const finalizer = resources.finalizer(`${name}-sdn-finalizer`, {}, { parent: this });
    const vnet = resources.vnet(`${name}-vnet`, plan.vnet, { parent: this, dependsOn: finalizer });
    const subnets = plan.subnets.map(({ family, ...subnet }) => {
      const args = { vnet: plan.vnet.resourceId, ...subnet };
      return resources.subnet(`${name}-subnet-${family}`, args, { parent: this, dependsOn: vnet });
    });
    const { hash } = plan;
    const opts = { parent: this, dependsOn: [vnet, ...subnets] };
    const applier = resources.applier(`${name}-sdn-applier`, {}, { hash, object: `${name}-vnet` }, opts);
    return [
      resources.bridge(`${name}-bridge`, { zone: plan.vnet.zone, vnet: plan.vnet.resourceId, hash }, applier, opts),
    ];
  }

  private createSecurityGroup(name: string, args: NetworkArgs) {
    const group = securityGroup(args.addresses, args.managementRanges, args.nodes);
    const all: readonly GroupProvider[] = args.groups?.length ? args.groups : [{ hosts: [], suffix: "" }];
    const used = args.firewall ? groupsWithNodes(all, args.nodes) : [];
    const lists = args.ruleLists ?? providerOnly;
    const resources = all.flatMap((each) => {
      const { hosts, suffix, provider } = each;
      const resourceName = groupResourceName(name, suffix);
      const opts = { parent: this, provider };
      if (!used.includes(each))
        return lists.keep(resourceName, (own) => new GroupLegacy(resourceName, group, own), opts);
      const api = clientOf(args.proxmox.api, hosts[0]);
      const hookName = `foreign-security-group${suffix}`;
      const beforeCreate = [refusalHook("security-group", hookName, () => foreignGroup(api, group), "preflight")];
      const create = (own: pulumi.CustomResourceOptions) => {
        const resource = new GroupLegacy(resourceName, group, own);
        this.ruleChecks.push(async () => {
          const writers = args.ruleLists?.writersOf(resourceName);
          if (writers) return whenRegistered(writers).then(() => true);
          return (await whenKnown(resource.rules))?.length === group.rules.length;
        });
        return resource;
      };
      return lists.register(resourceName, create, { ...opts, hooks: { beforeCreate } });
    });
    return { name: group.name, resources };
  }
}
