import type { AddonPlan } from "../../../../addons/addon.ts";
import { valueAt } from "../../../../config/schema-tree.ts";

const addon = "kube-prometheus-stack";

/** Values of the chart that configure receivers, or name another place that does. */
const receiverValues = [
  "alertmanager.config.receivers",
  "alertmanager.stringConfig",
  "alertmanager.alertmanagerSpec.useExistingSecret",
  "alertmanager.alertmanagerSpec.configSecret",
  "alertmanager.alertmanagerSpec.alertmanagerConfiguration",
  "prometheus.prometheusSpec.alertingEndpoints",
  "prometheus.prometheusSpec.additionalAlertManagerConfigs",
];

/** Returns one warning if a cluster runs an Alertmanager that sends its alerts nowhere. */
export function receiverWarnings(addons: readonly AddonPlan[], provided: readonly string[]): string[] {
  const values = addons.find(({ name }) => name === addon)?.values;
  if (!values || valueAt(values, ["alertmanager", "enabled"]) === false) return [];
  const hasReceiver =
    provided.includes("alert-receiver") ||
    receiverValues.some((path) => valueAt(values, path.split("."))) ||
    addons.some(({ objects }) => objects.some(({ kind }) => kind === "AlertmanagerConfig"));
  if (hasReceiver) return [];
  return [
    `add-on ${addon}: alerts have no receiver, so you are not notified of failed backups or nodes; set addons.${addon}.settings.alerts, or add alert-receiver to provided if another tool configures one`,
  ];
}
