/**
 * The part of the REST API that reports the state of hosts and of Ceph. The first host is the endpoint.
 * Sources: github.com/proxmox/pve-manager: PVE/API2/{Cluster,Nodes,Tasks,Ceph}.pm and PVE/API2/Cluster/Ceph.pm.
 */
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { Properties } from "../protocol/properties.ts";
import { privilegesOn } from "./access.ts";
import { isDown } from "./endpoints.ts";
import { ProxmoxError } from "./errors.ts";
import { advanceReboots, bootOf, requestReboot } from "./host-reboots.ts";
import { inventory } from "./inventory.ts";
import type { CephState, ProxmoxState } from "./state.ts";
import type { VirtualMachines } from "./vm.ts";

/** Returns undefined for other requests. */
export async function respondHosts(vms: VirtualMachines, request: IncomingMessage): Promise<unknown> {
  const { dataCenter } = vms;
  const { state } = dataCenter;
  const names = Object.keys(dataCenter.visible.hosts);
  await advanceReboots(vms);
  if (isDown(state) || state.boots?.[names[0] ?? ""]?.stage === "off") return request.socket.destroy() && null;
  const { pathname, searchParams } = new URL(request.url ?? "", "http://lab");
  const [, host = "", path = ""] = /^\/api2\/json(?:\/nodes\/([^/]+))?(\/.*)$/.exec(pathname) ?? [];
  const route = `${request.method} ${host && "/nodes/{node}"}${path}`;
  const boot = () => dataCenter.host(host) && bootOf(vms, host);
  const isOnline = (name: string) => !state.offlineHosts?.includes(name);
  switch (route) {
    case "GET /cluster/status": {
      const cluster = { type: "cluster", name: "lab", quorate: +(2 * names.filter(isOnline).length > names.length) };
      const nodes = names.map((name, index) => ({
        type: "node",
        name,
        ip: `192.0.2.${index + 1}`,
        online: +isOnline(name),
      }));
      return names.length > 1 ? [cluster, ...nodes] : nodes;
    }
    case "GET /cluster/config/nodes":
      return names.length > 1 ? names.map((node) => ({ node, quorum_votes: "1" })) : [];
    case "GET /cluster/config/qdevice":
      return {};
    case "GET /cluster/ha/resources":
      return Object.entries(state.ha?.resources ?? {}).map(([sid, resource]) => ({ ...resource, sid }));
    case "GET /nodes/{node}/status": {
      const uptime = Math.floor((Date.now() - (boot().atMs ?? 0)) / 1000);
      return { ...(inventory(state, pathname, searchParams) as object), uptime };
    }
    case "POST /nodes/{node}/status":
      if (new URLSearchParams(await text(request)).get("command") !== "reboot" || !boot()) return undefined;
      requestReboot(vms, host);
      return null;
    case "GET /nodes/{node}/tasks": {
      if (searchParams.has("typefilter")) return undefined;
      const { stage } = boot();
      const backups = Object.values(state.vms).filter((vm) => vm.host === host && vm.lock === "backup");
      const own = stage === "stopping" ? ["stopall"] : stage === "starting" ? ["startall"] : [];
      return [...own, ...backups.map(() => "vzdump")].map((type) => ({ type }));
    }
    case "GET /nodes/{node}/storage": {
      const { stage, atMs, brokenStorages = [] } = boot();
      return (inventory(state, pathname, searchParams) as Properties[]).map((each) => {
        const isDown = (each.shared && stage === "starting") || (atMs && brokenStorages.includes(each.storage));
        return isDown ? { ...each, active: 0 } : each;
      });
    }
    default:
      if (!/^(\/cluster)?\/ceph\//.test(path)) return undefined;
      if (host) boot();
      return respondCeph(
        state,
        route,
        request.method === "GET" ? searchParams : new URLSearchParams(await text(request)),
      );
  }
}

function respondCeph(state: ProxmoxState, route: string, parameters: URLSearchParams): unknown {
  const { ceph } = state;
  if (!ceph) throw new ProxmoxError(500, "binary not installed: /usr/bin/ceph-mon");
  const names = Object.keys(state.hosts);
  switch (route) {
    case "GET /nodes/{node}/ceph/status":
      return statusOf(state, ceph);
    case "GET /cluster/ceph/metadata":
      return {
        mon: Object.fromEntries(names.map((name) => [`${name}@${name}`, { name, hostname: name }])),
        osd: names.map((hostname, id) => ({ id, hostname })),
      };
    case "GET /nodes/{node}/ceph/cmd-safety":
      return { safe: !ceph.needed?.includes(`${parameters.get("service")}.${parameters.get("id")}`) };
    case "GET /cluster/ceph/flags/noout":
      return Number(ceph.noout === true);
    case "PUT /cluster/ceph/flags/noout":
      if (!privilegesOn(state, "/").includes("Sys.Modify")) {
        throw new ProxmoxError(403, "Permission check failed (/, Sys.Modify)");
      }
      ceph.noout = parameters.get("value") === "1";
      return null;
    default:
      return undefined;
  }
}

function statusOf({ hosts, boots, offlineHosts }: ProxmoxState, ceph: CephState) {
  const names = Object.keys(hosts);
  const down = names.filter((name) => offlineHosts?.includes(name) || boots?.[name]?.stage === "starting");
  const severities = {
    ...(down.length > 0 ? { OSD_DOWN: "HEALTH_WARN", PG_DEGRADED: "HEALTH_WARN" } : {}),
    ...(ceph.noout ? { OSDMAP_FLAGS: "HEALTH_WARN" } : {}),
    ...ceph.checks,
  };
  const checks = Object.entries(severities).map(([name, severity]) => [
    name,
    {
      severity,
      summary: { message: name.toLowerCase().replaceAll("_", " ") },
      muted: ceph.muted?.includes(name) === true,
    },
  ]);
  return {
    health: { checks: Object.fromEntries(checks) },
    osdmap: { num_up_osds: names.filter((name) => !down.includes(name) && !ceph.lostOsds?.includes(name)).length },
    pgmap: {
      pgs_by_state: [{ state_name: down.length > 0 ? "active+undersized+degraded" : "active+clean", count: 128 }],
    },
  };
}
