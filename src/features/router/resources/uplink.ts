import type * as pulumi from "@pulumi/pulumi";
import type { NetworkArgs } from "../../../../components/network/args.ts";
import { missingCredential } from "../../../model/credentials.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import { downstreamRouterOf, routerKey, routerOf } from "../plan/router-access.ts";
import { type RouterFacts, routerConfiguration, routerSteps } from "./router.ts";
import { configureRouter, type RouterAccess } from "./router-command.ts";
import type { VyosPlan } from "./router-vyos.ts";

export interface RouterArgs extends Omit<RouterFacts, "router"> {
  /** Router to configure over SSH. @default none: the configuration is only an output */
  router?: RouterAccess;
  /** Router of downstream clusters, with its configuration. @default none: the configuration is only an output */
  downstreamRouter?: RouterAccess & { plan: VyosPlan };
  /** State before this run. */
  state: StoredResources;
}

export function routerArgs(plan: CheckedPlan): RouterArgs {
  const { facts, config, shared, published, downstream, secrets, apiContext } = plan;
  const router = routerOf(config, shared);
  const downstreamRouter = downstreamRouterOf(config, shared);
  const privateKey = (): pulumi.Input<string> => secrets[routerKey] ?? missingCredential("key for the router");
  return {
    addresses: facts.addresses,
    nodes: facts.nodes,
    zone: published.sdn?.zone,
    site: shared,
    hostAddresses: Object.values(shared.proxmox.hosts).flatMap(({ addresses }) => addresses),
    state: apiContext.state,
    ...(router ? { router: { config: router, privateKey: privateKey() } } : {}),
    ...(downstream && downstreamRouter
      ? { downstreamRouter: { config: downstreamRouter, privateKey: privateKey(), plan: downstream.routerPlan } }
      : {}),
  };
}

/** Returns a function that configures the routers of a cluster and of its downstream clusters, if Orrery manages them. */
export function routerUplink({ router, downstreamRouter, state, ...network }: RouterArgs): NetworkArgs["uplink"] {
  const facts = { ...network, router: router?.config };
  return (name, parent) => {
    const steps = routerSteps(name, facts, router?.config, downstreamRouter);
    const opts = { parent, state };
    const ready = router && steps.own ? [configureRouter(steps.own, router.privateKey, opts)] : [];
    // One at a time, because both can be the same router, which accepts one commit at a time.
    const managedReady =
      downstreamRouter && steps.downstream
        ? [configureRouter(steps.downstream, downstreamRouter.privateKey, { ...opts, dependsOn: ready })]
        : [];
    return { ready, managedReady, configuration: routerConfiguration(facts) };
  };
}
