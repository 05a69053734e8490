/** Add-ons and settings of a downstream cluster that follow from other keys of the stack file, which can override them. */

import { mergeAddons } from "../../../addons/merge.ts";
import { isChosen } from "../../../addons/plan/addon-selection.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { kubernetesLogin } from "../../../catalogue/openbao/vault-login.ts";
import type { AppsLayout } from "../../../config/addons.ts";
import { appsLayoutOf } from "../../../config/downstream.ts";
import type { DownstreamClusterConfig, DownstreamConfig } from "../../../config/index.ts";
import { metricsPath } from "../resources/services/metrics.ts";
import { type ManagementCluster, metricsReceiverOf } from "./management.ts";

type Settings = DownstreamConfig["addons"];

export interface Site extends ManagementCluster {
  downstream: DownstreamConfig;
  /** Storage of the disks on Proxmox VE. */
  storage: string;
}

/** Returns the add-on settings of a cluster. */
export function addonsOf(name: string, site: Site): Settings {
  const { downstream } = site;
  const cluster = downstream.clusters[name] as DownstreamClusterConfig;
  const { addons, has, details } = configured(name, site);
  const vault = vaultAccess(site);
  const { pki = "pki", path = "secret" } = typeof downstream.vault === "object" ? downstream.vault : {};
  // An add-on with its own server keeps it.
  const withVault = (addon: string, more: object): Settings =>
    vault && !details(addon).settings?.vault
      ? { [addon]: { settings: { vault: { ...vault, login: "kubernetes", ...more } } } }
      : {};
  const hasInjector = has("openbao-injector") || Object.keys(cluster.databases ?? {}).length > 0;
  const implied: Settings = {
    ...withVault("external-secrets", { path }),
    ...withVault("cert-manager", pki === "pki" ? {} : { path: `${pki}/sign/${kubernetesLogin.mountOf(name)}` }),
    ...(vault && hasInjector ? { "openbao-injector": { settings: vault } } : {}),
    ...(appsOf(cluster, downstream) === "agent" ? agent(site, appsLayoutOf(cluster, downstream)) : {}),
    ...(has("proxmox-csi") ? proxmoxVolumes(site) : {}),
    ...(has("harvester-csi") ? { "snapshot-controller": true } : {}),
    ...monitoring(name, site),
  };
  return mergeAddons(implied, addons);
}

export function appsOf({ apps }: DownstreamClusterConfig, downstream: DownstreamConfig): DownstreamConfig["apps"] {
  return apps ?? downstream.apps;
}

/** Returns the server as downstream clusters reach it. */
function vaultAccess({ downstream: { vault }, offers }: Site): Record<string, unknown> | undefined {
  if (vault === true) return { url: `https://${offers.openbao?.host ?? "openbao"}:8200`, privateAuthority: true };
  if (vault === false) return undefined;
  const { url, namespace, authority } = vault;
  return { url, ...(namespace ? { namespace } : {}), ...(authority ? { authority } : {}) };
}

/** The cluster reads the repository with its own Argo CD, and its agent reports to the management cluster. */
function agent({ offers, facts }: Site, apps: AppsLayout): Settings {
  if (!offers.argocd) return {};
  const layout = apps === "single" ? "downstream" : "downstream-workloads";
  const { url, revision, username } = offers.argocd.repository;
  const principal = offers["argocd-agent-principal"]?.host ?? `argocd-agent.${facts.domain}`;
  return {
    argocd: { settings: { repository: { url, revision, layout, ...(username ? { username } : {}) } } },
    "argocd-agent": { settings: { principal, mode: "autonomous" } },
    reloader: true,
  };
}

function proxmoxVolumes({ downstream: { proxmox }, storage }: Site): Settings {
  if (!proxmox) return {};
  const { url, insecure = false, authority } = proxmox;
  const settings = {
    url: new URL("/api2/json", url).href,
    insecure,
    ...(authority ? { authority } : {}),
    storageClasses: [{ name: "proxmox", storage, default: true }],
  };
  return { "proxmox-csi": { settings } };
}

/** Returns the add-ons that the stack file itself enables for a cluster. */
function configured(name: string, { downstream }: Site) {
  const { labels, addons: own } = downstream.clusters[name] as DownstreamClusterConfig;
  const addons = mergeAddons(downstream.addons, own);
  const chosen = catalogue().filter((entry) => isChosen(entry, { addons, labels }));
  const has = (addon: string) => chosen.some((entry) => entry.name === addon);
  const details = (addon: string) => (typeof addons[addon] === "object" ? addons[addon] : {});
  return { addons, chosen, has, details };
}

/** Returns where a cluster keeps its metrics; undefined if it has none, or if the stack file decides. */
function metricsPlace(name: string, site: Site): "central" | "memory" | undefined {
  const { chosen, has, details } = configured(name, site);
  const { existingSecrets, settings = {} } = details("kube-prometheus-stack");
  const sets = (...keys: string[]) => keys.some((key) => key in settings);
  if (!has("kube-prometheus-stack") || existingSecrets) return undefined;
  const isOwn = sets("report", "alerts", "receive", "login", "retentionDays", "grafanaHost");
  if (metricsReceiverOf(site) && !isOwn) return "central";
  const hasVolumes =
    chosen.some(({ volumeDrivers }) => volumeDrivers) || site.downstream.provided.includes("default-storage-class");
  return hasVolumes || sets("report", "storageGiB", "storageClass") ? undefined : "memory";
}

function monitoring(name: string, site: Site): Settings {
  const place = metricsPlace(name, site);
  const receiver = place === "central" && metricsReceiverOf(site);
  const report = receiver && { url: `https://${receiver.host}${metricsPath}`, privateAuthority: !!receiver.authority };
  return place ? { "kube-prometheus-stack": { settings: { storageGiB: 0, ...(report ? { report } : {}) } } } : {};
}

export function metricsWarnings(name: string, site: Site): string[] {
  if (metricsPlace(name, site) !== "memory") return [];
  return [
    `cluster ${name}: its metrics are lost with Prometheus' pod, because it has no volumes; enable proxmox-csi or harvester-csi there, or set addons.kube-prometheus-stack.settings.receive in the management cluster`,
  ];
}
