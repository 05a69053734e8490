import * as pulumi from "@pulumi/pulumi";
import { awaitedLater } from "../../model/observation.ts";
import { isOfFamily } from "../../model/resource-types.ts";
import { StoredResources } from "../../model/stored-resources.ts";
import { readOwnState } from "../../operations/hooks/read-state.ts";
import { isMocked } from "../../operations/sdk-patches/mock-monitor.ts";

/**
 * Refuses a new Kubernetes object without a provider. Pulumi would create it in the current context of the user's
 * kubeconfig, unless the stack's configuration selects one. An object in the state only gets a warning, because another
 * provider would replace it.
 * @returns a function that waits for the checks of the objects so far
 */
export function refuseDefaultKubernetes(): () => Promise<unknown> {
  const checks: Promise<void>[] = [];
  const whenChecked = (): Promise<unknown> => Promise.all(checks);
  const config = new pulumi.Config("kubernetes");
  if (["kubeconfig", "context", "cluster", "renderYamlToDirectory"].some((key) => config.get(key))) return whenChecked;
  let hasWarned = false;
  const check = async ({ resource, type, name }: pulumi.ResourceTransformationArgs): Promise<void> => {
    // The resource's constructor selects the provider after all transformations, so the provider is known after this
    // `await`.
    const state = await (isMocked() ? StoredResources.none : readOwnState());
    if (resource.getProvider(type)) return;
    const problem = `${type.split(":").at(-1)} ${name} has no provider, so it goes to the current context of your kubeconfig, which can be another cluster; pass \`provider: platform.kubernetes\`, where \`platform\` is your PlatformAddons or Cluster, or set \`kubernetes:context\` in the stack's configuration`;
    const isStored = state.outputsOf(type, name) !== undefined;
    // Replace the stack trace with the message, because the SDK prints the trace of every error after the program has
    // returned.
    if (!isStored) throw Object.assign(new pulumi.RunError(problem), { stack: problem });
    if (!hasWarned) void pulumi.log.warn(problem);
    hasWarned = true;
  };
  pulumi.runtime.registerStackTransformation((args) => {
    const { type, props, opts } = args;
    // The SDK passes `urn` for a reference to a registered resource, such as an object in the outputs of a chart.
    if (opts.urn) return undefined;
    if (!isOfFamily(type, "kubernetes") || opts.provider || opts.parent?.getProvider(type)) return undefined;
    // Hold the resource back through `dependsOn`. A hook would be too late, because Pulumi calls the provider first.
    const checked = check(args);
    checks.push(checked);
    const dependsOn = checked.then(() => opts.dependsOn ?? []);
    // Avoid an unhandled rejection: the SDK can await `dependsOn` later than the check fails.
    awaitedLater(dependsOn);
    return { props, opts: { ...opts, dependsOn: dependsOn as pulumi.ResourceOptions["dependsOn"] } };
  });
  return whenChecked;
}
