import { GroupLegacy } from "@muhlba91/pulumi-proxmoxve/cluster/firewall/security/groupLegacy.js";
import { Subnet } from "@muhlba91/pulumi-proxmoxve/sdn/subnet.js";
import { Command } from "@pulumi/command/remote/command.js";
import * as pulumi from "@pulumi/pulumi";
import type { RouterConfig } from "../config/index.ts";
import type { AddressPlan, NodePlan, SharedFacts } from "../facts/facts.ts";
import { types } from "../facts/resource-types.ts";
import { clientOf } from "../machines/proxmox/group-access.ts";
import type { GroupProvider, WithGroups } from "../machines/proxmox/group-providers.ts";
import { refusalHook } from "../operations/hooks/guard-hooks.ts";
import { previewHook, whenKnown } from "../operations/hooks/hooks.ts";
import type { ApiContext } from "./network/api-resources.ts";
import { foreignGroup, securityGroup } from "./network/firewall.ts";
import { type RouterConfiguration, type RouterFacts, routerConfiguration, vyosPlan } from "./network/router.ts";
import { applyCommand, changedLines, removeCommand, routerScript } from "./network/router-script.ts";
import type { VyosPlan } from "./network/router-vyos.ts";
import { planSdn, type SdnPlan } from "./network/sdn.ts";
import { SdnResources } from "./network/sdn-resources.ts";
import type { ComposedArgs, ComposedOptions } from "./stack-plan.ts";
import { type GivenOptions, wire } from "./wiring.ts";

export interface NetworkArgs extends WithGroups {
  addresses: AddressPlan;
  /** All nodes, which are neighbors in the router configuration. */
  nodes: NodePlan[];
  shared: SharedFacts;
  /** Ranges that can reach the management ports of nodes; empty for all. */
  managementRanges: string[];
  /** Whether the firewall of the data center is enabled. If not, no security group is created. */
  firewall: boolean;
  /** Addresses of the Proxmox hosts, with which routers peer in mode `sdn`. @default none */
  hostAddresses?: string[];
  /** Settings of the zone and the hosts. @default none */
  site?: RouterFacts["site"];
  /** Router to configure over SSH. @default none: the configuration is only an output */
  router?: RouterAccess;
  /** Router of downstream clusters, with its configuration. @default none: the configuration is only an output */
  downstreamRouter?: RouterAccess & { plan: VyosPlan };
  /**
   * Access to the REST API, for the checks of the SDN and the security group. `controller` is the name of the zone's
   * controller. @default none: only the provider is used
   */
  proxmox?: ApiContext & { controller?: string };
}

export interface RouterAccess {
  config: RouterConfig;
  privateKey: pulumi.Input<string>;
}

/**
 * Network of a cluster. In mode `sdn`, it creates a VNet with subnets in the shared zone; in the modes `vlan` and
 * `external`, the network already exists. All modes create the security group and the configuration for external
 * routers.
 */
export class Network extends pulumi.ComponentResource {
  /** Resources that must exist before VMs are created. */
  readonly ready: pulumi.Resource[];
  /**
   * Resources that must exist before machines of downstream clusters are created.
   * @deprecated Internal to Orrery.
   */
  readonly downstreamReady: pulumi.Resource[];
  /** Name of the security group; undefined if the firewall is disabled. */
  readonly securityGroup?: string;
  /** Configuration for routers that this program does not manage. */
  readonly routerConfiguration: RouterConfiguration;
  private readonly group?: { rules: number; resources: GroupLegacy[] };

  /** @param name `plan.name` */
  constructor(name: string, args: ComposedArgs, opts?: ComposedOptions);
  /** @deprecated Lacks most guards. Pass the `plan` of the function `compose`. */
  constructor(name: string, args: NetworkArgs, opts?: pulumi.ComponentResourceOptions);
  constructor(name: string, given: ComposedArgs | NetworkArgs, options?: GivenOptions) {
    const { args, opts, created } = wire<NetworkArgs>("Network", name, given, options);
    super(types.network, name, {}, opts);
    const zone = args.shared.sdn?.zone;
    const sdn = zone ? planSdn(args.addresses, zone) : undefined;
    const resources = new SdnResources(args.proxmox, [zone ?? [], args.proxmox?.controller ?? []].flat());
    const applied = sdn ? [this.createSdn(name, sdn, resources)] : [];
    const group = args.firewall ? this.createSecurityGroup(name, args) : undefined;

    const { addresses, nodes, site, hostAddresses = [] } = args;
    const facts: RouterFacts = { addresses, nodes, zone, site, hostAddresses, router: args.router?.config };
    const plan = args.router && vyosPlan(facts);
    const router = args.router && plan ? [this.configureRouter(`${name}-router`, args.router, plan)] : [];
    const downstream = args.downstreamRouter;
    this.downstreamReady = downstream
      ? // One at a time, because both can be the same router, which accepts one commit at a time.
        [this.configureRouter(`${name}-downstream-router`, downstream, downstream.plan, router)]
      : [];

    this.ready = [...applied, ...(group?.resources ?? []), ...router];
    this.securityGroup = group?.name;
    this.group = group;
    this.routerConfiguration = routerConfiguration(facts);
    this.registerOutputs({});
    created?.(this);
  }

  /**
   * SDN changes are pending until they are applied, on all hosts at once. Two appliers do this in the right order: the
   * last one after all objects were created, the finalizer after all were deleted.
   */
  private createSdn(name: string, plan: SdnPlan, resources: SdnResources): pulumi.Resource {
    const finalizer = resources.finalizer(`${name}-sdn-finalizer`, {}, { parent: this });
    const vnet = resources.vnet(`${name}-vnet`, plan.vnet, { parent: this, dependsOn: finalizer });
    const subnets = plan.subnets.map(({ family, ...subnet }) => {
      const args = { vnet: plan.vnet.resourceId, ...subnet };
      // The provider replaces a changed subnet, and Proxmox VE rejects a second one with the same range.
      const opts = { parent: this, dependsOn: vnet, deleteBeforeReplace: true };
      return new Subnet(`${name}-subnet-${family}`, args, opts);
    });
    const {
      hash,
      vnet: { resourceId, zone },
    } = plan;
    const opts = { parent: this, dependsOn: [vnet, ...subnets] };
    const applier = resources.applier(`${name}-sdn-applier`, {}, { hash, object: `${name}-vnet` }, opts);
    return resources.bridge(`${name}-bridge`, { zone, vnet: resourceId, hash }, applier, opts);
  }

  /**
   * The provider treats the whole connection as secret. The configuration is not secret, so that its changes are
   * readable.
   */
  private configureRouter(
    name: string,
    { config, privateKey }: RouterAccess,
    plan: VyosPlan,
    dependsOn: pulumi.Resource[] = [],
  ): pulumi.Resource {
    const { host, port, user, hostKey } = config;
    const args = {
      connection: pulumi.secret({ host, port, user, hostKey, privateKey, dialErrorLimit: 3 }),
      create: applyCommand,
      delete: removeCommand,
      stdin: routerScript(plan),
      // SSH servers reject unknown variables.
      addPreviousOutputInEnv: false,
    };
    const hooks: pulumi.ResourceHookBinding = pulumi.runtime.isDryRun()
      ? { beforeUpdate: [this.describeLines(name, () => command)] }
      : {};
    const command: Command = new Command(name, args, {
      parent: this,
      // If the router or the VLAN changes, the old configuration is deleted first, because both can have parts in common.
      // Other changes keep the VLAN: without it, running nodes would have no gateway.
      replacementTrigger: [config.host, plan.own[0]],
      deleteBeforeReplace: true,
      // Existing state contains all paths of the cluster.
      ignoreChanges: ["triggers"],
      dependsOn,
      hooks,
    });
    return command;
  }

  /** Describes which lines of the router's configuration change. The engine only reports a changed script. */
  private describeLines(name: string, resourceOf: () => pulumi.Resource): pulumi.ResourceHook {
    return previewHook(
      `${name}-what-changes`,
      async ({ oldInputs, newInputs }) => {
        const [before, after] = [oldInputs, newInputs].map((inputs) => String((inputs as { stdin?: unknown }).stdin));
        const lines = changedLines(before ?? "", after ?? "");
        if (lines.length === 0) return { what: "its script, but not its configuration", impact: "none" };
        return { what: ["lines of its configuration", ...lines].join("\n"), impact: "none" };
      },
      resourceOf,
    );
  }

  /**
   * Waits until the firewall allows access to the nodes.
   * @throws pulumi.RunError if the security group lacks rules: the provider adopts an existing group without creating them
   * @deprecated Internal to Orrery.
   */
  async requireRules(): Promise<void> {
    if (!this.group || pulumi.runtime.isDryRun()) return;
    const lists = await Promise.all(this.group.resources.map(({ rules }) => whenKnown(rules)));
    if (lists.every((rules) => rules?.length === this.group?.rules)) return;
    throw new pulumi.RunError(
      `the security group ${this.securityGroup} already existed with other rules; run \`up\` again to update them`,
    );
  }

  private createSecurityGroup(name: string, args: NetworkArgs) {
    const group = securityGroup(args.addresses, args.managementRanges, args.nodes);
    const all: readonly GroupProvider[] = args.groups?.length ? args.groups : [{ hosts: [], suffix: "" }];
    const used = all.filter(
      ({ hosts }) => all.length === 1 || args.nodes.some(({ vm }) => hosts.includes(vm?.host ?? "")),
    );
    const resources = used.map(({ hosts, suffix, provider }) => {
      const api = args.proxmox && clientOf(args.proxmox.api, hosts[0]);
      const beforeCreate = api
        ? [
            refusalHook(
              "security-group",
              `foreign-security-group${suffix}`,
              () => foreignGroup(api, group),
              "preflight",
            ),
          ]
        : [];
      return new GroupLegacy(`${name}-security-group${suffix}`, group, {
        parent: this,
        provider,
        hooks: { beforeCreate },
      });
    });
    return { name: group.name, rules: group.rules.length, resources };
  }
}
