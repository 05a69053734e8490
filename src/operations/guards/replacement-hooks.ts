/**
 * Pulumi hooks that refuse to replace the secrets and machines of a deployed cluster, whether the cause is an edit,
 * `--replace` or a new version of a Pulumi provider. They are a last defense: the checks at the start of a run find
 * most causes earlier, and explain them better.
 */

import type * as pulumi from "@pulumi/pulumi";
import { cli, orrery, settingsPlace, stackFileCommand } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import type { Deployed, NodePlan } from "../../model/facts.ts";
import { refusalHook, type Step } from "../hooks/guard-hooks.ts";
import type { DeployedStack } from "./deployed-stack.ts";

export function keepSecrets(cluster: string, { hasSecrets, nodes }: Deployed): pulumi.ResourceHook {
  const problemOf = async () => {
    if (hasSecrets) return replacedSecrets(cluster);
    if ([...nodes.values()].every(({ address }) => address === undefined)) return undefined;
    return `the secrets of cluster ${cluster} are missing from the state, and its nodes accept no others; restore the state from its backup: ${cli("pulumi")} stack import`;
  };
  return refusalHook("secrets", `${cluster}-keep-secrets`, problemOf);
}

export function replacedSecrets(cluster: string): string {
  return `the secrets of cluster ${cluster} cannot be replaced, because its nodes accept no others; to get new ones, run ${orrery(`recover ${hintedStack(cluster)} --new-keys --key <file>`)}`;
}

/**
 * Refuses to replace a machine configuration. The engine would run the hooks of a new node, which skip the health
 * checks.
 */
export function keepConfigurations(cluster: string, stack: DeployedStack): pulumi.ResourceHook {
  const reasonOf = (_: unknown, node: string): string => replacedConfiguration(node);
  return stack.refuseReplacement("configuration-replacement", `${cluster}-keep-configuration`, reasonOf);
}

export function replacedConfiguration(node: string): string {
  return `the configuration of ${node} cannot be replaced, because that would skip its health checks; \`up\` applies a changed one without --replace or a taint`;
}

export function replacedMachine(name: string): string {
  return `${name} cannot be replaced in place, because the cluster still needs its data; to replace it, run ${stackFileCommand(`replace ${hintedStack("<cluster>")} ${name}`)}`;
}

/**
 * Creates the hook for the deletion of machines, which protects those whose nodes are still planned.
 * @returns the hook, and a set to which the caller must add each machine once Pulumi has registered it
 */
export function machineGuard(cluster: string, nodes: readonly NodePlan[], isProtected: boolean, stack: DeployedStack) {
  const registered = new Set<string>();
  const problemOf = async ({ name }: Step) => {
    if (!nodes.some((node) => node.name === name)) return undefined;
    // A registered machine is deleted by a destroy. A replacement deletes it before its registration returns.
    if (registered.has(name)) {
      if (isProtected) return `cluster ${cluster} is protected; set \`protect: false\` to destroy it`;
      // Refuse to delete a single machine. The resource that normally refuses a partial destroy (the deletion guard)
      // does not cover the machines of an `up` that has failed.
      return stack.isReplaced()
        ? `${name} is only deleted with its whole cluster; to delete it alone, remove the node from ${settingsPlace()} and run \`up\``
        : undefined;
    }
    return replacedMachine(name);
  };
  return { hook: refusalHook("machines", `${cluster}-keep-machine`, problemOf), registered };
}
