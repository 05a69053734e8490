/** Providers for real nodes, derived from those of the lab. */

import { changedKeys, type Properties, secretValue } from "../../../../src/lab/protocol/properties.ts";
import type { LabProvider, ResourceType } from "../../../../src/lab/protocol/provider.ts";
import { talosconfigOf } from "../../../../src/lab/talos/generate.ts";
import { partsOf } from "../../../../src/lab/talos/kubeconfig.ts";
import { sha256 } from "../../../../src/util/checksums.ts";
import { withPrivateFolder } from "../../../../src/util/private-folder.ts";
import { talosctlPath } from "../../../../src/util/required-tools.ts";
import { run } from "../../../../src/util/run-tool.ts";
import { forContainer } from "./for-container.ts";
import { within } from "./wait.ts";

const applyToken = "talos:machine/configurationApply:ConfigurationApply";
const kubeconfigToken = "talos:cluster/kubeconfig:Kubeconfig";
const configurationToken = "talos:machine/getConfiguration:getConfiguration";

/** Default timeout of the real provider. */
const timeoutSeconds = 600;

/** The lab's Talos provider, which sends its requests to real nodes with `talosctl`. */
export function talosForRealNodes(lab: LabProvider, talos: string): LabProvider {
  const { [applyToken]: applies, [kubeconfigToken]: kubeconfigs } = lab.resources;
  const generate = lab.functions[configurationToken];
  if (!applies || !kubeconfigs || !generate) throw new Error("the lab's Talos provider is incomplete");

  /** Like the real provider, repeats a request with and without credentials until the node accepts it. */
  function request({ node, endpoint = node }: Properties, credentials: Properties, args: string[], file = "") {
    return withPrivateFolder(async (folder) => {
      const talosconfig = await folder.write("talosconfig", talosconfigOf("test", credentials as never, []));
      // With --insecure, talosctl connects to the node instead of the endpoint.
      const all = ["--talosconfig", talosconfig, "-n", endpoint, "-e", endpoint, ...args];
      if (file) all.push("--file", await folder.write("configuration.yaml", file));
      let output = "";
      await within(timeoutSeconds, async () => {
        let answer = await run(talosctlPath(talos, true), all);
        if (file && /x509/.test(answer.stderr)) answer = await run(talosctlPath(talos, true), [...all, "--insecure"]);
        output = answer.stdout;
        return answer.code === 0 ? [] : [answer.stderr];
      });
      return output;
    });
  }

  async function apply(inputs: Properties): Promise<Properties> {
    const { node, endpoint = node, clientConfigurationWo, machineConfigurationInputWo: text } = inputs;
    await request(inputs, clientConfigurationWo, ["apply-config", "--mode", "auto"], text);
    return { applyMode: "auto", endpoint, machineConfigurationHash: sha256(text), node, resolvedApplyMode: "auto" };
  }

  async function fetchKubeconfig(inputs: Properties) {
    const kubeconfigRaw = await request(inputs, inputs.clientConfiguration, ["kubeconfig", "-"]);
    const { cluster, clientKey, ...rest } = partsOf(kubeconfigRaw);
    const kubernetesClientConfiguration = { ...rest, clientKey: secretValue(clientKey) };
    const outputs = { ...kubeconfigs?.previewCreate?.(inputs), kubeconfigRaw, kubernetesClientConfiguration };
    return { id: cluster, outputs };
  }

  return {
    ...lab,
    resources: {
      ...lab.resources,
      [applyToken]: {
        ...applies,
        create: async (inputs) => ({ id: "machine_configuration_apply", outputs: await apply(inputs) }),
        update: (_id, _oldInputs, _oldOutputs, news) => apply(news),
      },
      [kubeconfigToken]: { ...kubeconfigs, create: fetchKubeconfig },
    },
    functions: {
      ...lab.functions,
      async [configurationToken](args) {
        const patches = (args.configPatches as string[]).map(forContainer);
        return generate({ ...args, configPatches: await Promise.all(patches) });
      },
    },
  };
}

/** A Kubernetes provider that accepts everything and creates nothing. `npm run test:real:kubernetes` tests the add-ons. */
export function withoutAddons({ name, version }: LabProvider): LabProvider {
  const type: ResourceType = {
    check: (inputs) => ({ inputs, failures: [] }),
    diff: (_id, oldInputs, _oldOutputs, news) => ({ changed: changedKeys(oldInputs, news), replaces: [] }),
    create: async (outputs, { urn }) => ({ id: urn.split("::").at(-1) ?? "", outputs }),
    read: async (id, _inputs, outputs) => ({ id, outputs }),
    update: async (_id, _oldInputs, _oldOutputs, news) => news,
    async delete() {},
  };
  return { name, version, resources: {}, otherResources: () => type, functions: {} };
}
