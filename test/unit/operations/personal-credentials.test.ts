import assert from "node:assert/strict";
import { mock } from "node:test";
import { tryOnNodes } from "../../../src/operations/access/personal-credentials.ts";
import { LiveCluster } from "../../../src/operations/clients/live-cluster.ts";

describe("the check of a reader's talosconfig", () => {
  afterEach(() => mock.restoreAll());

  it("warns about a node whose request fails for another reason than the role", async () => {
    const errors = { cp: "rpc error: code = PermissionDenied desc = not authorized", wk: "connection reset by peer" };
    const talosctl = {
      machineStatus: async () => ({}),
      tryCall: async ({ name }) => ({ code: 1, stdout: "", stderr: errors[name] }),
    };
    mock.method(LiveCluster.prototype, "connect", async () => ({ talosctl }));
    const lines: string[] = [];
    await tryOnNodes({ nodes: [{ name: "cp" }, { name: "wk" }] }, "reader", (line) => lines.push(line));
    assert.deepEqual(lines, ["warning: the role was not checked on one node: wk: connection reset by peer"]);
  });
});
