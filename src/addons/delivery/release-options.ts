/**
 * Options of Helm releases that depend on what is deployed. A new option upgrades its release, so an option is only added
 * when it is needed, and then stays.
 *
 * Without `resetValues`, Helm keeps the old values if the new ones are empty. Flux always resets them.
 * Source: github.com/helm/helm, v3.20.2: pkg/action/upgrade.go (`reuseValues`); projectsveltos/addon-controller,
 * controllers/handlers_helm.go (`getResetValues`).
 */

import { valueAt } from "../../config/schema-tree.ts";
import type { Deployed } from "../../model/facts.ts";
import type { Revision, RevisionOf } from "../../operations/addons/revisions.ts";
import { applyChartAgain } from "../../operations/observed/platform/next-steps.ts";
import type { AddonPlan, KubernetesObject, Values } from "../addon.ts";
import { archivePath } from "../charts/archive.ts";
import { mergeValues } from "../merge.ts";
import { isByPulumi } from "./delivery.ts";
import { hasSameValues, storedInputs } from "./stored-inputs.ts";

export interface ReleaseOptions {
  inputs: { resetValues?: true; description?: string };
  /** Whether the release is upgraded even if its chart and its values are unchanged. */
  isForced: boolean;
  warning?: string;
}

/**
 * Returns the options of the deployed `direct` releases, by add-on.
 * @param revisionOf returns Helm's latest revision of a release; only set with `--refresh`. Pulumi's own refresh misses
 * added values, rollbacks and unfinished upgrades
 */
export function releaseOptions(
  cluster: string,
  addons: readonly AddonPlan[],
  deployed: Pick<Deployed, "resources">,
  revisionOf?: RevisionOf,
): Map<string, ReleaseOptions> {
  const inputs = storedInputs(deployed);
  const options = new Map<string, ReleaseOptions>();
  for (const { name, namespace, chart, values, delivery, timeoutSeconds } of addons) {
    const resource = `${cluster}-${name}`;
    const stored = inputs.get(resource);
    if (!stored || !chart || !isByPulumi(delivery)) continue;
    const revision = revisionOf?.(name, namespace.name);
    // Do not repair a release that Flux has taken over. That would revert it to the chart that Pulumi first installed.
    const fault = revision?.isByFlux ? undefined : revision && faultOf(revision, stored);
    const description =
      revision && fault
        ? `Orrery; repaired after revision ${revision.number} of ${revision.created}`
        : stored.description;
    const isUpgraded =
      fault || !isEmpty(stored.values) || stored.chart !== archivePath(chart) || stored.timeout !== timeoutSeconds;
    const resets = stored.resetValues || (isEmpty(values) && isUpgraded);
    // The outputs include the values in Helm's record, so they show whether Helm has kept values that the user removed.
    const isStale =
      isEmpty(values) &&
      !isUpgraded &&
      !revision &&
      [...deployed.resources].some((each) => each.name === resource && !isEmpty(each.outputs.values));
    const problem = isStale
      ? `still has removed values; ${applyChartAgain({ name, delivery })}`
      : fault && `${fault}, so it is deployed again`;
    options.set(name, {
      inputs: {
        ...(resets ? { resetValues: true } : {}),
        ...(description ? { description: String(description) } : {}),
      },
      isForced: Boolean(fault || (resets && !stored.resetValues)),
      warning: problem && `add-on ${name}: its Helm release ${problem}`,
    });
  }
  return options;
}

function faultOf({ number, status, isByPulumi, content }: Revision, stored: Values): string | undefined {
  if (status !== "deployed") return `has the status ${status}`;
  if (!isByPulumi) return `was changed by another tool in revision ${number}`;
  const { config, manifest } = content();
  // In a saved lab (Orrery's simulated site), Helm's records can lack both values and manifest. Then there is nothing
  // to compare.
  return (config || manifest) && !hasSameValues(config, stored.values)
    ? "has other values than Orrery has deployed"
    : undefined;
}

function isEmpty(values: unknown): boolean {
  return Object.keys(values ?? {}).length === 0;
}

/**
 * Adds `resetValues` to each Sveltos ClusterProfile in `objects` whose chart values have become empty.
 * @param stored inputs of the deployed resources
 */
export function withResetProfiles(
  objects: readonly KubernetesObject[],
  stored: ReadonlyMap<string, Values> = new Map(),
): KubernetesObject[] {
  const chartOf = (profile: unknown): unknown => valueAt(profile, ["spec", "helmCharts", 0]);
  const empty = objects.filter(({ data }) => String(valueAt(data, ["values.yaml"])).trim() === "{}");
  return objects.map((object) => {
    const chart = chartOf(object) as Values | undefined;
    if (!chart || !empty.some(({ metadata }) => metadata.name === valueAt(chart, ["valuesFrom", 0, "name"])))
      return object;
    const profiles = [...stored.values()].filter(
      (each) => valueAt(chartOf(each), ["releaseName"]) === chart.releaseName,
    );
    const own = profiles.filter((each) => valueAt(each, ["metadata", "name"]) === object.metadata.name);
    // Reset if the values have changed, which the digest in the description shows, or if the option is already set. A
    // new profile is compared with the other profiles of its release, because it can take the release over from them.
    const resets = (own.length > 0 ? own : profiles)
      .map(chartOf)
      .some(
        (before) =>
          valueAt(before, ["options", "upgradeOptions", "resetValues"]) ||
          valueAt(before, ["options", "description"]) !== valueAt(chart, ["options", "description"]),
      );
    if (!resets) return object;
    const helmCharts = [mergeValues(chart, { options: { upgradeOptions: { resetValues: true } } })];
    return { ...object, spec: { ...(object.spec as Values), helmCharts } };
  });
}
