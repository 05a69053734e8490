/**
 * Builds state entries as Pulumi's engine and the providers would have stored them. This needs their private fields.
 * Only this file names those fields, except for one that the program also reads.
 */
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { inputsField } from "../../addons/delivery/stored-inputs.ts";
import { isOfFamily, types } from "../../model/resource-types.ts";
import { type StackName, urnOf } from "../../model/urn.ts";
import type { Bag, DeploymentResource } from "./format.ts";
import { asSecret } from "./secrets.ts";

/**
 * Defaults that the provider only adds to the outputs, and never reads. Without them, a file is updated and an applier
 * replaced. Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go and
 * fwprovider/cluster/sdn/applier.
 */
const defaultOutputs: Record<string, Bag> = {
  [types.downloadedFile]: { uploadTimeout: 600, verify: true },
  [types.sdnApplier]: { onCreate: true, onDestroy: true },
};

/**
 * Returns a resource as if it had been created with an ID, so that a refresh finds its object. For downloaded files and
 * subnets, the provider takes the ID from the outputs, and not from the request.
 * Source: github.com/pulumi/pulumi-terraform-bridge, pkg/pf/tfbridge/provider_read.go (`refreshResource`).
 */
export function asCreated(resource: DeploymentResource, id: string): DeploymentResource {
  const { type, inputs } = resource;
  const outputs = { ...defaultOutputs[type], ...inputs, ...(isOfFamily(type, "proxmox") ? { id } : {}) };
  return { ...resource, custom: true, id, outputs };
}

/**
 * Returns the outputs of a resource of a Terraform provider with the version of their format. Without it, the provider
 * would convert them from its first format.
 * Source: github.com/pulumi/pulumi-terraform-bridge, pkg/pf/tfbridge/resource_state.go (`parseMeta`).
 */
export function withSchemaVersion(outputs: Bag, version: number): Bag {
  return { ...outputs, __meta: JSON.stringify({ schema_version: String(version) }) };
}

/**
 * Returns properties of a resource of a Terraform provider whose lists can be changed. The bridge describes their types by
 * position, and does without that description.
 */
export function withoutTypeDescription({ __pulumi_raw_state_delta: _, ...others }: Bag): Bag {
  return others;
}

/**
 * Returns a Helm release as if it had been created. The provider stores the values that it reads from a release as secrets
 * only if those of its inputs are.
 * Source: github.com/pulumi/pulumi-kubernetes, provider/pkg/provider/helm_release.go (`Read`, `checkpointRelease`).
 */
export function asCreatedRelease(planned: DeploymentResource, id: string): DeploymentResource {
  const inputs = { ...planned.inputs, values: asSecret({}) };
  return { ...planned, id, inputs, outputs: { ...inputs, [inputsField]: asSecret(inputs) } };
}

/**
 * Returns the default provider that the engine would create for a plugin.
 * Source: github.com/pulumi/pulumi, pkg/resource/deploy/providers.
 */
export function defaultProvider(
  stack: StackName,
  type: string,
  { version, server }: { version: string; server: string },
): DeploymentResource {
  const urn = urnOf(stack, [type], `default_${version.replaceAll(".", "_")}_${server.replace("://", "_/")}`);
  const inputs = { __internal: { pluginDownloadURL: server }, version };
  return { urn, type, custom: true, id: randomUUID(), inputs, outputs: { version } };
}

/**
 * Returns a Proxmox provider that reads its token from a variable; the same object if it already does.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/providers/registry.go (`GetEnvironmentVariableMappings`).
 */
export function withTokenVariable(provider: DeploymentResource, variable: string): DeploymentResource {
  const internal = (provider.inputs?.__internal ?? {}) as Bag;
  const envVarMappings = { [variable]: "PROXMOX_VE_API_TOKEN" };
  if (isDeepStrictEqual(internal.envVarMappings, envVarMappings)) return provider;
  // The provider prefers a token in its arguments to the variable.
  const { apiToken: _, ...inputs } = provider.inputs ?? {};
  return { ...provider, inputs: { ...inputs, __internal: { ...internal, envVarMappings } } };
}
