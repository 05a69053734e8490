/**
 * Autoscaler of a downstream cluster. It runs in the management cluster, so that the downstream cluster contains no
 * credentials for Cluster API.
 * Source: github.com/kubernetes/autoscaler, cluster-autoscaler-chart-9.59.0:
 * cluster-autoscaler/charts/cluster-autoscaler/ values.yaml, templates/deployment.yaml (`kubeconfig-incluster`: the
 * first is the cluster that is scaled, the second the one with Cluster API), templates/role.yaml; Cluster API writes
 * the Secret `<cluster>-kubeconfig` with the key `value`. cluster-autoscaler/README.md: the version must match the
 * scaled cluster, because the autoscaler simulates its scheduler.
 */

import type { Chart } from "../../../addons/addon.ts";
import { plainVersion } from "../../../config/addons.ts";
import { minorNumber, minorOf } from "../../../config/compatibility.ts";
import { defaultsOf, releasedVersions } from "../../../model/defaults/defaults.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { cascade } from "../../gitops/delivery/argocd.ts";
import { fluxRelease } from "../../gitops/delivery/flux.ts";
import type { DownstreamCluster } from "../plan/downstream-cluster.ts";
import { isAutoscaled } from "../plan/machine-groups.ts";

export const autoscalerChart = {
  repository: "https://kubernetes.github.io/autoscaler",
  name: "cluster-autoscaler",
  version: "9.61.0",
} as const;

/** Latest autoscaler for each Kubernetes version, for the defaults `next`. All of them support v1beta2 of Cluster API. */
export const autoscalerTags: Readonly<Record<string, string>> = {
  "1.30": "v1.30.7",
  "1.31": "v1.31.5",
  "1.32": "v1.32.7",
  "1.33": "v1.33.6",
  "1.34": "v1.34.6",
  "1.35": "v1.35.3",
  "1.36": "v1.36.2",
  "1.37": "v1.37.0",
};

export interface AutoscalerPlan {
  name: string;
  namespace: string;
  /** Version of the chart. @default that of `autoscalerChart` */
  version?: string;
  values: Record<string, unknown>;
}

export function autoscalerName(cluster: string): string {
  return `${cluster}-autoscaler`;
}

/** Returns the autoscaler of a cluster; undefined if the stack file sets the number of workers. */
export function autoscaler({ name, config, release, defaults }: DownstreamCluster): AutoscalerPlan | undefined {
  if (!isAutoscaled(config)) return undefined;
  const tags = releasedVersions[defaultsOf({ release, defaults })]?.autoscalers ?? autoscalerTags;
  const tag = tags[minorOf(release.kubernetes)];
  const version = release.charts?.[autoscalerChart.name];
  return {
    name: autoscalerName(name),
    namespace: name,
    ...(version ? { version: plainVersion(version) } : {}),
    values: {
      fullnameOverride: autoscalerName(name),
      // If the cluster's version is unknown, the chart's default is used.
      ...(tag ? { image: { tag } } : {}),
      cloudProvider: "clusterapi",
      clusterAPIMode: "kubeconfig-incluster",
      clusterAPIKubeconfigSecret: `${name}-kubeconfig`,
      autoDiscovery: { clusterName: name, namespace: name },
      extraArgs: {
        // Without this, a larger minimum only takes effect when pods cannot be scheduled.
        "enforce-node-group-min-size": "true",
        // By default, it deletes a machine that is not a node after 15 minutes.
        "max-node-provision-time": `${config.startTimeoutSeconds}s`,
      },
      // References in v1beta2 have no version. Before 1.35, the autoscaler assumes the newest one of all infrastructure
      // providers, and waits for templates that Proxmox does not have in the version of Harvester or Tinkerbell.
      ...(minorNumber(release.kubernetes) < 35 ? { extraEnv: { CAPI_VERSION: "v1beta1" } } : {}),
      // In the management cluster, it only has permissions in the cluster's own namespace.
      rbac: {
        clusterScoped: false,
        // The chart's role lacks the machine templates, for whose list the autoscaler waits without a limit.
        additionalRules: [
          {
            apiGroups: ["infrastructure.cluster.x-k8s.io"],
            resources: [`${config.infrastructure}machinetemplates`],
            verbs: ["get", "list", "watch"],
          },
        ],
      },
      resources: { requests: { cpu: "20m", memory: "64Mi" }, limits: { memory: "256Mi" } },
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 65_534,
        runAsGroup: 65_534,
        seccompProfile: { type: "RuntimeDefault" },
      },
      containerSecurityContext: {
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { drop: ["ALL"] },
      },
    },
  };
}

export function chartOfAutoscaler({ version = autoscalerChart.version }: AutoscalerPlan): Chart {
  return { ...autoscalerChart, version };
}

/** Returns the objects with which an engine installs the autoscaler from Git. */
export function autoscalerObjects(plan: AutoscalerPlan, engine: "argocd" | "flux"): KubernetesObject[] {
  if (engine === "argocd") return [autoscalerApplication(plan)];
  // Its pod cannot start before the cluster has a kubeconfig.
  const waiting = { awaited: false, timeoutSeconds: 600, afterReleases: [] };
  return fluxRelease({ ...plan, ...waiting, chart: chartOfAutoscaler(plan), fromGit: true });
}

function autoscalerApplication(plan: AutoscalerPlan): KubernetesObject {
  const { name, namespace, values } = plan;
  const { repository: repoURL, name: chart, version: targetRevision } = chartOfAutoscaler(plan);
  const metadata = { name, namespace: "argocd", finalizers: [cascade] };
  return {
    apiVersion: "argoproj.io/v1alpha1",
    kind: "Application",
    metadata,
    spec: {
      project: "default",
      source: { repoURL, chart, targetRevision, helm: { releaseName: name, valuesObject: values } },
      destination: { server: "https://kubernetes.default.svc", namespace },
      syncPolicy: { automated: { prune: true, selfHeal: true }, retry: { limit: -1 } },
    },
  };
}
