/** Builds the outputs of `PlatformAddons` that record what a run deploys. */
import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import type { AddonRecords, RecordOutputs } from "../../model/addon-records.ts";
import { types } from "../../model/resource-types.ts";
import { keysToRecord } from "../../operations/addons/key-records.ts";
import { sendReport } from "../../operations/hooks/hooks.ts";
import { chartsToRecord } from "../charts/addon-records.ts";
import { storedObjects } from "../read/stored-objects.ts";
import { merged } from "../run-steps.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/**
 * Returns the outputs that record the charts, downstream settings and keys of this run.
 * They depend on no resource, so the engine stores them even if the run fails.
 */
export function recordOutputs(plan: CheckedPlan): RecordOutputs<pulumi.Output<string>> {
  const { facts, config, addons, deployed, secrets } = plan;
  const stored: Partial<AddonRecords> = deployed.records?.() ?? {};
  const charts = chartsToRecord(plan, deployed);
  const downstream = merged((feature) => feature.records?.(plan)) as AddonRecords["downstream"];
  reportNew(charts.addons, stored.addons);
  reportNew(downstream, stored.downstream);

  const encrypting = addons.flatMap(({ name, secrets }) =>
    secrets.flatMap((secret) => (secret.encrypts ? { addon: name, secret } : [])),
  );
  const { outputs: objects, addons: finished } = storedObjects(deployed, types.platformAddons);
  const context = { cluster: facts.name, records: stored.keys ?? {}, objects, finished, ...config };
  const keyRecords = pulumi.all(encrypting.map(({ secret }) => secrets[secret.configKey])).apply((values) => {
    const keys = keysToRecord(
      encrypting.map((each, index) => ({ ...each, key: values[index] })),
      context,
    );
    reportNew(keys, stored.keys);
    return JSON.stringify(keys);
  });
  return {
    addonRecords: charts.addons,
    addonValues: pulumi.secret(JSON.stringify(charts.values)),
    ...((encrypting.length > 0 || Object.keys(context.records).length > 0) && {
      keyRecords: pulumi.secret(keyRecords),
    }),
    ...(Object.keys(downstream).length > 0 && { downstreamRecords: downstream }),
  };
}

/**
 * Reports changed records. The engine reports no change for a component's outputs, so `orrery up` would otherwise end
 * after its preview.
 */
function reportNew(next: Record<string, object>, stored: Record<string, object> = {}): void {
  if (Object.entries(next).some(([key, record]) => !isDeepStrictEqual(record, stored[key])))
    sendReport({ kind: "outdated-records" });
}
