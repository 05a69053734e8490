import assert from "node:assert/strict";
import { healthIn } from "../../../../src/cli/drift/cluster-health.ts";
import { unhealthy } from "../../../../src/cli/drift/drift-text.ts";
import { healthProblems, lacksBackups } from "../../../../src/cli/run/status/wait-for-health.ts";
import { healthOf } from "../../../../src/cli/summary/health.ts";
import { nodeTable } from "../../../../src/cli/summary/node-table.ts";
import { emptyOutcome, type StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import type { ClusterSummary } from "../../../../src/cli/summary/stack-summary.ts";
import { clusterIn, statusOf } from "../../../support/fleet-status.ts";
import { requestOf } from "../../../support/run-request.ts";

function luna(change: (summary: Required<ClusterSummary>) => unknown = () => {}): ClusterSummary {
  const { summary } = clusterIn(statusOf(1), "luna");
  const members = [1, 2, 3].map((n) => ({ node: `lunacp0${n}`, isLeader: n === 1, sizeBytes: 1, usedBytes: 1 }));
  summary.etcd = { alarms: [], members };
  change(summary as Required<ClusterSummary>);
  return summary;
}

describe("the health of a cluster", () => {
  const silent = () => luna(({ nodes }) => nodes.map((node) => Object.assign(node, { state: "unknown" })));

  it("is good if all nodes work, except those that are marked as offline", () => {
    assert.deepEqual(healthOf(luna(), []), { state: "healthy", text: "healthy, 6 of 6 nodes ready", problems: [] });
    const offline = luna(({ nodes }) => Object.assign(nodes[5], { offline: true, state: "offline" }));
    assert.equal(healthOf(offline, []).text, "healthy, 5 of 6 nodes ready, 1 offline");
  });

  const faults: Record<string, Parameters<typeof luna>[0]> = {
    "lunawk03 is not ready": ({ nodes }) => Object.assign(nodes[5], { state: "not ready" }),
    "lunawk03 is ready, cordoned": ({ nodes }) => Object.assign(nodes[5], { state: "ready, cordoned" }),
    "etcd does not answer on lunacp03": ({ etcd }) => etcd.members.pop(),
    "etcd does not answer on lunacp01, lunacp02, lunacp03": (summary) => Object.assign(summary, { etcd: undefined }),
    "etcd has the alarm NOSPACE": ({ etcd }) => etcd.alarms.push("NOSPACE"),
    "downstream cluster a: unknown": ({ downstream }) => downstream.push({ name: "a", state: "unknown" }),
  };
  for (const [problem, fault] of Object.entries(faults)) {
    it(`reports "${problem}"`, () => {
      const { state, problems } = healthOf(luna(fault), []);
      assert.deepEqual([state, problems], ["degraded", [problem]]);
    });
  }

  it("tells an outage from a shutdown and from unfinished work", () => {
    const stopped = luna().nodes.map(({ name }) => name);
    assert.equal(healthOf(silent(), []).state, "unreachable");
    assert.equal(healthOf(silent(), [{ kind: "shutdown", text: "off", next: "", stopped }]).state, "shut down");
    assert.equal(healthOf(luna(), [{ kind: "upgrade", text: "not finished", next: "" }]).state, "degraded");
  });

  it("has versions that fit into a narrow terminal", () => {
    const summary = luna(({ nodes }) => Object.assign(nodes[0], { versions: { talos: "v1.11.5" } }));
    assert.match(nodeTable(summary, [], 200), /lunacp01 │ controlplane .* ready │ v1.11.5 │ unknown/);
    assert.match(nodeTable(summary, [], 80), /lunacp01 │ ready │ v1.11.5 │ unknown/);
    assert.doesNotMatch(nodeTable(summary, [], 80), /^.{79}/m);
  });
});

describe("nodes that are off on purpose", () => {
  const off = (kind: string, ...stopped: string[]) => ({ kind, text: kind, next: "", stopped });
  const all = luna().nodes.map(({ name }) => name);
  const maintenance = off("maintenance", "lunawk03");
  const failed = { state: "failed", object: "Deployment coredns", addons: ["coredns"], reason: "is missing" };

  for (const [situation, conditions, down, causes, state, isAlarm, isDeployed] of [
    ["a shutdown", [off("shutdown", ...all)], all, [], "shut down", false, false],
    ["a partial shutdown", [off("shutdown", "lunawk03")], ["lunawk03"], [], "degraded", true, false],
    ["a maintenance", [maintenance], ["lunawk03"], [], "in maintenance", false, true],
    ["a maintenance and a lost node", [maintenance], ["lunawk02", "lunawk03"], [], "degraded", true, false],
    ["a maintenance and a broken add-on", [maintenance], ["lunawk03"], [failed], "degraded", true, false],
    ["a maintenance and an unfinished upgrade", [maintenance, off("upgrade")], [], [], "degraded", true, false],
    ["a maintenance and an outage", [maintenance], all, [], "unknown", true, false],
  ])
    it(`${situation} ${isAlarm ? "fails" : "passes"} drift --strict, and ${isDeployed ? "passes" : "fails"} a deployment in CI`, () => {
      const summary = luna((cluster) => {
        for (const node of cluster.nodes) if (down.includes(node.name)) node.state = "unknown";
        cluster.platform = { addons: [], applications: [], causes };
      });
      const health = healthOf(summary, conditions);
      const outcome = { ...emptyOutcome("luna"), result: "shown", summary, conditions, health };
      const found = healthIn(outcome);
      assert.deepEqual([found.state, unhealthy({ health: [found] }).length > 0], [state, isAlarm]);
      assert.equal(healthProblems([outcome], true, "add-ons").length === 0, isDeployed);
      assert.notDeepEqual(healthProblems([outcome], true), []);
    });
});

describe("status --wait", () => {
  const stack = (name: string, result: StackOutcome["result"]) => ({ ...emptyOutcome(name), result });

  it("does not take a missing or unreadable cluster for a healthy one", () => {
    const stacks = [stack("shared", "shown"), stack("sol", "absent")];
    assert.deepEqual(healthProblems(stacks, true), ["sol is not deployed"]);
    assert.deepEqual(healthProblems(stacks, false), ["no cluster is deployed"]);
    assert.deepEqual(healthProblems([...stacks, stack("luna", "failed")], false), ["luna cannot be read"]);
  });

  it("fails with --strict if a site with a bucket lacks its recovery file, or its snapshots have stopped", () => {
    const lacks = (cluster: object, state = "current") => {
      const summary = { kind: "cluster", downstream: [], ...cluster };
      return lacksBackups({ stacks: [{ ...stack("luna", "shown"), summary }], recoveryFile: { state } } as never);
    };
    const data = { items: [], gaps: { missing: [], failing: [] } };
    const overdue = { backup: { newest: {}, problem: "old" } };
    assert.deepEqual(
      [lacks({ data }), lacks({}, "missing"), lacks({ backup: { problem: "none yet" } })],
      [false, false, false],
    );
    assert.deepEqual(
      [lacks({ data }, "missing"), lacks(overdue), lacks({ downstream: [overdue] })],
      [true, true, true],
    );
  });

  it("refuses a wrong time limit", () => {
    assert.throws(() => requestOf(["status", "--timeout", "5"]), /--timeout requires --wait/);
    assert.throws(() => requestOf(["status", "--wait", "--timeout", "5m"]), /must be a number of seconds/);
  });
});
