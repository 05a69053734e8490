/**
 * Reads the health of the Ceph cluster on the hosts, and sets its flag `noout`.
 * Sources: github.com/proxmox/pve-manager: PVE/API2/Ceph.pm, PVE/API2/Cluster/Ceph.pm and PVE/Ceph/Tools.pm;
 * docs.ceph.com/en/latest/rados/operations/health-checks.
 */
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { proxmoxFailedWith } from "../../../proxmox/errors.ts";

export interface CephHealth {
  /** Health checks that no administrator has muted. */
  checks: { name: string; isError: boolean; message: string }[];
  upOsds: number;
  /** Placement groups that serve no requests. Their health check only follows after a minute. */
  inactiveGroups: number;
}

interface Status {
  health: { checks?: Record<string, { severity: string; summary: { message: string }; muted?: boolean }> };
  osdmap: { num_up_osds: number };
  pgmap: { pgs_by_state?: { state_name: string; count: number }[] };
}

interface Metadata {
  osd?: { id: number; hostname?: string }[];
  /** By `<name>@<host>`. */
  mon?: Record<string, unknown>;
}

export class Ceph {
  private readonly api: Pick<ProxmoxApi, "call">;

  constructor(api: Ceph["api"]) {
    this.api = api;
  }

  /** Returns undefined if the host has no Ceph. */
  async health(host: string): Promise<CephHealth | undefined> {
    const status = await this.api.call<Status>("GET", `/nodes/${host}/ceph/status`).catch((error: unknown) => {
      if (!proxmoxFailedWith(error, "missing-ceph")) throw error;
    });
    if (!status) return undefined;
    return {
      checks: Object.entries(status.health.checks ?? {})
        .filter(([, { muted }]) => !muted)
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([name, { severity, summary }]) => ({ name, isError: severity === "HEALTH_ERR", ...summary })),
      upOsds: status.osdmap.num_up_osds,
      inactiveGroups: (status.pgmap.pgs_by_state ?? [])
        .filter(({ state_name: state }) => !state.split("+").includes("active") || state.includes("stale"))
        .reduce((sum, { count }) => sum + count, 0),
    };
  }

  /** Returns the monitors and OSDs of a host without which Ceph would stop serving: `osd.3`. It asks for one at a time. */
  async neededServices(host: string): Promise<string[]> {
    const { osd = [], mon = {} } = await this.api.call<Metadata>("GET", "/cluster/ceph/metadata");
    const services = [
      ...Object.keys(mon).flatMap((key) => (key.endsWith(`@${host}`) ? { service: "mon", id: key.split("@")[0] } : [])),
      ...osd.flatMap(({ id, hostname }) => (hostname === host ? { service: "osd", id } : [])),
    ];
    const needed: string[] = [];
    for (const { service, id } of services) {
      const path = `/nodes/${host}/ceph/cmd-safety?action=stop&service=${service}&id=${id}`;
      if (!(await this.api.call<{ safe: boolean | number }>("GET", path)).safe) needed.push(`${service}.${id}`);
    }
    return needed;
  }

  async hasNoout(): Promise<boolean> {
    return Boolean(await this.api.call("GET", "/cluster/ceph/flags/noout"));
  }

  async canSetFlags(): Promise<boolean> {
    const granted = await this.api.call<Record<string, object>>("GET", "/access/permissions?path=/");
    return "Sys.Modify" in (granted["/"] ?? {});
  }

  /** With the flag, Ceph does not copy the data of OSDs that have been down for ten minutes. */
  async setNoout(isSet: boolean): Promise<void> {
    await this.api.call("PUT", "/cluster/ceph/flags/noout", { value: isSet ? "1" : "0" });
  }
}
