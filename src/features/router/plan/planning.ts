import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import type { Expected } from "../../../program/plan/expected-secret.ts";
import type { Planning } from "../../../program/plan/planning.ts";
import { networkTexts } from "./network-texts.ts";
import { routerKey, routerProblems } from "./router-access.ts";
import { routerAsnProblems } from "./router-asn.ts";

export default {
  problems: ({ config, site }, addresses) => routerProblems(config, site.shared, addresses),
  newClusterProblems: ({ stack, site }) => routerAsnProblems(stack, site),
  secrets: (plan) => ({ beforeAddons: routerSecrets(plan) }),
  networkTexts,
} satisfies Planning;

function routerSecrets({ config, managed }: ClusterPlan): Expected[] {
  const own = config.network.mode === "external" ? undefined : config.network.router;
  const ofManaged = managed && config.downstream?.network.router;
  const routers = new Set([own, ofManaged].filter((router) => router !== undefined));
  const key = { configKey: routerKey, description: "private SSH key of the router's user" };
  return [...routers].map((router) => ({ ...key, neededBy: `the router ${router}` }));
}
