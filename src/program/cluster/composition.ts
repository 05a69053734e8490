/** Runs the function that creates a cluster's components. Orrery's default and a user's `compose` are treated alike. */
import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { addonSummaries, type StackPlan, versionsOf } from "../../../components/stack-plan.ts";
import { WiredPlan } from "../../../components/wiring.ts";
import type { SharedFacts } from "../../model/facts.ts";
import { HeldResources } from "../../operations/guards/held-resources.ts";
import { programObjects } from "../../operations/guards/own-objects/program-objects.ts";
import { abandonRegistrations } from "../../operations/sdk-patches/whole-program.ts";
import { withShortTraces } from "../../util/short-traces.ts";
import { awaitsEtcd } from "../mode.ts";
import type { Compose, ProgramOptions } from "../options.ts";
import { runSteps } from "../run-steps.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { ComponentWiring } from "./component-wiring.ts";
import type { Composed } from "./components.ts";
import { ComposeCalls } from "./compose-calls.ts";
import { ownOutputs } from "./compose-checks.ts";
import { nodeOutputs } from "./outputs.ts";
import { placementOf } from "./placement.ts";

/**
 * Creates the components. Their resources are held back until all four components exist and the guards have passed.
 * @throws pulumi.RunError if `compose` does not create the whole cluster, because the engine would delete the rest
 */
export async function composeCluster(
  plan: CheckedPlan,
  { available, reference }: { available: SharedFacts; reference: pulumi.StackReference },
  compose: Compose,
  checkProviders?: ProgramOptions["checkProviders"],
): Promise<Composed> {
  const { name } = plan.facts;
  const held = plan.deployedStack.preflight ?? new HeldResources();
  if (plan.deployment) held.thenRequire(plan.deployment.begin(plan.deployedStack));
  const place = await placementOf(name, plan, held.hold);
  const calls = new ComposeCalls(plan);
  const wiring = new ComponentWiring({ stack: pulumi.getStack(), plan, available, place, held, calls });
  const shown = WiredPlan.create(summaryOf(plan, reference), wiring);
  const objects = programObjects();
  const addons = plan.addons.map(({ name, namespace }) => ({ name, namespace: namespace.name }));
  objects.plan.resolve({ addons, allowDataLoss: plan.config.allowDataLoss });
  try {
    const outputs = ownOutputs(compose(shown));
    const components = calls.end();
    await checkProviders?.();
    if (plan.checkComposed) await plan.checkComposed(calls.own.hasResources);
    // Skip the optional features in the run that precedes a restore of etcd, because Kubernetes is down then.
    for (const feature of awaitsEtcd(plan.mode) ? [] : runSteps()) {
      const create = feature.component?.(plan, components, place);
      objects.isInComponent = true;
      if (create) withShortTraces(create);
      objects.isInComponent = false;
    }
    await held.run();
    plan.own?.onComponents(components);
    return { ...components, canaries: wiring.canaries, outputs };
  } catch (error) {
    // The held resources will never be created, so the SDK must stop waiting for them. It starts calls of provider
    // functions asynchronously, so wait for those to start before abandoning everything that is pending.
    await pulumi.runtime.awaitStackRegistrations();
    await nextTurn();
    abandonRegistrations();
    throw error;
  }
}

/** Returns what a program sees of the plan: copies, so that it cannot change what the guards have checked. */
function summaryOf(plan: CheckedPlan, shared: pulumi.StackReference): StackPlan {
  const { facts, addons, config } = plan;
  const values = {
    name: facts.name,
    versions: versionsOf(facts),
    endpoint: facts.addresses.endpoint,
    nodes: nodeOutputs(plan),
    addons: addonSummaries(addons),
    settings: config,
  };
  const frozen: typeof values = JSON.parse(JSON.stringify(values), (_, value) => Object.freeze(value));
  return { ...frozen, shared };
}
