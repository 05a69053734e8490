import { isDeepStrictEqual } from "node:util";
import { catalogue } from "../../catalogue/index.ts";
import { upWithRefresh } from "../../config/command-name.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { AddonRecord } from "../../model/addon-records.ts";
import type { Deployed, DeployedChart } from "../../model/facts.ts";
import type { AddonPlan, Values } from "../addon.ts";
import { deployedValue } from "../delivery/deployed-values.ts";
import { movedProblems } from "./addon-namespaces.ts";
import { classChanges } from "./chart-classes.ts";
import { shrunkDatabases } from "./database-sizes.ts";
import { namespacesOf } from "./namespaces.ts";

/**
 * Returns settings that existing data depends on, and that differ from the deployed add-ons. Planning reports them,
 * because a hook on the chart would only run after the nodes have been changed.
 */
export function dataProblems(deployed: Deployed, addons: readonly AddonPlan[]): Problem[] {
  return [
    ...movedProblems(deployed, addons, catalogue()),
    ...valueProblems(deployed, addons),
    ...shrunkDatabases(deployed, addons),
    ...sharedNamespaces(deployed, addons),
  ];
}

/**
 * Rejects a manifest for a namespace that Orrery creates too, because removing either resource would delete the
 * namespace. A manifest that is already deployed must stay, and is accepted.
 */
function sharedNamespaces({ urns }: Deployed, addons: readonly AddonPlan[]): Problem[] {
  const created = new Set(namespacesOf(addons).map(({ name }) => name));
  return addons.flatMap(({ name, objects }) =>
    objects.flatMap(({ kind, metadata }) => {
      const isShared = kind === "Namespace" && created.has(metadata.name);
      const owner = addons.find(({ namespace }) => namespace.name === metadata.name)?.name;
      return problemIf(isShared && !urns.some((urn) => urn.endsWith(`-${name}-namespace-${metadata.name}`)), {
        path: `addons.${name}`,
        message: `has a manifest for the namespace ${metadata.name}, which Orrery creates for ${owner}`,
        hint: "remove the manifest",
      });
    }),
  );
}

/**
 * The sources for the values of a deployed add-on: the `record` that Orrery stored in the outputs of `PlatformAddons`
 * when it deployed the add-on, and the chart's resource in the state.
 */
export interface DeployedAddon {
  record?: AddonRecord;
  chart?: Pick<DeployedChart, "values" | "resource">;
}

/** Returns the `fixedSettings` of an add-on that differ between its deployed and its planned chart values. */
export function fixedSettingProblems(addon: AddonPlan, deployed: DeployedAddon): Problem[] {
  return comparedSettings(addon, deployed).flatMap(({ path, reason, isSame, editedIn }) =>
    problemIf(!isSame, {
      path,
      message: `cannot change, because ${reason}`,
      hint: editedIn
        ? `another tool has set the value in ${editedIn}; put the value that the existing data needs there and into the stack file, then run ${upWithRefresh({ isRunning: true })}`
        : "restore the previous value; to use another one, copy the data, remove the add-on, then add it again",
    }),
  );
}

/**
 * Warns if one of an add-on's `fixedSettings` only matches the cluster because another tool has set that value there.
 * Orrery has no record of the value that it deployed, so the data may still depend on a different one.
 */
export function unprovenSettingWarnings(addon: AddonPlan, deployed: DeployedAddon): string[] {
  return comparedSettings(addon, deployed).flatMap(({ path, reason, isSame, editedIn }) =>
    isSame && editedIn
      ? `${path}: another tool has set this value in ${editedIn}; check that the add-on was installed with it, because ${reason}`
      : [],
  );
}

function comparedSettings({ name, values }: AddonPlan, { record, chart }: DeployedAddon) {
  const { fixedSettings = {} } = catalogue().find((entry) => entry.name === name) ?? {};
  return Object.entries(fixedSettings).flatMap(([setting, { value, reason }]) => {
    const before = deployedValue(value, record, chart);
    if (!before) return [];
    const isSame = isDeepStrictEqual(before.value, valueAt(values, value));
    return { path: `addons.${name}.settings.${setting}`, reason, isSame, editedIn: before.editedIn };
  });
}

export function deployedAddon({ chartOf, records }: Deployed, name: string): DeployedAddon {
  return { record: records?.().addons[name], chart: chartOf?.(name) };
}

function differsAt(path: readonly string[], deployed: Values | undefined, planned: Values): boolean {
  const before = valueAt(deployed, path);
  return before !== undefined && !isDeepStrictEqual(before, valueAt(planned, path));
}

function valueProblems(deployed: Deployed, addons: readonly AddonPlan[]): Problem[] {
  const entries = new Map(catalogue().map((entry) => [entry.name, entry]));
  return addons.flatMap((addon): Problem[] => {
    const { name, values, delivery } = addon;
    const { claimValues = [], voters } = entries.get(name) ?? {};
    const chart = deployed.chartOf?.(name);
    const servers = (of: unknown) => Number(valueAt(of, voters?.value.split(".") ?? []));
    const hasFewerVoters = () => voters && servers(chart?.values) > servers(values);
    const parts = () => [
      ...claimValues
        .filter((path) => differsAt(path.split("."), chart?.values, values))
        .map((path) => `chart value ${path}, which existing volumes keep`),
      ...(hasFewerVoters() ? [`chart value ${voters?.value}`] : []),
      ...Object.values(classChanges(chart?.values, values)).flatMap((names) =>
        names.map((each) => `storage class ${each}`),
      ),
    ];
    // Refuse these changes together with a change of delivery, because the hooks that check or prepare them only run if
    // the delivery stays the same.
    const [part] = chart && chart.delivery !== delivery ? parts() : [];
    return [
      ...fixedSettingProblems(addon, { record: deployed.records?.().addons[name], chart }),
      // Refuse fewer servers here if the state has lost the chart's resource. Pulumi then creates it again, and the
      // hook that protects the quorum only runs for updates.
      ...problemIf(chart?.isDropped && hasFewerVoters(), {
        path: `addons.${name}`,
        message: `cannot get a smaller ${voters?.value} while it is installed again, because its servers could lose their quorum`,
        hint: "restore the previous number, run `up`, then change it",
      }),
      ...problemIf(part, {
        path: `addons.${name}.delivery`,
        value: delivery,
        message: `cannot change together with the ${part}`,
        hint: "change the delivery first",
      }),
    ];
  });
}
