/**
 * Longhorn's settings. The chart only lists those that have a value. The manager writes the listed ones whenever that list
 * changes, and keeps all others. It tries to apply tolerations when their setting changes and once an hour, and fails while
 * a volume is attached.
 * Source: github.com/longhorn/longhorn, v1.12.1: chart/templates/default-setting.yaml; github.com/longhorn/longhorn-manager,
 * v1.12.1: datastore/longhorn.go (`UpdateCustomizedSettings`), controller/setting_controller.go (`updateTaintToleration`).
 */
import { parse, stringify } from "yaml";
import type { Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

const apiVersion = "longhorn.io/v1beta2";
const file = "default-setting.yaml";
const versionKey = "longhorn.io/configmap-resource-version";
/** The lab has no pods of Longhorn that could show their tolerations. */
const appliedKey = "lab/applied";
const attemptKey = "lab/attempt";
const hourMs = 3_600_000;

const defaults = {
  "default-data-path": "/var/lib/longhorn",
  "node-drain-policy": "block-if-contains-last-replica",
  "kubernetes-cluster-autoscaler-enabled": "false",
  "taint-toleration": "",
};

/** Returns the content of the chart's ConfigMap. */
export function settingsData(values: Yaml = {}): Record<string, string> {
  const entries = Object.entries(values ?? {})
    .filter(([, value]) => value != null)
    .map(([key, value]) => [key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`), value]);
  return { [file]: stringify(Object.fromEntries(entries)) };
}

export function applySettings(api: ClusterApi, namespace: string): void {
  const data: Yaml = api.get("v1", "ConfigMap", "longhorn-default-setting", namespace)?.data;
  // A stored lab has one key for each setting. It can lack the drain policy, and can have a single node.
  const listed = data?.[file] ? parse(data[file]) : { "node-drain-policy": "allow-if-replica-is-stopped", ...data };
  const version = JSON.stringify(listed);
  const isAttached = api.all("volumes.longhorn.io").some(({ status }) => status && status.robustness !== "unknown");
  for (const [name, usual] of Object.entries(defaults)) {
    const live = api.get(apiVersion, "Setting", name, namespace);
    const {
      [versionKey]: seen,
      [appliedKey]: before,
      [attemptKey]: last,
      ...others
    } = live?.metadata.annotations ?? {};
    const value = String((seen === version ? undefined : listed[name]) ?? live?.value ?? usual);
    const ageMs = api.world.clock.nowMs - Date.parse(String(live?.metadata.creationTimestamp));
    const isPending = name === "taint-toleration" && before !== undefined && before !== value;
    const attempt = isPending ? JSON.stringify([version, value, others, Math.floor(ageMs / hourMs)]) : "";
    const applied = isPending && (isAttached || attempt === last) ? before : value;
    const metadata = {
      name,
      namespace,
      annotations: { ...others, [versionKey]: version, [appliedKey]: applied, [attemptKey]: attempt },
    };
    const setting = { apiVersion, kind: "Setting", metadata, value };
    if (seen !== version || before !== applied || attempt !== last) api.apply(setting);
    api.setStatus(setting, { applied: applied === value });
  }
}

export function settingOf(api: ClusterApi, name: keyof typeof defaults, namespace: string): string {
  return String(api.get(apiVersion, "Setting", name, namespace)?.value ?? defaults[name]);
}
