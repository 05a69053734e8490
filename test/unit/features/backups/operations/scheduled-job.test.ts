import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { scheduledJobProblem } from "../../../../../src/features/backups/operations/scheduled-job.ts";

const specOf = (image: string) => ({ template: { spec: { initContainers: [{ image }], containers: [] } } });
const ended = (type: string) => ({ conditions: [{ type, status: "True", message: "the limit is reached" }] });
const job = (creationTimestamp: string, type: string, image = "new", name = "talos-backup-29") => ({
  metadata: { name, creationTimestamp },
  spec: specOf(image),
  status: ended(type),
});

/** @param status of the job that the test creates, and `state` of its container */
async function tested(jobs: object[], status: object = ended("Complete"), state?: object) {
  const created: { spec: object }[] = [];
  const answers: Record<string, object> = {
    cronjob: { metadata: { uid: "1" }, spec: { jobTemplate: { spec: specOf("new") } } },
    jobs: { items: jobs },
    job: { status },
    pods: { items: state ? [{ status: { initContainerStatuses: [{ name: "snapshot", state }] } }] : [] },
  };
  const problem = await scheduledJobProblem({
    async kubectl(verb, type = "", file = "") {
      if (verb === "create") created.push(JSON.parse(readFileSync(file, "utf8")));
      return JSON.stringify(answers[type]);
    },
    timeoutSeconds: 0,
    log() {},
  });
  return { problem: problem?.replace(/-test-\w+/, "-test"), specs: created.map(({ spec }) => spec) };
}

describe("the test of the scheduled backups", () => {
  it("runs the job unless its last run has succeeded with the current settings", async () => {
    assert.deepEqual(await tested([job("2", "Complete"), job("1", "Failed")]), { problem: undefined, specs: [] });
    for (const jobs of [[], [job("1", "Complete", "old")], [job("2", "Failed"), job("1", "Complete")]]) {
      assert.deepEqual(await tested(jobs), { problem: undefined, specs: [specOf("new")] });
    }
  });

  it("ignores the jobs of downstream clusters", async () => {
    const jobs = [job("1", "Complete"), job("2", "Failed", "new", "etcd-media-30")];
    assert.deepEqual(await tested(jobs), { problem: undefined, specs: [] });
  });

  it("reports why the job has failed or cannot start", async () => {
    const start = "job talos-backup-test in the namespace talos-backup";
    const message = "snapshot saved\nfailed to push: XAmzContentSHA256Mismatch\n";
    for (const [status, state, expected] of [
      [
        ended("Failed"),
        { terminated: { reason: "Error", message } },
        "has failed: container snapshot: failed to push: XAmzContentSHA256Mismatch",
      ],
      [ended("Failed"), undefined, "has failed: the limit is reached"],
      [
        {},
        { waiting: { reason: "ErrImagePull" } },
        "has not finished after 0 seconds: container snapshot: ErrImagePull",
      ],
    ] as const) {
      assert.equal((await tested([], status, state)).problem, `${start} ${expected}`);
    }
  });
});
