import { orrery, qm } from "../../config/command-name.ts";
import { types } from "../../model/resource-types.ts";
import { fullTypeOf, nameOf } from "../../model/urn.ts";
import { factsOfState } from "../../operations/health/node-states.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { backendNote } from "../backend/missing-stack.ts";
import { select } from "../cluster-state/stack-selection.ts";
import type { ReplaceRequest, RunRequest } from "../command-line/arguments.ts";
import { requireAllowed } from "../conditions/condition-reader.ts";
import { pendingLines } from "../confirmations/before-replace.ts";
import type { EngineStack } from "../engine/engine.ts";
import type { RunOptions } from "../progress/run-options.ts";
import { projectFolder } from "../project/folders.ts";
import { storedIn } from "../state/format.ts";
import { requireSameGroups } from "../state-repair/endpoints.ts";
import type { RunOutcome } from "../summary/outcome.ts";
import { clearLastUp } from "./last-up.ts";
import { machinesIn } from "./refresh.ts";
import { runRequest } from "./run.ts";
import type { StackRun } from "./stack-run.ts";
import { finishDeployment } from "./up/apply.ts";
import { checkCheckout, leaveToGit, prepareProgram, readStack, repairState } from "./up/prepare.ts";
import { reportResult } from "./up/report.ts";
import { deploy } from "./up.ts";

/**
 * Creates a broken node again, with the same name, addresses and data disks. The node leaves its cluster first. After
 * an interruption, the same command continues; once the system disk is empty, `up` does too.
 * @returns undefined if the user did not confirm it
 */
export async function runReplace(request: ReplaceRequest, given: RunOptions): Promise<RunOutcome | undefined> {
  const options: RunOptions = { ...given, purpose: "rescue" };
  const { stack, node, ...rest } = request;
  const up: RunRequest = { ...rest, verb: "up", stacks: [stack], only: true };
  if (options.confirmReplace && !request.yes) {
    // The run reports a name that is not a node.
    const { plans } = select(projectFolder(up), { ...up, purpose: options.purpose });
    const isNode = plans[stack]?.facts.nodes.some(({ name }) => name === node);
    if (isNode) {
      const preview = await runRequest({ ...up, verb: "preview" }, options);
      const pending = preview?.stacks.flatMap((outcome) => pendingLines(outcome, node)) ?? [];
      if (options.stop.run.aborted || !(await options.confirmReplace(node, pending))) return undefined;
    }
  }
  // Pass `yes`, because a second confirmation prompt would come when the node's system disk is already empty.
  const command = orrery(`replace ${stack} ${node}`);
  return runRequest({ ...up, yes: true }, { ...options, command }, (run) => replaceNode(run, node));
}

/** The steps of `replace`: those of `up`, with the removal of the node before the deployment. */
export async function replaceNode(run: StackRun, node: string): Promise<void> {
  const stack = await readStack(run);
  await checkCheckout(run, stack);
  // The program checks the conditions too, but `emptyNode` refreshes the VM before it.
  requireAllowed("replace", await run.readConditions(stack), [node]);
  await repairState(run, stack);
  requireSameGroups(stack, run.context.selection.files.shared.proxmox);
  await prepareProgram(run, stack, { kind: "replace" });
  await leaveToGit(run, stack);

  if (run.plan) {
    await emptyNode(run, stack, node, run.plan);
    // From now on, `up` continues the replacement.
    delete run.command;
  }
  await deploy(run, stack);
  await finishDeployment(run, stack);
  requireReady(run, node);

  await reportResult(run, stack);
}

/**
 * Fails unless the replaced node is ready. `up` only warns about such a node, because its machine can be off on
 * purpose.
 */
function requireReady({ stack, outcome: { summary } }: StackRun, node: string): void {
  if (summary?.kind !== "cluster") return;
  const { state = "unknown" } = summary.nodes.find(({ name }) => name === node) ?? {};
  if (factsOfState(state).isReady) return;
  const problem = state === "unknown" ? "the cluster does not report its state" : `it is ${state}`;
  throw new Error(
    `the replacement of ${node} is not finished: ${problem}; check its console and \`${orrery(`status ${stack}`)}\`, fix the cause, then run \`up\``,
  );
}

/** Empties a node, so that the next operation creates it again. A VM that no longer exists only has to leave the state. */
async function emptyNode(run: StackRun, stack: EngineStack, node: string, plan: ClusterPlan): Promise<void> {
  const { facts } = plan;
  if (!stack.deployed.hasSecrets) {
    const note = await backendNote(stack.engine.folders.project, run.context.request.lab);
    throw new Error(`cannot replace ${node}: cluster ${facts.name} is not deployed${note}`);
  }
  const planned = facts.nodes.find(({ name }) => name === node);
  if (!planned) {
    const names = facts.nodes.map(({ name }) => name);
    throw new Error(
      `cannot replace ${node}: it is not a node of cluster ${facts.name}; available: ${names.join(", ")}`,
    );
  }
  if (planned.isOffline) throw new Error(`cannot replace ${node}: it is offline; remove its \`offline\` first`);
  if (planned.metal) return (await import("./reset-metal.ts")).emptyMetal(run, stack, planned, plan);
  const machine = machinesIn(stack).find((urn) => fullTypeOf(urn) === types.vm && nameOf(urn) === node);
  if (!machine) return;
  await clearLastUp(run, stack);
  await stack.refresh([machine], run.begin(`searching for the VM of ${node}`));
  const resources = storedIn(await stack.state.read());
  const vm = resources.get(machine);
  if (!vm) return;
  // A run with a target still creates the Kubernetes provider, and fails without the kubeconfig that it depends on.
  // Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/step_generator.go (`isImplicitlyTargetedResource`).
  if (!resources.has(types.kubeconfig)) {
    const { vmId, nodeName } = vm.outputs;
    throw new Error(
      `cannot replace ${node} yet, because no \`up\` of cluster ${facts.name} has reached Kubernetes; run \`${orrery(`up ${run.stack}`)}\`, and follow its hints. ` +
        `If the node is broken and its disks hold no data, run \`${qm()} stop ${vmId}\` and \`${qm()} destroy ${vmId}\` on ${nodeName}, ` +
        `then \`${orrery(`up ${run.stack} --only --refresh`)}\``,
    );
  }
  run.touched = true;
  await stack.emptyNode(node, machine, run.begin(`removing ${node} and its system disk`));
}
