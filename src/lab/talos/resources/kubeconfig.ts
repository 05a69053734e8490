import { changedKeys, type Properties, secretValue, unknown } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { checkInputs, unsupported } from "../../schema/check-inputs.ts";
import type { TalosApi } from "../api.ts";
import { expiresSoon } from "../client-credentials.ts";
import { partsOf } from "../kubeconfig.ts";
import { retry } from "../retry.ts";

const token = "talos:cluster/kubeconfig:Kubeconfig";

/** Default time before the expiration at which the provider renews the certificate. */
const certificateRenewalDuration = "720h";

/** A kubeconfig that a control plane issues. It is renewed before its certificate expires. */
export function kubeconfigResource(api: TalosApi): ResourceType {
  async function fetch(inputs: Properties): Promise<{ id: string; outputs: Properties }> {
    const { node, clientConfiguration } = inputs;
    const kubeconfigRaw = await retry(api.world.clock, "failed to retrieve kubeconfig", () =>
      api.kubeconfig(api.connectEither(node, node, clientConfiguration)),
    );
    const { cluster, clientKey, ...rest } = partsOf(kubeconfigRaw);
    const kubernetesClientConfiguration = { ...rest, clientKey: secretValue(clientKey) };
    const outputs = { certificateRenewalDuration, clientConfiguration, endpoint: node, kubeconfigRaw, node };
    return { id: cluster, outputs: { ...outputs, kubernetesClientConfiguration } };
  }

  return {
    secretOutputs: ["kubeconfigRaw"],
    check: (news) => ({
      inputs: news,
      failures: [
        ...checkInputs(token, news),
        ...unsupported(news, ["certificateRenewalDuration", "endpoint", "timeouts"]),
      ],
    }),
    diff(_id, oldInputs, oldOutputs, news) {
      const changed = changedKeys(oldInputs, news);
      if (needsRenewal(oldOutputs)) changed.push("kubeconfigRaw", "kubernetesClientConfiguration");
      return { changed, replaces: [] };
    },
    previewCreate: (inputs) => ({
      ...inputs,
      certificateRenewalDuration,
      endpoint: inputs.node,
      kubeconfigRaw: unknown,
      kubernetesClientConfiguration: unknown,
    }),
    create: fetch,
    read: async (id, _inputs, outputs) => ({ id, outputs }),
    update: async (_id, _oldInputs, oldOutputs, news) =>
      needsRenewal(oldOutputs) ? (await fetch(news)).outputs : { ...oldOutputs, ...news, endpoint: news.node },
    async delete() {},
  };
}

/** The provider only requests another kubeconfig if the certificate expires soon: pkg/talos/talos_cluster_kubeconfig_resource.go. */
function needsRenewal({ kubernetesClientConfiguration }: Properties): boolean {
  return expiresSoon((kubernetesClientConfiguration as { clientCertificate?: string } | undefined)?.clientCertificate);
}
