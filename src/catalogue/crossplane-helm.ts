import { z } from "zod";
import { defineAddon, type KubernetesObject } from "../addons/addon.ts";
import { imageOf } from "../model/defaults/images.ts";

/**
 * Name of Crossplane's Helm provider and of its service account. The prefix avoids the names that users give their own
 * providers.
 */
export const helmProvider = "orrery-provider-helm";

const settings = z.strictObject({
  /** Installs provider-helm. Set it to false if the cluster already has it, because Crossplane cannot run two. @default true */
  provider: z.boolean().default(true),
});

export default defineAddon({
  description: "Crossplane's provider for Helm charts, and in a downstream cluster the kind `PlatformService`",
  tested: "process",
  sources: ["https://github.com/crossplane-contrib/provider-helm, v1.4.0: package/, examples/namespaced/"],
  namespace: { name: "crossplane-system" },
  namespaceReason: "its objects have no namespace",
  settings,
  needs: () => [{ capability: "crd:apiextensions.crossplane.io" }],
  objects: (facts, { provider }) => (provider ? providerObjects(imageOf("provider-helm", facts)) : []),
  workloads: () => [],
});

const metadata = { name: helmProvider };
const runtime = { apiVersion: "pkg.crossplane.io/v1beta1", kind: "DeploymentRuntimeConfig" };
const providerObjects = (image: string): KubernetesObject[] => [
  { ...runtime, metadata, spec: { serviceAccountTemplate: { metadata } } },
  {
    apiVersion: "pkg.crossplane.io/v1",
    kind: "Provider",
    metadata: { ...metadata, annotations: { "pulumi.com/waitFor": "condition=Healthy" } },
    spec: {
      package: image,
      runtimeConfigRef: { ...runtime, ...metadata },
    },
  },
];
