/**
 * Keeps the providers in a state connected to their hosts. A refresh uses the endpoint in the state, whose host can be lost.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/deployment_executor.go (`refresh`).
 */
import { orrery } from "../../config/command-name.ts";
import { hostGroups, type ProxmoxServer } from "../../config/host-groups.ts";
import { types } from "../../facts/resource-types.ts";
import { nameOf, providerNameOf } from "../../facts/urn.ts";
import { groupVariables, tokenSource, type Variables } from "../../machines/proxmox/credentials.ts";
import { checkEndpoints } from "../../machines/proxmox/group-access.ts";
import { hostOf, nameGroups, storedGroups } from "../../machines/proxmox/stored-groups.ts";
import { proxmoxOf } from "../access/proxmox.ts";
import type { EngineStack } from "../engine/engine.ts";
import { type ExportedState, resourcesOf, withResources, withValues } from "../state/format.ts";
import { withTokenVariable } from "../state/private-fields.ts";

/** @throws Error if an endpoint leads to other hosts, where a refresh would take all VMs for deleted */
export async function requireRightEndpoints(stack: EngineStack, server: ProxmoxServer): Promise<void> {
  const hadOwn = storedGroups(resourcesOf(stack.opened)).some(({ listsHosts }) => listsHosts);
  if (!hostGroups(server).some(({ endpoint, hosts }) => endpoint || (hadOwn && hosts.length > 0))) return;
  const { problems } = await checkEndpoints(await proxmoxOf(stack.engine, stack.name, server));
  if (problems.length > 0) throw new Error(problems.join("\n"));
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
