import assert from "node:assert/strict";
import { healthOf } from "../../../../src/cli/summary/health.ts";
import { emptyOutcome } from "../../../../src/cli/summary/outcome.ts";
import { renderOutcome } from "../../../../src/cli/summary/outcome-text.ts";
import { clusterSummary, sharedSummary } from "../../../../src/cli/summary/stack-summary.ts";
import { calledWith } from "../../../support/hints.ts";

const release = { name: "stable", talos: "v1.14.1", kubernetes: "1.36.8" };
const nodes = [{ name: "wk01", role: "worker", addresses: ["10.102.0.21"] }];
const files = { kubeconfig: "/p/kubeconfig", talosconfig: "/p/talosconfig" };
const ready = clusterSummary({ endpoint: "https://api", release, nodes }, new Map([["wk01", "ready"]]), files);
const shared = {
  ...emptyOutcome("shared"),
  summary: sharedSummary({ releases: { stable: release }, images: { stable: { fileIds: { pve01: "iso" } } } }),
};

/** Only `status` judges the health. */
function cluster(verb, name, differences = {}, extra = {}) {
  const summary = { ...ready, ...differences };
  const shown = verb === "status" ? { result: "shown", health: healthOf(summary, []) } : {};
  return { ...emptyOutcome(name), summary, ...shown, ...extra };
}

const print = (verb, stacks, isOverview = true) =>
  calledWith({ lab: false }, () => renderOutcome({ verb, lab: false, ok: true, stacks }, "/p", isOverview));
const hasDetails = (text) => text.includes("│ wk01");

describe("the short form of a stack", () => {
  const media = { name: "media", state: "2 of 2 machines ready", machines: { ready: 2, total: 2 } };

  it("has the health, the versions and the warnings in the status of all stacks", () => {
    const backup = { location: "s3://backups/etcd/sol/", newest: { ageSeconds: 600 } };
    const data = { items: [], problem: "cannot list the PVCs and databases: timeout" };
    const deployedFrom = { version: "2.0.0" };
    const stacks = [
      { ...shared, result: "shown", deployedFrom },
      cluster("status", "luna", {}, { warnings: ["a restart is pending"], deployedFrom }),
      cluster("status", "sol", { downstream: [media], backup, data }),
    ];
    assert.deepEqual(print("status", stacks).split("\n"), [
      "shared:",
      "  releases    stable (Talos v1.14.1, Kubernetes 1.36.8)",
      "",
      "luna: healthy, 1 of 1 nodes ready",
      "  warning: a restart is pending",
      "  release     stable (Talos v1.14.1, Kubernetes 1.36.8)",
      "",
      "sol: healthy, 1 of 1 nodes ready",
      "  release     stable (Talos v1.14.1, Kubernetes 1.36.8)",
      "  downstream  media: 2 of 2 machines ready",
      "  backup      10 min old, in s3://backups/etcd/sol/",
      "  data        cannot list the PVCs and databases: timeout",
      "",
      "next steps:",
      "  to list a cluster's nodes and add-ons: npx orrery status luna",
      "",
    ]);
  });

  it("is one line and the warnings after an up without changes, even if the stack is named", () => {
    const stacks = [shared, cluster("up", "luna", {}, { warnings: ["a restart is pending"] })];
    for (const isOverview of [true, false])
      assert.equal(
        print("up", stacks, isOverview),
        "shared: no changes, 0 unchanged, in 0 s\n\nluna: no changes, 0 unchanged, in 0 s\n  warning: a restart is pending\n",
      );
  });

  it("is not used in the status of a named cluster, or of one whose etcd has an alarm", () => {
    assert.ok(hasDetails(print("status", [cluster("status", "luna")], false)));
    const etcd = { alarms: ["NOSPACE"], members: [] };
    assert.ok(hasDetails(print("status", [cluster("status", "luna", { etcd })])));
  });

  it("leaves the next steps to the cluster that has changed", () => {
    const text = print("up", [cluster("up", "luna"), cluster("up", "sol", {}, { result: "changed" })]);
    assert.match(text, /^luna: no changes.*\n\nsol: .*\n {2}┌/);
    assert.match(text, /exec --stack sol kubectl/);
  });

  const withNode = (state, offline) => ({ nodes: [...ready.nodes, { ...nodes[0], name: "wk02", state, offline }] });
  const withMedia = (differences) => ({ downstream: [{ ...media, ...differences }] });
  const cause = {
    state: "pending",
    addons: ["cilium"],
    next: "wait",
    object: "DaemonSet kube-system/cilium",
    reason: "starting",
  };
  const rows = [
    ["a node that is not ready", true, withNode("not ready")],
    ["a node of unknown state", true, withNode("unknown")],
    ["an offline node that runs", true, withNode("offline, but running", true)],
    ["an offline node", false, withNode("offline", true)],
    ["a pending add-on", true, { platform: { addons: [], causes: [cause], applications: [] } }],
    ["working add-ons", false, { platform: { addons: [], causes: [], applications: [] } }],
    ["an unfinished upgrade", true, { upgradingTo: release }],
    ["canaries", true, { canaries: { talos: "v1.14.2", nodes: ["wk01"], remaining: [] } }],
    ["a downstream machine that is not ready", true, withMedia({ machines: { ready: 1, total: 2 } })],
    ["a downstream cluster without machines", true, withMedia({ machines: { ready: 0, total: 0 } })],
    ["unknown downstream machines", true, withMedia({ machines: undefined })],
    ["a pending downstream add-on", true, withMedia({ addons: [{ name: "cilium", state: "pending" }] })],
    ["a delivered downstream add-on", false, withMedia({ addons: [{ name: "cilium", state: "delivered" }] })],
    ["a condition", true, {}, { conditions: [{ kind: "rotation", text: "unfinished", next: "rotate" }] }],
  ];
  for (const [title, isDetailed, differences, extra] of rows) {
    it(`is ${isDetailed ? "not used" : "used"} with ${title}`, () => {
      for (const verb of ["up", "status"])
        assert.equal(hasDetails(print(verb, [cluster(verb, "luna", differences, extra)])), isDetailed, verb);
    });
  }
});
