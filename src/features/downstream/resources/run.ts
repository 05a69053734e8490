import { types } from "../../../model/resource-types.ts";
import type { PlanGuards } from "../../../program/guards/guard-context.ts";
import { isRepair } from "../../../program/mode.ts";
import type { RunSteps } from "../../../program/run-steps.ts";
import { manifestText } from "../../gitops/delivery/manifests.ts";
import { checkUnreadDownstream } from "../guards/former-downstream.compat.ts";
import { withParkedClusters } from "../plan/parked-clusters.ts";
import { downstreamArgs } from "./component-args.ts";
import { DownstreamClusters } from "./downstream-clusters.ts";
import { downstreamToRecord } from "./records.ts";

const planGuards = {
  hazards: ({ stack, plan, deployed, isPreview, run }) =>
    checkUnreadDownstream(stack, plan, deployed, { isPreview, isRepair: isRepair(run.mode) }),
} satisfies PlanGuards;

export default {
  guards: planGuards,
  amend: (plan, { kind, deployed, guests, warn }) =>
    kind === "up" ? withParkedClusters(plan, deployed, guests, warn) : plan,

  records: (plan) => downstreamToRecord(plan, plan.deployed),

  component(plan, components, place) {
    const args = downstreamArgs(plan, components);
    return args && (() => new DownstreamClusters(plan.facts.name, args, place(types.downstreamClusters)));
  },

  outputs({ downstream }) {
    if (!downstream) return {};
    const requests = downstream.clusters.flatMap(({ name, isByTenant, tenant }) =>
      isByTenant && tenant ? [[name, manifestText([tenant])]] : [],
    );
    const saved = downstream.clusters.flatMap(({ name, backups }) => (backups ? [[name, backups]] : []));
    return {
      ...(requests.length > 0 ? { tenantClusters: Object.fromEntries(requests) } : {}),
      downstream: {
        clusters: downstream.clusters.map(({ name }) => name),
        router: downstream.router,
        ...(downstream.keptForms ? { keptForms: downstream.keptForms } : {}),
        ...(saved.length > 0 ? { backups: Object.fromEntries(saved) } : {}),
      },
    };
  },
} satisfies RunSteps;
