/**
 * Warns about a patch that shortens the lifetime of admin kubeconfigs. Orrery's own kubeconfig comes from Talos, and so
 * has the lifetime that a patch sets. A short one would always be due for renewal, and could expire during an upgrade.
 * Source: github.com/siderolabs/terraform-provider-talos, v0.11.0: pkg/talos/talos_cluster_kubeconfig_resource.go.
 */
import { orrery } from "../../../config/command-name.ts";
import { noticeDays, renewalDays } from "../../../model/credential-renewal.ts";
import { settingAt } from "../patches/stack-patches.ts";
import { secondsOf } from "./kubelet-fields.ts";
import { type Check, findingAt } from "./subject.ts";

const key = "cluster.adminKubeconfig.certLifetime";

export const shortKubeconfig: Check = (subject) => {
  // Cluster API issues the kubeconfigs of its clusters itself.
  if (subject.role === "worker" || !subject.node) return [];
  // Zero selects Talos' default of a year.
  const seconds = secondsOf(settingAt(subject.main, key));
  if (!seconds || seconds > noticeDays * 86_400) return [];
  const isAlwaysDue = seconds <= renewalDays * 86_400;
  const effect = isAlwaysDue
    ? "is then always drift, and can expire during an upgrade"
    : "is then always reported as expiring";
  // Only a warning, because an error would also stop the repair and the recovery of a cluster that has the patch.
  return findingAt(subject, key, {
    isWarning: true,
    ...(isAlwaysDue && { risk: "short-kubeconfig" }),
    message: `also limits Orrery's own kubeconfig, which ${effect}`,
    hint: `remove it from the patch, and use \`${orrery("credentials <cluster> <colleague>")}\` for short-lived kubeconfigs`,
  });
};
