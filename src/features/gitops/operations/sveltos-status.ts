/**
 * Reads the progress of a ClusterProfile from its ClusterSummary objects, one per cluster.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: api/v1beta1/clustersummary_types.go,
 * lib/clusterops/clustersummary.go (its name), controllers/clustersummary_controller.go.
 */

import type { DeliveryStatus } from "../../../operations/observed/platform/delivery-status.ts";
import type { Progress } from "../../../operations/observed/platform/types.ts";

export interface ClusterSummary {
  spec?: { clusterProfileSpec?: { helmCharts?: ProfileChart[] } };
  status?: {
    dependencies?: string;
    failureMessage?: string;
    featureSummaries?: { status?: string; failureMessage?: string }[];
  };
}

/** Identifies a version of a chart in a profile. */
export interface ProfileChart {
  chartVersion?: unknown;
  options?: { description?: unknown };
}

export const summaryType = "clustersummaries.config.projectsveltos.io";
export const deployed = "deployed";
export const hasStarted = "Sveltos is deploying it";
const isOutdated = "Sveltos still reports the previous version";
export const hasFailed = "Sveltos failed: ";

export function stateOf(summary: ClusterSummary, wanted: ProfileChart): string {
  const [chart] = summary.spec?.clusterProfileSpec?.helmCharts ?? [];
  if (!chart) return "Sveltos has not processed the profile yet";
  const same = chart.chartVersion === wanted.chartVersion && chart.options?.description === wanted.options?.description;
  return same ? featuresState(summary) : isOutdated;
}

function featuresState({ status }: ClusterSummary): string {
  const features = status?.featureSummaries ?? [];
  if (features.length > 0 && features.every((feature) => feature.status === "Provisioned")) return deployed;
  const message = features.map(({ failureMessage }) => failureMessage).find((text) => text);
  if (features.some((feature) => feature.status === "FailedNonRetriable")) return `${hasFailed}${message}`;
  if (message) return message;
  return features.length > 0 ? hasStarted : (status?.dependencies ?? "Sveltos has not started");
}

/**
 * Returns the progress of a profile in a cluster. Sveltos retries most failures, and keeps their message meanwhile.
 * @param chart as in the profile; undefined if it only has objects
 */
export function progressOf(summary: ClusterSummary | undefined, chart: ProfileChart | undefined): Progress {
  if (!summary) return { state: "pending", reason: "Sveltos has not started" };
  const { featureSummaries = [], failureMessage } = summary.status ?? {};
  const state = chart ? stateOf(summary, chart) : featuresState(summary);
  if (state === deployed) return { state: "delivered" };
  const failure = featureSummaries.find((feature) => feature.failureMessage)?.failureMessage;
  if (failure && state !== isOutdated) {
    // Profiles of a cluster write to the same ClusterConfiguration. The next attempt resolves such a collision.
    const isCollision = failure.includes("the object has been modified");
    return { state: isCollision ? "pending" : "failed", reason: failure.trim().replaceAll("\n", " ") };
  }
  return { state: "pending", reason: failureMessage ?? state };
}

export const sveltosReadiness: DeliveryStatus["readiness"] = {
  "config.projectsveltos.io/v1beta1 ClusterSummary": (summary) => {
    const { state, reason = "" } = progressOf(summary as ClusterSummary, undefined);
    return state === "delivered" ? undefined : { state, reason };
  },
};
