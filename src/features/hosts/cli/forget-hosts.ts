/** `forget-host`: the way out if a whole group of hosts is lost, so that no endpoint can confirm that its VMs are gone. */

import { listStacks, timeLimit } from "../../../cli/cluster-state/many-stacks.ts";
import { type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import { requireCurrent } from "../../../cli/conditions/checkout.ts";
import { withEngine } from "../../../cli/context/with-engine.ts";
import type { EngineStack } from "../../../cli/engine/engine.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { foldersOf, projectFolder } from "../../../cli/project/folders.ts";
import { usableFiles } from "../../../cli/project/usable-files.ts";
import { type DeploymentResource, type ExportedState, resourcesOf, without } from "../../../cli/state/format.ts";
import { requireRightEndpoints } from "../../../cli/state-repair/endpoints.ts";
import { breakStaleLocks } from "../../../cli/state-repair/locks.ts";
import { readNotes, writeNotes } from "../../../cli/state-repair/pending-creations.ts";
import { orrery } from "../../../config/command-name.ts";
import { groupOf, type HostGroup, hostGroups, type ProxmoxServer } from "../../../config/host-groups.ts";
import { ConfigError } from "../../../config/problems.ts";
import { types } from "../../../model/resource-types.ts";
import { nameOf, providerReference } from "../../../model/urn.ts";
import { sharedStack } from "../../../program/names.ts";
import { ProxmoxApi } from "../../../proxmox/api.ts";
import { isSilence } from "../../../proxmox/connection.ts";
import { groupVariables } from "../../../proxmox/credentials.ts";
import {
  firewallName,
  hostOf,
  nameGroups,
  type StoredGroup,
  storedGroups,
  suffixOf,
} from "../../../proxmox/stored-groups.ts";
import { requireKnown } from "./hosted-clusters.ts";
import { requireLostNodes } from "./lost-nodes.ts";

interface ForgetRequest extends ProjectRequest {
  hosts: string[];
  /** Accepts nodes that cannot be checked. @default false */
  unchecked?: boolean;
  /** @default accepted */
  confirm?: (vms: string[]) => Promise<boolean>;
}

interface Loss {
  stack: EngineStack;
  state: ExportedState;
  isLost: (resource: DeploymentResource) => boolean;
}

/** Only changes states. @throws UsageError or Error before the first one changes, if a host is not lost */
export async function forgetHosts(
  request: ForgetRequest,
  { options, log }: Terminal,
): Promise<{ stacks: string[]; vms: string[] }> {
  const { hosts, confirm } = request;
  const { shared, clusters, skipped, problems, stacks } = usableFiles(foldersOf(projectFolder(request), request.lab));
  if (!shared) throw new ConfigError(problems);
  return withEngine(request, { ...options, skipped, files: { shared, clusters } }, async (engine) => {
    const known = new Set(Object.keys(shared.proxmox.hosts));
    const losses: Loss[] = [];
    for (const name of new Set([...stacks, ...(await listStacks(engine, timeLimit(undefined), log)), sharedStack])) {
      const stack = await engine.open(name);
      if (!stack) continue;
      const state = await stack.state.read();
      const stored = storedGroups(resourcesOf(state));
      for (const host of stored.flatMap((group) => group.hosts)) known.add(host);
      const named = stored.filter((group) => group.hosts.some((host) => hosts.includes(host)));
      const tests = await Promise.all(named.map((group) => lossOf(group, { stack, state }, hosts, shared.proxmox)));
      if (tests.length > 0) losses.push({ stack, state, isLost: (resource) => tests.some((test) => test(resource)) });
    }
    for (const host of hosts) requireKnown("host", host, [...known]);
    for (const { stack } of losses) await requireCurrent(stack, true);
    const lost = losses.flatMap(({ state, isLost }) => resourcesOf(state).filter(isLost));
    for (const loss of losses) await requireLostNodes(loss.stack, vmsOf(loss), hosts, request.unchecked === true);
    const vms = losses.flatMap(vmsOf).sort();
    if (confirm && lost.length > 0 && !(await confirm(vms))) throw new Error("not confirmed; nothing was changed");
    for (const loss of losses) await forget(loss);
    return { stacks: losses.map(({ stack }) => stack.name), vms };
  });
}

function vmsOf({ state, isLost }: Loss): string[] {
  return resourcesOf(state).flatMap((each) => (each.type === types.vm && isLost(each) ? nameOf(each.urn) : []));
}

async function lossOf(
  group: StoredGroup,
  { stack, state }: Omit<Loss, "isLost">,
  hosts: string[],
  server: ProxmoxServer,
): Promise<Loss["isLost"]> {
  const resources = resourcesOf(state);
  const groups = nameGroups(hostGroups(server), storedGroups(resources));
  const current = groups.find(({ name }) => name === group.name);
  const others = new Set([...group.hosts, ...(current?.hosts ?? [])].filter((host) => !hosts.includes(host)));
  if (others.size > 0) {
    throw new UsageError(
      `${hosts.join(", ")} has the same endpoint as ${[...others].join(", ")}; name all hosts if their whole Proxmox cluster is lost, or see docs/lost-nodes.md#a-host-is-lost`,
    );
  }
  const { urn = "" } =
    resources.find((each) => each.type === types.proxmoxProvider && nameOf(each.urn) === group.name) ?? {};
  const isOwn = (each: DeploymentResource) =>
    String(each.provider).startsWith(providerReference({ urn })) ||
    (each.type === types.localCommand && nameOf(each.urn) === `${firewallName}${suffixOf(group)}`);
  if (!current && group.hosts.some((host) => groupOf(server, host))) {
    // A host that joins a Proxmox cluster keeps its files, and loses the settings of its data center.
    await requireRightEndpoints(stack, server);
    return (each) => isOwn(each) && hostOf(each) === undefined;
  }
  const addressed = (each: HostGroup) => ({
    ...each,
    endpoint: groupVariables(server, each, process.env).PROXMOX_VE_ENDPOINT,
  });
  const endpoint = (current && addressed(current).endpoint) ?? group.endpoint;
  const remaining = groups.filter((other) => !other.hosts.every((host) => hosts.includes(host))).map(addressed);
  // A new host can have the address of the lost one.
  if (remaining.some((other) => other.endpoint === endpoint)) await requireRightEndpoints(stack, server);
  else await requireLoss({ ...group, endpoint }, remaining);
  return (each) => each.urn === urn || isOwn(each);
}

/** @throws Error if the group answers, or if none of the remaining ones does: then the fault can be on this machine */
export async function requireLoss(group: HostGroup, remaining: readonly HostGroup[]): Promise<void> {
  const hosts = group.hosts.join(", ");
  const [isLost, ...others] = await Promise.all([group, ...remaining].map(isSilent));
  if (!isLost) {
    throw new Error(
      `${hosts} is not lost, because ${group.endpoint} answers; if it was installed again, run \`${orrery("up --refresh")}\``,
    );
  }
  if (others.length > 0 && others.every(Boolean)) {
    throw new Error(
      `cannot tell whether ${hosts} is lost, because no other endpoint answers either; check the network of this machine, or name all lost hosts`,
    );
  }
}

/** Any answer counts, so the request needs no valid token. */
function isSilent(group: HostGroup): Promise<boolean> {
  const env = { ORRERY_PROXMOX_MIRROR: process.env.ORRERY_PROXMOX_MIRROR, PROXMOX_VE_API_TOKEN: "none" };
  return new ProxmoxApi({ insecure: group.insecure }, env, [group])
    .call("GET", "/version")
    .then(() => false, isSilence);
}

async function forget({ stack, state, isLost }: Loss): Promise<void> {
  await breakStaleLocks(stack);
  const { deployment } = without(
    state,
    resourcesOf(state)
      .filter(isLost)
      .map(({ urn }) => urn),
  );
  const pending = deployment?.pending_operations?.filter(({ resource }) => !isLost(resource));
  const notes = readNotes(stack.notesFile);
  if (notes.length > 0)
    writeNotes(
      stack.notesFile,
      notes.filter(({ resource }) => !isLost(resource)),
    );
  await stack.state.replace(state, { ...state, deployment: { ...deployment, pending_operations: pending } });
}
