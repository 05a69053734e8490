import { minorNumber } from "../../config/compatibility.ts";

/**
 * Finds APIs that clients use and that a Kubernetes version has removed.
 * Source: kubernetes.io/docs/reference/instrumentation/metrics: `apiserver_requested_deprecated_apis` contains the APIs
 * that were requested since the API server has started, and the release that removes them.
 * @returns such as `flowschemas in flowcontrol.apiserver.k8s.io/v1beta3`
 */
export function removedApis(metrics: string, kubernetes: string): string[] {
  const next = minorNumber(kubernetes);
  const lines = metrics.match(/^apiserver_requested_deprecated_apis\{.*\} 1$/gm) ?? [];
  const found = lines.flatMap((line) => {
    const label = (name: string) => line.match(new RegExp(`\\b${name}="([^"]*)"`))?.[1] ?? "";
    const [group, version, resource] = ["group", "version", "resource"].map(label);
    return minorNumber(label("removed_release")) <= next
      ? [`${resource} in ${group === "" ? "" : `${group}/`}${version}`]
      : [];
  });
  return [...new Set(found)].sort();
}
