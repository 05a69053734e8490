import assert from "node:assert/strict";
import { mayLeaveEtcd, planRemoval } from "../../../../src/operations/nodes/leaving/decide.ts";

describe("whether etcd tolerates the removal of a node", () => {
  const usual = { remaining: ["cp1", "cp2"], down: [], isMember: true, ownEtcd: "not-ready", areOthersEmpty: false };
  const noWitness = "waits: no remaining control plane has a healthy etcd member";
  const allDown = { down: ["cp1", "cp2"] };
  // biome-ignore format: one situation in each row
  const table = [
    ["one of three control plane nodes leaves", {}, "leaves etcd through cp1", ["members"]],
    ["a worker leaves", { isMember: false }, "leaves", ["members"]],
    ["a worker leaves while a control plane node is down", { isMember: false, down: ["cp1"] }, "leaves", ["members"]],
    ["one of four leaves while the first is down", { remaining: ["cp1", "cp2", "cp3"], down: ["cp1"] }, "leaves etcd through cp2", ["members"]],
    ["one of three leaves while another is down", { down: ["cp2"] }, "waits: etcd would have 2 members without old and needs 2 healthy ones (unhealthy: cp2)", ["members"]],
    ["a learner leaves while a member is down", { down: ["cp2"], isLearner: true }, "leaves etcd through cp1", ["members"]],
    ["its machine was renamed, and the member still has the old name", { successor: "cp2" }, "leaves", ["members"]],
    ["a new machine has its address, and has not joined", { remaining: ["cp1", "cp2", "cp3"], down: ["cp3"], successor: "cp3" }, "leaves etcd through cp1", ["members"]],
    ["etcd is full", { alarm: "NOSPACE" }, "stops: etcd has the alarm NOSPACE", []],
    ["the remaining nodes have not joined its cluster yet", { ...allDown, ownEtcd: "has-cluster", areOthersEmpty: true }, noWitness, ["ownEtcd"]],
    ["no control plane node answers", allDown, noWitness, ["ownEtcd", "areOthersEmpty"]],
    ["it is empty, and the others do not answer", { ...allDown, ownEtcd: "empty" }, noWitness, ["ownEtcd", "areOthersEmpty"]],
    ["the first `up` has failed before the bootstrap", { ...allDown, areOthersEmpty: true }, "has no cluster", ["ownEtcd", "areOthersEmpty"]],
    ["the only control plane node does not answer", { remaining: [], areOthersEmpty: true }, noWitness, ["ownEtcd"]],
    ["the only control plane node is empty", { remaining: [], ownEtcd: "empty", areOthersEmpty: true }, "has no cluster", ["ownEtcd", "areOthersEmpty"]],
  ];
  for (const [situation, differences, expected, observations] of table) {
    it(`${situation}: ${expected.split(":")[0]}`, () => {
      assert.deepEqual(decide({ ...usual, ...differences }), [expected, observations]);
    });
  }

  /** Returns the decision in words, and the observations that it has asked for. */
  function decide({ remaining, down, alarm, successor, isMember, isLearner = false, ...further }) {
    const states = remaining.map((name) => ({ name, healthy: !down.includes(name) && !alarm }));
    const facts = {
      remaining: states.map(({ name, healthy }) => ({ node: { name }, healthy, alarms: alarm && [{ type: alarm }] })),
      successor,
    };
    const members = isMember ? { own: { hostname: "old", learner: isLearner }, others: states } : { others: [] };
    const asked = [];
    let decision = mayLeaveEtcd(facts);
    for (; decision.kind === "observe" && asked.length < 5; decision = mayLeaveEtcd(facts)) {
      asked.push(decision.next);
      facts[decision.next] = { members, ...further }[decision.next];
    }
    const words = {
      go: () => (decision.member ? `leaves etcd through ${decision.witness.name}` : "leaves"),
      wait: () => `waits: ${decision.reasons.join("; ")}`,
      alarm: () => `stops: ${decision.reason.split(",")[0]}`,
      "no-cluster": () => "has no cluster",
    };
    return [words[decision.kind](), asked];
  }
});

describe("the steps of a removal", () => {
  const usual = { name: "old", recovering: [] };
  const worker = "announce drain check-again | delete-from-kubernetes";
  const member = "hand-over-leaders announce drain hand-over-vip check-again | leave-etcd delete-from-kubernetes";
  const deleted = "; its VM is deleted with all its disks";
  // biome-ignore format: one situation in each row
  const table = [
    ["a worker VM leaves", {}, worker, deleted],
    ["a control plane VM leaves", { hasMember: true }, member, deleted],
    ["a bare-metal worker leaves", { keepsRunning: true }, `${worker} reset-machine`, "; its machine is wiped"],
    ["a bare-metal worker gets another name", { keepsRunning: true, hasSuccessor: true }, worker, ""],
    ["a new node has the address of a control plane node", { hasMember: true, hasSuccessor: true }, member.replace(" hand-over-vip", ""), deleted],
    ["the user replaces a worker", { isReplaced: true }, worker, "; its system disk is erased"],
    ["its own removal has failed before", { hasMember: true, unfinished: "old" }, member, deleted],
    ["a worker leaves after the removal of a control plane node has failed", { unfinished: "cp3" }, worker, deleted],
  ];
  for (const [situation, differences, steps, fate] of table) {
    it(situation, () => {
      const { kind, reversible, final, announcement } = planRemoval({ ...usual, ...differences });
      assert.deepEqual(
        [kind, `${reversible.join(" ")} | ${final.join(" ")}`, announcement],
        ["remove", steps, `old is drained and leaves the cluster${fate}`],
      );
    });
  }

  // biome-ignore format: one situation in each row
  const refusals = [
    ["the removal of another control plane node has failed", { hasMember: true, unfinished: "cp3" }, /^the removal of cp3 has failed$/],
    ["Ceph has not recovered from the previous replacement", { isReplaced: true, recovering: ["Ceph is degraded"] }, /^Ceph is degraded .*requireReady: false.* skips the wait/],
  ];
  for (const [situation, differences, reason] of refusals) {
    it(`there are none if ${situation}`, () => {
      const plan = planRemoval({ ...usual, ...differences });
      assert.equal(plan.kind, "refuse");
      assert.match(plan.reason, reason);
    });
  }
});
