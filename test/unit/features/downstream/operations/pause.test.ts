import assert from "node:assert/strict";
import { readPause, whilePaused } from "../../../../../src/features/downstream/operations/pause.ts";
import type { PauseCause } from "../../../../../src/model/reported-status.ts";
import type { Kubectl } from "../../../../../src/operations/clients/kubectl.ts";

describe("the pause of a downstream cluster during a command", () => {
  function management(annotation?: string, paused = annotation !== undefined): Kubectl {
    let cluster = { metadata: { annotations: { "orrery/paused-by": annotation } }, spec: { paused } };
    return async (verb, ...args) => {
      if (verb === "patch") cluster = JSON.parse(args[args.indexOf("--patch") + 1] ?? "");
      return JSON.stringify({ items: [{ ...cluster, metadata: { ...cluster.metadata, name: "a", namespace: "a" } }] });
    };
  }
  /** Returns the pause during the work, and after it. */
  async function pauses(kubectl: Kubectl, fails = false, mustStay = false): Promise<(PauseCause | undefined)[]> {
    let during: PauseCause | undefined;
    const work = async (): Promise<void> => {
      during = await readPause(kubectl, "a");
      if (fails) throw new Error("refused");
    };
    const run = whilePaused(kubectl, "a", "reboot", work, assert.fail, () => mustStay);
    await (fails ? assert.rejects(run, /refused/) : run);
    return [during, await readPause(kubectl, "a")];
  }

  it("ends with the command, unless its failure needs the pause", async () => {
    assert.deepEqual(await pauses(management()), ["reboot", undefined]);
    assert.deepEqual(await pauses(management(), true), ["reboot", undefined]);
    assert.deepEqual(await pauses(management(), true, true), ["reboot", "reboot"]);
  });

  it("keeps that of a user, and that of another command", async () => {
    assert.deepEqual(await pauses(management(undefined, true)), ["other", "other"]);
    assert.deepEqual(await pauses(management("restore")), ["restore", "restore"]);
  });

  it("is reported if it cannot be ended after a failure", async () => {
    const answering = management();
    const kubectl: Kubectl = async (...args) =>
      args.join().includes('"paused":null') ? assert.fail("timeout") : answering(...args);
    const lines: string[] = [];
    const work = async (): Promise<void> => assert.fail("refused");
    await assert.rejects(
      whilePaused(kubectl, "a", "reboot", work, (line) => lines.push(line)),
      /refused/,
    );
    assert.deepEqual(lines, [
      "warning: cannot unpause Cluster API for the downstream cluster a: timeout; run this command again",
    ]);
  });
});
