/** Keeps the installers that downstream machines run without a digest, because adding one replaces the machines. */
import { withoutDigest } from "../../../../../components/talos-image/image-names.ts";
import type { Deployed, KubernetesObject } from "../../../../model/facts.ts";
import { errorBehind, type Observation } from "../../../../model/observation.ts";
import { sharedStack } from "../../../../program/names.ts";
import { unpinnedInstallers } from "../../../downstream/plan/unpinned-installers.compat.ts";
import type { States } from "../../../gitops/cli/render/site-states.ts";
import { objectsIn } from "../../../gitops/delivery/rendered-objects.ts";

interface Rendering {
  stack: string;
  /** Manifests of the last rendering, by path. */
  earlier: Record<string, string>;
  /** The installers whose digests are known. */
  pinned: readonly string[];
}

const noState = "this checkout has no state";

type ControlPlanes = (stack: string, deployed: Deployed) => Promise<Observation<KubernetesObject[]>>;

/** Returns the references that must get no digest. Files alone prove nothing, because they may never have been applied. */
export async function keptInstallers(
  { stack, earlier, pinned }: Rendering,
  states: States | undefined,
  controlPlanes: ControlPlanes = liveControlPlanes,
): Promise<{ installers: string[]; doubt?: string }> {
  if (pinned.length === 0) return { installers: [] };
  const rendered = unpinnedInstallers(Object.values(earlier).flatMap(objectsIn));
  const gaining = [...new Set(pinned.map(withoutDigest))].filter((each) => rendered.includes(each));
  if (gaining.length === 0) return { installers: [] };
  const running = await states?.(async (read) => {
    const deployed = await read(stack);
    // An empty backend can be the wrong one, or replace a lost one.
    if (!deployed.hasSecrets && (await read(sharedStack)).resources.isEmpty) throw new Error(noState);
    if (!deployed.hasSecrets) return [];
    const seen = await controlPlanes(stack, deployed);
    if (!seen.isKnown) throw errorBehind(seen);
    return unpinnedInstallers(seen.value);
  });
  if (running?.isKnown) return { installers: gaining.filter((each) => running.value.includes(each)) };
  return {
    installers: gaining,
    doubt: `the installer ${gaining.join(", ")} stays without a digest, because adding one replaces the downstream machines that run it, and they are unknown (${running?.reason ?? noState})`,
  };
}

async function liveControlPlanes(stack: string, deployed: Deployed): ReturnType<ControlPlanes> {
  // Imported on demand, like the engine.
  const { liveFacts } = await import("../../../../operations/guards/live-facts.ts");
  return liveFacts(deployed.clusterNames[0] ?? stack, deployed, 15).talosControlPlanes();
}
