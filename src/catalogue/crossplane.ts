import { z } from "zod";
import { defineAddon, deployments, type KubernetesObject } from "../addons/addon.ts";
import { spreadOverNodes } from "../addons/placement.ts";
import type { DefaultsFacts } from "../model/defaults/defaults.ts";
import { imageOf } from "../model/defaults/images.ts";

const settings = z.strictObject({
  /** Replicas of Crossplane, one of them active. @default 1 */
  replicas: z.number().int().min(1).default(1),
  /** Additional functions by name, each a package with its version. @default none */
  functions: z.record(z.string(), z.string().regex(/:v\d+\.\d+\.\d+$/, "a package with its version")).default({}),
});

const functions = (facts: DefaultsFacts): Record<string, string> => ({
  "function-auto-ready": imageOf("function-auto-ready", facts),
  "function-go-templating": imageOf("function-go-templating", facts),
});

export default defineAddon({
  description: "custom APIs for platform resources, with the functions that compositions use",
  tested: "process",
  sources: [
    "https://github.com/crossplane/crossplane, v2.3.4: cluster/charts/crossplane/, cluster/crds/",
    "https://github.com/crossplane-contrib/function-go-templating, v0.12.2: package/crossplane.yaml, README.md",
    "https://github.com/crossplane-contrib/function-auto-ready, v0.7.0: package/crossplane.yaml",
    "https://github.com/crossplane-contrib/provider-kubernetes, v1.2.1: package/crossplane.yaml, package/crds/, examples/namespaced/provider/",
  ],
  chart: { repository: "https://charts.crossplane.io/stable", name: "crossplane", version: "2.5.0" },
  // Source: crossplane/docs, guides/upgrade-to-crossplane-v2.md.
  upgradePath: { up: "minor", down: "minor" },
  namespace: { name: "crossplane-system", podSecurity: "baseline" },
  movable: true,
  settings,
  values: (_, { replicas }) => ({
    replicas,
    leaderElection: true,
    topologySpreadConstraints: spreadOverNodes({ app: "crossplane" }),
    resourcesCrossplane: { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } },
    resourcesRBACManager: { requests: { cpu: "20m", memory: "128Mi" }, limits: { memory: "512Mi" } },
    metrics: { enabled: true },
  }),
  objects: (facts, chosen) => [
    ...Object.entries({ ...functions(facts), ...chosen.functions }).map(([name, image]) => ({
      apiVersion: "pkg.crossplane.io/v1",
      kind: "Function",
      metadata: { name },
      spec: { package: image },
    })),
    ...providerObjects(imageOf(name, facts)),
  ],
  provides: () => ["crd:apiextensions.crossplane.io"],
  definitions: {
    "apiextensions.crossplane.io/v1": { clusterWide: ["Composition", "CompositionRevision"] },
    "apiextensions.crossplane.io/v2": { clusterWide: ["CompositeResourceDefinition"] },
    "pkg.crossplane.io/v1": {
      clusterWide: "Configuration ConfigurationRevision Function FunctionRevision Provider ProviderRevision".split(" "),
    },
    "pkg.crossplane.io/v1beta1": { clusterWide: ["DeploymentRuntimeConfig", "ImageConfig", "Lock"] },
  },
  // An init container registers the CRDs before Crossplane starts.
  definitionsFrom: "crossplane",
  workloads: () => deployments("crossplane", "crossplane-rbac-manager"),
});

const name = "provider-kubernetes";
const runtime = { apiVersion: "pkg.crossplane.io/v1beta1", kind: "DeploymentRuntimeConfig" };
/**
 * Returns the objects that install provider-kubernetes, which applies Kubernetes objects for compositions. Its service
 * account has a fixed name, and only the permissions that other objects grant it.
 */
const providerObjects = (image: string): KubernetesObject[] => [
  { ...runtime, metadata: { name }, spec: { serviceAccountTemplate: { metadata: { name } } } },
  {
    apiVersion: "pkg.crossplane.io/v1",
    kind: "Provider",
    // The provider's CRDs only exist once it is healthy.
    metadata: { name, annotations: { "pulumi.com/waitFor": "condition=Healthy" } },
    spec: {
      package: image,
      runtimeConfigRef: { ...runtime, name },
    },
  },
];
