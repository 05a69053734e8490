import type { Resource } from "@pulumi/pulumi";

/**
 * Resources that a machine needs until its node has left the cluster, such as its firewall rules. The node's configuration
 * depends on them. Otherwise, the engine would delete them during the drain, even when the removal is refused.
 */
export const machineParts: WeakMap<Resource, Resource[]> = new WeakMap();
