import type { Handover, HandoverTools } from "../../../addons/delivery/handover.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { fluxNamespaceName } from "../delivery/flux.ts";
import { type ObjectPlace, removeChart, suspendRelease } from "../operations/engines.ts";

export function fluxHandover({ hook, planOf, passOn, keepsData, newClasses }: HandoverTools): Handover {
  const leave = hook("leave-flux", async ({ oldInputs }, config) => {
    const { metadata, spec } = oldInputs as { metadata: ObjectPlace; spec: { targetNamespace: string } };
    const delivery = planOf(metadata.name)?.delivery;
    if (delivery === undefined || delivery === "flux") return;
    await suspend(metadata.name, config);
    await removeChart(metadata, config);
    await passOn({ kubeconfig: config, namespace: spec.targetNamespace, name: metadata.name });
  });

  return {
    // Otherwise Flux would treat Pulumi's release as its own, and change it during the installation.
    giveUp: suspend,
    chart: { beforeUpdate: [...keepsData, newClasses], beforeDelete: [leave] },
    // Nothing waits for an add-on from Git. Flux may be reconciling its release, and would reinstall it after it was
    // uninstalled.
    async beforeReceiving(addon, config) {
      if (planOf(addon)?.fromGit) await suspend(addon, config);
    },
    async afterReceiving(addon, config) {
      if (planOf(addon)?.fromGit) await suspend(addon, config, false);
    },
  };
}

function suspend(name: string, kubeconfig: KubeconfigText, suspended = true): Promise<void> {
  return suspendRelease({ name, namespace: fluxNamespaceName }, kubeconfig, suspended);
}
