/** Configures a VyOS router over SSH. */
import { Command } from "@pulumi/command/remote/command.js";
import * as pulumi from "@pulumi/pulumi";
import type { RouterConfig } from "../../config/index.ts";
import { previewHook } from "../../operations/hooks/hooks.ts";
import { applyCommand, changedLines, removeCommand, routerScript } from "./router-script.ts";
import type { VyosPlan } from "./router-vyos.ts";

export interface RouterAccess {
  config: RouterConfig;
  privateKey: pulumi.Input<string>;
}

/**
 * The provider treats the whole connection as secret. The configuration is not secret, so that its changes are
 * readable.
 */
export function configureRouter(
  name: string,
  { config, privateKey }: RouterAccess,
  plan: VyosPlan,
  { parent, dependsOn = [] }: { parent: pulumi.Resource; dependsOn?: pulumi.Resource[] },
): pulumi.Resource {
  const { host, port, user, hostKey } = config;
  const args = {
    connection: pulumi.secret({ host, port, user, hostKey, privateKey, dialErrorLimit: 3 }),
    create: applyCommand,
    delete: removeCommand,
    stdin: routerScript(plan),
    // SSH servers reject unknown variables.
    addPreviousOutputInEnv: false,
  };
  const hooks: pulumi.ResourceHookBinding = pulumi.runtime.isDryRun()
    ? { beforeUpdate: [describeLines(name, () => command)] }
    : {};
  const command: Command = new Command(name, args, {
    parent,
    // If the router or the VLAN changes, the old configuration is deleted first, because both can have parts in common.
    // Other changes keep the VLAN: without it, running nodes would have no gateway.
    replacementTrigger: [config.host, plan.own[0]],
    deleteBeforeReplace: true,
    // Existing state contains all paths of the cluster.
    ignoreChanges: ["triggers"],
    dependsOn,
    hooks,
  });
  return command;
}

/** Describes which lines of the router's configuration change. The engine only reports a changed script. */
function describeLines(name: string, resourceOf: () => pulumi.Resource): pulumi.ResourceHook {
  return previewHook(
    `${name}-what-changes`,
    async ({ oldInputs, newInputs }) => {
      const [before, after] = [oldInputs, newInputs].map((inputs) => String((inputs as { stdin?: unknown }).stdin));
      const lines = changedLines(before ?? "", after ?? "");
      if (lines.length === 0) return { what: "its script, but not its configuration", impact: "none" };
      return { what: ["lines of its configuration", ...lines].join("\n"), impact: "none" };
    },
    resourceOf,
  );
}
