import assert from "node:assert/strict";
import { reasonsAgainstAbsence, reasonsAgainstLeaving } from "../../../../src/operations/health/quorum.ts";

/** Members as words: `cp1` is healthy, `cp1:down` is not, and `cp1:learner` has no vote. Those named `old` have left the stack file. */
function membersOf(words) {
  return words
    .split(" ")
    .filter(Boolean)
    .map((word, index) => {
      const [name, state] = word.split(":");
      return { id: `id${index}`, name, healthy: !state, learner: state === "learner" };
    });
}

const first = "; to add and remove control plane nodes first, restore the previous settings of all others and run `up`";

const learner = (name) =>
  `${name} is still an etcd learner (Talos only promotes a learner in its first ten minutes, and never after a reboot, ` +
  `so if ${name} stays one, run \`npx orrery replace <stack> ${name}\`)`;

describe("whether etcd keeps its quorum", () => {
  // biome-ignore format: one situation in each row
  const reboots = [
    ["one of three members reboots", "cp1", "cp1 cp2 cp3", undefined],
    ["one of five members reboots while another is down", "cp1", "cp1 cp2:down cp3 cp4 cp5", undefined],
    ["one of five members reboots while two are down", "cp1", "cp1 cp2:down cp3:down cp4 cp5",
      "etcd has 5 members and needs 3; without cp1 only 2 would be healthy (not healthy: cp2, cp3)"],
    ["one of four members reboots while another is down", "cp1", "cp1 cp2:down cp3 cp4",
      "etcd has 4 members and needs 3; without cp1 only 2 would be healthy (not healthy: cp2)"],
    ["the stack file names the node with its domain", "cp1.example.net", "cp1 cp2:down cp3",
      "etcd has 3 members and needs 2; without cp1.example.net only 1 would be healthy (not healthy: cp2)"],
    ["a node that is being removed still votes", "cp1", "cp1 cp2 old", undefined],
    ["a node that is being removed is already off", "cp1", "cp1 cp2 old:down",
      `etcd has 3 members and needs 2; without cp1 only 1 would be healthy (not healthy: old)${first}`],
    ["the third member is still a learner", "cp1", "cp1 cp2 cp3:learner",
      `etcd has 2 members and needs 2; without cp1 only 1 would be healthy; ${learner("cp3")}`],
    ["a learner reboots, which would end its promotion", "cp3.example.net", "cp1 cp2 cp3:learner", learner("cp3")],
    ["one of three members reboots while a fourth joins", "cp1", "cp1 cp2 cp3 cp4:learner", undefined],
    ["a new node takes the place of one that is off, and is still a learner", "cp1", "cp1 cp2 old:down cp3:learner",
      `etcd has 3 members and needs 2; without cp1 only 1 would be healthy (not healthy: old); ${learner("cp3")}`],
    ["the only member reboots", "cp1", "cp1", undefined],
    ["the only voting member reboots while two others join", "cp1", "cp1 cp2:learner :learner",
      `${learner("cp2")}; id2 is still an etcd learner`],
    ["a worker reboots while those join", "wk1", "cp1 cp2:learner", undefined],
    ["a worker reboots in a cluster with two members", "wk1", "cp1 cp2", undefined],
  ];
  // biome-ignore format: one situation in each row
  const settings = [
    ["one of two members gets settings", "cp1", "cp1 cp2", undefined],
    ["one of two members gets settings while the other is down", "cp1", "cp1 cp2:down",
      "etcd has 2 members and needs 2; without cp1 only 0 would be healthy (not healthy: cp2)"],
    ["one of two members gets settings while a third joins", "cp1", "cp1 cp2 cp3:learner",
      `etcd has 2 members and needs 2; without cp1 only 1 would be healthy; ${learner("cp3")}`],
    ["a learner gets settings", "cp3", "cp1 cp2 cp3:learner", undefined],
  ];
  for (const rows of [reboots, settings]) {
    for (const [situation, node, words, reason = ""] of rows) {
      it(`${reason ? "not if" : "if"} ${situation}`, () => {
        const members = membersOf(words);
        const planned = members.flatMap(({ name, healthy }) =>
          name === "old" || !name ? [] : { node: { name }, healthy },
        );
        const reasons = reasonsAgainstAbsence({ planned, members }, { node, interrupts: rows === reboots });
        assert.equal(reasons.join("; "), reason);
      });
    }
  }

  it("not if the only voting member has another name than its node, while another joins", () => {
    const planned = [
      { node: { name: "cp1" }, healthy: true },
      { node: { name: "cp2" }, healthy: false },
    ];
    const etcd = { planned, members: membersOf("former cp2:learner") };
    assert.deepEqual(reasonsAgainstAbsence(etcd, { node: "cp1", interrupts: true }), [learner("cp2")]);
  });

  it("not if a healthy node lists no member", () => {
    const etcd = { planned: [{ node: { name: "cp1" }, healthy: true }], members: [] };
    assert.match(reasonsAgainstAbsence(etcd, { node: "cp1", interrupts: true }).join(), /has 0 members and needs 1/);
  });

  it("names an alarm as the reason why no member is healthy", () => {
    const planned = [{ node: { name: "cp1" }, healthy: false, alarms: [{ type: "NOSPACE" }] }];
    const reasons = reasonsAgainstAbsence({ planned, members: [] }, { node: "cp1", interrupts: true });
    assert.match(reasons.join(), /^etcd has the alarm NOSPACE/);
  });

  // biome-ignore format: one situation in each row
  const removals = [
    ["one of three members leaves", "old", "cp1 cp2", undefined],
    ["one of two members leaves", "old", "cp1", undefined],
    ["one of three members leaves while another is down", "old", "cp1 cp2:down",
      "etcd would have 2 members without old and needs 2 healthy ones (unhealthy: cp2)"],
    ["one of four members leaves while another is down", "old", "cp1 cp2 cp3:down", undefined],
    ["one of five members leaves while two are down", "old", "cp4:down cp1 cp2 cp3:down",
      "etcd would have 4 members without old and needs 3 healthy ones (unhealthy: cp3, cp4)"],
    ["the only other member is down", "old", "cp1:down",
      "etcd would have 1 member without old and needs 1 healthy ones (unhealthy: cp1)"],
    ["the only other member is a learner", "old", "cp1:learner", "old is the only etcd member"],
    ["a learner leaves, even if a member is down", "old:learner", "cp1 cp2:down", undefined],
  ];
  for (const [situation, leaving, others, reason = ""] of removals) {
    it(`${reason ? "not if" : "if"} ${situation}`, () => {
      assert.equal(reasonsAgainstLeaving(membersOf(leaving)[0], membersOf(others)).join("; "), reason);
    });
  }
});
