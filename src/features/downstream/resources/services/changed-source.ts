import type * as pulumi from "@pulumi/pulumi";
import { contentOf } from "../../../../operations/addons/fixed-secrets.ts";
import { hookLog, resourceHook } from "../../../../operations/hooks/hooks.ts";
import { replacementSteps } from "../../operations/kept-secrets.ts";
import type { KeptSecret } from "../cluster-plan.ts";

/** Creates the hooks of a source, which name the clusters that its new value does not reach. */
export function changedSourceHooks(name: string, kept: readonly KeptSecret[]): pulumi.ResourceHookBinding | undefined {
  if (kept.length === 0) return undefined;
  const warn = hookLog("warn");
  const callback: pulumi.ResourceHookFunction = async (step) => {
    for (const text of await changedSourceWarnings(step, kept)) warn(text);
  };
  return { beforeUpdate: [resourceHook(name, callback, { onDryRun: true })] };
}

export async function changedSourceWarnings(
  { oldInputs, newInputs }: Pick<pulumi.ResourceHookArgs, "oldInputs" | "newInputs">,
  kept: readonly KeptSecret[],
): Promise<string[]> {
  const [old, next] = await Promise.all([contentOf(oldInputs ?? {}), contentOf(newInputs ?? {})]);
  if (old.value === next.value) return [];
  return kept.map(
    ({ cluster, addon, secret, source }) =>
      `add-on ${cluster}/${addon} keeps the previous value of orrery:${source.configKey}; after \`up\`, ${replacementSteps(cluster, secret)}`,
  );
}
