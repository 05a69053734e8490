/** Decides what a run records about downstream clusters. Pure functions. */
import { valueAt } from "../../../config/schema-tree.ts";
import { type AddonRecords, fixedDownstreamKeys } from "../../../model/addon-records.ts";
import type { Deployed } from "../../../model/facts.ts";
import { isProvider, managersAt } from "../../../model/field-managers.ts";
import { types } from "../../../model/resource-types.ts";
import { userTools } from "../../../operations/charts/merge.ts";
import type { ChartsPlan } from "../../../program/charts/planned-charts.ts";
import { storedObjects } from "../../../program/read/stored-objects.ts";
import { deployedDownstream } from "./deployed.ts";

/**
 * Returns the settings of downstream clusters that this run records in the state. A deployed cluster gets the settings on
 * which its objects and the stack file agree, unless a user has edited the objects.
 */
export function downstreamToRecord({ downstream }: ChartsPlan, deployed: Deployed): AddonRecords["downstream"] {
  const records = { ...deployed.records?.().downstream };
  const { outputs } = storedObjects(deployed, types.downstreamClusters);
  for (const { name, cluster, steps, tenant, fromGit } of downstream?.clusters ?? []) {
    const objects = tenant ? [tenant, ...(downstream?.interfaces ?? [])] : [cluster, ...steps.flat()];
    const [planned, running] = [deployedDownstream(objects).get(name), deployed.downstream?.get(name)];
    if (fromGit || !planned) continue;
    const isEdited = outputs.some((each) => valueAt(each, ["metadata", "namespace"]) === name && hasManualEdit(each));
    const proven = fixedDownstreamKeys.flatMap((key) =>
      planned[key] !== undefined && (!running || (!isEdited && running[key] === planned[key]))
        ? [[key, planned[key]]]
        : [],
    );
    records[name] = { ...Object.fromEntries(proven), ...records[name] };
  }
  return records;
}

/** Controllers also write into these objects, so only the tools of users count. */
function hasManualEdit(object: object): boolean {
  return managersAt(object, ["spec"]).some((each) => userTools.test(each) && !isProvider(each) && each !== "orrery");
}
