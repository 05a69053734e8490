import { readFile } from "node:fs/promises";
import { installerOf } from "../../../components/talos-image/image-plan.ts";
import type { NodePlan } from "../../model/facts.ts";
import { enforceFindings } from "../../model/findings.ts";
import { splitOffline } from "../../model/offline.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf } from "../../model/urn.ts";
import { MetalReplacement } from "../../operations/nodes/metal-replacement.ts";
import { gateNodesOf, withSystems } from "../../operations/nodes/running-cluster.ts";
import { checkJoiningControlPlanes } from "../../program/guards/nodes/joining-control-planes.ts";
import { machineOf } from "../../program/plan/images/variants.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { stoppedBy } from "../../util/run-tool.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import { ClusterState } from "../cluster-state/cluster-state.ts";
import type { EngineStack } from "../engine/engine.ts";
import { clearLastUp } from "./last-up.ts";
import { previewStack } from "./preview.ts";
import type { StackRun } from "./stack-run.ts";
import { stopIfRefused } from "./verdicts.ts";

/** Takes the machine of a bare-metal node out of its cluster, so that the next `up` installs the node again. */
export async function emptyMetal(run: StackRun, stack: EngineStack, node: NodePlan, plan: ClusterPlan): Promise<void> {
  const { facts, config } = plan;
  const { name, metal, macAddress, addresses } = node;
  const before = stack.deployed.nodes.get(name);
  if (before?.address === undefined) return;
  if (before.address !== addresses[0]) {
    throw new Error(
      `cannot replace ${name}: it is deployed at ${before.address}, but the stack file sets ${addresses[0]}; restore its address first`,
    );
  }
  // Only the program checks the whole plan against the state. An `up` that it refuses would leave the node empty.
  await previewStack(run, stack, false, false);
  // Ignore refused machine configurations, because reinstalling the node is how the user resolves them.
  const { reported } = run.tracker;
  const changes = new Map([...reported.changes].filter(([urn]) => fullTypeOf(urn) !== types.configurationApply));
  stopIfRefused(run, { ...reported, changes });
  run.begin(`checking the machine of ${name}`);
  const clusterState = await ClusterState.read(stack);
  await clusterState.saveCredentials();
  await clearLastUp(run, stack);
  const talosconfig = () => readFile(clusterFiles(run.context.engine.folders, run.stack).talosconfig, "utf8");
  // Check this here, because the program does not treat a node that still answers as one that joins.
  const access = stack.deployed.isBootstrapped ? await talosconfig() : undefined;
  if (access)
    enforceFindings(
      "joining-control-planes",
      await checkJoiningControlPlanes(run.stack, plan, { ...stack.deployed, talosconfig: () => access }, name),
    );
  const isNew = !stack.deployed.isBootstrapped;
  const { talos, kubernetes } = facts.release;
  const system = { talos, kubernetes, installer: installerOf(facts.release, node) };
  const replacement = new MetalReplacement({
    ...config.rollout,
    cluster: {
      name: facts.name,
      talos: facts.release.talos,
      ...withSystems(splitOffline(gateNodesOf(facts)), facts, new Map([[name, system]]), { isNewCluster: isNew }),
      isNew,
      talosconfig,
      storedKubeconfig: () => clusterState.kubeconfig(),
    },
    plan: node,
    hasBootAddress: hasBootAddress(config, node),
    isBootedLater: metal?.netboot !== undefined && before.netbootMac !== macAddress,
    log: (message) => void run.outcome.warnings.push(message),
    beforeStep(step) {
      run.touched = true;
      run.begin(step);
    },
  });
  await stoppedBy(run.context.options.stop.engine, () => replacement.empty());
}

/** Returns whether the stack file sets the address that a machine has without a configuration. */
export function hasBootAddress(config: ClusterPlan["config"], node: NodePlan): boolean {
  return Boolean(machineOf(config, node)?.machine.maintenanceAddress || node.metal?.dhcp || node.metal?.netboot);
}
