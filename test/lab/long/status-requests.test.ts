/** Records the requests of `status` for a healthy cluster, counts them, and fails them one at a time. */
import assert from "node:assert/strict";
import { mock } from "node:test";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { World } from "../../../src/lab/world/world.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { silent, TestSite } from "../support/site.ts";
import { expecting } from "../support/unexpected-output.ts";

/** A call of kubectl or talosctl, without the path of its credentials. */
type Request = Required<Pick<FaultRule, "provider" | "argument">>;

async function readStatus(site: TestSite, faults: FaultRule[] = []): Promise<{ requests: Request[]; lines: string[] }> {
  const enter = mock.method(World.prototype, "enter");
  try {
    const outcome = await site.run("status luna", silent, { faults });
    const requests = enter.mock.calls.flatMap(({ arguments: [{ provider, args }] }) =>
      args ? { provider, argument: args.slice(2).join(" ") } : [],
    );
    return { requests, lines: renderOutcome(outcome, site.folder).split("\n") };
  } finally {
    enter.mock.restore();
  }
}

describe("the requests of `status`", function () {
  this.timeout(900_000);
  const [sixNodes, oneNode] = [new TestSite(), oneNodeSite()];
  after(() => {
    sixNodes.remove();
    oneNode.remove();
  });

  it("start few processes for six healthy nodes", async () => {
    await sixNodes.deploy("luna");
    const { requests, lines } = await readStatus(sixNodes);
    assert.ok(lines.includes("luna: healthy, 6 of 6 nodes ready"), lines.join("\n"));
    assert.ok(requests.length <= 40, requests.map(({ argument }) => argument).join("\n"));
  });

  it("are reported or replaced by other requests if they fail, and cause no wrong result", async () => {
    await oneNode.deploy("luna");
    const good = await readStatus(oneNode);
    assert.ok(good.lines.includes("luna: healthy, 1 of 1 nodes ready") && good.requests.length > 10);
    const namesFailure = (line: string): boolean => /injected|does not answer/.test(line);
    const isFinding = (line: string): boolean => /^\s*(problem|warning|unknown|error):|not (ready|joined)/.test(line);

    const mistakes: string[] = [];
    for (const [index, request] of good.requests.entries()) {
      const skip = good.requests.slice(0, index).filter(({ argument }) => argument.includes(request.argument)).length;
      const message = "rpc error: code = Internal desc = injected";
      const fault: FaultRule = { ...request, skip, times: 1, kind: "error", message };
      const { requests, lines } = await expecting(/unknown: /, () => readStatus(oneNode, [fault]));
      const added = lines.filter((line) => !good.lines.includes(line));
      const isReplaced = requests.length > good.requests.length && lines.join() === good.lines.join();
      if (!added.some(namesFailure) && !isReplaced) mistakes.push(`${request.argument}: the failure is not reported`);
      for (const line of added)
        if (isFinding(line) && !namesFailure(line)) mistakes.push(`${request.argument}: ${line}`);
    }
    assert.deepEqual(mistakes, []);
  });
});
