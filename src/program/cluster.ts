/** The stack of a cluster. */
import { Network } from "../../components/network.ts";
import { PlatformAddons } from "../../components/platform-addons.ts";
import type { StackPlan } from "../../components/stack-plan.ts";
import { TalosCluster } from "../../components/talos-cluster.ts";
import { TalosImage } from "../../components/talos-image.ts";
import type { StackFiles } from "../config/index.ts";
import { isMocked } from "../operations/sdk-patches/mock-monitor.ts";
import { beginClusterRun } from "./cluster/begin-run.ts";
import { composeCluster } from "./cluster/composition.ts";
import { outputsOfRun } from "./cluster/outputs.ts";
import { checkedPlan } from "./cluster/plan-and-check.ts";
import { observeRuleLists } from "./cluster/rule-lists.ts";
import { readStackInputs } from "./cluster/stack-inputs.ts";
import { checkSkippedCreations } from "./guards/flags/check-flags.ts";
import { mockedCluster } from "./mocked-stack.ts";
import type { Outputs, ProgramOptions } from "./options.ts";
import { inTurn, runSteps } from "./run-steps.ts";

/** The four components of a cluster. A site's program can pass its own function `compose` instead. */
function fourComponents(plan: StackPlan): undefined {
  const image = new TalosImage(plan.name, { plan });
  const network = new Network(plan.name, { plan });
  const cluster = new TalosCluster(plan.name, { plan, image, network });
  new PlatformAddons(plan.name, { plan, cluster });
}

/** Registers the resources of a cluster, and returns the outputs of its stack. */
export async function runCluster(stack: string, site: StackFiles, options: ProgramOptions): Promise<Outputs> {
  const compose = options.compose ?? fourComponents;
  if (isMocked()) return mockedCluster(stack, site, options, compose);

  // 1. Read the state, the outputs of `shared`, and the guests on the hosts.
  const { run, guard, files } = await beginClusterRun(stack, site, options);
  // `around` registers the deletion guard last: a resource whose delete hook can refuse a destroy.
  return guard.around(async () => {
    await inTurn((feature) => feature.keep?.(stack, run));
    const inputs = await readStackInputs(stack, files, run);

    // 2. Plan the cluster as plain values, and 3. check the plan against what runs.
    const plan = await checkedPlan(stack, files, inputs, run);
    await checkSkippedCreations(stack, run.apiContext.state, plan);
    await observeRuleLists(plan);

    // 4. Build the components. `composeCluster` calls `compose`, such as the one in index.ts.
    await inTurn((feature) => feature.beforeBuild?.(plan));
    const composed = await composeCluster(plan, inputs, compose, options.checkProviders);

    // 5. Apply: the engine now calls the providers, and hooks decide when a running node can change. The program only
    // waits for that, and returns the outputs.
    for (const feature of runSteps()) feature.applying?.(plan, composed);
    return outputsOfRun(plan, composed);
  });
}
