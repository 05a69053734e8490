import assert from "node:assert/strict";
import { machineState } from "../../../../src/cli/summary/machine-state.ts";
import { explainSilence } from "../../../../src/cli/summary/silence.ts";

const timeout = { kind: "silent", reason: "timeout" };
const own = (status, lock?) => ({ ownership: { kind: "own", guest: { vmId: 7, host: "pve", status, lock } } });
const vms = {
  running: own("running"),
  stopped: own("stopped"),
  deleted: { ownership: { kind: "lost" } },
  hidden: { ownership: { kind: "unknown", reason: "no token" } },
  metal: undefined,
};

function seen(name, vm, more = {}) {
  return {
    node: { name, address: "10.0.0.1" },
    answer: timeout,
    isReady: false,
    vm: vm && { vmId: 7, ...vm },
    ...more,
  };
}

describe("the machine of a node that does not answer", () => {
  const offline = { ...vms.hidden, offlineHost: "pve" };
  const error = (reason) => ({ kind: "error", reason });
  // biome-ignore format: one situation in each row
  const rows = [
    [vms.stopped, "down", /VM 7 on pve is stopped; run `npx orrery power-on x`$/],
    [own("stopped", "backup"), "down", /stopped with the lock backup; wait for its task, .*`qm unlock 7` on pve, then run `npx orrery power-on x`$/],
    [own("stopped", "suspended"), "down", /hibernated; run `qm start 7` on pve$/],
    [own("paused"), "down", /is paused; run `qm resume 7` on pve$/],
    [own("prelaunch"), "down", /is paused; run `qm resume 7`/],
    [own("io-error"), "down", /I\/O error; free or repair its storage, and run `qm resume 7`/],
    [own("guest-panicked"), "down", /in the state guest-panicked; run `qm stop 7`, and run `qm start 7`/],
    [vms.deleted, "lost", /VM 7 no longer exists; run `npx orrery up x --only --refresh`, which creates it with empty disks/],
    [{ ownership: { kind: "lost", other: {} } }, "down", /no longer exists; follow the warning/],
    [{ ownership: { kind: "restored" } }, "down", /no longer exists; follow the warning/],
    [{ ownership: { kind: "copied" } }, "down", /no longer exists; follow the warning/],
    [offline, "down", /host pve as offline; start pve, .*#a-host-is-lost$/],
    [offline, "faulty", /refuses connections/, { kind: "closed" }],
    [vms.hidden, "silent", /the state of its VM is unknown \(no token\); run `status` again .*`qm status 7`/],
    [own("unknown"), "silent", /is unknown \(its host reports no status\)/],
    [vms.running, "silent", /VM 7 on pve runs, but Talos does not answer at 10.0.0.1; .*`npx orrery reboot x wk --power-cycle`/],
    [own("running", "migrate"), "silent", /runs with the lock migrate, but .*; wait for its task/],
    [vms.metal, "silent", /cannot see whether bare metal has power; power it on/],
    [vms.metal, "lost", /maintenance mode, .*`npx orrery up x --only --refresh`/, { kind: "empty", status: {} }],
    [vms.metal, "faulty", /^broken; check its console$/, error("broken")],
    [vms.metal, "faulty", /battery-backed clock .*`ntpServers`/, error("x509: certificate has expired or is not yet valid")],
    [vms.running, "faulty", /its clock/, error("tls: failed to verify certificate: x509: certificate has expired")],
  ];
  for (const [vm, kind, text, answer = timeout] of rows) {
    it(`is ${kind}: ${text.source}`, () => {
      const state = machineState(seen("wk", vm, { answer }), "x", true);
      assert.equal(state.kind, kind);
      assert.match(`${state.reason}; ${state.next}`, text);
    });
  }
});

describe("the silent nodes of a cluster", () => {
  /** @param words states of cp1, cp2, cp3 and wk. `up` answers, and `off` is marked as offline */
  function explain(words, etcd, more = {}) {
    const nodes = words.split(" ").map((word, index) => ({ word, name: index < 3 ? `cp${index + 1}` : "wk" }));
    return explainSilence({
      stack: "x",
      silent: nodes.flatMap(({ word, name }) => (word in vms ? seen(name, vms[word], more) : [])),
      probed: nodes.filter(({ word }) => word !== "off").length,
      controlPlanes: nodes.slice(0, 3).map(({ name, word }) => ({ name, isAbsent: word === "off" })),
      ...{ etcd, hasKubernetes: etcd?.hasLeader === true },
    });
  }
  const [leader, leaderless] = [{ hasLeader: true }, { hasLeader: false }];
  // biome-ignore format: one situation in each row
  const rows = [
    ["up up deleted up", leader, /^Node cp3: .*up x --only --refresh/],
    ["up up stopped stopped", leader, /^Node cp3\+1: .*power-on x/],
    ["up up stopped deleted", leader, /^Node cp3: .*`qm start 7`/],
    ["up deleted deleted up", leaderless, /^etcd: .* needs 2 of 3 control plane nodes, and lacks cp2, cp3; restore etcd: follow docs\/recovery.md#etcd-has-no-quorum\nNode cp2\+1: .*; restore the etcd quorum first$/],
    ["up deleted stopped up", leaderless, /^etcd: .*lacks cp2, cp3; bring back cp3; if that is impossible, follow docs\/recovery.md#etcd-has-no-quorum\n/],
    ["up off metal up", leaderless, /^etcd: .*lacks cp2, cp3; bring back cp2, cp3;/],
    ["up metal metal up", undefined, /^etcd: .*lacks cp2, cp3;/],
    ["up up metal up", undefined, /^Node cp3: /],
    ["up stopped up up", { hasLeader: false, learners: ["cp3"] }, /^etcd: .* needs 2 of 2 control plane nodes, and lacks cp2;/],
    ["up up up up", leaderless, /^etcd: .*no member reports a leader; .* port 2380/],
    ["deleted deleted deleted up", undefined, /^etcd: .*; restore etcd: follow docs\/recovery.md#all-control-planes-are-lost\n/],
    ["metal metal metal up", undefined, /^Node cp1\+2: Talos does not answer/],
    ["running running running running", undefined, /^Node cp1\+3: no node answers, although Proxmox VE reports that these VMs run, .*\(timeout\); check this machine's route.* includes it; see \S+$/],
    ["hidden hidden hidden metal", undefined, /^Node cp1\+3: no node answers, so .*; otherwise, check their power; see \S+$/],
    ["running running stopped running", undefined, /^Node cp1\+2: no node answers.*\nNode cp3: .* is stopped; [^\n]*$/],
    ["stopped stopped stopped running", undefined, /^etcd: .*\n.*\nNode wk: .*; check this machine's route.*; otherwise, check its console/],
  ];
  for (const [words, etcd, expected] of rows) {
    it(`${words}, etcd: ${JSON.stringify(etcd) ?? "silent"}`, () => {
      const lines = explain(words, etcd).causes.map(
        ({ object, others, reason, next }) => `${object}${others ? `+${others.length}` : ""}: ${reason}; ${next}`,
      );
      assert.match(lines.join("\n"), expected);
    });
  }

  it("only warns about a node that Kubernetes reaches, unless its VM is down", () => {
    const { causes, warnings } = explain("up up stopped running", leader, { isReady: true });
    assert.deepEqual(
      causes.map(({ object }) => object),
      ["Node cp3"],
    );
    assert.match(warnings.join(), /^Talos does not answer on wk \(timeout\), although Kubernetes reports it as ready/);
    assert.deepEqual(explain("up up up up", leader), { causes: [], warnings: [] });
  });
});
