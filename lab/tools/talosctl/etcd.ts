import type { TalosApi } from "../../talos/api.ts";
import { table } from "../table.ts";
import { ToolFailure } from "../tool.ts";
import { explain, type Session } from "./client.ts";
import { heldVip } from "./services.ts";

export function etcdCommand(api: TalosApi, session: Session, [verb, argument = ""]: string[]): string {
  const { machine } = session;
  switch (verb) {
    case "members":
      return members(api, session);
    case "status":
      return status(api, session);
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
      throw new ToolFailure(`the lab does not support "talosctl etcd ${verb ?? ""}"`);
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

function members(api: TalosApi, { node, machine }: Session): string {
  const cluster = explain("error getting members", () => api.etcdOf(machine));
  if (!api.etcd.votes(machine)) {
    throw new ToolFailure(
      "error getting members: rpc error: code = Unknown desc = etcdserver: rpc not supported for learner",
    );
  }
  const rows = cluster.members.map(({ id, name, address, isLearner = false }) => {
    const host = address.includes(":") ? `[${address}]` : address;
    return [node, id, name, `https://${host}:2380`, `https://${host}:2379`, isLearner];
  });
  return table([["NODE", "ID", "HOSTNAME", "PEER URLS", "CLIENT URLS", "LEARNER"], ...rows]);
}

function status(api: TalosApi, { node, machine }: Session): string {
  // A member reports its own status even if the cluster has no quorum.
  const { leader, term } = explain("error getting status", () => api.etcdOf(machine, false));
  const index = 1000 * term;
  const row = {
    NODE: node,
    MEMBER: machine.etcd?.memberId ?? "",
    "DB SIZE": "25 MB",
    "IN USE": "9.5 MB (38.00%)",
    LEADER: leader ?? "0000000000000000",
    "RAFT INDEX": index,
    "RAFT TERM": term,
    "RAFT APPLIED INDEX": index,
    LEARNER: !api.etcd.votes(machine),
    PROTOCOL: "3.6.4",
    STORAGE: "3.6.0",
    ERRORS: leader ? "" : "etcdserver: no leader",
  };
  return table([Object.keys(row), Object.values(row)]);
}
