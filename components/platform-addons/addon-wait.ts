import type * as pulumi from "@pulumi/pulumi";

/** A condition outside Kubernetes for the creation of resources. */
export interface AddonWait {
  /** Add-ons whose charts wait, with any delivery. */
  charts: string[];
  /** A namespace that waits too. @default none */
  namespace?: string;
  /** Resolves when the hook can begin. A waiting hook occupies one of the engine's parallel steps. */
  after: () => Promise<void>;
  hook: pulumi.ResourceHook;
}

export type Options = Omit<pulumi.CustomResourceOptions, "dependsOn"> & { dependsOn?: pulumi.Input<pulumi.Resource>[] };

/** Adds waits to the options of a resource. @param provider of the resource, because a dependency must be a resource */
export function withWaits(opts: Options, waits: readonly AddonWait[], provider: pulumi.Resource): Options {
  if (waits.length === 0) return opts;
  return {
    ...opts,
    dependsOn: [...(opts.dependsOn ?? []), ...waits.map(({ after }) => after().then(() => provider))],
    hooks: { ...opts.hooks, beforeCreate: [...waits.map(({ hook }) => hook), ...(opts.hooks?.beforeCreate ?? [])] },
  };
}
