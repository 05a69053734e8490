import * as pulumi from "@pulumi/pulumi";
import type { NodePlan } from "../../src/model/facts.ts";
import { frozenIfOffline } from "../../src/model/offline.ts";

interface Frozen {
  inputs: { machineConfigurationInputWo?: string };
  options: pulumi.CustomResourceOptions;
}

/**
 * Returns the inputs and options that keep an offline node's configuration unchanged. The state can lack the write-only
 * inputs, which only the Orrery CLI repairs (`completeFrozenInputs`). The CLI's preview passes an unknown configuration
 * instead, which doesn't count as a change. An update can't do that, so a preview with plain Pulumi must fail just as
 * its update would.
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
