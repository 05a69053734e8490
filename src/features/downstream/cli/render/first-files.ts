/** Downstream clusters can already run when their files are first rendered. Only the state then shows what they have. */
import type { Deployed, KubernetesObject } from "../../../../model/facts.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { deliveredIn } from "../../../../program/read/delivered.ts";
import type { States } from "../../../gitops/cli/render/site-states.ts";

export interface StoredDownstream {
  access?: Deployed["downstreamAccess"];
  /** The objects that deliver Secrets to the clusters. @default none */
  pushes?: Partial<KubernetesObject>[];
}

/** Returns whether a rendering is the first with machines of downstream clusters. @param earlier manifests by path */
export function hasFirstMachines({ downstream, earlier }: ClusterPlan & { earlier: Record<string, string> }): boolean {
  return downstream?.delivery === "git" && !Object.values(earlier).some((text) => text.includes("cluster.x-k8s.io/v1"));
}

/** Returns undefined if the state has nothing to keep, or cannot be read. */
export async function readStoredDownstream(stack: string, states?: States): Promise<StoredDownstream | undefined> {
  const seen = await states?.(async (read) => {
    const deployed = await read(stack);
    const pushes = deliveredIn(deployed)().filter(({ kind }) => kind === "PushSecret");
    return deployed.downstreamAccess || pushes.length > 0 ? { access: deployed.downstreamAccess, pushes } : undefined;
  });
  return seen?.isKnown ? seen.value : undefined;
}
