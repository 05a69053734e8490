/**
 * Recognizes a Helm release that another tool has installed in the place of an add-on's release. Pulumi's Kubernetes
 * provider finds a release by its name alone, and would uninstall any release with that name.
 */
import { cli, upWithRefresh } from "../../config/command-name.ts";
import { isProvider } from "../../model/field-managers.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { explained } from "../../model/message.ts";
import { type HelmRecord, readRecords } from "../clients/helm-storage.ts";
import { LiveCluster } from "../clients/live-cluster.ts";

interface Place {
  name: string;
  namespace: string;
}

/** @throws Error with the output of kubectl */
export function readHistory(kubeconfig: KubeconfigText, release: Place): Promise<HelmRecord[]> {
  return explained(
    `cannot check who has installed the Helm release ${release.name}`,
    readRecords(LiveCluster.at(kubeconfig).kubectl, { release, hasManagers: true }),
  );
}

/**
 * Refuses to uninstall a release that has no revision from Pulumi.
 * An upgrade by another tool leaves Pulumi's revisions in the history, but a new installation does not.
 */
export function replacedReleaseProblem(
  urn: string,
  { name, namespace }: Place,
  history: readonly Pick<HelmRecord, "metadata">[],
): string | undefined {
  const managers = history.flatMap(({ metadata }) => metadata.managedFields ?? []).map(({ manager }) => manager);
  if (managers.length === 0 || managers.some(isProvider)) return undefined;
  const tools = [...new Set(managers)].join(" and ");
  return `cannot uninstall the Helm release ${namespace}/${name}: all its revisions are from ${tools}, and none from Orrery; to keep it, run \`${cli("pulumi")} state delete '${urn}' --target-dependents\`; otherwise, uninstall it yourself, then run ${upWithRefresh({ isRunning: true })}`;
}
