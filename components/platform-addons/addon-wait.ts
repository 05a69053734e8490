import type * as pulumi from "@pulumi/pulumi";

/** Delays the creation of add-ons' resources until a condition outside Kubernetes is met. */
export interface AddonWait {
  /** Add-ons whose charts wait, whichever tool installs them. */
  charts: string[];
  /** A namespace that waits too. @default none */
  namespace?: string;
  /**
   * Resolves when the hook can begin. Waiting here is cheaper, because a waiting hook occupies one of Pulumi's parallel
   * steps.
   */
  after: () => Promise<void>;
  hook: pulumi.ResourceHook;
}

export type Options = Omit<pulumi.CustomResourceOptions, "dependsOn"> & { dependsOn?: pulumi.Input<pulumi.Resource>[] };

/**
 * Adds waits to the options of a resource.
 * @param provider the resource's provider. Each wait resolves to it, because `dependsOn` only accepts resources
 */
export function withWaits(opts: Options, waits: readonly AddonWait[], provider: pulumi.Resource): Options {
  if (waits.length === 0) return opts;
  return {
    ...opts,
    dependsOn: [...(opts.dependsOn ?? []), ...waits.map(({ after }) => after().then(() => provider))],
    hooks: { ...opts.hooks, beforeCreate: [...waits.map(({ hook }) => hook), ...(opts.hooks?.beforeCreate ?? [])] },
  };
}
