import type { HealthCheck } from "../../config/health-check.ts";
import type { KubeconfigPath } from "../../model/kubeconfig.ts";
import { observe } from "../../model/observation.ts";
import { describeUnmet } from "../../util/wait.ts";
import { LiveCluster, quick } from "../clients/live-cluster.ts";
import { foreignText } from "../observed/platform/foreign-text.ts";
import type { Cause } from "../observed/platform/types.ts";
import { Recovery } from "./recovery.ts";

/**
 * Runs the user's `rollout.healthChecks`, and returns their failures as one entry for a diagnosis of the cluster.
 * @param kubeconfig path of the file
 */
export async function checkCauses(
  kubeconfig: KubeconfigPath,
  healthChecks: readonly HealthCheck[],
  secrets: () => Promise<readonly string[]>,
): Promise<Cause[]> {
  const seen = await observe(async () => {
    const { kubectl } = LiveCluster.atFile(kubeconfig, quick);
    const reasons = (await new Recovery({ healthChecks, cluster: {} }).reasons(kubectl)).map(describeUnmet);
    return reasons.length > 0 ? foreignText(await secrets()).line(reasons.join("; ")) : "";
  });
  const reason = seen.isKnown ? seen.value : foreignText().line(seen.reason);
  const next = "repair these objects, or correct `rollout.healthChecks`";
  return reason
    ? [{ object: "health checks", reason, next, state: seen.isKnown ? "failed" : "unknown", addons: [] }]
    : [];
}
