/**
 * Keeps the providers in a state connected to their hosts. A refresh uses the endpoint in the state, whose host can be lost.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/deployment_executor.go (`refresh`).
 */
import { orrery } from "../../config/command-name.ts";
import { hostGroups, type ProxmoxServer } from "../../config/host-groups.ts";
import { enforceGuard } from "../../model/guards.ts";
import { types } from "../../model/resource-types.ts";
import { isPartOf, nameOf, providerNameOf } from "../../model/urn.ts";
import { misreadNodes } from "../../program/guards/proxmox/stale-endpoint-refresh.ts";
import { groupVariables, tokenSource, type Variables } from "../../proxmox/credentials.ts";
import { checkEndpoints, describeEndpointProblem } from "../../proxmox/group-access.ts";
import { hostOf, nameGroups, storedGroups } from "../../proxmox/stored-groups.ts";
import type { EngineStack } from "../engine/engine.ts";
import { proxmoxOf } from "../engine/proxmox.ts";
import { deployedOf } from "../state/deployed.ts";
import { type ExportedState, resourcesOf, without, withResources, withValues } from "../state/format.ts";
import { withTokenVariable } from "../state/private-fields.ts";

/**
 * @param isRefresh whether all resources are about to be refreshed. The provider takes a file that it cannot read for deleted.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go (`Read`).
 * @throws Error if an endpoint leads to other hosts, where a refresh would take all VMs for deleted
 */
export async function requireRightEndpoints(
  stack: EngineStack,
  server: ProxmoxServer,
  isRefresh = false,
): Promise<void> {
  const hadOwn = storedGroups(resourcesOf(stack.opened)).some(({ listsHosts }) => listsHosts);
  if (!hostGroups(server).some(({ endpoint, hosts }) => endpoint || (hadOwn && hosts.length > 0))) return;
  const { problems, silent } = await checkEndpoints(await proxmoxOf(stack.engine, stack.name, server));
  enforceGuard("endpoints", problems.map(describeEndpointProblem).join("\n"));
  const skipped = urnsInOfflineGroups(stack, server);
  const refreshed = resourcesOf(stack.opened).filter(({ urn }) => !skipped.includes(urn));
  const down = [...silent].find(([host]) => refreshed.some((each) => hostOf(each) === host));
  if (isRefresh && down) throw new Error(`cannot refresh until the endpoint of ${down[0]} answers: ${down[1]}`);
}

/** Returns the resources behind the endpoints whose hosts are all marked as offline. */
export function urnsInOfflineGroups({ opened }: EngineStack, server: ProxmoxServer): string[] {
  const resources = resourcesOf(opened);
  const offline = storedGroups(resources).filter(
    ({ listsHosts, hosts }) => listsHosts && hosts.every((host) => server.hosts?.[host]?.offline),
  );
  return resources.flatMap(({ urn, provider }) =>
    offline.some(({ name }) => name === providerNameOf(String(provider))) ? urn : [],
  );
}

/** @throws Error if a host has left its group with its VMs, which a refresh would not find at the old endpoint */
export function requireSameGroups({ name: stack, opened }: EngineStack, server: ProxmoxServer): void {
  const resources = resourcesOf(opened);
  const groups = nameGroups(hostGroups(server), storedGroups(resources));
  for (const vm of resources.filter(({ type }) => type === types.vm)) {
    const host = hostOf(vm) ?? "";
    const old = groups.find(({ name }) => providerNameOf(String(vm.provider)) === name);
    if (!old || !server.hosts?.[host] || old.hosts.includes(host)) continue;
    throw new Error(
      `the state still has the VMs of ${host} at the endpoint of ${old.hosts.join(", ")}; run \`${orrery(`up ${stack}`)}\` first`,
    );
  }
}

/** A preview cannot correct the state. @throws Error if its refresh would report objects as missing that exist */
export async function requireReadableHosts(stack: EngineStack, server: ProxmoxServer): Promise<void> {
  await requireRightEndpoints(stack, server, true);
  requireSameGroups(stack, server);
  const stored = storedGroups(resourcesOf(stack.opened));
  for (const { name, hosts, endpoint } of nameGroups(hostGroups(server), stored)) {
    const old = stored.find((each) => each.name === name)?.endpoint;
    if (!endpoint || !old || URL.parse(old)?.origin === endpoint) continue;
    throw new Error(
      `the state still has the endpoint ${old} for ${hosts.join(", ")}; run \`${orrery(`up ${stack.name}`)}\` first`,
    );
  }
}

/** Returns a state without the VMs that a refresh has mistaken for those of nodes; undefined if it has none. */
export function withoutMisreadVms(exported: ExportedState, server: ProxmoxServer): ExportedState | undefined {
  if (hostGroups(server).length < 2) return undefined;
  const nodes = new Map(misreadNodes(deployedOf(exported), server));
  const urns = resourcesOf(exported)
    .map(({ urn }) => urn)
    .filter((urn) => isPartOf(urn, types.talosCluster, types.vm) && nodes.has(nameOf(urn)));
  return urns.length > 0 ? without(exported, urns) : undefined;
}

/** Returns a state whose providers have the current endpoints and token variables; undefined if they already do. */
export function withEndpoints(
  exported: ExportedState,
  server: ProxmoxServer,
  env: Variables = process.env,
): ExportedState | undefined {
  const before = resourcesOf(exported);
  const groups = nameGroups(hostGroups(server), storedGroups(before));
  const resources = before.map((each) => {
    const group = each.type === types.proxmoxProvider && groups.find(({ name }) => name === nameOf(each.urn));
    if (!group) return each;
    const endpoint = groupVariables(server, group, env).PROXMOX_VE_ENDPOINT;
    const moved = endpoint && endpoint !== each.inputs?.endpoint ? withValues(each, { endpoint }) : each;
    const source = tokenSource(group, env);
    return source ? withTokenVariable(moved, source) : moved;
  });
  return resources.some((each, index) => each !== before[index]) ? withResources(exported, resources) : undefined;
}
