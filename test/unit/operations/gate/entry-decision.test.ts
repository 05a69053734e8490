import assert from "node:assert/strict";
import { isHung, planEntry } from "../../../../src/operations/gate/entry-decision.ts";

const nodeOf = (name) => ({ name, role: name.startsWith("cp") ? "controlplane" : "worker" });
const planned = ["cp1", "cp2", "cp3", "wk1", "wk2"].map(nodeOf);

/** Returns the nodes in Kubernetes. */
function seenIn({ api = "answers", owing = [], notReady = [] }) {
  const nodes = planned.map(({ name }) => ({
    name,
    ready: !notReady.includes(name),
    pending: owing.includes(name) ? { configuration: "applied" } : {},
  }));
  return { answers: nodes, "is silent": [], "was not asked": undefined }[api];
}

describe("the steps before a change that the cluster tolerates", () => {
  const upgrade = { reboot: true, changesLeaders: true };
  const bootSetting = { reboot: true, owesReboot: true };
  const schedulerFlag = { reboot: false, changesLeaders: true };
  // biome-ignore format: one situation in each row
  const table = [
    ["a worker gets a sysctl", "wk1", { reboot: false }, {}, []],
    ["a control plane node gets a sysctl", "cp1", { reboot: false }, {}, []],
    ["a control plane node reboots unchanged", "cp1", { reboot: true, changesLeaders: false }, {}, ["drain"]],
    ["a worker is upgraded", "wk1", upgrade, {}, ["drain"]],
    ["a control plane node is upgraded", "cp1", upgrade, {}, ["hand-over-leaders", "drain", "then leaders must work"]],
    ["the only one is upgraded while its API server is down", "cp1", upgrade, { api: "is silent" }, ["drain", "then leaders must work"]],
    ["it is upgraded with `requireReady: false`", "cp1", upgrade, { requireReady: false, api: "was not asked" }, ["drain"]],
    ["the scheduler gets a flag", "cp1", schedulerFlag, {}, ["hand-over-leaders", "check-again", "then leaders must work"]],
    ["a worker gets another DNS server", "wk1", { reboot: false }, { hasTrial: true }, ["try-settings", "check-again"]],
    ["it also needs a reboot", "wk1", { reboot: true }, { hasTrial: true }, ["try-settings", "drain"]],
    ["an interrupted run has not rebooted cp2 with the same setting", "cp1", bootSetting, { owing: ["cp2"] }, ["finish-reboot cp2", "drain"]],
    ["it has not rebooted this node", "cp1", bootSetting, { owing: ["cp1"] }, ["drain"]],
    ["it has not rebooted a worker", "cp1", bootSetting, { owing: ["wk1"] }, ["drain"]],
    ["it has not rebooted cp2, and a worker is next", "wk1", bootSetting, { owing: ["cp2"] }, ["drain"]],
    ["it has not rebooted cp2, and Talos reboots this node itself", "cp1", { reboot: true }, { owing: ["cp2"] }, ["drain"]],
    ["a boot setting changes with `requireReady: false`", "cp1", bootSetting, { requireReady: false, api: "was not asked" }, ["drain"]],
  ];
  for (const [situation, name, update, cluster, expected] of table) {
    it(`${situation}: ${expected.join(", ") || "none"}`, () => {
      const { hasTrial = false, requireReady = true } = cluster;
      const entry = { node: nodeOf(name), update, hasTrial, planned, requireReady, seen: seenIn(cluster) };
      const { steps, checksLeaders } = planEntry(entry);
      const words = steps.map(({ action, node }) => (node ? `${action} ${node.name}` : action));
      assert.deepEqual([...words, ...(checksLeaders ? ["then leaders must work"] : [])], expected);
    });
  }
});

describe("whether a node loses its power without a drain", () => {
  // biome-ignore format: one situation in each row
  const table = [
    ["it is not ready, and Talos does not answer", "power-cycle", { notReady: ["wk1"], talos: false }, true],
    ["Kubernetes stays silent", "power-cycle", { api: "is silent" }, true],
    ["Talos does not answer, and `requireReady: false` skips Kubernetes", "power-cycle", { api: "was not asked", talos: false }, true],
    ["it is healthy", "power-cycle", {}, false],
    ["it is not ready, but Talos answers", "power-cycle", { notReady: ["wk1"] }, false],
    ["Talos does not answer, but its pods run", "power-cycle", { notReady: ["wk2"], talos: false }, false],
    ["Kubernetes stays silent, but nobody has asked for a power cycle", "reboot", { api: "is silent" }, false],
  ];
  for (const [situation, request, cluster, expected] of table) {
    it(`${expected ? "if" : "not if"} ${situation}`, () => {
      const entry = { node: nodeOf("wk1"), update: { cutsPower: request === "power-cycle" }, seen: seenIn(cluster) };
      assert.equal(isHung(entry, { hasTalosAnswered: cluster.talos ?? true }), expected);
    });
  }
});
