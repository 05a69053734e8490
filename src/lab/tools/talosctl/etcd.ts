import { sizeText } from "../../../operations/clients/etcd-status.ts";
import type { TalosApi } from "../../talos/api.ts";
import { alarmsOf, sizesOf } from "../../talos/etcd-space.ts";
import { table } from "../table.ts";
import { notSimulated, ToolFailure } from "../tool.ts";
import { explain, type Session } from "./client.ts";
import { heldVip } from "./services.ts";

export function etcdCommand(api: TalosApi, session: Session, [verb, argument = ""]: string[]): string {
  const { machine } = session;
  switch (verb) {
    case "members":
      return members(api, session);
    case "status":
      return status(api, session);
    case "defrag":
      return defragment(api, session);
    case "alarm":
      return alarm(api, session, argument);
    case "leave":
      return leave(api, session);
    case "forfeit-leadership": {
      const cluster = api.etcdOf(machine);
      if (cluster.leader === machine.etcd?.memberId) api.etcd.forfeit(cluster);
      return "";
    }
    case "remove-member":
      api.etcd.remove(api.etcdOf(machine), argument);
      return "";
    default:
      throw notSimulated(`talosctl etcd ${verb ?? ""}`);
  }
}

/**
 * The holder of an IPv6 VIP uses it as the source address of its request, and loses it with its membership. The answer
 * never arrives, and the node keeps its data. Seen with Talos v1.13.9.
 */
function leave(api: TalosApi, { machine }: Session): string {
  const cluster = api.etcdOf(machine);
  if (cluster.members.length > 1 && heldVip(api, machine)?.includes(":")) {
    api.etcd.remove(cluster, machine.etcd?.memberId ?? "");
    throw new ToolFailure("rpc error: code = Canceled desc = context canceled");
  }
  api.etcd.leave(machine);
  return "";
}

/** Source: github.com/etcd-io/etcd, v3.7.1: server/etcdserver/api/v3rpc/util.go (`isRPCSupportedForLearner`). */
function refuseLearner(api: TalosApi, machine: Session["machine"], step: string): void {
  if (api.etcd.votes(machine)) return;
  throw new ToolFailure(`${step}: rpc error: code = Unknown desc = etcdserver: rpc not supported for learner`);
}

function defragment(api: TalosApi, { machine }: Session): string {
  const cluster = api.etcdOf(machine, false);
  refuseLearner(api, machine, "error defragmenting");
  // An alarm that is due must outlast the defragmentation.
  alarmsOf(api.part, cluster);
  for (const member of cluster.members.filter(({ id }) => id === machine.etcd?.memberId)) {
    member.sizeBytes = sizesOf(cluster).usedBytes;
    api.world.record("etcd.defragment", member.name, { isLeader: cluster.leader === member.id });
  }
  return "";
}

function alarm(api: TalosApi, { node, machine }: Session, verb: string): string {
  const cluster = api.etcdOf(machine);
  refuseLearner(api, machine, "error getting alarms");
  const rows = alarmsOf(api.part, cluster).map(({ type, member = "0".repeat(16) }) => [node, member, type]);
  if (verb === "disarm") {
    delete cluster.alarms;
    api.world.record("etcd.disarm", cluster.clusterName);
  } else if (verb !== "list") throw notSimulated(`talosctl etcd alarm ${verb}`);
  return rows.length > 0 ? table([["NODE", "MEMBER", "ALARM"], ...rows]) : "";
}

function members(api: TalosApi, { node, machine }: Session): string {
  const cluster = explain("error getting members", () => api.etcdOf(machine));
  refuseLearner(api, machine, "error getting members");
  const rows = cluster.members.map(({ id, name, address, isLearner = false }) => {
    const host = address.includes(":") ? `[${address}]` : address;
    return [node, id, name, `https://${host}:2380`, `https://${host}:2379`, isLearner];
  });
  return table([["NODE", "ID", "HOSTNAME", "PEER URLS", "CLIENT URLS", "LEARNER"], ...rows]);
}

function status(api: TalosApi, { node, machine }: Session): string {
  // A member reports its own status even if the cluster has no quorum.
  const cluster = explain("error getting status", () => api.etcdOf(machine, false));
  const { term } = cluster;
  // A leader steps down when it loses its quorum.
  const leader = api.etcd.health(cluster).quorum ? cluster.leader : undefined;
  const member = cluster.members.find(({ id }) => id === machine.etcd?.memberId);
  const { sizeBytes, usedBytes } = sizesOf(cluster, member);
  const index = 1000 * term;
  const row = {
    NODE: node,
    MEMBER: machine.etcd?.memberId ?? "",
    "DB SIZE": sizeText(sizeBytes),
    "IN USE": `${sizeText(usedBytes)} (${((100 * usedBytes) / sizeBytes).toFixed(2)}%)`,
    LEADER: leader ?? "0000000000000000",
    "RAFT INDEX": index,
    "RAFT TERM": term,
    "RAFT APPLIED INDEX": index,
    LEARNER: !api.etcd.votes(machine),
    PROTOCOL: "3.6.4",
    STORAGE: "3.6.0",
    ERRORS: leader ? "" : "etcdserver: no leader",
  };
  const alarms = alarmsOf(api.part, cluster).map(
    ({ type, member }) => `${member ? `memberID:${BigInt(`0x${member}`)} ` : ""}alarm:${type}`,
  );
  row.ERRORS = [row.ERRORS, ...alarms].filter(Boolean).join(", ");
  return table([Object.keys(row), Object.values(row)]);
}
