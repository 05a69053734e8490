import * as pulumi from "@pulumi/pulumi";

/**
 * Controller that aborts the cluster of each stack. The key is the stack's root resource, or the resource monitor under
 * mocks, which have no root resource at first.
 */
const claims = new WeakMap<object, AbortController>();

/**
 * Reserves the current stack for one cluster, from `Cluster` or from `program`.
 * @returns a signal that is aborted if the program adds a second cluster, because throwing doesn't stop the first
 * @throws pulumi.RunError if the stack already has a cluster
 */
export function claimStack(caller: string): AbortSignal {
  const root = pulumi.runtime.getStackResource() ?? pulumi.runtime.getMonitor() ?? {};
  const reason = `the stack "${pulumi.getStack()}" already has a cluster; call either program() or new Cluster() once in each stack`;
  const first = claims.get(root);
  first?.abort(new pulumi.RunError(`${caller}: ${reason}`));
  first?.signal.throwIfAborted();
  const claim = new AbortController();
  claims.set(root, claim);
  return claim.signal;
}
