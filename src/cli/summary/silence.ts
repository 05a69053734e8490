/** Explains the nodes that do not answer, and what their absence means for etcd. Pure functions. */
import type { EtcdSummary } from "../../operations/etcd/summary.ts";
import { foreignText } from "../../operations/observed/platform/foreign-text.ts";
import type { Cause } from "../../operations/observed/platform/types.ts";
import { isStopped, type MachineState, machineState, type SeenNode } from "./machine-state.ts";

interface Situation {
  stack: string;
  silent: SeenNode[];
  /** Number of nodes that were probed. */
  probed: number;
  /** All control plane nodes. `isAbsent` ones are off on purpose, and were not probed. */
  controlPlanes: { name: string; isAbsent: boolean }[];
  /** @default no member answers */
  etcd?: Pick<EtcdSummary, "hasLeader" | "learners">;
  hasKubernetes: boolean;
}

type Explained = SeenNode & MachineState;

const ofAccess = "check this machine's route to the nodes, and that `firewall.managementRanges` includes it";

/** Returns the causes, the most urgent first. A node that Kubernetes still reaches only gets a warning. */
export function explainSilence(situation: Situation): { causes: Cause[]; warnings: string[] } {
  const { stack, silent, probed, hasKubernetes } = situation;
  const all = silent.map((seen): Explained => ({ ...seen, ...machineState(seen, stack, silent.every(isStopped)) }));
  const working = all.filter(({ kind, isReady }) => isReady && (kind === "silent" || kind === "faulty"));
  const broken = all.filter((each) => !working.includes(each));
  const quorum = lostQuorum(situation, all);
  // If no node answers, the cause is probably the network of the machine that runs `status`. A single node can also
  // just be down.
  const isCutOff = !hasKubernetes && all.length === probed && all.every(({ answer }) => isNoAnswer(answer));
  const unexplained = broken.filter(({ kind }) => kind === "silent");
  const cutOff = isCutOff && unexplained.length > 1 ? unexplained : [];
  const ofNodes = broken
    .filter((each) => !cutOff.includes(each))
    .map((each) => {
      // `up` cannot add a node to a cluster without etcd.
      if (quorum && each.kind === "lost") return { ...each, next: "restore the etcd quorum first" };
      return isCutOff && each.kind === "silent" ? { ...each, next: `${ofAccess}; otherwise, ${each.next}` } : each;
    });
  const groups = [...Map.groupBy(ofNodes, ({ reason, next }) => `${reason} ${next}`).values()];
  return {
    causes: [
      ...(quorum ? [quorum] : []),
      ...(cutOff.length > 0 ? [routeCause(cutOff)] : []),
      ...groups.flatMap((group) => (group[0] ? causeOn(group, group[0]) : [])),
    ],
    warnings: workingWarnings(working),
  };
}

function isNoAnswer({ kind }: SeenNode["answer"]): boolean {
  return kind === "silent" || kind === "unknown";
}

function causeOn(nodes: Explained[], { reason, next }: Pick<Cause, "reason" | "next">): Cause {
  const [object = "", ...others] = nodes.map(({ node }) => `Node ${node.name}`);
  return { object, reason, next, state: "failed", addons: [], ...(others.length > 0 && { others }) };
}

/** Returns the error of the first probe, which names causes on this machine, such as a missing route. */
function firstError(nodes: Explained[]): string {
  const answer = nodes[0]?.answer;
  if (!answer || !("reason" in answer)) return "";
  return ` (${foreignText().line(answer.reason.replace(/^.*Error while dialing: (.*?)"?$/, "$1"))})`;
}

function routeCause(nodes: Explained[]): Cause {
  const doRun = nodes.every(({ vm }) => vm?.ownership.kind === "own" && vm.ownership.guest.status === "running");
  const although = doRun ? ", although Proxmox VE reports that these VMs run" : "";
  return causeOn(nodes, {
    reason: `no node answers${although}, so this machine probably cannot reach their network${firstError(nodes)}`,
    next: `${ofAccess}${doRun ? "" : "; otherwise, check their power"}; see docs/troubleshooting.md#node-unreachable`,
  });
}

function workingWarnings(nodes: Explained[]): string[] {
  if (nodes.length === 0) return [];
  const names = nodes.map(({ node }) => node.name).join(", ");
  return [
    `Talos does not answer on ${names}${firstError(nodes)}, although Kubernetes reports ${nodes.length > 1 ? "them" : "it"} as ready; ` +
      `run \`status\` again in a minute, because Kubernetes notices a lost node late; if that lasts, ${ofAccess} (TCP port 50000)`,
  ];
}

/** Reports that etcd has lost its quorum, if there is proof. Nodes that do not answer can also mean a network fault. */
function lostQuorum({ controlPlanes, etcd, hasKubernetes }: Situation, all: Explained[]): Cause | undefined {
  if (etcd?.hasLeader) return undefined;
  const voters = controlPlanes.filter(({ name }) => !etcd?.learners?.includes(name));
  const those = (...kinds: MachineState["kind"][]): string[] =>
    all.flatMap(({ node: { name }, kind }) =>
      kinds.includes(kind) && voters.some((each) => each.name === name) ? name : [],
    );
  const absent = voters.flatMap(({ name, isAbsent }) => (isAbsent ? name : []));
  const needed = Math.floor(voters.length / 2) + 1;
  const costsQuorum = ({ length }: string[]): boolean => voters.length - length < needed;
  const missing = [...those("lost", "down", "silent"), ...absent].sort();
  // A member that has started without a quorum answers no request, but Talos does.
  const hasWitness = !hasKubernetes && missing.length < voters.length;
  if (!etcd && !costsQuorum(hasWitness ? missing : [...those("lost", "down"), ...absent])) return undefined;

  const lost = those("lost");
  const runbook = `docs/recovery.md#${lost.length === voters.length || voters.length === 1 ? "all-control-planes-are-lost" : "etcd-has-no-quorum"}`;
  const cause = (reason: string, next: string): Cause => ({
    object: "etcd",
    reason,
    next,
    state: "failed",
    addons: [],
  });
  if (!costsQuorum(missing)) {
    const next = `check that the control plane nodes reach each other on TCP port 2380; if members are lost, follow ${runbook}`;
    return cause("it has lost its quorum, because no member reports a leader", next);
  }
  const reason = `it has lost its quorum: it needs ${needed} of ${voters.length} control plane nodes, and lacks ${missing.join(", ")}`;
  if (costsQuorum(lost)) return cause(reason, `restore etcd: follow ${runbook}`);
  const returning = missing.filter((name) => !lost.includes(name)).join(", ");
  return cause(reason, `bring back ${returning}; if that is impossible, follow ${runbook}`);
}
