import type { ChartCheck } from "../../../cli/run/status/chart-check.ts";
import { readKubeconfig } from "../../../operations/managed/connect.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { restoreStepOf } from "../../backups/cli/data-drift.ts";
import { isOutdated, replacementSteps } from "../operations/kept-secrets.ts";

/** Finds outdated Secrets in downstream clusters, and leaves their missing data to `restore`. */
export function downstreamCheck(plan: ClusterPlan, kubeconfig: () => Promise<string>): ChartCheck {
  return {
    async compare(addons, cluster, report) {
      for (const { addon: name, secret, source, cluster: keeper } of plan.downstream?.services?.kept ?? []) {
        const addon = addons.find((each) => each.name === name);
        if (keeper !== cluster || !addon) continue;
        const management = await kubeconfig();
        const downstream = await readKubeconfig(management, keeper);
        if (!(await isOutdated({ management, downstream }, keeper, secret, source))) continue;
        const text = `Secret ${secret.namespace}/${secret.name} does not match orrery:${source.configKey}; ${replacementSteps(keeper, secret)}`;
        report(addon, text);
      }
      return [];
    },
    restoreStep(data, cluster) {
      const planned = plan.downstream?.clusters.find(({ name }) => name === cluster);
      return planned && restoreStepOf(data, planned.name, planned.backups?.items);
    },
  };
}
