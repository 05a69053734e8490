/**
 * A change that `up` leaves out for now, because the change must first prove itself on the cluster in the setting
 * `after`, or on the canary nodes.
 */
export interface WaitsFor {
  /** The cluster in `after`. Absent for the reason `canaries`. */
  cluster?: string;
  /**
   * The change that waits: the release (Talos and Kubernetes), the newer defaults (chart and image versions) for a new
   * cluster, or the chart of `addon`.
   */
  change: "release" | "defaults" | "chart";
  /** Only for a chart: `cert-manager`, or `<downstream cluster>/cert-manager`. */
  addon?: string;
  /**
   * `deployment`: that cluster doesn't run the change yet. `soak`: it hasn't run it for long enough. `health`: it has, but
   * isn't healthy. `unknown`: its state can't be read. `canaries`: the upgrade pauses until you remove `rollout.canaries`.
   */
  reason: "deployment" | "soak" | "health" | "unknown" | "canaries";
  /** End of the soak time in ISO 8601. Absent for the other reasons, and if the soak time hasn't started. */
  until?: string;
  /** The reason, for people. */
  text: string;
}
