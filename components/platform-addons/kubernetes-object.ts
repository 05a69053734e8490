import * as pulumi from "@pulumi/pulumi";
import type { KubernetesObject } from "../../src/model/facts.ts";

/**
 * Any Kubernetes object, built-in or custom.
 * Source: github.com/pulumi/pulumi-kubernetes v4.34.2, provider/pkg/provider/provider.go, `gvkFromURN`: a type needs a
 * group and a version. The SDK's `CustomResource` omits the group for the core API, so the provider rejects its
 * `kubernetes:v1:ConfigMap`.
 */
export class KubernetesResource extends pulumi.CustomResource {
  constructor(name: string, object: KubernetesObject, opts: pulumi.CustomResourceOptions) {
    const { apiVersion, kind } = object;
    const isCore = !apiVersion.includes("/");
    // The alias matches resources that were created with the SDK's `CustomResource`, whose type has no group.
    const aliases = isCore ? [{ type: `kubernetes:${apiVersion}:${kind}` }] : [];
    super(`kubernetes:${isCore ? `core/${apiVersion}` : apiVersion}:${kind}`, name, object, {
      ...opts,
      aliases: [...(opts.aliases ?? []), ...aliases],
    });
  }
}
