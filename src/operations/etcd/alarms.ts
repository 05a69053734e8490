/** Refuses work during an alarm of etcd, and disarms the alarm NOSPACE. */

import { HintedError } from "../../model/message.ts";
import { pause } from "../../util/wait.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { alarmTypes } from "../clients/etcd-status.ts";
import type { Talosctl } from "../clients/talosctl.ts";
import { adviceFor } from "./advice.ts";
import { type EtcdState, fits, readEtcd } from "./members.ts";

type Cluster = Pick<RunningCluster, "name" | "nodes" | "offline">;

/** Wait after disarming the alarm. Kubernetes writes in that time, so an etcd that is still full raises it again. */
const writeSeconds = 10;

/** Reports an alarm of etcd. An alarm never ends automatically, so nothing waits for that. */
export class AlarmError extends HintedError {}

export function alarmIn(state: EtcdState, cluster: string): AlarmError | undefined {
  const advice = alarmTypes(state.members).length > 0 ? adviceFor(state, cluster) : undefined;
  return advice && new AlarmError(advice.problem, `; ${advice.remedy}`);
}

/** Returns an error for etcd's alarm; undefined if no member reports one. */
export async function readAlarm(cluster: Cluster, talosctl: Talosctl): Promise<AlarmError | undefined> {
  return alarmIn(await readEtcd(cluster, talosctl), cluster.name);
}

export function isOnlyFull({ members }: EtcdState): boolean {
  return alarmTypes(members).join() === "NOSPACE";
}

/**
 * Disarms NOSPACE if all members have room. Talos can only disarm all alarms together, so it must be the only one.
 * @returns the state afterwards
 */
export async function disarmNoSpace(cluster: Cluster, talosctl: Talosctl): Promise<EtcdState> {
  const state = await readEtcd(cluster, talosctl);
  const voter = state.members.find(({ votes }) => votes);
  const hasRoom = state.members.every(({ sizeBytes, quotaBytes }) => fits(sizeBytes, quotaBytes));
  if (!voter || !hasRoom || !isOnlyFull(state)) return state;
  // Check the alarms again: `state` can be seconds old if it had to wait for a member that does not answer.
  if (alarmTypes([await talosctl.etcdStatus(voter.node)]).join() === "NOSPACE") {
    await talosctl.disarmEtcd(voter.node);
    await pause(writeSeconds);
  }
  return readEtcd(cluster, talosctl);
}
