/**
 * The configuration of an offline node gets its inputs from the state, and the provider requires the write-only ones.
 * An import does not store them, and a refresh deletes them. Empty ones are enough, because they are never applied.
 * Source: github.com/pulumi/pulumi-terraform-bridge, v3.135.0: pkg/tfbridge/schema.go (`extractInputsObject`) and
 * pkg/pf/tfbridge/provider_diff.go (ignored inputs are taken from the outputs).
 */
import type { NodePlan } from "../../model/facts.ts";
import { urnsOfNodes } from "../../model/offline.ts";
import { types } from "../../model/resource-types.ts";
import type { EngineStack } from "../engine/engine.ts";
import { deployedOf } from "../state/deployed.ts";
import { type DeploymentResource, resourcesOf, withResources } from "../state/format.ts";

const empty = {
  clientConfigurationWo: { caCertificate: "", clientCertificate: "", clientKey: "" },
  machineConfigurationInputWo: "",
};

export function lacksWriteOnlyInputs({ type, inputs }: Pick<DeploymentResource, "type" | "inputs">): boolean {
  return type === types.configurationApply && !(inputs?.clientConfigurationWo ?? inputs?.clientConfiguration);
}

/** @param planned nodes in the stack file. @default those in the state */
export async function completeFrozenInputs(stack: EngineStack, planned?: readonly NodePlan[]): Promise<void> {
  const nodes = planned ?? [...stack.deployed.nodes].map(([name, { isOffline }]) => ({ name, isOffline }));
  const offline = nodes.flatMap(({ name, isOffline }) => (isOffline ? name : []));
  if (offline.length === 0) return;
  const state = await stack.state.read();
  const urns = urnsOfNodes(deployedOf(state), offline);
  const isIncomplete = (each: DeploymentResource): boolean => urns.includes(each.urn) && lacksWriteOnlyInputs(each);
  if (!resourcesOf(state).some(isIncomplete)) return;
  const completed = resourcesOf(state).map((each) =>
    isIncomplete(each) ? { ...each, inputs: { ...each.inputs, ...empty } } : each,
  );
  await stack.state.replace(state, withResources(state, completed));
}
