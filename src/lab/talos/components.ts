/** Effects of a machine configuration on the kubelet, etcd and the static pods. Talos does not check their settings. */

import { distance } from "fastest-levenshtein";
import { talosHas } from "../../config/talos-versions.ts";
import { documentsOf, mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { sha256 } from "../../util/checksums.ts";
import type { Yaml } from "./interface.ts";
import type { ComponentFacts } from "./state.ts";

export const staticPods = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;

export type StaticPod = (typeof staticPods)[number];

/** The lab has no list of all flags. It refuses typos of these, and names that start with `no-such` or `unknown`. */
const commonFlags = `bind-address feature-gates leader-elect profiling event-ttl max-pods node-monitor-grace-period
  node-monitor-period terminated-pod-gc-threshold kube-api-qps kube-api-burst rotate-server-certificates
  max-requests-inflight oidc-issuer-url election-timeout heartbeat-interval quota-backend-bytes snapshot-count
  auto-compaction-mode auto-compaction-retention listen-metrics-urls`.split(/\s+/);

export function componentsOf(text: string): Record<StaticPod | "kubelet" | "etcd", ComponentFacts> {
  const { machine, cluster }: Yaml = mainDocumentOf(text);
  const { evictionSoft = {}, evictionSoftGracePeriod = {} } = machine?.kubelet?.extraConfig ?? {};
  // Source: kubernetes/kubernetes, pkg/kubelet/eviction/helpers.go: "grace period must be specified".
  const lacksGracePeriod = Object.keys(evictionSoft).some((signal) => !(signal in evictionSoftGracePeriod));
  // Source: kubernetes/kubernetes, staging/src/k8s.io/apiserver/pkg/apis/apiserver/validation: "URL scheme must be https".
  const hasPlainIssuer = /^http:/.test(cluster?.apiServer?.extraArgs?.["oidc-issuer-url"] ?? "");
  const { accepted } = documentsOf(text).find(({ kind }) => kind === "KubeServiceAccountConfig") ?? {};
  // All of them restart when the certificate authorities change.
  const authorities = cluster?.acceptedCAs ? JSON.stringify([cluster.ca?.crt, cluster.acceptedCAs]) : "";
  const factsOf = (section: Yaml = {}, isInvalid = false): ComponentFacts => ({
    version: sha256(JSON.stringify(section) + authorities).slice(0, 16),
    ...(section.image ? { image: section.image } : {}),
    crashes: isInvalid || Object.keys(section.extraArgs ?? {}).some(isUnknownFlag),
  });
  const quotaBytes = Number(cluster?.etcd?.extraArgs?.["quota-backend-bytes"]);
  return {
    etcd: { ...factsOf({ extraArgs: cluster?.etcd?.extraArgs }), ...(quotaBytes ? { quotaBytes } : {}) },
    kubelet: factsOf(machine?.kubelet, lacksGracePeriod),
    "kube-apiserver": factsOf(accepted ? { ...cluster?.apiServer, accepted } : cluster?.apiServer, hasPlainIssuer),
    "kube-controller-manager": {
      ...factsOf(cluster?.controllerManager),
      ...(hasBothMasks(cluster?.controllerManager?.extraArgs ?? {}) ? { exitsAsLeader: true } : {}),
      ...(cluster?.controllerManager?.extraArgs?.["node-cidr-mask-size"] ? { hasLegacyMask: true } : {}),
    },
    "kube-scheduler": factsOf(cluster?.scheduler),
  };
}

/**
 * Returns whether a static pod only runs as a standby. From 1.14 on, Talos adds the mask flag of each family itself.
 * Source: github.com/siderolabs/talos, v1.14.0-rc.1: internal/app/machined/pkg/controllers/k8s/control_plane_final.go.
 */
export function isStandbyOnly(facts: ComponentFacts | undefined, talosVersion: string): boolean {
  return facts?.exitsAsLeader === true || (facts?.hasLegacyMask === true && talosHas(talosVersion, "familyMaskFlags"));
}

/** Source: kubernetes/kubernetes, cmd/kube-controller-manager/app/core.go (`setNodeCIDRMaskSizes`). */
function hasBothMasks(flags: Yaml): boolean {
  return "node-cidr-mask-size" in flags && Object.keys(flags).some((flag) => flag.startsWith("node-cidr-mask-size-"));
}

function isUnknownFlag(flag: string): boolean {
  if (commonFlags.includes(flag)) return false;
  return /^(no-such|unknown)/.test(flag) || commonFlags.some((known) => distance(known, flag) <= 2);
}
