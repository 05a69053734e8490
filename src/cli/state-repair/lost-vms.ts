/**
 * Corrects the state of a cluster whose VMs are no longer at their IDs. It drops the resources that would act on another
 * guest, and points those of a restored VM to its new ID. It sends Proxmox VE no request that changes anything.
 */

import { isDeepStrictEqual } from "node:util";
import { needsRealCluster } from "../../config/command-name.ts";
import type { StackFiles } from "../../config/load.ts";
import type { Deployed } from "../../model/facts.ts";
import { enforceGuard } from "../../model/guards.ts";
import { observe } from "../../model/observation.ts";
import { types } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";
import { fullTypeOf } from "../../model/urn.ts";
import { observeOwnership } from "../../operations/observed/owned-vms.ts";
import { type StackClaim, stackClaims, wantedVms } from "../../operations/observed/vm-claims.ts";
import { earlierClusterProblem } from "../../program/guards/outdated-state.ts";
import { decideVm, twinProblem, type VmDecision } from "../../program/guards/proxmox/reused-vms.ts";
import type { ConfiguredGuest } from "../../proxmox/vms/guest-configs.ts";
import { VmControl } from "../../proxmox/vms/vm-control.ts";
import { readInventory } from "../../proxmox/vms/vm-inventory.ts";
import type { Engine, EngineStack, OperationOptions } from "../engine/engine.ts";
import { proxmoxOf } from "../engine/proxmox.ts";
import { deployedOf } from "../state/deployed.ts";
import { type ExportedState, resourcesOf, without, withResources, withValues } from "../state/format.ts";

type Decided = VmDecision & { urns: string[] };

/**
 * Corrects the VM IDs in a state. This must precede a refresh, which would read any other guest that now has an old ID.
 * @returns a warning for each correction
 * @throws Error if the stack file must change first
 */
export async function correctLostVms(
  stack: EngineStack,
  files: StackFiles,
  verb: "up" | "destroy",
  options: OperationOptions,
): Promise<string[]> {
  const { engine, name, opened } = stack;
  if (!needsCorrection(await decideAll(engine, name, opened, files, verb))) return [];
  // The repair of an interrupted run can have changed the state since it was opened.
  const exported = await stack.state.read();
  const decisions = await decideAll(engine, name, exported, files, verb);
  enforceGuard("state", await earlierClusterProblem(await withCredentials(engine, name), name));
  enforceGuard("lost-vms", twinProblem(decisions));
  await requireUsable(stack, files, decisions);
  const state = corrected(exported, decisions);
  if (isDeepStrictEqual(state, exported)) return [];
  const adopted = decisions.flatMap(({ action, urns }) => (action === "adopt" ? urns : []));
  const urns = resourcesOf(state).flatMap(({ urn }) => (adopted.includes(urn) ? urn : []));
  await stack.state.search(exported, {
    state,
    urns,
    refresh: (each) => stack.refresh(each, options),
    fallback: exported,
  });
  return decisions.flatMap((each) => {
    if (each.action === "adopt") return `${each.finding}; the state now has this VM`;
    return each.action === "drop" ? `${each.finding}; the state no longer refers to that ID` : [];
  });
}

/** Returns the state as `up` will correct it, for a check that comes before. Only asks Proxmox VE if a VM ID was edited. */
export async function withEditedVmIds(
  engine: Engine,
  stack: string,
  state: ExportedState,
  files: StackFiles,
): Promise<ExportedState> {
  const deployed = deployedOf(state);
  const claims = claimsIn(deployed, stack, files);
  if (claims.every(({ vmId, wanted }) => vmId === (wanted?.vmId ?? vmId))) return state;
  return corrected(state, await decideAll(engine, stack, state, files, "up"));
}

/** @throws Error if the token has no privileges on a restored VM, which is in no pool */
async function requireUsable({ engine, name }: EngineStack, files: StackFiles, decisions: Decided[]): Promise<void> {
  const { proxmox } = files.shared;
  const vms = new VmControl(await proxmoxOf(engine, name, proxmox));
  for (const each of decisions) {
    if (each.action !== "adopt") continue;
    const mayStart = await vms.mayStart(each.guest);
    // This check only improves the error. Proxmox VE refuses a change without the privilege itself.
    if (!mayStart.isKnown || mayStart.value) continue;
    const command = needsRealCluster(`pveum pool modify ${proxmox.pool ?? "<pool>"} --vms ${each.guest.vmId}`);
    enforceGuard("lost-vms", `${each.finding}, which the token cannot change; add it to its pool (\`${command}\`)`);
  }
}

function claimsIn(deployed: Deployed, stack: string, { clusters, shared }: StackFiles): StackClaim[] {
  return stackClaims(deployed, wantedVms(clusters[stack], stack, deployed, shared.proxmox.pool));
}

function needsCorrection(decisions: readonly Decided[]): boolean {
  return decisions.some(({ action }) => action !== "keep");
}

async function decideAll(
  engine: Engine,
  stack: string,
  state: ExportedState,
  files: StackFiles,
  verb: "up" | "destroy",
): Promise<Decided[]> {
  const deployed = deployedOf(state);
  const claims = claimsIn(deployed, stack, files).filter(({ isNew }) => !isNew);
  if (claims.length === 0) return [];
  const api = await proxmoxOf(engine, stack, files.shared.proxmox);
  const cluster = () => withCredentials(engine, stack);
  const inventory = await observe(() => readInventory(api));
  const { owned } = await observeOwnership(claims, { api, inventory, cluster, writesRecords: false });
  return owned.map((vm) => ({ ...decideVm(vm, stack, verb === "destroy"), urns: vm.claim.urns }));
}

async function withCredentials(engine: Engine, stack: string): Promise<Deployed> {
  return deployedOf(revealed((await (await engine.open(stack))?.state.read({ showSecrets: true })) ?? {}));
}

function corrected(state: ExportedState, decisions: readonly Decided[]): ExportedState {
  return decisions.reduce((current, each) => {
    if (each.action === "adopt") return withNewId(current, each.urns, each.guest);
    return each.action === "drop" ? without(current, each.urns) : current;
  }, state);
}

/** A backup contains the VM's firewall, but not its HA resource. `up` creates that again, and the step for its rules. */
function withNewId(state: ExportedState, urns: readonly string[], { vmId, host }: ConfiguredGuest): ExportedState {
  const recreated = urns.filter((urn) =>
    [types.haResource, types.localCommand].some((type) => fullTypeOf(urn) === type),
  );
  const resources = resourcesOf(without(state, recreated)).map((each) => {
    if (!urns.includes(each.urn)) return each;
    const moved = withValues(each, { vmId, nodeName: host });
    if (each.type !== types.vm) return moved;
    // Proxmox VE chooses the ID of a template, so its inputs have none.
    const inputs = each.inputs?.vmId === undefined ? { ...each.inputs, nodeName: host } : moved.inputs;
    return { ...moved, id: String(vmId), inputs, outputs: { ...moved.outputs, id: String(vmId) } };
  });
  return withResources(state, resources);
}
