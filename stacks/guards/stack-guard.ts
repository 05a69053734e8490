/** Registers the resources of a stack together with a hook that can prevent its destruction. */

import * as pulumi from "@pulumi/pulumi";
import { clusterStacksIn, type StackFiles, stackFileName } from "../../config/load.ts";
import { describe } from "../../config/problems.ts";
import { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { Leftovers } from "../../machines/proxmox/leftovers.ts";
import { VmControl } from "../../machines/proxmox/vm-control.ts";
import { collectResources, DeletionGuard } from "../../operations/guards/deletion-guard.ts";
import { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import { Preflight } from "../../operations/guards/preflight.ts";
import { hookLog, whenRegistered } from "../../operations/hooks/hooks.ts";
import { readOwnState } from "../../operations/hooks/read-state.ts";
import { registerStorageHooks } from "../../operations/nodes/storage-hooks.ts";
import { ignoredSettings } from "../checks/ignored-settings.ts";
import { plainKeys } from "../checks/plain-keys.ts";
import { recordOf } from "../cluster/record.ts";
import { cluster } from "../cluster.ts";
import { sharedStack } from "../names.ts";
import type { Outputs, ProgramOptions } from "../options.ts";
import { problemsOfOthers } from "../plan/plan.ts";
import { connectGroups } from "../proxmox-groups.ts";
import { clusterOutputsIn } from "../read/cluster-outputs.ts";
import { deployedIn, isEmpty, scriptsIn } from "../read/deployed.ts";
import { writtenConfig } from "../read/stack-config.ts";
import { keepUnknownImages, neededFiles, problemOfUsers } from "../shared/dependent-clusters.ts";
import { keyOutputs } from "../shared/key-outputs.ts";
import { checkSharedPlan } from "../shared/plan-checks.ts";
import { refusedReleases } from "../shared/refused-releases.ts";
import { shared } from "../shared.ts";
import { guardCheckout } from "./checkout-guard.ts";
import { ConditionGuard } from "./condition-guard.ts";
import { guardSettingsRecord } from "./older-releases.compat.ts";
import { reportOverrides } from "./overrides.ts";
import { keepNodesUnchanged } from "./running-import.ts";

/**
 * Registers all resources of a stack.
 * @throws pulumi.RunError if the stack is about to be destroyed but is protected
 */
export async function guardedStack(stack: string, files: StackFiles, options: ProgramOptions): Promise<Outputs> {
  const { folder, destroying = false, afterShared = false, unprotected = false, emptiedNode, importing, own } = options;
  const ignored = ignoredSettings(stack, pulumi.runtime.allConfig(), (name) => writtenConfig(folder, name));
  for (const warning of ignored) hookLog("warn")(warning);
  for (const { message, fix } of plainKeys(stack, writtenConfig(folder, stack))) hookLog("warn")(`${message}; ${fix}`);
  const state = await readOwnState();
  const resources = collectResources(Object.keys(state));
  // The checks can need what the component depends on.
  if (own) await whenRegistered([own.component]);
  const checkout = await guardCheckout(stack, state, options);
  options.signal?.throwIfAborted();
  const proxmox = { ...(await connectGroups(files.shared, state)), api: new ProxmoxApi(files.shared.proxmox) };
  const { groups } = proxmox;
  const providers = groups[0] ? { proxmoxve: groups[0].provider } : {};
  const conditions = new ConditionGuard(stack, state, { destroying, importing });
  await conditions.checkState(new VmControl(proxmox.api));
  if (importing) keepNodesUnchanged(importing.controlPlane);
  const urns = Object.keys(state);
  const builds = scriptsIn(state);
  const config = files.clusters[stack];
  const guardSettings = reportOverrides(config ?? files.shared, state);
  const protect = (config?.protect === true || own?.protect === true) && !unprotected;
  const problem = async () => {
    if (stack === sharedStack) return problemOfUsers(files.clusters, proxmox);
    if (!protect) return conditions.destroyProblem;
    const settings = own?.cluster === undefined ? stackFileName(stack) : "the arguments of Cluster";
    const place = own?.protect ? "the options of Cluster" : settings;
    return `${stack} is protected and was not destroyed; to destroy it, set \`protect: false\` in ${place} first`;
  };
  const refusal = destroying ? await problem() : undefined;
  if (refusal !== undefined) throw new pulumi.RunError(refusal);

  const deployedStack = new DeployedStack(urns, destroying);
  deployedStack.checkout = checkout;
  const stored = deployedIn(state);
  const isRunning = stack === sharedStack ? !isEmpty(state) : stored.isBootstrapped;
  if (isRunning && !pulumi.runtime.isDryRun() && !destroying && !importing && !options.recovery?.awaitsEtcd) {
    const isReplacing = emptiedNode !== undefined;
    deployedStack.preflight = new Preflight({ state, storedKubeconfig: stored.kubeconfig?.(), isReplacing });
  }
  const apiContext = { api: proxmox.api, state, deployed: deployedStack };
  const leftovers = new Leftovers(isEmpty(state) ? [] : urns, apiContext.api);
  if (stack !== sharedStack)
    leftovers.beforeDeletion = registerStorageHooks(proxmox.api, files.shared.proxmox.storages);
  const fail = (error: unknown): never => {
    deployedStack.preflight?.abandon();
    throw error;
  };
  let outputs: Outputs;
  if (stack === sharedStack) {
    const stacks = clusterStacksIn(folder);
    await checkSharedPlan(files, stacks, proxmox, apiContext, options);
    if (!destroying) {
      warnOfClusters(files);
      const refused = await refusedReleases(state, files);
      if (refused) pulumi.log.warn(refused);
    }
    const kept = await keepUnknownImages(files, proxmox, stacks);
    const usedFiles = kept.retiredImages === "remove" ? await neededFiles(files.clusters, proxmox, stacks) : [];
    const keys = destroying ? {} : await keyOutputs(state, files).catch(fail);
    outputs = await shared(
      kept,
      proxmox,
      { folder, urns, builds, destroying, usedFiles, isImport: importing !== undefined },
      apiContext,
    ).catch(fail);
    Object.assign(outputs, keys);
  } else {
    const clusters = config ? { ...files.clusters, [stack]: { ...config, protect } } : files.clusters;
    const args = {
      deployed: stored,
      builds,
      leftovers,
      apiContext,
      deployedStack,
      conditions,
      destroying,
      afterShared,
      afterRefresh: options.afterRefresh,
      isRefreshed: options.isRefreshed || options.afterRefresh,
      correctsState: options.correctsState || importing !== undefined,
      reportsRemaining: options.reportsRemaining,
      folder,
      providers,
      groups,
      emptiedNode,
      importing,
      recovery: options.recovery,
      chartChecks: options.chartChecks,
      own,
      signal: options.signal,
      compose: options.compose,
    };
    outputs = await cluster(stack, { ...files, clusters }, args).catch(fail);
  }
  const isIndivisible = stack !== sharedStack;
  const { nodeChanges, ...others } = outputs;
  // Nothing can be registered after the nodes have changed, because the engine may have stopped in the meantime.
  const all = Promise.resolve(nodeChanges as Outputs | undefined).then((late) => ({ ...others, ...late }));
  // An own program has its own outputs, and the next run needs those of the cluster.
  const ofCluster = own && all.then(recordOf, () => recordOf(clusterOutputsIn(state)));
  const record = Promise.resolve(ofCluster).then((recorded) => ({
    ...recorded,
    ...guardSettingsRecord(guardSettings),
    checkout,
  }));
  const before = resources();
  const guard = new DeletionGuard({ problem, protect, before, deployed: deployedStack, isIndivisible, record });
  if (own) await Promise.all([all, whenRegistered([guard])]).then(own.onRegistered);
  return all;
}

/** The stack can be deployed before the clusters' files are adapted to it, but their next `up` would fail. */
function warnOfClusters(files: StackFiles): void {
  const problems = problemsOfOthers([], files).map(describe);
  if (problems.length === 0) return;
  pulumi.log.warn(
    ["clusters do not match Pulumi.shared.yaml, so that their next `up` would fail:", ...problems].join("\n  "),
  );
}
