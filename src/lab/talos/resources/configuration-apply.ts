import { z } from "zod";
import { sha256 } from "../../../util/checksums.ts";
import { changedKeys, isUnknown, type Properties, unknown } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { checkInputs, failuresOf, unsupported } from "../../schema/check-inputs.ts";
import type { TalosApi } from "../api.ts";
import { retry } from "../retry.ts";

const token = "talos:machine/configurationApply:ConfigurationApply";

/** Inputs of the real provider that the program does not use. */
const others = ["clientConfiguration", "configPatches", "machineConfigurationInput", "onDestroy", "timeouts"];

const writeOnly = z.looseObject({
  applyMode: z.literal("auto"),
  clientConfigurationWo: z.looseObject({}),
  machineConfigurationInputWo: z.string(),
});

/**
 * Applies configurations to machines in the mode `auto`, with the same waits and retries as the real provider. The
 * write-only configuration is not in the state. Its hash shows a change.
 */
export function configurationApplyResource(api: TalosApi): ResourceType {
  async function apply(inputs: Properties): Promise<Properties> {
    const { node, endpoint = node, clientConfigurationWo, machineConfigurationInputWo: text } = inputs;
    const { clock } = api.world;
    await retry(clock, "Error applying configuration", () =>
      clock.hold(api.apply(api.connectEither(endpoint, node, clientConfigurationWo), text)),
    );
    return {
      applyMode: "auto",
      endpoint,
      machineConfigurationHash: sha256(text),
      node,
      resolvedApplyMode: "auto",
    };
  }

  return {
    check: (news) => ({
      inputs: news,
      failures: [...checkInputs(token, news), ...failuresOf(writeOnly, news), ...unsupported(news, others)],
    }),
    diff(_id, oldInputs, oldOutputs, news, context) {
      // The bridge takes ignored inputs from the outputs, which have no configuration.
      if (context?.ignoreChanges?.includes("*")) return { changed: [], replaces: [] };
      const changed = changedKeys(oldInputs, news).filter((name) => !name.endsWith("Wo"));
      const text = news.machineConfigurationInputWo as string | undefined;
      // The provider reports no change if the configuration is unknown or missing. Source: github.com/siderolabs/terraform-provider-talos,
      // v0.11.0: pkg/talos/talos_machine_configuration_apply_resource.go (`ModifyPlan`).
      if (text !== undefined && !isUnknown(text) && sha256(text) !== oldOutputs.machineConfigurationHash) {
        changed.push("machineConfigurationHash");
      }
      return { changed, replaces: [] };
    },
    previewCreate: (inputs) => ({
      ...inputs,
      endpoint: inputs.endpoint ?? inputs.node,
      machineConfigurationInputWo: undefined,
      applyMode: "auto",
      machineConfigurationHash: unknown,
      resolvedApplyMode: unknown,
    }),
    create: async (inputs) => ({ id: "machine_configuration_apply", outputs: await apply(inputs) }),
    // A refresh drops the inputs that are not outputs. Source: github.com/pulumi/pulumi-terraform-bridge, v3.135.0:
    // pkg/tfbridge/schema.go (`extractInputsObject`).
    read: async (id, inputs, outputs) => ({
      id,
      outputs,
      inputs: Object.fromEntries(Object.entries(inputs).filter(([name]) => name in outputs)),
    }),
    update: (_id, _oldInputs, _oldOutputs, news) => apply(news),
    async delete() {},
  };
}
