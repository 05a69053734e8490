import type { Site } from "../initial-site.ts";
import { isUnknown, type Properties } from "../protocol/properties.ts";
import type { CheckFailure, LabProvider } from "../protocol/provider.ts";
import { loadSchema } from "../schema/check-inputs.ts";
import type { MachinePower } from "../talos/interface.ts";
import type { DataCenter } from "./datacenter.ts";
import { addEndpoints, atEndpoint } from "./endpoints.ts";
import { guestFunctions } from "./guests.ts";
import { fileResources } from "./resources/files.ts";
import { firewallResources } from "./resources/firewall.ts";
import { mappingResources } from "./resources/hardware-mappings.ts";
import { sdnResources } from "./resources/sdn.ts";
import { vmResource } from "./resources/vm.ts";
import { haResources } from "./resources/vm-ha.ts";
import { openVirtualMachines } from "./vm.ts";

/** Fictional URL of the Proxmox API. */
export const endpoint = "https://pve.lab.internal:8006/";

export type Proxmox = ReturnType<typeof openProxmox>;

/** Opens the data center. Updates its hosts, storages and bridges from the site. Hosts are never removed. */
export function openProxmox(dataCenter: DataCenter, site: Site, power: MachinePower) {
  const { state, world } = dataCenter;
  const { hosts, storages, bridges, pools = [], clonesAnywhere = false } = site;
  addEndpoints(state, site.groups ?? []);
  Object.assign(state, structuredClone({ hosts: { ...state.hosts, ...hosts }, storages, bridges, pools }));
  state.clonesAnywhere = clonesAnywhere;
  world.touch();
  const vms = openVirtualMachines(dataCenter, power);
  const provider: LabProvider = {
    name: "proxmoxve",
    version: loadSchema("proxmoxve").version,
    checkConfig,
    within: (config, work) => atEndpoint(state, URL.parse(String(config.endpoint))?.host, work),
    async configure({ apiToken: token }) {
      if (token !== undefined && !isUnknown(token) && token !== dataCenter.visible.apiToken) {
        throw new Error("received an HTTP 401 response - Reason: invalid token value!");
      }
    },
    resources: Object.fromEntries([
      vmResource(vms),
      ...haResources(vms),
      ...fileResources(dataCenter),
      ...sdnResources(dataCenter),
      ...firewallResources(dataCenter),
      ...mappingResources(dataCenter),
    ]),
    functions: guestFunctions(dataCenter),
  };
  return {
    provider,
    dataCenter,
    vms,
    /** Value for `PROXMOX_VE_API_TOKEN`, created with the world. */
    apiToken: state.apiToken,
  };
}

function checkConfig({ endpoint: given }: Properties): CheckFailure[] {
  if (given === undefined || isUnknown(given) || /^https:\/\/[^/]+\/?$/.test(given)) return [];
  return [{ property: "endpoint", reason: `must be an https URL without path, got "${given}"` }];
}
