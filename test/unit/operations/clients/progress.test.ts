import assert from "node:assert/strict";
import { mock } from "node:test";
import { during, reporting } from "../../../../src/operations/clients/progress.ts";
import { failure } from "../../../../src/operations/clients/talosctl.ts";
import { stoppedBy } from "../../../../src/util/run-tool.ts";

describe("the progress of a wait", () => {
  afterEach(() => {
    mock.timers.reset();
    delete process.env.ORRERY_VERBOSE;
  });

  it("shows a normal phase as such, and its cause once it lasts", async () => {
    mock.timers.enable({ apis: ["Date"] });
    const reason = "no controller manager on another control plane has worked as leader yet";
    const messages: string[] = [];
    const poll = reporting(
      "waiting",
      (message) => messages.push(message),
      async () => [{ text: reason, phase: "the controller manager is taking over" }],
    );
    assert.deepEqual(await poll(), [reason]);
    mock.timers.tick(180_000);
    await poll();
    assert.deepEqual(messages, ["waiting: the controller manager is taking over", `waiting: ${reason}`]);
  });

  const unavailable = (cause: string): string =>
    `rpc error: code = Unavailable desc = connection error: desc = "transport: ${cause}"`;
  const [silent, early] = ["a has not answered yet", "a does not accept requests yet"];
  const errors: [stderr: string, first: string, later: string][] = [
    [
      unavailable("Error while dialing: dial tcp 10.0.0.1:50000: connect: connection refused"),
      silent,
      "a does not answer",
    ],
    [unavailable("authentication handshake failed: context deadline exceeded"), silent, "a does not answer"],
    [
      unavailable(
        "authentication handshake failed: tls: failed to verify certificate: x509: certificate signed by unknown authority",
      ),
      early,
      "the connection to a fails with a TLS error",
    ],
    [
      "rpc error: code = Unimplemented desc = API is not implemented in maintenance mode",
      early,
      "a answers with an error",
    ],
    ["an error of a later version", early, "a answers with an error"],
  ];
  for (const [stderr, first, later] of errors) {
    it(`keeps an error for the failure and for --verbose: ${stderr.slice(-40)}`, async () => {
      mock.timers.enable({ apis: ["Date"] });
      const cause = failure("talosctl get", { name: "a", address: "10.0.0.1" }, { code: 1, stdout: "", stderr });
      const error = new Error(`cannot read: ${cause.message}`, { cause });
      const messages: string[] = [];
      const poll = reporting(
        "waiting",
        (message) => messages.push(message),
        () => Promise.reject(error),
      );
      assert.deepEqual(await poll(), [error.message]);
      mock.timers.tick(180_000);
      await poll();
      process.env.ORRERY_VERBOSE = "1";
      await poll();
      assert.deepEqual(
        messages,
        [first, later, error.message].map((text) => `waiting: ${text}`),
      );
    });
  }

  it("counts the nodes in each phase, and reports its end once", async () => {
    const messages: string[] = [];
    const progress = Object.assign((text: string) => messages.push(text), {
      done: (goal: string) => messages.push(`end of ${goal}`),
    });
    const unmet = Object.entries({ a: "installing", b: "booting", c: "installing" }).map(([node, phase]) => ({
      text: node,
      node,
      phase,
    }));
    const poll = reporting("waiting", progress, async () => unmet.splice(0), "3 control plane nodes");
    assert.deepEqual([await poll(), await poll(), await poll()], [["a", "b", "c"], [], []]);
    await during("draining a", progress, async () => messages.push("work"));
    assert.deepEqual(messages, [
      "waiting: 2 of 3 control plane nodes are installing; b is booting",
      "end of waiting",
      "draining a",
      "work",
      "end of draining a",
    ]);
  });

  it("is no longer reported after the engine has ended", async () => {
    const [engine, messages] = [new AbortController(), []];
    const poll = reporting(
      "waiting",
      (message) => messages.push(message),
      async () => [engine.signal.aborted ? "aborted" : "not ready"],
    );
    await stoppedBy(engine.signal, poll);
    engine.abort();
    assert.deepEqual(await stoppedBy(engine.signal, poll), ["aborted"]);
    assert.deepEqual(messages, ["waiting: not ready"]);
  });
});
