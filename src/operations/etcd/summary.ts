/** The state of etcd for `status`, `report` and `doctor`. */

import { observe } from "../../model/observation.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { alarmTypes } from "../clients/etcd-status.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { EtcdMember } from "../clients/talosctl.ts";
import { type Advice, adviceFor } from "./advice.ts";
import { isMemberOn, learnerHint, strayLearnerHint } from "./learners.ts";
import { type EtcdState, readEtcd } from "./members.ts";

export interface EtcdSummary {
  /** `NOSPACE`, `CORRUPT`, both or none. */
  alarms: string[];
  /** The members that have answered, without learners. `quotaBytes` is absent if the quota is disabled. */
  members: { node: string; isLeader: boolean; sizeBytes: number; usedBytes: number; quotaBytes?: number }[];
  /** Whether a voting member reports a leader. Otherwise, etcd has no quorum. */
  hasLeader: boolean;
  /** Nodes whose member is a learner, or its ID if it has no planned node. @default none */
  learners?: string[];
  /** @default etcd needs no attention */
  advice?: Advice;
}

/** Reads the members' database sizes, and advice if they need any; undefined if no member answers. */
export async function readEtcdSummary(cluster: RunningCluster): Promise<EtcdSummary | undefined> {
  const seen = await observe(async () => {
    const { talosctl } = await new LiveCluster(cluster).connect();
    const state = await readEtcd(cluster, talosctl);
    const witness = state.members.find(({ votes }) => votes)?.node;
    const listed = await observe(async () => (witness ? talosctl.etcdMembers(witness) : []));
    const summary = summarizeEtcd(state, listed.isKnown ? listed.value : [], cluster.name);
    if (listed.isKnown || !summary) return summary;
    const problem = `cannot check whether etcd has a learner without a node: ${listed.reason}`;
    return { advice: { problem, remedy: "run the command again" }, ...summary };
  });
  return seen.isKnown ? seen.value : undefined;
}

/** @param listed the members according to a voting one, which also knows the learners that do not answer */
export function summarizeEtcd(state: EtcdState, listed: EtcdMember[], cluster: string): EtcdSummary | undefined {
  const answering = (state.learners ?? []).map(({ node }) => node);
  if (state.members.length + answering.length === 0) return undefined;
  const members = state.members.map(({ node, isLeader, sizeBytes, usedBytes, quotaBytes }) => ({
    ...{ node: node.name, isLeader, sizeBytes, usedBytes },
    ...(Number.isFinite(quotaBytes) ? { quotaBytes } : {}),
  }));
  const listedLearners = listed.filter(({ learner }) => learner);
  const planned = [
    ...answering,
    ...state.silent.filter((node) => listedLearners.some((each) => isMemberOn(each, node))),
  ];
  const known = [...planned, ...state.offline, ...state.members.map(({ node }) => node)];
  const stray = listedLearners.filter((each) => !known.some((node) => isMemberOn(each, node)));
  const learners = [...planned.map(({ name }) => name), ...stray.map(({ id }) => id)];

  const [alarms, witness] = [alarmTypes(state.members), state.members.find(({ votes }) => votes)?.node];
  const [learner] = learners;
  // Only give advice about a learner if it can work: removing it and `replace` both need a quorum, and an alarm blocks
  // `replace`.
  const advice =
    learner && witness && alarms.length === 0
      ? {
          problem: `${learnerText(learner)}, and etcd accepts no other new member`,
          remedy:
            planned.length > 0
              ? learnerHint(learner, cluster)
              : `it has no node, so ${strayLearnerHint(learner, witness)}`,
        }
      : adviceFor(state, cluster);
  return {
    alarms,
    members,
    hasLeader: witness !== undefined,
    ...(learners.length > 0 && { learners }),
    ...(advice && { advice }),
  };
}

/** Returns why etcd is not healthy; empty if it is. @param expected control plane nodes that must have a member */
export function etcdProblems(etcd: EtcdSummary | undefined, expected: string[]): string[] {
  const { members = [], learners = [], alarms = [] } = etcd ?? {};
  const silent = expected.filter((name) => !learners.includes(name) && !members.some(({ node }) => node === name));
  return [
    ...(silent.length > 0 ? [`etcd does not answer on ${silent.join(", ")}`] : []),
    ...learners.map(learnerText),
    ...alarms.map((alarm) => `etcd has the alarm ${alarm}`),
  ];
}

function learnerText(name: string): string {
  return `${name} is an etcd learner, which does not vote`;
}
