import { rmSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { ProxmoxServer } from "../../config/host-groups.ts";
import type { NodePlan } from "../../model/facts.ts";
import { marksOf } from "../../model/lost-objects.ts";
import { urnsOfNodes } from "../../model/offline.ts";
import { isOfFamily } from "../../model/resource-types.ts";
import { readInventory } from "../../proxmox/vms/vm-inventory.ts";
import type { EngineStack, OperationOptions } from "../engine/engine.ts";
import { proxmoxOf } from "../engine/proxmox.ts";
import { deployedOf } from "../state/deployed.ts";
import { type DeploymentResource, type ExportedState, resourcesOf, withResources } from "../state/format.ts";
import { requireRightEndpoints, urnsInOfflineGroups, withEndpoints, withoutMisreadVms } from "./endpoints.ts";
import { withValidProviders } from "./expired-providers.ts";
import { breakStaleLocks } from "./locks.ts";
import { readNotes, withNotes, writeNotes } from "./pending-creations.ts";
import { type Repair, removeForeignObjects, repair, withInterruptedUpdates, withUnfinishedInstall } from "./repair.ts";
import { withTemplateIds } from "./templates.ts";
import { withoutLostDisks } from "./vm-disks.ts";

/** Resolved operations of an interrupted run, by URN. */
export interface Settled {
  adopted: string[];
  cleared: string[];
  /** Messages about objects of other tools, which were not changed. */
  refused: string[];
}

const nothing: Settled = { adopted: [], cleared: [], refused: [] };

/**
 * Prepares a stack after a killed run: removes the lock of the ended process, and searches for objects that may have
 * been created but not recorded.
 * @param server endpoints of Proxmox VE in the stack file. @default that of the environment
 * @param planned nodes in the stack file. @default those in the state
 */
export async function settle(
  stack: EngineStack,
  options: OperationOptions,
  server: ProxmoxServer = { insecure: false },
  planned?: readonly NodePlan[],
): Promise<Settled> {
  await breakStaleLocks(stack);
  await requireRightEndpoints(stack, server);
  const corrected = (state: ExportedState) => {
    const own = withoutMisreadVms(state, server) ?? state;
    const marked = withInterruptedUpdates(withEndpoints(own, server) ?? own, offlineUrns(stack, server, planned));
    return isDeepStrictEqual(marked, state) ? undefined : marked;
  };
  const notes = readNotes(stack.notesFile);
  if (notes.length === 0 && isSettled(repair(stack.opened)) && !corrected(stack.opened)) return nothing;
  // Another run may have finished in the meantime, so the state is read again.
  const exported = await stack.state.read();
  const moved = corrected(exported);
  const before = await withTemplateIds(withNotes(moved ?? exported, notes), async () => {
    const api = await proxmoxOf(stack.engine, stack.name, server);
    return (await readInventory(api)).guests;
  });
  // `pulumi stack import` drops pending operations. If there are any, `settleState` resolves them with the new
  // endpoint.
  if (moved && isSettled(repair(before))) await stack.state.replace(exported, moved);
  return settleState(stack, exported, before, options);
}

function offlineUrns(stack: EngineStack, server: ProxmoxServer, planned?: readonly NodePlan[]): string[] {
  const { opened } = stack;
  const deployed = deployedOf(opened);
  // A node that has left the stack file can be on a lost host, and is deleted anyway.
  const nodes = [...deployed.nodes].filter(([name, { isOffline }]) =>
    planned ? !planned.some((node) => node.name === name && !node.isOffline) : isOffline,
  );
  const onHosts = resourcesOf(opened).filter(({ inputs }) => server.hosts?.[String(inputs?.nodeName)]?.offline);
  return [
    ...urnsOfNodes(
      deployed,
      nodes.map(([name]) => name),
    ),
    ...onHosts.map(({ urn }) => urn),
    ...urnsInOfflineGroups(stack, server),
  ];
}

/** Text that replaces secrets in the engine's events. */
const hidden = "[secret]";

/**
 * Treats failed creations as interrupted operations, because only the response may have been lost, and adopts the objects
 * of this stack. Only includes objects that can be distinguished from those of other tools.
 */
export async function settleFailed(
  stack: EngineStack,
  failed: DeploymentResource[],
  options: OperationOptions,
): Promise<Settled> {
  if (failed.length === 0) return nothing;
  const exported = await stack.state.read();
  const { resources = [], pending_operations: pending = [] } = exported.deployment ?? {};
  const known = new Set<unknown>([undefined, ...resources.map(({ urn }) => urn)]);
  const noted = failed.filter(
    ({ type, inputs, parent }) => marksOf(type) && !JSON.stringify(inputs ?? {}).includes(hidden) && known.has(parent),
  );
  if (noted.length === 0) return nothing;
  // No existing object can depend on a resource whose creation failed, so `destroy` deletes it first.
  const existing = resources.filter((each) => each.custom && !isOfFamily(each.type, "pulumi") && !each.delete);
  const urns = new Set(existing.map(({ urn }) => urn));
  const creations = noted.map((resource) => {
    const dependencies = [...urns].filter((urn) => urn !== resource.urn);
    return { resource: { ...resource, dependencies }, type: "creating" };
  });
  const deployment = { ...exported.deployment, pending_operations: [...pending, ...creations] };
  return settleState(stack, exported, { ...exported, deployment }, options);
}

/**
 * @param stored the state in the backend
 * @param before that state with all operations to resolve
 */
async function settleState(
  stack: EngineStack,
  stored: ExportedState,
  before: ExportedState,
  options: OperationOptions,
): Promise<Settled> {
  const repaired = repair(before);
  if (isSettled(repaired)) {
    rmSync(stack.notesFile, { force: true });
    return nothing;
  }
  const { state, adopted, cleared, outdated } = repaired;
  const adopting = [...adopted.map(({ urn }) => urn), ...outdated];
  const open =
    before.deployment?.pending_operations?.filter(
      ({ resource, type }) => type === "creating" && adopting.includes(resource.urn),
    ) ?? [];
  if (open.length > 0) writeNotes(stack.notesFile, open);
  const refreshed = await stack.state.search(stored, {
    state: await withValidProviders(state, adopting, stack.state),
    urns: adopting,
    refresh: (urns) => stack.refresh(urns, options),
    // The result is still unknown, so the next run must search again.
    fallback: before,
  });
  const { state: owned, refused } = removeForeignObjects(before, refreshed);
  const read = resourcesOf(owned);
  // The refresh keeps an entry for each disk that a failed update has not created.
  const resources = read
    .map((each) => withoutLostDisks(each))
    .map((each) => (adopted.some(({ urn }) => urn === each.urn) ? withUnfinishedInstall(each) : each));
  if (refused.length > 0 || resources.some((each, index) => each !== read[index]))
    await stack.state.replace(refreshed, withResources(owned, resources));
  rmSync(stack.notesFile, { force: true });
  const present = adopted.filter(({ urn, id }) => resources.some((each) => each.urn === urn && each.id === id));
  const gone = adopted.filter((object) => !present.includes(object));
  return {
    adopted: present.map(({ urn }) => urn),
    cleared: [...cleared, ...gone].map(({ urn }) => urn),
    refused,
  };
}

function isSettled({ adopted, cleared, outdated }: Repair): boolean {
  return adopted.length + cleared.length + outdated.length === 0;
}
