/**
 * Finds problems of downstream clusters that the engine does not see: controllers create them, and continue after `up`.
 * Source: github.com/argoproj/argo-cd, v3.2.3: pkg/apis/application/v1alpha1/types.go (`status.conditions`; a
 * ComparisonError prevents it from reading the folder).
 */

import type { ClusterSummary } from "../../../cli/summary/stack-summary.ts";
import { cli, stackFileCommand } from "../../../config/command-name.ts";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import type { ApplicationObject } from "../../../operations/clients/custom-objects.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import { observeApplications } from "../operations/quick-access.ts";

/** Reports clusters without machines. @param delivery tool that applies their objects */
export function machineWarnings(
  management: string,
  downstream: ClusterSummary["downstream"],
  delivery: "direct" | "git",
): string[] {
  const why =
    delivery === "git"
      ? `run ${stackFileCommand(`up ${management} --push`)}; if Git already has its files, see`
      : "see";
  return downstream
    .filter(({ machines }) => machines?.total === 0)
    .map(
      ({ name }) =>
        `the downstream cluster ${name} has no machines: ${why} ${cli("kubectl")} get clusters.cluster.x-k8s.io,events --namespace ${name}`,
    );
}

/**
 * Reports charts with objects that Argo CD cannot read from the repository.
 * @param text list of Applications in JSON
 * @param paths that the repository must contain
 */
export function folderWarnings(management: string, text: string, paths: readonly string[]): string[] {
  const { items = [] } = JSON.parse(text) as { items?: ApplicationObject[] };
  const missing = items.flatMap(({ metadata, spec, status }) => {
    const folder = spec?.source?.path;
    const condition = status?.conditions?.find(({ type }) => type === "ComparisonError");
    if (!condition || folder === undefined || !paths.some((path) => path.startsWith(`${folder}/`))) return [];
    return [{ name: metadata.name, message: condition.message ?? "" }];
  });
  const [first] = missing;
  if (!first) return [];
  const names = missing.map(({ name }) => name).sort();
  return [
    `Argo CD cannot read the files of ${names.join(", ")} from the repository (${first.message}): if they were not pushed yet, run ${stackFileCommand(`up ${management} --push`)}`,
  ];
}

/** Reads these problems from the Argo CD of a management cluster; none if Argo CD is not installed. */
export async function readFolderWarnings(
  management: string,
  kubeconfig: KubeconfigPath,
  paths: readonly string[],
): Promise<string[]> {
  if (paths.length === 0) return [];
  const list = await observeApplications(kubeconfig);
  if (list.isKnown) return folderWarnings(management, list.value, paths);
  if (failedWith(list.reason, "missing-type")) return [];
  return [`cannot check whether Argo CD finds the files in the repository: ${foreignText().line(list.reason)}`];
}
