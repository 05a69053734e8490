/** Checks and applies the resource options of the four components. They mean the same as those of `Cluster`. */
import * as pulumi from "@pulumi/pulumi";
import type { ComposedOptions, UnsupportedOption } from "../../../components/composed-options.ts";
import { asTransformation } from "../../../components/transforms.ts";
import type { ComponentKind, GivenOptions } from "../../../components/wiring.ts";
import { suggestion } from "../../config/index.ts";
import { ownProxmoxProvider, unsupportedOptions } from "../cluster-options.ts";
import { composeError } from "./compose-checks.ts";

const supported = [
  ...(["protect", "transforms", "dependsOn", "transformations", "aliases", "provider", "providers", "hooks"] as const),
  ...(["ignoreChanges", "replaceOnChanges", "customTimeouts", "hideDiffs", "stateMigrations"] as const),
  ...(["version", "pluginDownloadURL", "envVarMappings"] as const),
] satisfies (keyof ComposedOptions)[];

function reasonsFor(kind: ComponentKind): Record<UnsupportedOption | "parent", string> {
  const ofKind = {
    retainOnDelete: "whatever you remove from the stack file would stay behind",
    deletedWith:
      kind === "PlatformAddons"
        ? "the add-ons are already deleted with the cluster"
        : "its resources would stay behind after a destroy",
  };
  return {
    ...unsupportedOptions,
    ...(kind === "TalosCluster" ? {} : ofKind),
    parent: "the four components must share one parent, which the component Cluster takes",
  };
}

/** @throws pulumi.RunError for an option that does not exist or cannot work */
export function checkedOptions(kind: ComponentKind, opts: GivenOptions): ComposedOptions {
  const reasons = new Map(Object.entries(reasonsFor(kind)));
  for (const [name, value] of Object.entries(opts)) {
    const reason = reasons.get(name);
    if (value === undefined || (reason && !value) || supported.some((each) => each === name)) continue;
    const passes = `passes the option ${name} to ${kind}`;
    if (reason) throw composeError(`${passes}, which is not supported, because ${reason}; remove it`);
    throw composeError(`${passes}, which has no such option; ${suggestion(name, supported) ?? "remove it"}`);
  }
  const { transforms = [], protect = false } = opts;
  if (!Array.isArray(transforms) || !transforms.every((each) => typeof each === "function"))
    throw composeError(`must pass a list of functions in transforms of ${kind}`);
  if (typeof protect !== "boolean") throw composeError(`must pass true or false in protect of ${kind}`);
  return opts;
}

/**
 * Adds the user's options to Orrery's, except `protect` and `dependsOn`. The user's transforms run first, so that the
 * guards check the transformed resources.
 */
export function withOwnOptions(
  own: ComposedOptions,
  opts: pulumi.ComponentResourceOptions,
): pulumi.ComponentResourceOptions {
  const { protect: _protect, dependsOn: _dependsOn, provider: _provider, transforms = [], ...others } = own;
  const transformations = [...(own.transformations ?? []), ...transforms.map(asTransformation)];
  return pulumi.mergeOptions({ ...others, providers: providersIn(own), transformations }, opts);
}

/** Returns a warning for each provider that the component cannot use. */
export function unusedProviders(kind: ComponentKind, own: ComposedOptions): string[] {
  // `mergeOptions` returns the providers keyed by package name.
  const packages = Object.keys(pulumi.mergeOptions({ providers: providersIn(own) }, {}).providers ?? {});
  const ownKubernetes =
    "PlatformAddons does not use the provider for kubernetes in its options, because it creates one from the cluster's kubeconfig";
  return [
    ...(packages.includes("proxmoxve") ? [ownProxmoxProvider] : []),
    ...(packages.includes("kubernetes") && kind === "PlatformAddons" ? [ownKubernetes] : []),
  ];
}

function providersIn({ provider, providers = [] }: ComposedOptions): pulumi.ProviderResource[] {
  return [...Object.values(providers), ...(provider ? [provider] : [])];
}
