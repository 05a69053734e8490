/** Checks the add-ons and health checks of a staging cluster: the one that another cluster names in `after`. */
import { workloadNames } from "../../catalogue/delivery/expected-addons.ts";
import { entryOf } from "../../catalogue/versions/upgrade-rules.ts";
import type { Deployed } from "../../facts/facts.ts";
import { observeStaging, type StagingProblem } from "../../operations/downstream/observe-staging.ts";
import type { ExpectedAddon } from "../../operations/picture/platform/types.ts";
import { storedCharts } from "../charts/stored-charts.ts";
import { expectedPlatform } from "../read/expected-platform.ts";

/** @param changed names of the add-ons whose changes wait for that cluster */
export function readStaging(name: string, deployed: Deployed, changed: readonly string[]): Promise<StagingProblem> {
  return observeStaging(name, deployed, expectedPlatform(deployed), (cluster) =>
    downstreamAddons(deployed, cluster, changed),
  );
}

/**
 * Returns the add-ons to check in a downstream cluster. Their workloads are optional, because the cluster's labels may
 * not select the add-on.
 */
function downstreamAddons(deployed: Deployed, cluster: string, names: readonly string[]): ExpectedAddon[] {
  const stored = storedCharts(deployed);
  return [...new Set(names)].flatMap((name) => {
    const [version, entry] = [stored({ addon: name, cluster }), entryOf(name)];
    if (!version) return [];
    const namespace = entry?.namespace.name;
    const optional = workloadNames(entry?.workloads?.({}) ?? [], namespace);
    return {
      name,
      namespace,
      delivery: "downstream",
      chart: { name: entry?.chart?.name, version },
      objects: [],
      optional,
    };
  });
}
