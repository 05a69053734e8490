import assert from "node:assert/strict";
import { mayGoDown } from "../../../../src/operations/health/may-go-down.ts";

/** A row only names what differs from this: three healthy control plane nodes, two healthy workers, and a reboot. */
const usual = {
  planned: ["cp1", "cp2", "cp3", "wk1", "wk2"],
  /** `settings` changes the configuration without a reboot. `power-cycle` is `orrery reboot --power-cycle`. */
  change: "reboot",
  requireReady: true,
  hasNewEndpoint: false,
  /** Nodes that change at the same time. */
  togetherWith: [],
  /** Control plane nodes whose etcd member is not healthy. */
  etcdDownOn: [],
  /** Members of etcd whose nodes have left the stack file. */
  leavingMembers: [],
  /** Requests that fail: `etcd members`, `kubernetes`, `replicas`. */
  failing: [],
  notReady: [],
  notJoined: [],
  waitingForCni: [],
  crashingKubelets: [],
  crashingApiServers: [],
  /** What Ceph, or a health check of the user, still lacks. */
  lacking: undefined,
  /** The slow observations that turn out to be true. */
  confirmed: [],
};

const single = ["cp1", "wk1"];
const pair = ["cp1", "cp2", "wk1"];
const goes = "goes down";
const goesUndrained = "goes down without a drain";
const noEtcd = "waits: no control plane has a healthy etcd member";
const onlyOneLeft = (node, down) =>
  `waits: etcd has 3 members and needs 2; without ${node} only 1 would be healthy (not healthy: ${down})`;
const lastMemberLeaves =
  "waits: etcd has 2 members and needs 2; without cp1 only 1 would be healthy; " +
  "to add and remove control plane nodes first, restore the previous settings of all others and run `up`";
const ceph = { reasons: ["Ceph is degraded"], isOfStorage: true };
const ownCheck = { reasons: ["the database is not ready"], isOfStorage: false };

// biome-ignore format: one situation in each row
const table = {
  "a healthy cluster": [
    // The situation, the node that is to go down, what differs, the decision, and the slow observations that it needs.
    ["a worker reboots", "wk1", {}, goes],
    ["a control plane node reboots", "cp1", {}, goes],
    ["the only control plane node reboots", "cp1", { planned: single }, goes],
    ["the user power-cycles a healthy node", "cp1", { change: "power-cycle" }, goes],
    ["the user power-cycles the only control plane node", "cp1", { planned: single, change: "power-cycle" }, goes],
    ["one of two control plane nodes gets settings", "cp1", { planned: pair, change: "settings" }, goes],
    ["one of two control plane nodes reboots", "cp1", { planned: pair },
      "waits: etcd has 2 members and needs 2; without cp1 only 1 would be healthy; revert this change, and first add or remove a control plane"],
  ],
  "etcd": [
    ["another of three members is down", "cp1", { etcdDownOn: ["cp2"] }, onlyOneLeft("cp1", "cp2")],
    ["another member is down, and the node only gets settings", "cp1", { etcdDownOn: ["cp2"], change: "settings" }, onlyOneLeft("cp1", "cp2")],
    ["the node's own member is the one that is down", "cp1", { etcdDownOn: ["cp1"] }, goes],
    ["a worker reboots while one of three members is down", "wk1", { etcdDownOn: ["cp2"] }, goes],
    ["a worker reboots while etcd has no quorum", "wk1", { etcdDownOn: ["cp1", "cp2", "cp3"] }, noEtcd],
    ["the list of members cannot be read", "cp1", { failing: ["etcd members"] }, "stays up: etcd members failed"],
  ],
  "the other nodes": [
    ["another worker is not ready", "wk1", { notReady: ["wk2"] }, "waits: wk2 is not ready: kubelet stopped"],
    ["another worker is not ready, and the node only gets settings", "wk1", { notReady: ["wk2"], change: "settings" }, "waits: wk2 is not ready: kubelet stopped"],
    ["that worker reboots in the same wave", "wk1", { notReady: ["wk2"], togetherWith: ["wk2"] }, goes],
    ["the node itself is not ready", "wk1", { notReady: ["wk1"] }, goes],
    ["a node that has left the stack file is not ready", "wk1", { notReady: ["old"] }, goes],
    ["a new control plane node has not joined yet", "cp1", { notJoined: ["cp3"] }, goes],
    ["no node is ready, because there is no CNI yet", "wk1", { waitingForCni: usual.planned }, goes],
    ["a kubelet has crashed, but Kubernetes still shows its node as ready", "wk1", { crashingKubelets: ["wk2"] }, "waits: the kubelet on wk2 has crashed"],
    ["that worker is restarting its kubelet in the same wave", "wk1", { crashingKubelets: ["wk2"], togetherWith: ["wk2"] }, goes],
    ["the kubelet of a new node is still starting", "wk1", { crashingKubelets: ["wk2"], notJoined: ["wk2"] }, goes],
    ["the API server on another node crashes", "cp1", { crashingApiServers: ["cp2"] }, "waits: the API server on cp2 is not ready"],
    ["the node's own API server crashes", "cp1", { crashingApiServers: ["cp1"] }, goes],
    ["workers have lost the API, because its endpoint moves", "cp1", { hasNewEndpoint: true, change: "settings", notReady: ["wk1"] }, goes],
    ["the same, but the node would reboot", "cp1", { hasNewEndpoint: true, notReady: ["wk1"] }, "waits: wk1 is not ready: kubelet stopped"],
    ["a control plane node is not ready while the endpoint moves", "cp1", { hasNewEndpoint: true, change: "settings", notReady: ["cp2"] }, "waits: cp2 is not ready: kubelet stopped"],
    ["a control plane node is off", "cp1", { etcdDownOn: ["cp2"], notReady: ["cp2"] }, `${onlyOneLeft("cp1", "cp2")}; cp2 is not ready: kubelet stopped`],
  ],
  "replicas": [
    ["Ceph has not recovered from the previous node", "wk1", { lacking: ceph }, "waits for storage: Ceph is degraded"],
    ["a health check of the user fails", "wk1", { lacking: ownCheck }, "waits: the database is not ready"],
    ["Ceph is degraded because another node is down", "wk1", { lacking: ceph, notReady: ["wk2"] }, "waits: wk2 is not ready: kubelet stopped; Ceph is degraded"],
    ["Ceph is degraded because this node is down", "wk1", { lacking: ceph, notReady: ["wk1"] }, goes],
    ["the health of Ceph cannot be read", "wk1", { failing: ["replicas"] }, "stays up: replicas failed"],
  ],
  "Kubernetes does not answer": [
    ["a worker reboots", "wk1", { failing: ["kubernetes"] }, "stays up: kubernetes failed"],
    ["a worker gets settings", "wk1", { planned: single, change: "settings", failing: ["kubernetes"] }, "stays up: kubernetes failed"],
    ["one of three control plane nodes gets settings", "cp1", { change: "settings", failing: ["kubernetes"] }, "stays up: kubernetes failed"],
    ["the user power-cycles one of three control plane nodes", "cp1", { change: "power-cycle", failing: ["kubernetes"], confirmed: ["nodeHangs", "apiStaysSilent"] }, "stays up: kubernetes failed"],
    ["etcd has lost its quorum", "cp1", { etcdDownOn: ["cp1", "cp2", "cp3"], failing: ["kubernetes"], confirmed: ["nodeHangs", "apiStaysSilent"] }, noEtcd],
    ["new settings can repair the only API server", "cp1", { planned: single, change: "settings", failing: ["kubernetes"] }, goesUndrained],
    ["the same, but its etcd is down too", "cp1", { planned: single, change: "settings", failing: ["kubernetes"], etcdDownOn: ["cp1"] }, noEtcd],
    ["a reboot can repair the only API server, which is stopped", "cp1", { planned: single, failing: ["kubernetes"], confirmed: ["apiServerIsStopped"] }, goesUndrained, ["apiServerIsStopped"]],
    ["the same, but etcd still has a member that is being removed", "cp1", { planned: single, failing: ["kubernetes"], leavingMembers: ["old"], confirmed: ["apiServerIsStopped"] }, lastMemberLeaves, ["apiServerIsStopped"]],
    ["the only API server runs, so the network is the cause", "cp1", { planned: single, failing: ["kubernetes"], confirmed: ["apiStaysSilent"] }, "stays up: kubernetes failed", ["apiServerIsStopped"]],
    ["the only control plane node does not answer at all", "cp1", { planned: single, failing: ["kubernetes"], etcdDownOn: ["cp1"], confirmed: ["apiStaysSilent"] }, noEtcd, ["apiServerIsStopped"]],
  ],
  "the user power-cycles a node that hangs": [
    ["the only control plane node hangs", "cp1", { planned: single, change: "power-cycle", etcdDownOn: ["cp1"], failing: ["kubernetes"], confirmed: ["apiStaysSilent"] }, goesUndrained, ["nodeHangs", "apiStaysSilent"]],
    ["its API server answers again within 30 seconds", "cp1", { planned: single, change: "power-cycle", etcdDownOn: ["cp1"], failing: ["kubernetes"] }, noEtcd, ["nodeHangs", "apiStaysSilent", "apiServerIsStopped"]],
    ["only its API server hangs", "cp1", { planned: single, change: "power-cycle", failing: ["kubernetes"], confirmed: ["apiStaysSilent"] }, goesUndrained, ["apiStaysSilent"]],
    ["the same, but etcd still has a member that is being removed", "cp1", { planned: single, change: "power-cycle", failing: ["kubernetes"], leavingMembers: ["old"], confirmed: ["apiStaysSilent"] }, lastMemberLeaves, ["apiStaysSilent"]],
    ["etcd has lost one of two members, and that node is restarted", "cp1", { planned: pair, change: "power-cycle", etcdDownOn: ["cp1", "cp2"], failing: ["kubernetes"], confirmed: ["nodeHangs", "apiStaysSilent"] }, goesUndrained, ["nodeHangs", "apiStaysSilent"]],
    ["etcd has lost one of two members, but the user names the other node", "cp2", { planned: pair, change: "power-cycle", etcdDownOn: ["cp1", "cp2"], failing: ["kubernetes"], confirmed: ["apiStaysSilent"] }, noEtcd, ["nodeHangs"]],
    ["no member answers, but Kubernetes does, so etcd has a quorum", "cp1", { change: "power-cycle", etcdDownOn: ["cp1", "cp2", "cp3"], confirmed: ["nodeHangs"] }, noEtcd, ["nodeHangs", "apiStaysSilent"]],
    ["a worker hangs while etcd has no quorum", "wk1", { change: "power-cycle", etcdDownOn: ["cp1", "cp2", "cp3"], failing: ["kubernetes"], confirmed: ["nodeHangs", "apiStaysSilent"] }, noEtcd],
    ["two workers hang", "wk1", { change: "power-cycle", notReady: ["wk1", "wk2"], confirmed: ["nodeHangs"] }, goes, ["nodeHangs"]],
    ["a worker hangs, and the list of members cannot be read", "wk1", { change: "power-cycle", notReady: ["wk1"], failing: ["etcd members"], confirmed: ["nodeHangs"] }, "stays up: etcd members failed", ["nodeHangs"]],
    ["two workers are not ready, but Talos answers", "wk1", { change: "power-cycle", notReady: ["wk1", "wk2"] }, "waits: wk2 is not ready: kubelet stopped", ["nodeHangs"]],
    ["two workers hang, and the user only asks for a reboot", "wk1", { notReady: ["wk1", "wk2"], confirmed: ["nodeHangs"] }, "waits: wk2 is not ready: kubelet stopped"],
    ["Talos hangs on a node whose etcd member is still needed", "cp1", { change: "power-cycle", notReady: ["cp1"], etcdDownOn: ["cp2"], confirmed: ["nodeHangs"] }, onlyOneLeft("cp1", "cp2"), ["nodeHangs"]],
  ],
  "the stack file has `requireReady: false`": [
    ["another worker is not ready", "wk1", { requireReady: false, notReady: ["wk2"] }, goes],
    ["another of three members is down", "cp1", { requireReady: false, etcdDownOn: ["cp2"] }, onlyOneLeft("cp1", "cp2")],
    ["all three members are down", "cp1", { requireReady: false, etcdDownOn: ["cp1", "cp2", "cp3"] }, noEtcd],
    ["the only member is down", "cp1", { requireReady: false, planned: single, etcdDownOn: ["cp1"] }, goesUndrained],
    ["the list of members cannot be read", "cp1", { requireReady: false, planned: single, change: "settings", failing: ["etcd members"] }, "stays up: etcd members failed"],
    ["the only control plane node reboots", "cp1", { requireReady: false, planned: single }, goes, ["apiStaysSilent"]],
    ["the only control plane node gets settings", "cp1", { requireReady: false, planned: single, change: "settings" }, goes],
    ["the only API server is down", "cp1", { requireReady: false, planned: single, confirmed: ["apiStaysSilent"] }, goesUndrained, ["apiStaysSilent"]],
    ["the same, but etcd still has a member that is being removed", "cp1", { requireReady: false, planned: single, leavingMembers: ["old"], confirmed: ["apiStaysSilent"] }, lastMemberLeaves, ["apiStaysSilent"]],
  ],
};

describe("whether a node may go down", () => {
  for (const [group, rows] of Object.entries(table)) {
    describe(group, () => {
      for (const [situation, node, differences, expected, slow = []] of rows) {
        it(`${situation}: ${expected.split(":")[0]}`, () => {
          assert.deepEqual(decide(node, { ...usual, ...differences }), [expected, slow]);
        });
      }
    });
  }
});

/** Returns the decision in words, and the slow observations that it has asked for. */
function decide(name, row) {
  const request = {
    node: nodeOf(name),
    interrupts: row.change !== "settings",
    cutsPower: row.change === "power-cycle",
    changing: new Set([name, ...row.togetherWith]),
    planned: row.planned.map(nodeOf),
    requireReady: row.requireReady,
    hasNewEndpoint: row.hasNewEndpoint,
  };
  const facts = factsOf(request, row);
  const asked = [];
  let decision = mayGoDown(request, facts);
  for (; decision.kind === "observe" && asked.length < 5; decision = mayGoDown(request, facts)) {
    asked.push(decision.next);
    facts[decision.next] = row.confirmed.includes(decision.next);
  }
  const words = {
    go: () => (decision.canDrain ? goes : goesUndrained),
    wait: () => `waits${decision.isOfStorage ? " for storage" : ""}: ${decision.reasons.join("; ")}`,
    unknown: () => `stays up: ${decision.failure.reason}`,
  };
  return [words[decision.kind](), asked];
}

function nodeOf(name) {
  return { name, role: name.startsWith("cp") ? "controlplane" : "worker" };
}

function factsOf({ node, interrupts }, row) {
  const answer = (request, value) =>
    row.failing.includes(request) ? { isKnown: false, reason: `${request} failed` } : { isKnown: true, value };
  const controlPlanes = row.planned.filter((name) => nodeOf(name).role === "controlplane");
  const isHealthy = (name) => !row.etcdDownOn.includes(name);
  const members = controlPlanes.some(isHealthy) ? [...controlPlanes, ...row.leavingMembers] : [];
  const etcd = answer("etcd members", {
    planned: controlPlanes.map((name) => ({ node: nodeOf(name), healthy: isHealthy(name) })),
    members: members.map((name) => ({ id: name, name, healthy: isHealthy(name), learner: false })),
  });
  if (!row.requireReady) return { etcd, crashingKubelets: [] };
  const joined = [...row.planned, "old"].filter((name) => !row.notJoined.includes(name));
  const nodes = joined.map((name) => {
    if (row.waitingForCni.includes(name)) return { name, ready: false, message: "cni plugin not initialized" };
    return { name, ready: !row.notReady.includes(name), message: "kubelet stopped" };
  });
  const pods = joined
    .filter((name) => controlPlanes.includes(name))
    .map((name) => ({ name: `kube-apiserver-${name}`, ready: !row.crashingApiServers.includes(name) }));
  return {
    etcd,
    kubernetes: answer("kubernetes", { nodes, pods: node.role === "controlplane" ? pods : undefined }),
    crashingKubelets: row.crashingKubelets.map((name) => ({ name, reason: `the kubelet on ${name} has crashed` })),
    replicas: interrupts ? answer("replicas", row.lacking ?? { reasons: [], isOfStorage: false }) : undefined,
  };
}
