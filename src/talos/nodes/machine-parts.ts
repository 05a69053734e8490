import type { Resource } from "@pulumi/pulumi";

/**
 * For each machine, the Pulumi resources that it needs until its node has left the cluster, such as its firewall rules.
 * The node's configuration depends on them. Otherwise, Pulumi would delete them during the drain, even when the removal
 * is refused.
 */
export const machineParts: WeakMap<Resource, Resource[]> = new WeakMap();
