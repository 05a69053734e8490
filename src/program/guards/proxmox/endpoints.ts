/** Guards for the Proxmox VE API endpoints, which run before a stack creates its providers. */
import { orrery } from "../../../config/command-name.ts";
import type { SharedConfig } from "../../../config/index.ts";
import { type Finding, finding, refusals } from "../../../model/findings.ts";
import { isOfFamily, types } from "../../../model/resource-types.ts";
import type { StoredResource, StoredResources } from "../../../model/stored-resources.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { checkEndpoints, describeEndpointProblem } from "../../../proxmox/group-access.ts";
import { firewallName, hostOf, type StoredGroup, suffixOf } from "../../../proxmox/stored-groups.ts";

/** Refuses an endpoint that leads to the wrong hosts, or rejects its token. */
export function endpointFindings(
  { problems, silent }: Awaited<ReturnType<typeof checkEndpoints>>,
  groups: readonly { hosts: readonly string[] }[],
): Finding[] {
  const unknowns = groups.flatMap(({ hosts }) => {
    const silence = silent.get(hosts[0] ?? "");
    return silence
      ? finding.unknown(`nothing can change on ${hosts.join(", ")} until the endpoint answers: ${silence}`)
      : [];
  });
  return [...refusals(...problems.map(describeEndpointProblem)), ...unknowns];
}

/**
 * Checks whether the resources of a group (hosts with their own API endpoint) can be deleted properly, now that the
 * group has left the stack file.
 */
export async function checkFormerGroup(
  old: StoredGroup,
  { proxmox }: SharedConfig,
  resources: StoredResources,
  api: ProxmoxApi,
): Promise<Finding[]> {
  const [suffix, hosts] = [suffixOf(old), old.hosts.join(", ")];
  const placed = resources.where((each) => old.hosts.includes(hostOf(each) ?? ""));
  const forget = `\`${orrery(`forget-host ${old.hosts.join(" ")}`)}\``;
  if (old.hosts.some((host) => proxmox.hosts[host])) {
    // The hosts have joined another group. Refuse to delete the old group's objects: its Pulumi provider now reaches
    // the other group, whose objects have the same names.
    if (![...resources].some((each) => isOfGroup(each, suffix))) return [];
    return refusals(
      `${hosts} had a separate endpoint, and the state still has its firewall or its mappings; run ${forget}, then \`up\` again`,
    );
  }
  const lost = `if it is lost for good, run ${forget}`;
  const vms = placed.ofType(types.vm).map(({ name }) => name);
  if (vms.length > 0) {
    return refusals(
      `${hosts} is no longer in proxmox.hosts, but still has the VMs of ${vms.join(", ")}; add it again until these nodes are removed, or ${lost}`,
    );
  }
  const { silent, problems } = await checkEndpoints(api);
  const [reason] = [...silent.values(), ...problems.map(({ message }) => message)];
  if (reason && !placed.isEmpty) {
    const text = `${hosts} is no longer in proxmox.hosts, but its boot images cannot be deleted (${reason}); keep it running with its token for this \`up\`, or ${lost}`;
    return [silent.size > 0 ? finding.unknown(text) : finding.refusal(text)];
  }
  return [];
}

/**
 * Returns whether a resource is the firewall, a security group or a mapping of a group.
 * @param suffix ends the names of that group's resources, and can be empty
 */
function isOfGroup({ type, name, outputs }: StoredResource, suffix: string): boolean {
  if (type === types.securityGroup) return name.endsWith(`-security-group${suffix}`);
  if (type === types.localCommand) return name === `${firewallName}${suffix}`;
  return isOfFamily(type, "proxmox") && name === `mapping-${outputs.name}${suffix}`;
}
