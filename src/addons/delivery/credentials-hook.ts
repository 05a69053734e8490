import * as pulumi from "@pulumi/pulumi";
import { messageOf } from "../../model/message.ts";
import { placeOfRelease } from "../../operations/addons/helm-records.ts";
import { dueRenewals } from "../../operations/certificates/hubble-certificates.ts";
import { hookLog, resourceHook, valueForHook } from "../../operations/hooks/hooks.ts";
import { deliveryNamed } from "./delivery.ts";
import { releaseIn } from "./release-inputs.ts";

/**
 * Creates a `beforeUpdate` hook for Helm releases whose charts reuse credentials that expire. It renews Hubble's
 * certificates for Cilium, and calls `beforeEngineUpgrade` if the chart is a delivery engine such as Sveltos.
 */
export function credentialsHook(name: string, kubeconfig: pulumi.Output<string>): pulumi.ResourceHook {
  const isPreview = pulumi.runtime.isDryRun();
  const configuration = valueForHook(kubeconfig);
  const warn = hookLog("warn");

  const renewHubble = async (inputs: pulumi.ResourceHookArgs["newInputs"], config: string): Promise<void> => {
    const due = await dueRenewals(placeOfRelease(inputs, config), releaseIn(inputs).values);
    if (due.length === 0) return;
    const secrets = due.map(({ secret }) => secret).join(", ");
    if (isPreview) return warn(`add-on cilium: \`up\` renews the certificates in ${secrets}, which restarts no pod`);
    for (const { apply } of due) await apply();
  };

  const prepare = async ({ newInputs }: pulumi.ResourceHookArgs): Promise<void> => {
    const { name: addon, values } = releaseIn(newInputs);
    const config = await configuration();
    if (config === undefined) return;
    if (!isPreview) await deliveryNamed(addon).beforeEngineUpgrade?.(config, values);
    if (addon !== "cilium") return;
    // Only warn if the renewal fails: the update may be a repair of the network, which must not depend on Hubble.
    await renewHubble(newInputs, config).catch((error: unknown) =>
      warn(`add-on cilium: Hubble's certificates are not renewed: ${messageOf(error)}; its next update tries again`),
    );
  };
  return resourceHook(name, prepare, { onDryRun: true });
}
