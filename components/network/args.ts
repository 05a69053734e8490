import type { RouterFacts } from "../../src/features/router/resources/router.ts";
import type { RouterAccess } from "../../src/features/router/resources/router-command.ts";
import type { VyosPlan } from "../../src/features/router/resources/router-vyos.ts";
import type { AddressPlan, NodePlan, SharedFacts } from "../../src/model/facts.ts";
import type { WithGroups } from "../../src/proxmox/group-providers.ts";
import type { ApiContext } from "./api-resources.ts";
import type { RuleLists } from "./rule-lists.ts";

/** The complete arguments of `Network`. */
export interface NetworkArgs extends WithGroups {
  addresses: AddressPlan;
  /** All nodes, which are neighbors in the router configuration. */
  nodes: NodePlan[];
  shared: SharedFacts;
  /** Ranges that can reach the management ports of nodes; empty for all. */
  managementRanges: string[];
  /** Whether the firewall of the data center is enabled. If not, no security group is created. */
  firewall: boolean;
  /** Addresses of the Proxmox hosts, with which routers peer in mode `sdn`. */
  hostAddresses: string[];
  /** Settings of the zone and the hosts. */
  site: RouterFacts["site"];
  /** Router to configure over SSH. @default none: the configuration is only an output */
  router?: RouterAccess;
  /** Router of downstream clusters, with its configuration. @default none: the configuration is only an output */
  downstreamRouter?: RouterAccess & { plan: VyosPlan };
  /**
   * Access to the REST API, for the checks of the SDN and the security group. `controller` is the name of the zone's
   * controller.
   */
  proxmox: ApiContext & { controller?: string };
  /** Keeps the rules that administrators add to the security group; undefined with mocks. */
  ruleLists: RuleLists | undefined;
}
