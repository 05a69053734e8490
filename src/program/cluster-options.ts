import type * as pulumi from "@pulumi/pulumi";
import type { UnsupportedOption } from "../../components/composed-options.ts";
import { types } from "../model/resource-types.ts";
import type { SiteOptions } from "./options.ts";

const isNeverReplaced = "a cluster is never replaced";
const isNeverRead = "Pulumi cannot read an existing cluster";

/** Options that `Cluster` refuses, with the reasons. The engine passes the first two on to all children. */
export const unsupportedOptions: Record<UnsupportedOption, string> = {
  retainOnDelete: "the VM of a removed node would keep running",
  deletedWith: "the VMs would keep running after a destroy",
  replaceWith: isNeverReplaced,
  replacementTrigger: isNeverReplaced,
  id: isNeverRead,
  urn: isNeverRead,
};

/** Pulumi's options for a component, and those of the site. */
export interface ClusterOptions
  extends SiteOptions,
    Omit<pulumi.ComponentResourceOptions, "transforms" | UnsupportedOption> {
  /** Refuses to destroy the cluster. You can still remove nodes and add-ons. @default that of the parent */
  protect?: boolean;
}

/** Returns why a cluster cannot have these options; undefined if it can. */
export function optionProblem(opts: pulumi.ComponentResourceOptions): string | undefined {
  const [option, reason] = Object.entries(unsupportedOptions).find(([name]) => opts[name as UnsupportedOption]) ?? [];
  return option && `the option ${option} is not supported, because ${reason}; remove it`;
}

export const ownProxmoxProvider =
  "the cluster does not use the provider for proxmoxve in its options, because its checks also call Proxmox VE; set the endpoint in Pulumi.shared.yaml";

/** Returns a warning if the component has or inherits a provider for Proxmox VE. */
export function providerWarnings(component: pulumi.Resource): string[] {
  return component.getProvider(types.vm) ? [ownProxmoxProvider] : [];
}
