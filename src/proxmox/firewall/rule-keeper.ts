import type * as pulumi from "@pulumi/pulumi";

/** Creates the provider's resource for a list of rules. */
export type CreateList = (opts: pulumi.CustomResourceOptions) => pulumi.Resource & { rules: pulumi.Output<unknown> };

/** Registers lists of firewall rules so that the rules of administrators survive. A list has the name of its resource. */
export interface RuleKeeper {
  /** Returns the resources that the users of the list depend on. */
  register(name: string, create: CreateList, opts: pulumi.CustomResourceOptions): pulumi.Resource[];
  /** Like {@link register}, for a list that is no longer planned. It is only registered if it cannot be deleted yet. */
  keep: RuleKeeper["register"];
}

/** Leaves all lists to the provider, for components that have no access to the REST API. */
export const providerOnly: RuleKeeper = { register: (_name, create, opts) => [create(opts)], keep: () => [] };
