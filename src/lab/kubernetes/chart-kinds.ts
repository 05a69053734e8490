/** Custom kinds in the charts that the lab only simulates. */
import type { Values } from "../../addons/addon.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { ClusterApi } from "./api.ts";
import type { LabChart } from "./charts.ts";
import { noMatch } from "./errors.ts";

/**
 * Each list has the values that together enable a ServiceMonitor. Source: `servicemonitor.yaml` in the charts of Cilium
 * 1.20.0, CoreDNS 1.46.2, Spegel 0.7.4, cert-manager 1.21.1 and the Flux Operator 0.49.0.
 */
const monitors: Record<string, string[][]> = {
  cilium: [
    ["prometheus.enabled", "prometheus.serviceMonitor.enabled"],
    ["operator.prometheus.serviceMonitor.enabled"],
    ["envoy.prometheus.serviceMonitor.enabled"],
    ["hubble.enabled", "hubble.metrics.enabled", "hubble.metrics.serviceMonitor.enabled"],
  ],
  coredns: [["prometheus.monitor.enabled"]],
  spegel: [["serviceMonitor.enabled"]],
  "cert-manager": [["prometheus.servicemonitor.enabled"]],
  "flux-operator": [["serviceMonitor.create"]],
};

/** @throws Error like Helm, which resolves all kinds before it applies an object or stores the release */
export function assertKnownKinds(api: ClusterApi, chart: LabChart, values: Values = {}): void {
  const [apiVersion, kind] = ["monitoring.coreos.com/v1", "ServiceMonitor"];
  const isEnabled = monitors[chart.name]?.some((paths) => paths.every((path) => valueAt(values, path.split("."))));
  if (!isEnabled || api.kinds.find(apiVersion, kind)) return;
  const { message } = noMatch(kind, apiVersion);
  throw new Error(
    `unable to build kubernetes objects from release manifest: ${message}\nensure CRDs are installed first`,
  );
}
