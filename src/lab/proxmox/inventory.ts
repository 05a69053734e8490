/**
 * Lists of Proxmox' REST API.
 * Sources: github.com/proxmox/pve-manager: PVE/API2/{Cluster,Nodes,Pool}.pm; pve-storage: src/PVE/API2/Storage/Status.pm.
 */
import { privilegesOn, roles } from "./access.ts";
import { ProxmoxError, rejected } from "./errors.ts";
import { haStateOf } from "./ha.ts";
import type { ProxmoxState, VmState } from "./state.ts";

/** Returns the data for a GET request; undefined for other paths. */
export function inventory(state: ProxmoxState, pathname: string, query: URLSearchParams): unknown {
  switch (pathname.replace(/^\/api2\/json/, "").replace(/^\/nodes\/[^/]+\//, "/nodes/{node}/")) {
    case "/version":
      return { version: `${state.release ?? "9.2"}.2`, release: state.release ?? "9.2" };
    case "/access/permissions": {
      const path = query.get("path") ?? "/";
      return { [path]: Object.fromEntries(privilegesOn(state, path).map((name) => [name, 1])) };
    }
    case "/access/roles":
      return roles;
    case "/nodes":
      return Object.entries(state.hosts).map(([node, { threads, memoryMiB }]) =>
        state.offlineHosts?.includes(node)
          ? { node, status: "offline" }
          : { node, status: "online", maxcpu: threads, maxmem: memoryMiB * 1024 ** 2, mem: 0 },
      );
    case "/nodes/{node}/status":
      return { cpuinfo: { model: state.hosts[pathname.split("/").at(-2) ?? ""]?.cpuModel ?? "Lab CPU" } };
    case "/nodes/{node}/tasks": {
      if (query.get("typefilter") !== "qmshutdown") return undefined;
      const { vmId, host, lastShutdown } = state.vms[query.get("vmid") ?? ""] ?? {};
      return lastShutdown ? [{ upid: `UPID:${host}:${lastShutdown.number}:0:0:qmshutdown:${vmId}:root@pam:` }] : [];
    }
    case "/nodes/{node}/storage":
      return Object.entries(state.storages)
        .filter(([, { content }]) => !query.has("content") || content.includes(query.get("content") ?? ""))
        .map(([storage, { shared, content, sizeGiB }]) => {
          return {
            storage,
            content: content.join(),
            shared: +shared,
            enabled: 1,
            active: 1,
            avail: sizeGiB * 1024 ** 3,
          };
        });
    case "/pools": {
      const poolid = query.get("poolid") ?? "";
      if (!state.pools.includes(poolid)) throw new ProxmoxError(500, `pool '${poolid}' does not exist`);
      return [{ poolid }];
    }
    case "/cluster/resources":
      // Tags and locks come from the configuration, and all other values from the status that the guest's host sends.
      return guestsOf(state).map(({ type, vmid, node, ...reported }) => {
        const stored = "tags" in reported ? { tags: reported.tags, lock: reported.lock, pool: reported.pool } : {};
        const values = state.offlineHosts?.includes(node) ? { ...stored, status: "unknown" } : reported;
        return { type, vmid, node, ...values };
      });
    case `/nodes/{node}/lxc/${pathname.split("/").at(-2)}/config`: {
      const { name, net0 } = state.containers?.[pathname.split("/").at(-2) ?? ""] ?? {};
      return name === undefined ? undefined : { hostname: name, net0 };
    }
    case "/cluster/options":
      return { "next-id": state.nextId };
    case "/cluster/nextid": {
      const id = Number(query.get("vmid"));
      const isUsed = (id === 9999 && !state.lacksPlaceholder) || guestsOf(state).some(({ vmid }) => vmid === id);
      const used = Number(state.release) >= 9.3 ? `guest ID ${id} is already in use` : `VM ${id} already exists`;
      const reason = isUsed ? used : forbiddenIdReason(state, id);
      if (reason) throw rejected({ vmid: reason });
      return query.get("vmid");
    }
    default: {
      const [, vmId] = /\/tasks\/.*:qmshutdown:(\d+):.*\/log$/.exec(decodeURIComponent(pathname)) ?? [];
      return state.vms[vmId ?? ""]?.lastShutdown?.log.map((t, index) => ({ n: index + 1, t }));
    }
  }
}

/** Source: github.com/proxmox/pve-guest-common: src/PVE/GuestID.pm. */
export function forbiddenIdReason({ nextId = {}, usedIds = [] }: ProxmoxState, id: number): string | undefined {
  const { lower = 100, upper = 1_000_000, unique, enforce } = nextId;
  if (!enforce) return undefined;
  if (id < lower) return `guest ID ${id} is below the lower boundary ${lower} of the next-id range`;
  if (id >= upper) return `guest ID ${id} is not below the upper boundary ${upper} of the next-id range`;
  return unique && usedIds.includes(id) ? `guest ID ${id} was used before` : undefined;
}

function guestsOf(state: ProxmoxState) {
  const { vms, containers = {} } = state;
  return [
    ...Object.values(vms).map(({ vmId, host, config, status, lock }) => ({
      type: "qemu",
      vmid: vmId,
      node: host,
      name: config.name,
      ...(config.template ? { template: 1 } : {}),
      tags: config.tags?.join(";") || undefined,
      lock,
      pool: config.poolId,
      hastate: haStateOf(state, vms[vmId] as VmState),
      status,
    })),
    ...Object.entries(containers).map(([id, { host, name }]) => ({ type: "lxc", vmid: Number(id), node: host, name })),
  ];
}
