import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { EngineEvent } from "../../../../src/cli/engine/engine.ts";
import { type Display, terminalDisplay } from "../../../../src/cli/progress/display.ts";
import { progressLine } from "../../../../src/cli/progress/format.ts";
import { Tracker } from "../../../../src/cli/progress/tracker.ts";
import { type FailureContext, failureOf, renderFailure } from "../../../../src/cli/summary/failure.ts";
import { encodeDone, encodeProgress, encodeReport } from "../../../../src/model/reports.ts";
import { resourceOf } from "../../../../src/model/urn.ts";

const root = "urn:pulumi:luna::orrery::pulumi:pulumi:Stack::orrery-luna";
const vm = (name: string) =>
  `urn:pulumi:luna::orrery::orrery:index:TalosCluster$proxmoxve:index/vmLegacy:VmLegacy::${name}`;

function step(urn: string, op: string, extra: object = {}) {
  const type = urn.split("::")[2]?.split("$").at(-1) ?? "";
  return { urn, op, type, provider: "", new: { custom: !type.includes("Stack") }, ...extra };
}

function event(kind: string, content: object): EngineEvent {
  return { sequence: 0, timestamp: 0, [kind]: content } as unknown as EngineEvent;
}

const begin = (urn: string, op: string) => event("resourcePreEvent", { metadata: step(urn, op) });
const end = (urn: string, op: string, extra: object = {}) =>
  event("resOutputsEvent", { metadata: step(urn, op, extra) });
const fail = (urn: string, op: string) => event("resOpFailedEvent", { metadata: step(urn, op), status: 1, steps: 1 });
const say = (severity: string, message: string, urn?: string, ephemeral = false) =>
  event("diagnosticEvent", { severity, message, urn, color: "never", ephemeral });

function track(events: EngineEvent[], expected = 0): Tracker {
  const tracker = new Tracker(expected);
  for (const each of events) tracker.take(each);
  return tracker;
}

describe("src/cli/progress", () => {
  it("does not report the deletion of a namespace that stays", () => {
    const owned = "urn:pulumi:luna::orrery::kubernetes:core/v1:Namespace::luna-namespace-media";
    const tracker = track([owned, `${owned}.kept`].flatMap((urn) => [begin(urn, "delete"), end(urn, "delete")]));
    assert.deepEqual(tracker.changes, [{ urn: owned, operation: "delete", properties: [] }]);
    assert.deepEqual([tracker.view, tracker.hasOutdatedRecords], [{ done: 1, total: 1, current: [] }, true]);
  });

  it("counts finished resources without components, and lists current operations", () => {
    const tracker = track(
      [
        begin(root, "create"),
        end(root, "create"),
        begin(vm("a"), "create"),
        begin(vm("b"), "create"),
        end(vm("a"), "create"),
        begin(vm("c"), "update"),
      ],
      10,
    );
    assert.deepEqual(tracker.view, { done: 1, total: 10, current: ["creating VM b", "updating VM c"] });
    assert.equal(
      progressLine("luna", "deploying", tracker.view, 83.4, 200),
      "luna     deploying 1/10  83 s  creating VM b and 1 more",
    );
  });

  it("counts new settings of a provider as a change", () => {
    const provider = "urn:pulumi:luna::orrery::pulumi:providers:proxmoxve::proxmox";
    assert.equal(track([end(provider, "same")]).unchanged, true);
    assert.equal(track([end(provider, "update")]).unchanged, false);
    assert.equal(resourceOf(provider), "Provider proxmox");
  });

  it("shows messages of components first, and none of providers", () => {
    const component = "urn:pulumi:sol::orrery::orrery:index:DownstreamClusters::sol";
    const { view } = track([
      begin(vm("a"), "delete"),
      say("info", "1 of 2", component),
      say("info", "<{%reset%}>cluster media: still has media-workers-x7k2p<{%reset%}>\n", component),
      say("info", "waiting for the VM", vm("a")),
      say("info", "about the stack"),
    ]);
    assert.deepEqual(view.current, ["cluster media: still has media-workers-x7k2p", "deleting VM a"]);
    assert.match(progressLine("sol", "destroying", view, 1, 200), /media-workers-x7k2p$/);
  });

  it("drops a message when its activity or its step ends", () => {
    const cluster = "urn:pulumi:sol::orrery::orrery:index:TalosCluster::sol";
    const tracker = track([
      say("info", "waiting for b: it is rebooting", cluster, true),
      say("info", encodeDone("draining c"), cluster, true),
      say("info", encodeProgress("waiting for etcd"), vm("a")),
    ]);
    assert.deepEqual(tracker.view.current, ["waiting for etcd", "waiting for b: it is rebooting"]);
    tracker.take(end(vm("a"), "create"));
    tracker.take(say("info", "b: Talos v1 -> v2", cluster));
    tracker.take(say("info", encodeDone("waiting for b"), cluster, true));
    assert.deepEqual(tracker.view.current, ["b: Talos v1 -> v2"]);
    tracker.take(end(vm("b"), "update"));
    assert.deepEqual(tracker.view.current, []);
  });

  it("does not claim to change anything while it plans", () => {
    for (const op of ["create", "update", "delete", "replace", "delete-replaced"]) {
      const { view } = track([event("resourcePreEvent", { metadata: step(vm("a"), op), planning: true })]);
      assert.deepEqual(view.current, ["checking VM a"]);
    }
  });

  it("adds the effect that the program reports to a change, but no other messages", () => {
    const report = encodeReport({ kind: "change", change: { what: "machine.udev", impact: "reboot" } });
    const { changes } = track([
      say("debug", `<{%reset%}>${report}<{%reset%}>\n`, vm("a")),
      end(vm("a"), "update", { diffs: ["machineConfigurationHash"] }),
      say("debug", report, vm("b")),
      say("info", report, vm("c")),
      end(vm("c"), "update", { diffs: ["cpu"] }),
    ]);
    assert.deepEqual(changes, [
      {
        urn: vm("a"),
        operation: "update",
        properties: ["machineConfigurationHash"],
        effect: "machine.udev, with a reboot",
      },
      { urn: vm("c"), operation: "update", properties: ["cpu"] },
    ]);
  });

  it("truncates a line that is longer than the terminal is wide", () => {
    const line = progressLine("luna", "deploying", { done: 1, total: 2, current: ["creating VM lunacp01"] }, 3, 30);
    assert.equal(line.length, 30);
    assert.equal(line.at(-1), "…");
  });

  it("collects changes: replacements once, properties by name", () => {
    const tracker = track([
      end(vm("a"), "same"),
      end(vm("b"), "update", { detailedDiff: { "disks[0].size": {}, "disks[0].speed": {}, tags: {}, __meta: {} } }),
      end(vm("c"), "create-replacement", { keys: ["nodeName"] }),
      end(vm("c"), "replace", { keys: ["nodeName"] }),
      end(vm("c"), "delete-replaced"),
      end(vm("d"), "create", { detailedDiff: { vmId: {} } }),
      end(vm("e"), "delete"),
    ]);
    assert.deepEqual(
      tracker.changes.map(({ urn, operation, properties }) => [urn.split("::").at(-1), operation, properties]),
      [
        ["b", "update", ["disks", "tags"]],
        ["c", "replace", ["nodeName"]],
        ["d", "create", []],
        ["e", "delete", []],
      ],
    );
    assert.equal(tracker.unchanged, false);
    assert.equal(tracker.unchangedResources, 1);
    assert.equal(
      tracker.unchangedWithout([...tracker.changes, { urn: vm("a"), operation: "create", properties: [] }]),
      0,
    );
  });

  it("detects runs without changes, and those that only change outputs", () => {
    const outputs = (before: object, after: object) => ({ old: { outputs: before }, new: { outputs: after } });
    assert.equal(track([end(vm("a"), "same"), end(root, "same", outputs({ a: 1 }, { a: 1 }))]).unchanged, true);
    assert.equal(track([end(vm("a"), "same"), end(root, "same", outputs({ a: 1 }, { a: 2 }))]).unchanged, false);
  });

  const failed: FailureContext = {
    during: "deploying",
    tracker: new Tracker(),
    touched: true,
    command: "npx orrery up luna",
    interrupted: false,
  };
  const untouched: FailureContext = { ...failed, during: "opening", touched: false };

  it("reports what failed, the resulting state, and the next step", () => {
    const tracker = track([
      end(vm("a"), "create"),
      begin(vm("b"), "create"),
      say("info", "passing by"),
      say("error", "still trying", vm("b"), true),
      say("error", "<{%reset%}>storage local-zfs is full\nfree: 0 GiB<{%reset%}>\n", vm("b")),
      fail(vm("b"), "create"),
      say("error", "update failed", root),
    ]);
    const failure = failureOf(new Error("code: 255"), { ...failed, tracker });
    assert.equal(
      renderFailure(failure),
      [
        "  error: VM b: storage local-zfs is full",
        "    free: 0 GiB",
        "  state: up-to-date resources: 1; failed: b",
        "  next:  fix the cause, then: npx orrery up luna (continues from here)",
      ].join("\n"),
    );
  });

  it("counts no resources in a phase without the engine", () => {
    const context = { ...failed, during: "waiting for the sync", tracker: track([]) };
    assert.equal(failureOf(new Error("not synced"), context).state, "earlier steps may have made changes");
  });

  it("shows an error once that a bridged provider reports twice", () => {
    const text = "VM create: task failed with exit code: no space\ntask log:\n  TASK ERROR: no space";
    const tracker = track([
      say("error", `sdk-v2/provider2.go:571: sdk.helper_schema: ${text}: provider=proxmox@8.6.0`, vm("b")),
      say("error", `1 error occurred:\n\t* ${text}\n\n`, vm("b")),
    ]);
    assert.deepEqual(failureOf(new Error(), { ...failed, tracker }).causes, [
      { resource: "VmLegacy b", urn: vm("b"), message: text },
    ]);
  });

  it("omits the program's calls to providers that the engine has closed after a failure", () => {
    const closed =
      "Unhandled exception: Error: invocation of talos:machine/getConfiguration:getConfiguration returned an error: grpc: the client connection is closing\n    at Object.callback (invoke.js:237:29)";
    const tracker = track([say("error", "no space left", vm("b")), say("error", closed, root)]);
    assert.deepEqual(failureOf(new Error(), { ...failed, tracker }).causes, [
      { resource: "VmLegacy b", urn: vm("b"), message: "no space left" },
    ]);
  });

  it("reports an interruption instead of a failure, with the interrupted resources", () => {
    const tracker = track([
      end(vm("a"), "create"),
      begin(vm("b"), "create"),
      say("error", "signal: interrupt", vm("b")),
      fail(vm("b"), "create"),
      say("error", "update canceled", root),
    ]);
    const failure = failureOf(new Error("code: 255"), { ...failed, tracker, interrupted: true });
    assert.equal(
      renderFailure(failure),
      [
        "  error: VM b: signal: interrupt",
        "  state: up-to-date resources: 1; failed: b",
        "  next:  npx orrery up luna (continues from here)",
      ].join("\n"),
    );
    const silent = ["interrupted", "code: -2\n stdout: @ updating.....\n"].map((message) => {
      const error = Object.assign(new Error(message), message === "interrupted" ? {} : { commandResult: {} });
      return failureOf(error, { ...untouched, interrupted: true, stopReason: message === "interrupted" && error });
    });
    for (const { causes, next } of silent) assert.deepEqual([causes, next], [[], "npx orrery up luna"]);
  });

  it("shows what to do next instead of the calls that an interruption has cut off", () => {
    const refusal =
      'before hook "luna-gate" failed: b is not ready: rpc error: code = Unavailable desc = no route to host';
    const tracker = track([
      say("error", 'before hook "luna-gate" failed: rpc error: code = Canceled desc = context canceled', vm("a")),
      say("error", "rpc error: code = Unavailable desc = error reading from server: EOF", vm("c")),
      say("error", "Unhandled exception: Error: 14 UNAVAILABLE: Channel closed before call started", root),
      say("error", refusal, vm("b")),
    ]);
    const { causes, next } = failureOf(new Error("code: 255"), { ...failed, tracker, interrupted: true });
    assert.deepEqual(
      causes.map(({ resource }) => resource),
      ["VmLegacy b"],
    );
    assert.equal(next, "npx orrery up luna (continues from here)");
  });

  it("reports a failed call once, however many properties it has reached", () => {
    const prefix = 'error serializing property "kubeconfig": error serializing property "input": ';
    const tracker = track([say("error", "lookup failed", root), say("error", `${prefix}lookup failed`, root)]);
    assert.equal(failureOf(new Error(), { ...failed, tracker }).causes.length, 1);
  });

  it("counts deleted resources of a destroyed stack", () => {
    const tracker = track([end(vm("a"), "same"), end(vm("b"), "delete"), end(vm("c"), "delete")]);
    assert.equal(failureOf(new Error("x"), { ...failed, isDestroy: true, tracker }).state, "deleted resources: 2");
  });

  it("omits the name of the hook that has refused an operation", () => {
    const tracker = track([say("error", 'before hook "luna-gate" failed: b was not changed', vm("b"))]);
    const [cause] = failureOf(new Error(), { ...failed, tracker }).causes;
    assert.equal(cause?.message, "b was not changed");
  });

  it("omits Helm's timeout only if another error of the release names the cause", () => {
    const release = (name: string) => `urn:pulumi:luna::orrery::kubernetes:helm.sh/v3:Release::${name}`;
    const helm = (reason: string) =>
      `Helm release "a/a" failed to initialize completely. Use Helm CLI to investigate: failed to become available within allocated timeout. Error: Helm Release a/a: ${reason}`;
    const cause = "add-on a: Deployment a/web: FailedMount";
    const shown = (error: string, name = "a") => {
      const wrapped = `1 error occurred:\n\t* ${error}\n\n`;
      const tracker = track([say("error", cause, release("a")), say("error", wrapped, release(name))]);
      return failureOf(new Error(), { ...failed, tracker }).causes.map(({ message }) => message);
    };
    const timeout = helm("context deadline exceeded");
    const hook = helm("pre-upgrade hooks failed: timed out waiting for the condition");
    assert.deepEqual(shown(timeout), [cause]);
    assert.deepEqual(shown(helm("client rate limiter Wait returned an error: context deadline exceeded")), [cause]);
    assert.deepEqual(shown(timeout, "b"), [cause, timeout]);
    assert.deepEqual(shown(hook), [cause, hook]);
  });

  it("shortens long commands in errors", () => {
    const command = `set -eu\\necho \\"${"x".repeat(200)}\\"`;
    const tracker = track([say("error", `exit status 1: running "${command}"\ndocker: no space left`, vm("b"))]);
    const text = renderFailure(failureOf(new Error(), { ...failed, tracker }));
    assert.match(text, /running "set -eu\\necho \\"x+\.\.\."\n {4}docker: no space left/);
  });

  const lastWords: [string, string, string][] = [
    [
      "CommandError",
      "code: 255\n stdout: \n stderr: error: passphrase must be set\n\n err?: ",
      "passphrase must be set",
    ],
    ["CommandError", "code: -2\n stdout: @ updating.....\n", "the engine exited unexpectedly; it may have been killed"],
    ["StoreError", "world is in use", "world is in use"],
  ];
  it("explains how to log in", () => {
    const message = "error: PULUMI_ACCESS_TOKEN must be set for login during non-interactive CLI sessions";
    const failure = failureOf(new Error(message), untouched);
    assert.equal(
      failure.next,
      "log in to a backend (pulumi login, pulumi login file://<folder>, or set PULUMI_BACKEND_URL), or add --lab to use simulated hosts, then: npx orrery up luna",
    );
    const other = failureOf(new Error("no route to host"), untouched);
    assert.equal(other.next, "fix the cause, then: npx orrery up luna");
  });

  it("explains how to continue without a host that no longer exists", () => {
    const tracker = track([
      say("error", "received an HTTP 596 response - Reason: hostname lookup 'pve03' failed", vm("b")),
    ]);
    assert.match(
      failureOf(new Error(), { ...failed, tracker }).next,
      /^if the host no longer exists, remove its files/,
    );
  });

  it("explains how to continue without a router that no longer exists", () => {
    const router = "urn:pulumi:terra::orrery::orrery:index:Network$command:remote:Command::terra-router";
    const tracker = track([say("error", "dial tcp 10.0.0.1:22: connect: no route to host", router)]);
    assert.match(failureOf(new Error(), { ...failed, tracker }).next, /^if the router no longer exists, remove it/);
  });

  it("explains how to change or delete a VM that another tool has moved", () => {
    const message = "Configuration file 'nodes/pve01/qemu-server/102021.conf' does not exist";
    const tracker = track([say("error", `error retrieving VM status: ${message}`, vm("b"))]);
    assert.match(failureOf(new Error(), { ...failed, tracker }).next, /^refresh the state \(pulumi refresh\), because/);
  });

  for (const [name, message, expected] of lastWords) {
    it(`suggests "${expected}" if the engine reported no cause`, () => {
      const error = Object.assign(new Error(message), name === "CommandError" ? { commandResult: {} } : {});
      const failure = failureOf(error, untouched);
      assert.deepEqual(failure.causes, [{ message: expected }]);
      assert.equal(failure.state, "nothing was changed");
    });
  }
});

describe("the display on a terminal", () => {
  /** Returns everything that a display shows. */
  async function shownBy(use: (display: Display) => Promise<void> | void, notice = ""): Promise<string> {
    const { write, isTTY } = process.stdout;
    let shown = "";
    const capture = (text: string) => {
      shown += text;
      return true;
    };
    Object.assign(process.stdout, { write: capture, isTTY: true });
    try {
      const display = terminalDisplay(["shared"], { notice, columns: () => 80 });
      await use(display);
      await display.close();
    } finally {
      Object.assign(process.stdout, { write, isTTY });
    }
    return shown;
  }

  it("shows the result of a stack that finishes immediately", async () => {
    const shown = await shownBy((display) => display.finish("shared", { kind: "done", text: "no changes" }));
    assert.match(shown, /shared {3}no changes/);
  });

  it("shows immediately that a run is stopping", async () => {
    const shown = await shownBy(async (display) => {
      await sleep(10);
      display.phase("shared", "deploying", () => new Tracker().view);
      await sleep(200);
    }, "interrupt again to stop now");
    assert.match(shown, /shared {3}interrupt again to stop now {2}0 s/);
  });

  it("draws nothing during a pause, and continues after it", async () => {
    const shown = await shownBy(async (display) => {
      await sleep(10);
      display.phase("shared", "planning", () => new Tracker().view);
      await display.pause(async () => {
        process.stdout.write("question");
        display.phase("shared", "deploying", () => new Tracker().view);
        await sleep(300);
        process.stdout.write("answer");
      });
      await sleep(300);
      display.finish("shared", { kind: "done", text: "no changes" });
    });
    assert.match(shown, /questionanswer.*shared {3}deploying.*shared {3}no changes/s);
  });
});

describe("the violations of a policy pack", () => {
  it("are errors if the policy is mandatory, and otherwise warnings", () => {
    const tracker = new Tracker();
    const policy = { policyPackName: "site", policyName: "size", resourceUrn: vm("lunawk01") };
    for (const enforcementLevel of ["mandatory", "advisory"])
      tracker.take(event("policyEvent", { ...policy, enforcementLevel, message: `${enforcementLevel}\n` }));
    assert.deepEqual(tracker.errors, [{ urn: vm("lunawk01"), text: "policy site/size: mandatory" }]);
    assert.deepEqual(tracker.warnings, [{ urn: vm("lunawk01"), text: "policy site/size: advisory" }]);
  });
});
