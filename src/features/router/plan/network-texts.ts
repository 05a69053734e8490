import type { SharedConfig } from "../../../config/index.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { forwardingOf } from "../../../program/plan/dns/forwarding.ts";
import { routerOf } from "../plan/router-access.ts";
import { routerConfiguration } from "../resources/router.ts";
import { dnsCommands } from "../resources/router-dns.ts";

export function networkTexts(plan: ClusterPlan, shared: SharedConfig): Record<string, string> {
  const { addresses, nodes } = plan.facts;
  const hostAddresses = Object.values(shared.proxmox.hosts).flatMap((host) => host.addresses);
  const router = routerOf(plan.config, shared);
  return {
    ...routerConfiguration({ addresses, nodes, zone: shared.sdn?.zone, site: shared, hostAddresses, router }),
    dns: dnsCommands(forwardingOf(plan)),
  };
}
