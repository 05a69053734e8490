import assert from "node:assert/strict";
import { aboutStack } from "../../../../src/config/hint-context.ts";
import { needsAllMembers, readEtcd } from "../../../../src/operations/etcd/members.ts";
import { etcdProblems, summarizeEtcd } from "../../../../src/operations/etcd/summary.ts";

const nodes = [1, 2, 3].map((n) => ({ name: `cp${n}`, address: `10.0.0.${n}`, role: "controlplane" }));
const names = nodes.map(({ name }) => name);

/** @param states of the three members: `votes`, `learner`, `leaderless` or `silent` */
function stateOf(states, alarms = []) {
  const etcdStatus = async (node) => {
    const state = states.split(" ")[nodes.indexOf(node)];
    const sizes = { sizeBytes: 1, usedBytes: 1 };
    if (state !== "silent")
      return { id: node.name, votes: state === "votes", isLearner: state === "learner", alarms, ...sizes };
  };
  return readEtcd({ nodes }, { etcdStatus, machineConfiguration: async () => "version: v1alpha1" });
}

describe("etcd learners in status", () => {
  const nameless = (address) => [{ id: "ab", hostname: "", address, learner: true }];
  const learner = (name) => `${name} is an etcd learner, which does not vote`;
  const replace = /if cp3 stays one, run `npx orrery replace sol cp3`$/;
  // biome-ignore format: one situation in each row
  const rows = [
    ["all vote", "votes votes votes", [{ id: "ab", hostname: "old", address: "10.0.0.9", learner: false }], [], /^$/],
    ["a learner answers", "votes votes learner", nameless("10.0.0.3"), [learner("cp3")], replace],
    ["the list of members is unknown", "votes votes learner", [], [learner("cp3")], replace],
    ["a learner has never started", "votes votes silent", nameless("10.0.0.3"), [learner("cp3")], replace],
    ["a learner has no node", "votes votes votes", nameless("10.0.0.9"), [learner("ab")], /-n 10.0.0.1 .* etcd remove-member ab`$/],
    ["there is no quorum", "leaderless silent learner", [], ["etcd does not answer on cp2", learner("cp3")], /^$/],
  ];
  for (const [situation, states, listed, problems, remedy] of rows) {
    it(situation, async () => {
      const summary = summarizeEtcd(await stateOf(states), listed, "sol");
      assert.deepEqual(etcdProblems(summary, names), problems);
      assert.match(summary.advice?.remedy ?? "", remedy);
    });
  }

  it("names the setting of a downstream cluster", async () => {
    const state = await stateOf("votes votes learner");
    const { advice } = aboutStack({ name: "sol/media" }, () => summarizeEtcd(state, [], "media"));
    assert.match(advice.remedy, /list its machine in `replace` of that cluster, and run `npx orrery up sol`$/);
  });

  it("does not count a learner for the quorum during an alarm", async () => {
    assert.equal(needsAllMembers(await stateOf("votes votes learner")), true);
    const remedy = async (member) =>
      summarizeEtcd(await stateOf("votes votes learner", [{ type: "CORRUPT", member }]), [], "sol").advice.remedy;
    assert.match(await remedy("cp2"), /^restore .* --wipe cp1 --wipe cp2 --wipe cp3`/);
    assert.match(await remedy("cp3"), /^run `npx orrery replace sol cp3`/);
  });
});
