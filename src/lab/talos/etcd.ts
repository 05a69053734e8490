import { shortName } from "../../model/node-names.ts";
import { contains, parseRange } from "../../model/ranges.ts";
import { sha256 } from "../../util/checksums.ts";
import type { World } from "../world/world.ts";
import { TalosError } from "./errors.ts";
import { isWithoutPort } from "./ports.ts";
import type { ConfigurationFacts, EtcdCluster, EtcdMember, Machine, TalosPart } from "./state.ts";

/** Time for a control plane to join an existing cluster. */
const joinMs = 10_000;

/** Time until a learner votes. etcd accepts no other new member in the meantime. */
const promotionMs = 15_000;

/**
 * Time for which Talos tries to promote a member, if etcd does not start again.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/system/services/etcd.go (`promoteMember`).
 */
const promotionTimeoutMs = 600_000;

/** The etcd clusters on the machines: their members and quorum, and how members join and leave. */
export function openEtcd(world: World, part: TalosPart) {
  world.clock.handle("talos.etcd.join", (key) => join(key));
  world.clock.handle("talos.etcd.promote", (key) => promote(key));

  /** Returns the etcd clusters of a Talos cluster, oldest first. There are several after a second bootstrap. */
  function of(clusterId: string): EtcdCluster[] {
    return Object.values(part.etcd).filter((cluster) => cluster.clusterId === clusterId);
  }

  /** Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/system/services/etcd.go (`PreFunc`). */
  function readFlags(machine: Machine): void {
    delete machine.promotesUntilMs;
    if (machine.active?.components?.etcd?.crashes) machine.etcdExits = true;
    else delete machine.etcdExits;
    machine.etcdQuota = machine.active?.components?.etcd?.quotaBytes;
  }

  /** Returns the etcd cluster that a machine takes part in. */
  function at(machine: Machine): EtcdCluster | undefined {
    const cluster = machine.etcd && !machine.etcdExits ? part.etcd[machine.etcd.etcdId] : undefined;
    return cluster?.members.some((member) => member.id === machine.etcd?.memberId) ? cluster : undefined;
  }

  /** Returns whether the member's machine runs with the member's data and is reachable. */
  function runs(member: EtcdMember): boolean {
    const machine = part.machines[member.machine];
    if (machine?.etcdExits || machine?.waitsForTime || machine?.waitsForVolume) return false;
    return machine?.phase === "running" && !machine.disconnected && machine.etcd?.memberId === member.id;
  }

  /** Returns whether a machine is a member and not a learner. */
  function votes(machine: Machine): boolean {
    return at(machine)?.members.some(({ id, isLearner }) => id === machine.etcd?.memberId && !isLearner) ?? false;
  }

  function runningVoters(cluster: EtcdCluster): EtcdMember[] {
    return cluster.members.filter((member) => !member.isLearner && runs(member));
  }

  /** Counts the voting members. There is a quorum if more than half of them run. */
  function health(cluster: EtcdCluster) {
    const members = cluster.members.filter(({ isLearner }) => !isLearner).length;
    const running = runningVoters(cluster).length;
    return { members, running, quorum: running > members / 2 };
  }

  /**
   * Returns the key of the machine with the VIP. It keeps the VIP while its member runs, whatever its API server does.
   * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/controllers/network/operator/vip.go.
   */
  function vipOf(cluster: EtcdCluster): string | undefined {
    const voters = health(cluster).quorum ? runningVoters(cluster).map(({ machine }) => machine) : [];
    const candidates = voters.filter((key) => !isWithoutPort(part.machines[key]));
    return candidates.find((key) => key === cluster.vip) ?? candidates[0];
  }

  /** Passes the VIP on, if the machine has it and there is another one. */
  function releaseVip(machine: Machine): void {
    const cluster = at(machine);
    const { key } = machine.hardware;
    if (!cluster || vipOf(cluster) !== key) return;
    const voters = runningVoters(cluster).map((member) => member.machine);
    cluster.vip = voters[(voters.indexOf(key) + 1) % voters.length];
  }

  function hasQuorum(clusterId: string): boolean {
    return of(clusterId).some((cluster) => health(cluster).quorum);
  }

  /**
   * Starts a new etcd cluster on a control plane, even if the Talos cluster already has one on other machines.
   * @throws TalosError AlreadyExists if the machine has etcd data
   */
  function bootstrap(machine: Machine): void {
    const facts = machine.active;
    if (!facts) throw new TalosError("FailedPrecondition", "bootstrap is not available yet");
    if (machine.etcd) throw new TalosError("AlreadyExists", "etcd data directory is not empty");
    readFlags(machine);
    if (machine.etcdExits) return;
    const id = newId();
    const { clusterId, clusterName, nodeName } = facts;
    // The objects of Kubernetes were in the previous etcd.
    if (of(clusterId).length > 0 && !hasQuorum(clusterId)) delete world.state.parts.kubernetes?.clusters[clusterId];
    part.etcd[id] = { id, clusterId, clusterName, members: [], term: 1, recorded: "" };
    addMember(id, machine, facts);
    world.record("etcd.bootstrap", nodeName, { cluster: clusterName, etcd: id, etcdClusters: of(clusterId).length });
    observe();
  }

  /**
   * Removes a running machine from its cluster. Its etcd stops and its data is deleted.
   *
   * Source: github.com/siderolabs/talos, v1.11.5: internal/pkg/etcd/etcd.go (`LeaveCluster`); the API does not start etcd
   * again.
   *
   * @throws TalosError when it is the last member or the cluster cannot decide
   */
  function leave(machine: Machine): void {
    const cluster = at(machine);
    if (!cluster || !machine.etcd) return;
    // Talos waits three minutes for the ID of its member, which it only reads from a healthy etcd.
    if (!votes(machine))
      throw new TalosError("Unknown", "failed to get local etcd member ID: context deadline exceeded");
    if (cluster.members.length === 1) {
      throw new TalosError("FailedPrecondition", "etcd member is the last one in the cluster, can't leave");
    }
    needQuorum(cluster);
    drop(cluster, machine.etcd.memberId, "left");
    machine.etcd = undefined;
    machine.etcdStopped = true;
    observe();
  }

  /** Removes a member by its ID. @throws TalosError if it does not exist or there is no quorum */
  function remove(cluster: EtcdCluster, memberId: string): void {
    needQuorum(cluster);
    if (!cluster.members.some((member) => member.id === memberId)) {
      throw new TalosError("NotFound", "etcdserver: member not found");
    }
    drop(cluster, memberId, "removed");
    observe();
  }

  function forfeit(cluster: EtcdCluster): void {
    const other = runningVoters(cluster).find((member) => member.id !== cluster.leader);
    if (other) lead(cluster, other);
  }

  /**
   * Updates all clusters after a change: elects leaders, records changes in the event log, and lets other machines
   * join.
   */
  function observe(): void {
    for (const cluster of Object.values(part.etcd)) {
      const { members, running, quorum } = health(cluster);
      const leader = cluster.members.find((member) => member.id === cluster.leader);
      if (!quorum) cluster.leader = undefined;
      else if (!leader || !runs(leader)) {
        const [next] = runningVoters(cluster);
        if (next) lead(cluster, next);
      }
      if (quorum) for (const member of runningVoters(cluster)) advertise(member);
      cluster.vip = vipOf(cluster);
      const seen = `${running}/${members}`;
      if (seen === cluster.recorded) continue;
      cluster.recorded = seen;
      world.record("etcd.quorum", cluster.clusterName, { etcd: cluster.id, running, members, quorum });
    }
    world.touch();
  }

  /** Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/etcd/advertised_peer.go. */
  function advertise(member: EtcdMember): void {
    const machine = part.machines[member.machine];
    if (machine?.active) member.address = advertisedAddress(machine.active, machine);
  }

  /** Returns whether a control plane runs without etcd data, and its cluster exists. */
  function canJoin({ phase, active, etcd, etcdStopped, etcdExits, waitsForTime, waitsForVolume }: Machine): boolean {
    if (waitsForTime || waitsForVolume) return false;
    if (phase !== "running" || active?.role !== "controlplane" || etcd || etcdStopped || etcdExits) return false;
    return hasQuorum(active.clusterId);
  }

  /** Schedules the joining of all control planes that wait for a cluster. */
  function considerJoins(clusterId: string): void {
    for (const [key, machine] of Object.entries(part.machines)) {
      if (machine.active?.clusterId !== clusterId) continue;
      if (at(machine) && !votes(machine)) {
        world.clock.cancel("talos.etcd.promote", key);
        world.clock.schedule(promotionMs, "talos.etcd.promote", key);
      }
      if (!canJoin(machine)) continue;
      world.clock.cancel("talos.etcd.join", key);
      world.clock.schedule(joinMs, "talos.etcd.join", key);
    }
  }

  function join(key: string): void {
    const machine = part.machines[key];
    const facts = machine?.active;
    const cluster = facts && of(facts.clusterId).find((candidate) => health(candidate).quorum);
    if (!cluster || !canJoin(machine)) return;
    // Talos first removes a member with its own name (`addMember`). The lab only does that for a learner.
    const former = cluster.members.find(({ name, isLearner }) => isLearner && name === shortName(facts.nodeName));
    if (former) drop(cluster, former.id, "removed");
    if (cluster.members.some(({ isLearner }) => isLearner)) return;
    const address = advertisedAddress(facts, machine);
    // etcd rejects a new member with the address of an existing one.
    if (cluster.members.some((member) => member.address === address)) {
      world.record("etcd.join-refused", facts.nodeName, { cluster: facts.clusterName, address });
      return;
    }
    addMember(cluster.id, machine, facts, true);
    machine.promotesUntilMs = world.clock.nowMs + promotionTimeoutMs;
    // The fault stands for a restart of etcd during the join.
    if (part.interruptedJoins?.includes(key)) delete machine.promotesUntilMs;
    part.interruptedJoins &&= part.interruptedJoins.filter((each) => each !== key);
    world.record("etcd.join", facts.nodeName, { cluster: facts.clusterName, etcd: cluster.id });
    observe();
    considerJoins(facts.clusterId);
  }

  function promote(key: string): void {
    const machine = part.machines[key];
    const cluster = machine && at(machine);
    const member = cluster?.members.find((each) => each.machine === key && each.isLearner);
    if (!cluster || !member || !runs(member) || !health(cluster).quorum) return;
    if (world.clock.nowMs > (machine?.promotesUntilMs ?? -1)) return;
    delete machine?.promotesUntilMs;
    member.isLearner = false;
    observe();
    world.clock.schedule(0, "talos.api-server", key);
    considerJoins(cluster.clusterId);
  }

  function addMember(etcdId: string, machine: Machine, facts: ConfigurationFacts, isLearner = false): void {
    const id = newId();
    const address = advertisedAddress(facts, machine);
    part.etcd[etcdId]?.members.push({
      id,
      name: shortName(facts.nodeName),
      address,
      machine: machine.hardware.key,
      isLearner,
    });
    machine.etcd = { etcdId, memberId: id };
  }

  function drop(cluster: EtcdCluster, memberId: string, how: "left" | "removed"): void {
    const gone = cluster.members.find((member) => member.id === memberId);
    cluster.members = cluster.members.filter((member) => member.id !== memberId);
    world.record("etcd.leave", gone?.name ?? memberId, { cluster: cluster.clusterName, etcd: cluster.id, how });
    // Others can have waited for a learner.
    if (gone?.isLearner) considerJoins(cluster.clusterId);
  }

  function lead(cluster: EtcdCluster, member: EtcdMember): void {
    cluster.leader = member.id;
    cluster.term += 1;
  }

  function needQuorum(cluster: EtcdCluster): void {
    if (!health(cluster).quorum) throw new TalosError("Unavailable", "etcdserver: no leader");
  }

  /** Returns 16 hexadecimal digits, which are the same in every run. */
  function newId(): string {
    part.counter += 1;
    return sha256(`etcd/${part.counter}`).slice(0, 16);
  }

  return {
    of,
    readFlags,
    at,
    runs,
    votes,
    vipOf,
    releaseVip,
    health,
    hasQuorum,
    bootstrap,
    leave,
    remove,
    forfeit,
    observe,
    considerJoins,
  };
}

export type Etcd = ReturnType<typeof openEtcd>;

/** Returns the address that etcd advertises: the first one inside the configured ranges. */
function advertisedAddress(facts: ConfigurationFacts, machine: Machine): string {
  const addresses =
    facts.addresses.length > 0 && !isWithoutPort(machine) ? facts.addresses : machine.hardware.addresses;
  const inside = (address: string) =>
    facts.etcdSubnets.some((range) => contains(parseRange(range), parseRange(address)));
  return addresses.find(inside) ?? addresses[0] ?? "";
}
