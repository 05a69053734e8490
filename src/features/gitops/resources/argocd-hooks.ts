import { engineNamespace } from "../../../addons/argocd.ts";
import type { Handover, HandoverTools } from "../../../addons/delivery/handover.ts";
import { releaseIn } from "../../../addons/delivery/release-inputs.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { appsApplication, platformApplication } from "../../../model/git-objects.ts";
import { automated, cascade } from "../delivery/argocd.ts";
import { narrowApplication } from "../operations/argocd-handover.ts";
import { waitForApplication } from "../operations/argocd-wait.ts";
import { addFinalizer, type ObjectPlace, removeFinalizers, setAutomated } from "../operations/engines.ts";

export function argoHandover(tools: HandoverTools): Handover {
  const { cluster, hook, planOf } = tools;
  const hasApplication = (addon: string) => tools.isDeployed(`${cluster}-${addon}-application`);

  const wait = hook("await-argocd", async ({ newInputs }, config) => {
    const { metadata } = newInputs as { metadata: ObjectPlace };
    const addon = planOf(metadata.name);
    if (addon?.awaited) await waitForApplication(metadata, config, addon.timeoutSeconds);
  });
  // Until its Application is deleted, Argo CD would revert everything that the new delivery changes.
  const pause = hook("pause-argocd", async ({ newInputs }, config) => {
    const addon = releaseIn(newInputs).name;
    if (!hasApplication(addon)) return;
    await setAutomated({ name: addon, namespace: engineNamespace }, null, config);
    // If the installation fails before it is in the state, no hook runs when the move is reverted.
    tools.report(`paused the Application ${addon}; if the move fails, see docs/gitops.md#change-the-delivery`);
  });
  // A deployed Application of the user can still apply the platform too.
  const splitApps = hook("split-apps", ({ newInputs }, config) =>
    narrowApplication(newInputs as KubernetesObject, platformApplication, config),
  );
  const leave = hook("removal", async ({ oldInputs }, config) => {
    const { metadata } = oldInputs as { metadata: ObjectPlace };
    const delivery = planOf(metadata.name)?.delivery;
    if (delivery === "argocd") return;
    // An add-on that moves can still have the finalizer from another user, or from when Git managed it alone.
    await (delivery === undefined ? addFinalizer(metadata, cascade, config) : removeFinalizers(metadata, config));
  });

  return {
    beforeOthers: pause,
    chart: {
      afterCreate: [wait],
      beforeUpdate: tools.keepsData,
      // Argo CD would immediately create a deleted class again, with the content that it knows.
      afterUpdate: [tools.newClasses, wait],
      beforeDelete: [leave],
    },
    // After a failed move was reverted, the paused Application is unchanged in the state, so Pulumi does not apply it.
    async afterReceiving(addon, config) {
      if (hasApplication(addon)) await setAutomated({ name: addon, namespace: engineNamespace }, automated, config);
    },
    beforeApplying: (resource) =>
      resource === `${cluster}-argocd-application-${appsApplication}` ? splitApps : undefined,
  };
}
