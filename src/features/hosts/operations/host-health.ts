/** Checks whether Proxmox VE and Ceph can lose a host, and whether a host is as healthy as before its update. */

import { isKeyTypeCheck } from "../../../model/ceph-key-checks.ts";
import { clientOf } from "../../../proxmox/group-access.ts";
import type { VmControl } from "../../../proxmox/vms/vm-control.ts";
import { Ceph, type CephHealth } from "./ceph.ts";
import { HostControl } from "./host-control.ts";

/** A host before its update. Problems that it already had do not stop the update. */
export interface Baseline {
  storages: string[];
  /** @default the host has no Ceph */
  ceph?: { warnings: string[]; upOsds: number };
}

/** Warnings of Ceph with which the loss of a host can stop requests or lose data, even if they are old. */
const dangerous =
  /^((MON|MGR|OSD|OSD_[A-Z]+|MDS_ALL)_DOWN|PG_(AVAILABILITY|DEGRADED|DAMAGED)|OBJECT_UNFOUND|FS_DEGRADED)$/;

/** Warnings that an update can cause, and that do not end without an administrator. The flags include `noout`. */
const harmless = /^(OSDMAP_FLAGS|OSD_FLAGS|OSD_UPGRADE_FINISHED|DAEMON_OLD_VERSION|PG_NOT_(DEEP_)?SCRUBBED)$/;

/** Tasks that start, stop, copy or save guests. */
const longTasks = /^(startall|stopall|migrateall|vzdump|qmigrate|vzmigrate|qmrestore|vzrestore|qmmove|qmclone)$/;

export class HostHealth {
  readonly hosts: HostControl;
  readonly ceph: Ceph;
  private readonly host: string;

  constructor({ api }: VmControl, host: string) {
    this.hosts = new HostControl(clientOf(api, host));
    this.ceph = new Ceph(clientOf(api, host));
    this.host = host;
  }

  async baseline(): Promise<Baseline> {
    const [storages, ceph] = await Promise.all([this.hosts.activeStorages(this.host), this.ceph.health(this.host)]);
    return { storages, ceph: ceph && { warnings: ceph.checks.map(({ name }) => name), upOsds: ceph.upOsds } };
  }

  /**
   * Returns why the host must not reboot now, and what the user should know if it does.
   * @param setsNoout whether the caller sets Ceph's flag `noout` if the token can
   */
  async objections(setsNoout = true): Promise<{ problems: string[]; notes: string[] }> {
    const { host, hosts } = this;
    const membership = await hosts.membership();
    if (!membership.isQuorate) return { problems: ["Proxmox VE has no quorum; start its other hosts"], notes: [] };
    const problems: string[] = [];
    const notes: string[] = [];
    const hasPeers = membership.members.length > 1;
    if (hasPeers && !(await hosts.isQuorateWithout(host, membership))) {
      const offline = membership.members.flatMap(({ name, isOnline }) => (isOnline ? [] : name));
      const hint = offline.length > 0 ? `start ${offline.join(", ")}` : "add a QDevice";
      const loss = `Proxmox VE has no quorum without ${host}`;
      if (await hosts.usesHa()) problems.push(`${loss}, so high availability would reset the other hosts; ${hint}`);
      else notes.push(`${loss}: no guest can start until it is back`);
    }
    const ceph = await this.ceph.health(host);
    if (!ceph) return { problems, notes };
    problems.push(...cephReasons(ceph, blocks));
    const needed = hasPeers && problems.length === 0 ? await this.ceph.neededServices(host) : [];
    if (needed.length > 0) {
      problems.push(`Ceph would stop without ${needed.join(", ")} on ${host}; add monitors or replicas on other hosts`);
    }
    const accepted = ceph.checks
      .filter((check) => !blocks(check) && !isKeyTypeCheck(check.name))
      .map(({ name }) => name);
    if (accepted.length > 0) notes.push(`Ceph has warnings that do not stop the update: ${accepted.join(", ")}`);
    if (ceph.checks.some(({ name }) => isKeyTypeCheck(name))) {
      notes.push(
        "Ceph reports old key types (AUTH_INSECURE_*), which do not stop the update; once all hosts are updated, run `pveceph auth status` on one of them to see how to migrate the keys",
      );
    }
    if (await this.ceph.hasNoout()) return { problems, notes };
    if (!setsNoout) {
      notes.push(
        "Ceph moves data if the host is off for ten minutes; to avoid that, run `ceph osd set noout` first, and `ceph osd unset noout` afterwards",
      );
    } else if (!(await this.ceph.canSetFlags())) {
      notes.push("the token lacks Sys.Modify on / to set noout, so Ceph moves data if a reboot takes ten minutes");
    }
    return { problems, notes };
  }

  /** Returns the running tasks that a reboot would interrupt, or that are part of one. */
  async taskReasons(): Promise<string[]> {
    const types = new Set(await this.hosts.tasks(this.host));
    return [...types].filter((type) => longTasks.test(type)).map((type) => `the task ${type} is running`);
  }

  /** Returns why the host cannot get its nodes back yet. @throws Error if it does not answer */
  async reasons(before: Baseline): Promise<string[]> {
    const { host, hosts } = this;
    const { isQuorate, members } = await hosts.membership();
    if (!isQuorate) return ["Proxmox VE has no quorum"];
    if (!members.some(({ name, isOnline }) => name === host && isOnline)) return ["it is offline"];
    const active = await hosts.activeStorages(host);
    const haState = (await hosts.usesHa()) ? await hosts.haState(host) : "online";
    return [
      ...before.storages.filter((name) => !active.includes(name)).map((name) => `the storage ${name} is not active`),
      ...(haState === "online" ? [] : [`its state in high availability is ${haState}`]),
      ...(await this.taskReasons()),
      ...(before.ceph ? await this.cephChanges(before.ceph) : []),
    ];
  }

  private async cephChanges({ warnings, upOsds }: NonNullable<Baseline["ceph"]>): Promise<string[]> {
    const ceph = await this.ceph.health(this.host);
    if (!ceph) return ["Ceph is not installed"];
    const isNew = (name: string) => !warnings.includes(name) && !harmless.test(name) && !isKeyTypeCheck(name);
    return [
      // An OSD that Ceph has marked out causes no warning.
      ...(ceph.upOsds < upOsds ? [`${ceph.upOsds} of ${upOsds} OSDs of Ceph are up`] : []),
      ...cephReasons(ceph, (check) => blocks(check) || isNew(check.name)),
    ];
  }
}

type CephCheck = CephHealth["checks"][number];

function blocks({ name, isError }: CephCheck): boolean {
  return (isError && !isKeyTypeCheck(name)) || dangerous.test(name);
}

function cephReasons(ceph: CephHealth, isReason: (check: CephCheck) => boolean): string[] {
  const reasons = ceph.checks.filter(isReason).map(({ name, message }) => `Ceph reports ${name}: ${message}`);
  const { inactiveGroups: count } = ceph;
  return reasons.length === 0 && count > 0 ? [`${count} placement groups of Ceph are not active`] : reasons;
}
