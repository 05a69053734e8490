import * as pulumi from "@pulumi/pulumi";
import { backupAddon } from "../../../addons/backup-store.ts";
import { withResetProfiles } from "../../../addons/delivery/release-options.ts";
import { storedInputs } from "../../../addons/delivery/stored-inputs.ts";
import { whenKnown } from "../../../operations/hooks/hooks.ts";
import { runningCluster } from "../../../operations/nodes/running-cluster.ts";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import { snapshotFolder } from "../../../program/cluster/component-args.ts";
import type { Components } from "../../../program/cluster/components.ts";
import { backupStoreOf } from "../../backups/plan/backup-store.ts";
import { isUnread, unreadDownstreamCheck } from "../guards/former-downstream.compat.ts";
import { savedKeys } from "../operations/saved-keys.ts";
import type { RolloutArgs } from "./control-plane-hooks.ts";
import { controlPlaneRound } from "./control-plane-round.ts";
import { downstreamDataArgs } from "./data-args.ts";
import { removalHooks } from "./deletion-hooks.ts";
import type { DownstreamClustersArgs } from "./downstream-clusters.ts";

/**
 * Returns the arguments of `DownstreamClusters`; undefined if the stack has none.
 * Always registers their deletion hooks, because the state can still contain clusters.
 */
export function downstreamArgs(
  plan: CheckedPlan,
  { network, talos, platform }: Omit<Components, "image">,
): DownstreamClustersArgs | undefined {
  const { facts, config, addons, downstream, secrets, deployedStack, groups } = plan;
  const removal = removalHooks(
    facts.name,
    {
      downstream,
      addons,
      kubeconfig: talos.kubeconfig,
      deployed: deployedStack,
      component: platform,
      proxmox: plan.apiContext.api,
      allowDataLoss: config.allowDataLoss,
      policy: config,
      wait: downstream?.wait,
      templateHosts: downstream?.templates.map(({ host }) => host),
      management: managementArgs(plan, talos),
    },
    isUnread(plan.deployed) ? unreadDownstreamCheck(pulumi.getStack(), plan, plan.deployed) : undefined,
  );
  if (!downstream) return undefined;
  return {
    ...downstream,
    platform: withResetProfiles(downstream.platform, storedInputs(plan.deployed)),
    groups,
    proxmox: plan.apiContext.api,
    removal,
    round: controlPlaneRound(plan),
    secrets,
    kubernetes: platform.kubernetes,
    kubeconfig: talos.kubeconfig,
    after: [
      ...platform.resourcesOf("cluster-api-operator", "sveltos", "argocd", "external-secrets", "crossplane"),
      ...network.managedReady,
    ],
    keys: savedKeys(plan.deployed),
    asksAgain: plan.caller.isRefreshed ?? false,
    isDestroyed: deployedStack.isDestroyed,
    dataOf: (child) => downstreamDataArgs(plan, talos, child),
    snapshotsAfter: platform.resourcesOf(backupAddon),
    servicesAfter: platform.resourcesOf(...addons.map(({ name }) => name)),
  };
}

function managementArgs(plan: CheckedPlan, talos: Components["talos"]): RolloutArgs["management"] {
  const store = backupStoreOf(plan);
  return {
    cluster: runningCluster(plan.facts, talos.talosconfig),
    snapshots: { folder: snapshotFolder(plan.folder), store: async () => store && whenKnown(store) },
  };
}
