/**
 * Downstream VMs keep the boot image of their template in the drive. A host tries to start them once, which fails if the
 * image is on a file server that starts later, and Cluster API does not start them again.
 * Source: github.com/proxmox/pve-manager: PVE/API2/Nodes.pm (`startall`), and NodeConfig.pm (needs `Sys.Audit` on `/`).
 */

import { type Diagnosis, type Get, type Planned, warning } from "../../../../cli/doctor/findings.ts";
import { imageStorageOf } from "../../../../config/shared.ts";
import { observe } from "../../../../model/observation.ts";
import { machineHosts } from "../../infrastructure/cluster-api-hosts.ts";

const fileServers = ["nfs", "cifs"];
const delayOption = "startall-onboot-delay";

/** @param storages of the host */
export async function checkLateStorage(
  { files: { shared }, plans }: Planned,
  get: Get,
  host: string,
  storages: readonly { storage: string; type?: string }[],
): Promise<Diagnosis[]> {
  const used = Object.values(plans).flatMap(({ config, downstream }) => {
    if (!config.downstream || !machineHosts(config.downstream, shared).hosts.includes(host)) return [];
    const { templates = [] } = downstream ?? {};
    const template = templates.find((each) => each.host === host) ?? templates[0];
    return template ? imageStorageOf(shared.proxmox, template.host) : [];
  });
  const late = storages.find(({ storage, type = "" }) => used.includes(storage) && fileServers.includes(type));
  if (!late) return [];
  const options = await observe(() => get<Record<string, unknown>>(`/nodes/${host}/config`));
  if (options.isKnown && Number(options.value[delayOption]) > 0) return [];
  const doubt = options.isKnown ? "" : ", unless it has a delay already; reading that failed, and needs Sys.Audit on /";
  return [
    warning(
      `after a power failure, downstream VMs on ${host} stay off if storage ${late.storage} with their boot image starts later than the host`,
      `run \`pvenode config set --${delayOption} 300\` on ${host}${doubt}`,
    ),
  ];
}
