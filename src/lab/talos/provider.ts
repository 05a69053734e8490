import { z } from "zod";
import type { LabProvider, ProviderFunction } from "../protocol/provider.ts";
import { checkInputs, failuresOf } from "../schema/check-inputs.ts";
import type { TalosApi } from "./api.ts";
import { type ConfigurationInputs, generateConfiguration, talosconfigOf } from "./generate.ts";
import { configurationApplyResource } from "./resources/configuration-apply.ts";
import { kubeconfigResource } from "./resources/kubeconfig.ts";
import { secretsResource } from "./resources/machine-secrets.ts";
import { schematicResource } from "./resources/schematic.ts";

/** The lab's Talos provider, with the resource types and functions that the program uses. It uses the lab's machines. */
export function talosProvider(api: TalosApi): LabProvider {
  return {
    name: "talos",
    version: "0.8.1",
    resources: {
      "talos:machine/secrets:Secrets": secretsResource(api),
      "talos:machine/configurationApply:ConfigurationApply": configurationApplyResource(api),
      "talos:cluster/kubeconfig:Kubeconfig": kubeconfigResource(api),
      "talos:imageFactory/schematic:Schematic": schematicResource(api),
    },
    functions: functions(api),
  };
}

const machineToken = "talos:machine/getConfiguration:getConfiguration";
const clientToken = "talos:client/getConfiguration:getConfiguration";

const configurationInputs = z.looseObject({
  clusterEndpoint: z.url({ protocol: /^https$/ }),
  machineType: z.enum(["controlplane", "worker"]),
});

/** The provider marks no part of the results as secret. */
function functions({ contents, world }: TalosApi): Record<string, ProviderFunction> {
  return {
    [machineToken]: async (args) => {
      const failures = checkInputs(machineToken, args);
      if (failures.length === 0) failures.push(...failuresOf(configurationInputs, args));
      if (failures.length > 0) return { failures };
      const generated = generateConfiguration(contents, args as ConfigurationInputs);
      return { result: { ...args, id: args.clusterName, machineConfiguration: await world.clock.hold(generated) } };
    },
    [clientToken]: async (args) => {
      const failures = checkInputs(clientToken, args);
      if (failures.length > 0) return { failures };
      const { clusterName, clientConfiguration, endpoints = [] } = args;
      const talosConfig = talosconfigOf(clusterName, clientConfiguration, endpoints);
      return { result: { ...args, id: clusterName, talosConfig } };
    },
  };
}
