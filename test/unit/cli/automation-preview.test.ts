import assert from "node:assert/strict";
import { preview } from "../../../src/cli/automation/public.ts";
import { encodeReport } from "../../../src/model/reports.ts";

describe("the preview for a script", () => {
  const diagnostic = (severity, message) => ({ diagnosticEvent: { severity, message } });
  const refusal = (isProvisional) => {
    const warning = { text: "no way", effects: ["refusal"], verdict: { kind: "refused", isProvisional } };
    return diagnostic("debug", encodeReport({ kind: "warning", warning }));
  };

  function stackWith({ events = [], changeSummary = { same: 9, read: 1 }, history = [], error }) {
    return {
      name: "luna",
      workspace: { envVars: {} },
      history: async () => history,
      async preview({ onEvent }) {
        for (const event of events) onEvent(event);
        if (error) throw error;
        return { changeSummary };
      },
    };
  }

  const failed = { kind: "update", result: "failed" };
  const rows = {
    "no steps": [{}, "unchanged"],
    "an update of a component": [{ changeSummary: { same: 9, update: 1 } }, "planned"],
    "outdated records": [{ events: [diagnostic("debug", encodeReport({ kind: "outdated-records" }))] }, "planned"],
    "a failed up": [{ history: [{ kind: "refresh", result: "succeeded" }, failed] }, "planned"],
    "a failed up that was repeated": [{ history: [{ kind: "update", result: "succeeded" }, failed] }, "unchanged"],
    "a certain refusal": [{ events: [refusal(false)] }, "failed", "no way"],
    "a refusal that a repair can end": [{ events: [refusal(true)], changeSummary: { update: 1 } }, "planned", "no way"],
    "an error of the program": [
      { events: [diagnostic("error", "id: bad")], error: new Error("1") },
      "failed",
      "id: bad",
    ],
  };
  for (const [name, [stack, result, ...refusals]] of Object.entries(rows)) {
    it(`is ${result} for ${name}`, async () => {
      const plan = await preview(stackWith(stack));
      assert.deepEqual([plan.result, plan.refusals], [result, refusals]);
    });
  }

  it("lists the changes that wait, although there is nothing to do", async () => {
    const waitsFor = {
      cluster: "terra",
      change: "release",
      reason: "soak",
      until: "2026-03-03T00:00:00.000Z",
      text: "a b",
    } as const;
    const events = [diagnostic("debug", encodeReport({ kind: "warning", warning: { text: "it waits", waitsFor } }))];
    const plan = await preview(stackWith({ events }));
    assert.deepEqual([plan.result, plan.waitsFor], ["unchanged", [waitsFor]]);
    assert.deepEqual((await preview(stackWith({}))).waitsFor, []);
  });

  it("throws if Pulumi cannot run the program, or is interrupted", async () => {
    const error = new Error("code: 255");
    const isSame = (thrown) => thrown === error;
    await assert.rejects(preview(stackWith({ error })), isSame);
    await assert.rejects(preview(stackWith({ error, events: [diagnostic("error", "incorrect passphrase")] })), isSame);
    const interrupted = stackWith({ error, events: [diagnostic("error", "preview canceled")] });
    await assert.rejects(preview(interrupted, { signal: AbortSignal.abort() }), isSame);
  });

  it("includes an edited release, unless it is about the next up or the user says otherwise", async () => {
    const valueFor = async (options, envVars = {}) => {
      let value: unknown;
      const stack = { ...stackWith({}), workspace: { envVars } };
      stack.preview = async function () {
        value = this.workspace.envVars.ORRERY_AFTER_SHARED;
        return { changeSummary: {} };
      };
      const before = { ...envVars };
      await preview(stack, options);
      assert.deepEqual(stack.workspace.envVars, before);
      return value;
    };
    assert.equal(await valueFor({}), "1");
    assert.equal(await valueFor({}, { ORRERY_AFTER_SHARED: "0" }), "0");
    assert.equal(await valueFor({ plan: "plan.json" }), "0");
    assert.equal(await valueFor({ expectNoChanges: true }), "0");
  });

  it("passes the events on to the script", async () => {
    const [events, seen] = [[diagnostic("info", "hello")], []];
    await preview(stackWith({ events }), { onEvent: (event) => seen.push(event) });
    assert.deepEqual(seen, events);
  });
});
