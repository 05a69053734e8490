/** Configures a VyOS router over SSH. */
import { Command } from "@pulumi/command/remote/command.js";
import * as pulumi from "@pulumi/pulumi";
import type { RouterConfig } from "../../../config/index.ts";
import { StoredResources } from "../../../model/stored-resources.ts";
import { refusalHook, type Step } from "../../../operations/hooks/guard-hooks.ts";
import { previewHook } from "../../../operations/hooks/hooks.ts";
import { readOwnState } from "../../../operations/hooks/read-state.ts";
import { isMocked } from "../../../operations/sdk-patches/mock-monitor.ts";
import { changedLines, isReplaced, nextScript, planIn, type RouterStep, storedRouters } from "./router-record.ts";
import { updateScriptHint } from "./router-script.compat.ts";
import { applyCommand, removeCommand } from "./router-script.ts";

export interface RouterAccess {
  config: RouterConfig;
  privateKey: pulumi.Input<string>;
}

interface Placement {
  parent: pulumi.Resource;
  dependsOn?: pulumi.Resource[];
  /** State before this run. @default it is read here, which is too late to guard a replacement */
  state?: StoredResources;
}

/**
 * Creates the command that applies a router's configuration.
 * The provider treats the whole connection as secret. The configuration is not secret, so that its changes are readable.
 */
export function configureRouter(
  step: RouterStep,
  privateKey: pulumi.Input<string>,
  { parent, dependsOn = [], state }: Placement,
): pulumi.Resource {
  const { name, config, plan } = step;
  const { host, port, user, hostKey } = config;
  const stored = Promise.resolve(state ?? (isMocked() ? StoredResources.none : readOwnState())).then((all) =>
    storedRouters(all).get(name),
  );
  const script = pulumi.output(privateKey).apply(async (key) => nextScript(step, key, await stored));
  const args = {
    connection: pulumi.secret({ host, port, user, hostKey, privateKey, dialErrorLimit: 3 }),
    create: applyCommand,
    delete: removeCommand,
    stdin: pulumi.unsecret(script),
    // SSH servers reject unknown variables.
    addPreviousOutputInEnv: false,
  };
  const describe = async ({ newInputs }: pulumi.ResourceHookArgs) => {
    const { stdin } = newInputs as { stdin?: unknown };
    if (typeof stdin !== "string") return undefined;
    const lines = changedLines(step, await stored, stdin);
    const what = lines.length > 0 ? "lines of its configuration" : "its script, but not its configuration";
    return { what: [what, ...lines].join("\n"), impact: "none" as const };
  };
  // The engine only reports a changed script.
  const shown = pulumi.runtime.isDryRun() ? [previewHook(`${name}-what-changes`, describe, () => command)] : [];
  const old = state && storedRouters(state).get(name);
  const guards = old?.plan.deletesPaths && !isReplaced(step, old) ? [refuseEarlierScript(name)] : [];
  const command: Command = new Command(name, args, {
    parent,
    // If the router or the VLAN changes, the old configuration is deleted first, because both can have parts in common.
    // Other changes keep the VLAN: without it, running nodes would have no gateway.
    replacementTrigger: [config.host, plan.own[0]],
    // Only a creation has a hook that can refuse `--replace`, so it must come first.
    deleteBeforeReplace: guards.length === 0,
    // Existing state contains all paths of the cluster.
    ignoreChanges: ["triggers"],
    dependsOn,
    hooks: { beforeCreate: [...guards, ...shown], beforeUpdate: [...guards, ...shown] },
  });
  return command;
}

/** Refuses the steps that would run a stored script with `deletesPaths`, and that the plan does not show. */
function refuseEarlierScript(name: string): pulumi.ResourceHook {
  const problemOf = async ({ oldInputs, newInputs }: Step) => {
    const { stdin } = newInputs as { stdin?: unknown };
    if (oldInputs && !(typeof stdin === "string" && planIn(stdin).deletesPaths)) return undefined;
    return `${name} would run the script of an earlier Orrery version, which also deletes the lines of others; ${updateScriptHint}`;
  };
  return refusalHook("router-replacement", `${name}-earlier-script`, problemOf);
}
