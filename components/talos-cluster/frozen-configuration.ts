import * as pulumi from "@pulumi/pulumi";
import type { NodePlan } from "../../src/model/facts.ts";
import { frozenIfOffline } from "../../src/model/offline.ts";

interface Frozen {
  inputs: { machineConfigurationInputWo?: string };
  options: pulumi.CustomResourceOptions;
}

/**
 * Returns the inputs and options that keep an offline node's configuration unchanged. Pulumi then takes the inputs from
 * the state, but after a refresh or an import, the write-only ones are missing there and the Talos provider fails. The
 * Orrery CLI (`correctsState`) adds them before an update, so its preview avoids that error with an unknown
 * configuration, which doesn't count as a change. Plain Pulumi adds nothing, so its preview must fail just as its
 * update would.
 * Source: github.com/siderolabs/terraform-provider-talos, v0.11.0:
 * pkg/talos/talos_machine_configuration_apply_resource.go
 * (`ModifyPlan`).
 */
export function frozenConfiguration(node: NodePlan, correctsState = false): Frozen {
  if (!node.isOffline || !pulumi.runtime.isDryRun() || !correctsState)
    return { inputs: {}, options: frozenIfOffline(node) };
  return {
    inputs: { machineConfigurationInputWo: pulumi.runtime.unknownValue },
    options: { ignoreChanges: ["node", "endpoint", "applyMode"] },
  };
}
