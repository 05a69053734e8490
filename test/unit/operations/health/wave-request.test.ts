import assert from "node:assert/strict";
import { mock } from "node:test";
import { WaveRequest } from "../../../../src/operations/health/wave-request.ts";
import { pauses } from "../../../../src/util/clock.ts";

describe("a request for a wave of workers", () => {
  let nowMs = 0;
  let sent = [];
  let wave = new WaveRequest();
  beforeEach(() => {
    [nowMs, sent, wave] = [5_000, [], new WaveRequest()];
    mock.method(pauses, "nowMs", () => nowMs);
  });
  afterEach(() => mock.restoreAll());

  function ask(role = "worker") {
    return wave.ask({ role }, () => {
      sent.push(Promise.withResolvers());
      return sent.at(-1).promise;
    });
  }

  function answersOf(...asked) {
    for (const [index, { resolve }] of sent.entries()) resolve(index + 1);
    return Promise.all(asked);
  }

  it("serves the workers that ask within a second", async () => {
    const first = ask();
    nowMs += 1_000;
    assert.deepEqual(await answersOf(first, ask()), [1, 1]);
  });

  it("is sent again for a worker whose drain has ended later", async () => {
    const first = ask();
    nowMs += 1_001;
    const second = ask();
    sent[0].resolve(1);
    await first;
    assert.deepEqual(await answersOf(first, second, ask()), [1, 2, 2]);
  });

  it("can be answered after a later one", async () => {
    const first = ask();
    nowMs += 5_000;
    const second = ask();
    sent[1].resolve(2);
    await second;
    assert.deepEqual(await answersOf(first), [1]);
  });

  it("is sent again once it has been answered, or has failed", async () => {
    await answersOf(ask());
    const failing = [ask(), ask()];
    sent[1].reject(new Error("refused"));
    for (const each of failing) await assert.rejects(each, /refused/);
    assert.deepEqual(await answersOf(ask()), [3]);
  });

  it("never serves a control plane node, or comes from one", async () => {
    assert.deepEqual(await answersOf(ask("controlplane"), ask(), ask("controlplane")), [1, 2, 3]);
  });
});
