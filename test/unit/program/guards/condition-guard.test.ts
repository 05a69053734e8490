import assert from "node:assert/strict";
import { Command } from "@pulumi/command/local/command.js";
import { types } from "../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../src/model/urn.ts";
import { ConditionGuard } from "../../../../src/program/guards/condition-guard.ts";
import { withHooks } from "../../../support/guards.ts";

describe("the steps of a cluster while a host with a drained node is in maintenance", () => {
  function change(name: string, event: string): Promise<void> {
    const nodes = new Map([
      ["xwk01", { role: "worker", live: { host: "pve", maintainedHost: "pve", isRunning: true } }],
    ]);
    const guard = new ConditionGuard("x", StoredResources.none, { kind: "up" });
    guard.read({ nodes });
    const urn = urnOf({ project: "orrery", stack: "x" }, [types.talosCluster, types.localCommand], name);
    const program = (watch) => {
      guard.guardResources({ nodes });
      watch();
      new Command(name, {});
    };
    return withHooks(program, event, { urn });
  }

  it("do not include an upgrade, such as that to a node's own image", () =>
    assert.rejects(change("x-upgrade", "beforeUpdate"), /x-upgrade was not changed: host pve is in maintenance/));

  it("include those that change no node", async () => {
    await change("x-bootstrap", "beforeUpdate");
    await change("x-upgrade", "beforeCreate");
  });
});
