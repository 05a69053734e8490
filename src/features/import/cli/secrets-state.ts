/**
 * Puts the secrets of a running cluster into a state. The Talos provider reads them as for `pulumi import`, which needs a
 * language plugin and refuses a resource that the state has. A refresh of a resource without outputs sends the same request.
 * Source: github.com/pulumi/pulumi-terraform-bridge: pkg/pf/tfbridge/provider_read.go and pkg/tfbridge/provider.go
 * (`isRefresh`); github.com/siderolabs/terraform-provider-talos, v0.11.0: talos_machine_secrets_resource.go (`ImportState`).
 */
import { closeSync, existsSync, openSync, rmSync } from "node:fs";
import type { EngineStack, OperationOptions } from "../../../cli/engine/engine.ts";
import { resourcesOf, withResources } from "../../../cli/state/format.ts";
import { types } from "../../../model/resource-types.ts";
import { isPartOf, stackOf, urnOf } from "../../../model/urn.ts";
import { withPrivateFolder } from "../../../util/private-folder.ts";

/**
 * Replaces the secrets of the cluster in a stack's state, and changes nothing else. After an interruption, the state has
 * the old secrets or the new ones.
 * @param bundle text of `secrets.yaml`
 */
export async function replaceSecrets(stack: EngineStack, bundle: string, options: OperationOptions): Promise<void> {
  const before = await stack.state.read();
  const current = resourcesOf(before).find(({ urn }) => isPartOf(urn, types.talosCluster, types.secrets));
  if (!current) throw new Error(`the state of stack ${stack.name} has no secrets`);
  // Outside of the component, the program does not take it for the cluster's secrets.
  const urn = urnOf(stackOf(current.urn), [types.secrets], "imported-secrets");
  const others = resourcesOf(before).filter((each) => each.urn !== urn);
  const { provider, inputs, additionalSecretOutputs } = current;
  const refreshed = await withSecretFile(bundle, (id) => {
    const temporary = { urn, type: types.secrets, custom: true, id, provider, inputs, additionalSecretOutputs };
    return stack.state.search(before, {
      state: withResources(before, [...others, temporary]),
      urns: [urn],
      refresh: (urns) => stack.refresh(urns, options),
      fallback: withResources(before, others),
    });
  });
  const read = resourcesOf(refreshed).find((each) => each.urn === urn);
  if (!read?.outputs?.machineSecrets) throw new Error("the Talos provider has not read the secrets");
  // The provider reports v1.3 for all imported secrets, but the version determines the format of machine configurations.
  const outputs = { ...read.outputs, talosVersion: inputs?.talosVersion };
  const replaced = others.map((each) => (each === current ? { ...each, outputs } : each));
  // In Pulumi Cloud, a new stack only gets its secrets provider with its first operation.
  await stack.state.replace(refreshed, withResources(refreshed, replaced));
}

/** On Linux, the file has no name while it is used, so that even a killed process leaves nothing. */
function withSecretFile<T>(content: string, work: (path: string) => Promise<T>): Promise<T> {
  return withPrivateFolder(async ({ write }) => {
    const file = await write("secrets.yaml", content);
    const descriptor = openSync(file, "r");
    try {
      const unnamed = `/proc/${process.pid}/fd/${descriptor}`;
      if (!existsSync(unnamed)) return await work(file);
      rmSync(file);
      return await work(unnamed);
    } finally {
      closeSync(descriptor);
    }
  });
}
