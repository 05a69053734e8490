import assert from "node:assert/strict";
import { etcdStatusIn } from "../../../../src/operations/clients/etcd-status.ts";

describe("the status of a member of etcd", () => {
  // From Talos v1.14.1.
  const row = {
    MEMBER: "1012a43e8908131a",
    "DB SIZE": "31 MB",
    "IN USE": "30 MB (97.05%)",
    LEADER: "1012a43e8908131a",
    LEARNER: "false",
    ERRORS: "memberID:2412306072827598420 alarm:NOSPACE, memberID:2412306072827598420 alarm:CORRUPT",
  };

  it("has sizes in bytes, and alarms with the IDs of `etcd members`", () => {
    const alarms = ["NOSPACE", "CORRUPT"].map((type) => ({ type, member: "217a3b97a0681654" }));
    assert.deepEqual(etcdStatusIn(row), {
      id: row.MEMBER,
      votes: true,
      isLeader: true,
      isLearner: false,
      sizeBytes: 31e6,
      usedBytes: 30e6,
      alarms,
    });
  });

  it("has alarms without a leader or a member", () => {
    const { votes, alarms } = etcdStatusIn({
      ...row,
      ERRORS: "etcdserver: no leader, alarm:CORRUPT , memberID:10  alarm:NOSPACE ",
    });
    assert.deepEqual([votes, alarms], [false, [{ type: "CORRUPT" }, { type: "NOSPACE", member: "000000000000000a" }]]);
  });
});
