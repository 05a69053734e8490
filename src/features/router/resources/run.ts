import type { PlanGuards } from "../../../program/guards/guard-context.ts";
import type { RunSteps } from "../../../program/run-steps.ts";
import { checkRemovedRouters, checkRouterLines, destroyedRoutersCheck } from "../guards/router-lines.ts";
import { routerArgs, routerUplink } from "./uplink.ts";

const planGuards = {
  "router-lines": ({ plan, run }) => checkRouterLines(plan, run.apiContext.state),
  "router-script": ({ plan, run }) => checkRemovedRouters(plan, run.apiContext.state),
} satisfies PlanGuards;

export default {
  destroyCheck: (state, config) => destroyedRoutersCheck(state, config?.allowDataLoss ?? []),
  guards: planGuards,
  networkArgs: (plan) => ({ uplink: routerUplink(routerArgs(plan)) }),
  outputs: (_, { network }) => ({ routerConfiguration: network.routerConfiguration }),
} satisfies RunSteps;
