import { Command } from "@pulumi/command/local/command.js";
import type * as pulumi from "@pulumi/pulumi";
import { types } from "../../src/model/resource-types.ts";
import { controlPlanesOf } from "../../src/operations/clients/cluster-nodes.ts";
import {
  type BootstrapRequest,
  bootstrapProgram,
  joinProgram,
  revertsKey,
} from "../../src/operations/nodes/bootstrap-request.ts";
import type { NodeHooks } from "../../src/operations/nodes/node-hooks.ts";
import { addressOf, type ClusterContext, nodesWith, withoutNetbooted } from "./args.ts";

interface Inputs {
  talosconfig: pulumi.Output<string>;
  /** Applied configurations, by the names of their nodes. */
  configured: ReadonlyMap<string, pulumi.Resource>;
  hooks: NodeHooks;
}

/**
 * Creates the command that bootstraps etcd with `lifecycle/bootstrap.ts`. Unlike the Talos provider's own bootstrap
 * resource, it can be repeated after an interruption.
 */
export function bootstrapEtcd(cluster: ClusterContext, { talosconfig, configured, hooks }: Inputs): Command {
  const { parent, facts, config, cilium, deployed } = cluster;
  const { revert, beforeBootstrap } = hooks;
  const members = controlPlanesOf(nodesWith(types.configurationApply, cluster));
  const request: BootstrapRequest = {
    cluster: facts.name,
    talos: facts.release.talos,
    controlPlanes: members.map((node) => ({ name: node.name, address: addressOf(node) })),
    timeoutSeconds: config.rollout.healthTimeoutSeconds,
  };
  // Count the runs that revert an interrupted upgrade. A new count makes Pulumi update this command and call its
  // `revert` hook. A destroy updates nothing, so it never reverts.
  const reverts = (deployed.reverts ?? 0) + (revert ? 1 : 0);
  const before = revert
    ? withoutNetbooted(cluster, configured)
    : members.flatMap(({ name }) => configured.get(name) ?? []);
  return new Command(
    `${cluster.name}-bootstrap`,
    {
      create: bootstrapProgram,
      // An update only joins and never bootstraps, because a cluster whose control plane nodes are all new would look
      // like a new cluster.
      update: joinProgram,
      environment: {
        ORRERY_BOOTSTRAP: JSON.stringify(request),
        ORRERY_TALOSCONFIG: talosconfig,
        ...(reverts > 0 ? { [revertsKey]: String(reverts) } : {}),
      },
      addPreviousOutputInEnv: false,
    },
    {
      parent,
      dependsOn: cilium ? [] : before,
      hooks: { beforeCreate: [beforeBootstrap], ...(revert ? { beforeUpdate: [revert] } : {}) },
    },
  );
}
