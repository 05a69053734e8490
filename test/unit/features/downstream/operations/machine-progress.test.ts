import assert from "node:assert/strict";
import { reportMachines } from "../../../../../src/features/downstream/operations/machine-progress.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";

function listed(message: string, status = "False"): string {
  const conditions = [{ type: "Ready", status, message }];
  return JSON.stringify({ items: [{ metadata: { name: "media-a" }, spec: {}, status: { conditions } }] });
}

describe("the progress of downstream machines", () => {
  const kubectl = fakeKubectl();

  it("has each new message once, continues after a failed request, and ends with the work", async () => {
    const answers = [
      listed("", "True"),
      listed("cloning"),
      new Error("refused"),
      listed("cloning"),
      listed("no memory"),
      listed("", "True"),
    ];
    const work = new Promise((_, reject) => {
      kubectl.respond = () => {
        if (answers.length === 0) reject(new Error("timed out"));
        return answers.shift() ?? listed("too late");
      };
    });
    const lines: string[] = [];
    await reportMachines("kubeconfig", "media", work, (text) => lines.push(text), 0);
    assert.deepEqual(lines, [
      "waiting for media-a (Pending: cloning)",
      "waiting for media-a (Pending: no memory)",
      "done: waiting",
    ]);
  });

  it("needs no request for an unchanged object", async () => {
    await reportMachines("kubeconfig", "media", Promise.resolve(), assert.fail);
    assert.deepEqual(kubectl.commands, []);
  });
});
