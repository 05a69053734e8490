/** Asks Sveltos and Argo CD of a management cluster what they could not deliver. After a failed upgrade, the old pods can be healthy. */
import type { KubernetesObject } from "../../../model/facts.ts";
import type { ApplicationObject } from "../../../operations/clients/custom-objects.ts";
import { type Kubectl, listType } from "../../../operations/clients/kubectl.ts";
import { unmetBy } from "../../gitops/operations/argocd-status.ts";
import { type ClusterSummary, progressOf, summaryType } from "../../gitops/operations/sveltos-status.ts";

type Named = Pick<KubernetesObject, "metadata">;

/** Returns why an add-on has not reached a downstream cluster; undefined if it has, or if no engine delivers it there. */
export type UnfinishedDelivery = (cluster: string, addon: string) => string | undefined;

export async function readUnfinishedDeliveries(management: Kubectl): Promise<UnfinishedDelivery> {
  const [summaries, applications] = await Promise.all([
    listType<ClusterSummary & Named>(management, summaryType),
    listType<ApplicationObject & Named>(management, "applications.argoproj.io"),
  ]);
  const named = <T extends Named>(objects: T[], names: string[]): T[] =>
    objects.filter(({ metadata }) => names.includes(metadata.name) && !("deletionTimestamp" in metadata));
  return (cluster, addon) => {
    const ofProfiles = [cluster, "downstream"].map((owner) => `${owner}-${addon}-capi-${cluster}`);
    return [
      ...named(summaries, ofProfiles).map((summary) => progressOf(summary, undefined).reason),
      ...named(applications, [`${cluster}-${addon}`]).flatMap(unmetBy),
    ].find(Boolean);
  };
}
