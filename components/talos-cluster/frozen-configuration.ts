import * as pulumi from "@pulumi/pulumi";
import type { NodePlan } from "../../src/model/facts.ts";
import { frozenIfOffline } from "../../src/model/offline.ts";

interface Frozen {
  inputs: { machineConfigurationInputWo?: string };
  options: pulumi.CustomResourceOptions;
}

/**
 * Returns what keeps the configuration of an offline node unchanged. The state can lack its write-only inputs, which only
 * the Orrery CLI repairs (`completeFrozenInputs`). Its preview passes an unknown configuration instead, which is not a
 * change. An update cannot do that, so the preview of plain Pulumi must fail like its update.
 * Source: github.com/siderolabs/terraform-provider-talos, v0.11.0: pkg/talos/talos_machine_configuration_apply_resource.go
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
