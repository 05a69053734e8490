/** The administrator's talosconfig and kubeconfig. */
import type { Command } from "@pulumi/command/local/command.js";
import * as pulumi from "@pulumi/pulumi";
import { getConfigurationOutput as getClientConfiguration } from "@pulumiverse/talos/client/getConfiguration.js";
import { Kubeconfig } from "@pulumiverse/talos/cluster/kubeconfig.js";
import type { Secrets } from "@pulumiverse/talos/machine/secrets.js";
import { withEndpoint } from "../../src/model/endpoint.ts";
import { onlineNodes } from "../../src/model/offline.ts";
import { isExpired } from "../../src/operations/certificates/valid-credentials.ts";
import { controlPlanesOf } from "../../src/operations/clients/cluster-nodes.ts";
import { addressOf, type ClusterContext } from "./args.ts";

export function renderTalosconfig({ parent, facts }: ClusterContext, secrets: Secrets): pulumi.Output<string> {
  const { talosConfig } = getClientConfiguration(
    {
      clusterName: facts.name,
      clientConfiguration: pulumi.secret(secrets.clientConfiguration),
      endpoints: controlPlanesOf(facts.nodes).map(addressOf),
    },
    { parent },
  );
  // Add the dependency on the secrets again. The SDK drops it if a preview does not know the arguments of a provider
  // function.
  return pulumi.secret(pulumi.all([talosConfig, secrets.urn]).apply(([text]) => text));
}

export function createKubeconfig(
  { name, parent, facts, deployed }: ClusterContext,
  secrets: Secrets,
  bootstrap: Command,
): pulumi.Output<string> {
  const [first] = controlPlanesOf(onlineNodes(facts.nodes));
  const kubeconfig = new Kubeconfig(
    `${name}-kubeconfig`,
    { clientConfiguration: pulumi.secret(secrets.clientConfiguration), node: first ? addressOf(first) : "" },
    {
      parent,
      dependsOn: bootstrap,
      additionalSecretOutputs: ["clientConfiguration", "kubernetesClientConfiguration"],
    },
  );
  const known = knownCredentials(kubeconfig.kubeconfigRaw, kubeconfig, deployed.kubeconfig);
  return facts.tokenIssuer ? known.apply((text) => withEndpoint(text, facts.addresses.endpoint)) : known;
}

/**
 * Returns a talosconfig or kubeconfig as a secret whose value is also known in a preview. `up` uses `renewed`, which
 * the resource `source` renews in the month before the credentials expire. A preview cannot know a renewed value, and
 * would show every add-on as changed, so it uses `current`: the credentials from the state, if there are any.
 *
 * Limitation: a plan saved with `--save-plan` comes from a preview, so it cannot contain a renewal. Leaving the
 * kubeconfig unknown would not fix that: Pulumi then skips the Kubernetes provider's `Check`, and the defaults that
 * `Check` adds to each Helm release during `up` violate the plan.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/plugin/provider_plugin.go (`Check`).
 */
export function knownCredentials(
  renewed: pulumi.Output<string>,
  source: pulumi.Resource,
  current?: () => string,
): pulumi.Output<string> {
  if (!current) return pulumi.secret(renewed);
  if (pulumi.runtime.isDryRun()) return pulumi.secret(source.urn.apply(current));
  // A refresh and a destroy also run the program, but renew nothing, so `renewed` can have expired. `current()` still
  // works then, because it replaces an expired client certificate with one that it signs with the cluster's CA from the
  // state (see `validCredentials`).
  return pulumi.secret(renewed.apply((text) => (isExpired(text) ? current() : text)));
}
