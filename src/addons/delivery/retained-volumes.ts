/** Gives existing volumes the reclaim policy `Retain` when an edit sets it for their storage class. */
import * as pulumi from "@pulumi/pulumi";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { messageOf } from "../../model/message.ts";
import { readDeletableVolumes, retainVolumes } from "../../operations/addons/volumes.ts";
import { claimLabel } from "../../operations/clients/persistent-volumes.ts";
import { kubeconfigFor } from "../../operations/hooks/guard-hooks.ts";
import { hookLog, resourceHook } from "../../operations/hooks/hooks.ts";
import type { Values } from "../addon.ts";
import { classPolicies, newlyRetained } from "../plan/chart-classes.ts";
import { entryOf } from "../versions/upgrade-rules.ts";
import { releaseIn } from "./release-inputs.ts";

/**
 * Creates a `beforeUpdate` hook. The volumes change before the state has the new values, so after an interruption,
 * either the next run repeats the update, or all volumes have already changed.
 */
export function retainHook(name: string, kubeconfig: pulumi.Output<string>): pulumi.ResourceHook {
  const options = {
    isPreview: pulumi.runtime.isDryRun(),
    kubeconfig: kubeconfigFor(kubeconfig),
    warn: hookLog("warn"),
  };
  return resourceHook(name, ({ oldInputs, newInputs }) => retainExistingVolumes(oldInputs, newInputs, options), {
    onDryRun: true,
  });
}

interface RetainOptions {
  isPreview: boolean;
  kubeconfig: () => Promise<KubeconfigText | undefined>;
  warn: (text: string) => void;
}

/** Never changes a volume to `Delete`. @throws Error if `up` cannot read or change the volumes */
export async function retainExistingVolumes(
  oldInputs: unknown,
  newInputs: unknown,
  { isPreview, kubeconfig, warn }: RetainOptions,
): Promise<void> {
  const release = releaseIn(newInputs);
  const { volumeDrivers, reclaimPolicies = classPolicies } = entryOf(release.name) ?? {};
  if (!volumeDrivers) return;
  const policiesIn = (values: Values = {}): Record<string, unknown> => reclaimPolicies(values);
  const before = policiesIn(releaseIn(oldInputs).values);
  const retained = newlyRetained({ reclaimPolicies }, releaseIn(oldInputs).values, release.values);
  for (const [storageClass, policy] of Object.entries(policiesIn(release.values))) {
    const subject = `the existing volumes of the storage class ${storageClass}`;
    if (before[storageClass] === "Retain" && policy === "Delete")
      warn(`${subject} keep the reclaim policy Retain; only new ones get Delete`);
    if (!retained.includes(storageClass)) continue;
    const config = await kubeconfig();
    if (config === undefined) return;
    const volumes = await readDeletableVolumes(config, storageClass, volumeDrivers).catch((error: unknown) => {
      if (!isPreview) throw error;
      warn(`${subject} also get the reclaim policy Retain, but the preview ${messageOf(error)}`);
      return [];
    });
    if (volumes.length === 0) continue;
    if (!isPreview) await retainVolumes(config, volumes);
    warn(`${subject} also get the reclaim policy Retain: ${volumes.map(claimLabel).sort().join(", ")}`);
  }
}
