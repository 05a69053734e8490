import type { Handover, HandoverTools } from "../../../addons/delivery/handover.ts";
import { managementReference } from "../../../addons/sveltos-cluster.ts";
import { withdrawProfile } from "../operations/engines.ts";
import type { ProfileChart } from "../operations/sveltos-status.ts";
import { waitForProfile } from "../operations/sveltos-wait.ts";

interface ProfileInputs {
  metadata: { name: string };
  spec: { helmCharts: [ProfileChart & { releaseName: string; releaseNamespace: string }] };
}

export function sveltosHandover({ hook, planOf, passOn }: HandoverTools): Handover {
  const wait = hook("await-sveltos", async ({ oldInputs, newInputs }, config) => {
    const { metadata, spec } = newInputs as ProfileInputs;
    const addon = planOf(metadata.name);
    if (!addon?.awaited) return;
    const options = { timeoutSeconds: addon.timeoutSeconds, isNew: oldInputs === undefined };
    await waitForProfile(config, managementReference, metadata.name, spec.helmCharts[0], options);
  });
  const leave = hook("leave-sveltos", async ({ oldInputs }, config) => {
    const { metadata, spec } = oldInputs as ProfileInputs;
    if (!planOf(metadata.name)) return withdrawProfile(metadata.name, config);
    const [{ releaseName, releaseNamespace }] = spec.helmCharts;
    await passOn({ kubeconfig: config, namespace: releaseNamespace, name: releaseName });
  });
  // The values are in a ConfigMap, whose hooks check them.
  return { chart: { afterCreate: [wait], afterUpdate: [wait], beforeDelete: [leave] } };
}
