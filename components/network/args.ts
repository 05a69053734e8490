import type * as pulumi from "@pulumi/pulumi";
import type { AddressPlan, NodePlan, SharedFacts } from "../../src/model/facts.ts";
import type { WithGroups } from "../../src/proxmox/group-providers.ts";
import type { ApiContext } from "./api-resources.ts";
import type { RuleLists } from "./rule-lists.ts";
import type { Uplink } from "./uplink.ts";

/** The complete arguments of `Network`. */
export interface NetworkArgs extends WithGroups {
  addresses: AddressPlan;
  /** All nodes. */
  nodes: NodePlan[];
  shared: SharedFacts;
  /** Ranges that can reach the management ports of nodes; empty for all. */
  managementRanges: string[];
  /** Whether the firewall of the data center is enabled. If not, no security group is created. */
  firewall: boolean;
  /**
   * Creates the resources that connect the network with the site's routers, after the VNet and the security group.
   * @default none
   */
  uplink?: (name: string, parent: pulumi.Resource) => Uplink;
  /**
   * Access to the REST API, for the checks of the SDN and the security group. `controller` is the name of the zone's
   * controller.
   */
  proxmox: ApiContext & { controller?: string };
  /** Keeps the rules that administrators add to the security group; undefined with mocks. */
  ruleLists: RuleLists | undefined;
}
