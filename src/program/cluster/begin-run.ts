import { RuleLists } from "../../../components/network/rule-lists.ts";
import type { StackFiles } from "../../config/load.ts";
import { OwnVms } from "../../operations/nodes/vms/own-vms.ts";
import { registerStorageHooks } from "../../operations/nodes/vms/storage-hooks.ts";
import { wantedVms } from "../../operations/observed/vm-claims.ts";
import { guardStack, type StackGuard } from "../guards/stack-guard.ts";
import { awaitsEtcd } from "../mode.ts";
import { openStack } from "../open-stack.ts";
import type { ProgramOptions } from "../options.ts";
import { clusterOutputsIn } from "../read/cluster-outputs.ts";
import { deployedIn, scriptsIn } from "../read/deployed.ts";
import { inTurn, runSteps } from "../run-steps.ts";
import { DeploymentRecord } from "./deployment-record.ts";
import { Protection } from "./protection.ts";
import { withStoredPlan } from "./record.ts";
import type { ClusterRun } from "./run.ts";
import { vnetUsersProblem } from "./vnet-users.ts";

/**
 * Reads the state of a cluster, and sets up its guards.
 * @returns the run, the guard that wraps its resources, and the stack files, in which the cluster's `protect` has the
 * value that is in effect for this run
 * @throws pulumi.RunError if the run must not begin
 */
export async function beginClusterRun(
  stack: string,
  files: StackFiles,
  options: ProgramOptions,
): Promise<{ run: ClusterRun; guard: StackGuard; files: StackFiles }> {
  const begun = await inTurn((feature) => feature.begin?.(stack, files, options));
  const opened = await openStack(stack, files, options);
  const { state, proxmox, conditions } = opened;
  const config = files.clusters[stack];
  const protection = new Protection(stack, config?.protect === true, options);
  const deployed = deployedIn(state);
  const wanted = wantedVms(config, stack, deployed, files.shared.proxmox.pool);
  const ownVms = new OwnVms(proxmox.api, deployed, wanted, config?.allowDataLoss, config?.machine.diskEncryption);
  const destroyChecks = runSteps().flatMap((feature) => feature.destroyCheck?.(state, config) ?? []);
  const guard = await guardStack(opened, {
    destroyProblem: async () =>
      protection.problem ??
      conditions.destroyProblem ??
      (await vnetUsersProblem({ api: proxmox.api, state }, deployed)) ??
      (await ownVms.destroyProblem()) ??
      (await firstProblem(destroyChecks)),
    protect: () => protection.isProtected,
    record: () => ({
      ...protection.recordAfter(state),
      ...run.ruleLists?.outputs("vm"),
      vmRecords: ownVms.recordsAtEnd(),
    }),
    keptOutputs: (planned) => withStoredPlan(planned, clusterOutputsIn(state)),
    isIndivisible: true,
    isRunning: deployed.isBootstrapped === true,
    storedKubeconfig: deployed.kubeconfig,
    beforeVmDeletion: async (step) => {
      await ownVms.requireDeletable(step);
      await waitForStorage(step);
    },
  });
  const { apiContext, leftovers } = guard;
  ownVms.registerHooks();
  apiContext.deployed.newVms = ownVms;
  apiContext.deployed.keptInputs = ownVms.kept.ignored;
  const waitForStorage = registerStorageHooks(proxmox.api, files.shared.proxmox.storages);
  const { folder, mode, caller, own, signal, compose } = options;
  const run: ClusterRun = {
    ...begun,
    ...{ folder, mode, caller, own, signal, compose },
    deployed,
    builds: scriptsIn(state),
    leftovers,
    ownVms,
    apiContext,
    deployedStack: apiContext.deployed,
    conditions,
    deployment: new DeploymentRecord(stack, state, mode.kind === "import" || awaitsEtcd(mode)),
    protection,
    providers: proxmox.groups[0] ? { proxmoxve: proxmox.groups[0].provider } : {},
    groups: proxmox.groups,
    formerGroups: proxmox.former,
    ruleLists: new RuleLists(apiContext),
  };
  const protect = protection.isProtected;
  const clusters = config ? { ...files.clusters, [stack]: { ...config, protect } } : files.clusters;
  return { run, guard, files: { ...files, clusters } };
}

async function firstProblem(checks: (() => Promise<string | undefined>)[]): Promise<string | undefined> {
  for (const check of checks) {
    const problem = await check();
    if (problem !== undefined) return problem;
  }
  return undefined;
}
