import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock } from "node:test";
import type { ExportedState } from "../../../../../../src/cli/state/format.ts";
import { storedIn } from "../../../../../../src/cli/state/format.ts";
import { takeDown } from "../../../../../../src/features/backups/cli/recover/new-keys/steps.ts";
import { Backup } from "../../../../../../src/features/backups/operations/backup.ts";
import { earlierKeysIn } from "../../../../../../src/features/backups/operations/earlier-keys.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { urnOf } from "../../../../../../src/model/urn.ts";
import { ClusterLock } from "../../../../../../src/operations/guards/cluster-lock.ts";
import { testGuard } from "../../../../../support/guards.ts";
import { check } from "../../../../program/plan/images/site.ts";

describe("the deletion of a cluster for new keys", () => {
  const preparations = ["shared", "preview", "lock", "vms", "snapshot", "backups", "note"];
  const items = [{ kind: "volume", namespace: "shop", name: "db" }];
  let root: string;
  let state: ExportedState;
  /** The arguments of each step that has begun. */
  let calls: Map<string, unknown[]>;
  const steps = (): string[] => [...calls.keys()];

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "orrery-keys-"));
    const urn = urnOf({ project: "orrery", stack: "x" }, [types.stack], "orrery-x");
    state = { deployment: { resources: [{ urn, type: types.stack }] } };
  });
  afterEach(() => rmSync(root, { recursive: true }));

  function run(newKeys: string, { failsAt = "", stopsAt = "", ok = true, isRunning = true } = {}): Promise<void> {
    calls = new Map();
    const stop = new AbortController();
    const step =
      (name: string, work?: (...args) => unknown) =>
      async (...args: unknown[]) => {
        calls.set(name, args);
        if (name === stopsAt) stop.abort(new Error("interrupted"));
        if (name === failsAt) throw new Error(`${name} has failed`);
        return work?.(...args);
      };
    mock.method(Backup.prototype, "run", step("snapshot"));
    mock.method(
      ClusterLock.prototype,
      "use",
      step("lock", (work) => work()),
    );
    const edit = step("note", (change) => {
      state = change(state);
    });
    const stack = { name: "x", engine: { folders: { root } }, locks: async () => [], state: { edit } };
    const nodes = [
      { name: "xcp01", vmId: 11, host: "a" },
      { name: "xwk01", formerVm: { vmId: 21, host: "b" } },
      { name: "box" },
    ];
    const found = {
      clusterState: {
        stack,
        stored: { nodes },
        deployed: {
          clusterNames: ["x"],
          nodes: new Map(nodes.map((node) => [node.name, node])),
          resources: storedIn(state),
        },
      },
      cluster: { name: "x", nodes },
      log() {},
    };
    const session = {
      request: { discard: ["shop/cache"] },
      terminal: { options: { stop: { run: stop.signal } } },
      files: { clusters: { x: {} } },
      withEngine: (work) => work({ readState: async () => state }),
    };
    const running = isRunning ? { plan: check({}).plan, data: { items } } : undefined;
    return takeDown(session, "x", { newKeys, running }, step("shared"), {
      runRequest: step("preview", () => ({ ok, stacks: [] })),
      withStoredCluster: (_name, _request, _terminal, work) => work(found),
      verifyBackups: step("backups"),
      requireDeletableVms: step("vms"),
      requireBegunDeletion: step("begun"),
      deleteMachines: step("delete"),
    }).finally(() => mock.reset());
  }

  it("deletes the VMs in the state after it has tested the backups, and noted its progress", async () => {
    await run("verify");
    assert.deepEqual(steps(), [...preparations, "delete"]);
    assert.deepEqual(calls.get("backups").slice(1), [items, ["shop/cache"]]);
    assert.equal(earlierKeysIn(storedIn(state)).step, "deleting");
    assert.deepEqual(
      calls.get("delete")[0].vms.map(({ name, vmId, host }) => ({ name, vmId, host })),
      [
        { name: "xcp01", vmId: 11, host: "a" },
        { name: "xwk01", vmId: 21, host: "b" },
      ],
    );
  });

  for (const failsAt of preparations) {
    it(`ends if this step fails: ${failsAt}`, async () => {
      await assert.rejects(run("verify", { failsAt }), { message: `${failsAt} has failed` });
      assert.equal(steps().at(-1), failsAt);
    });
  }

  it("only previews its own stack", async () => {
    await run("verify");
    const [{ verb, stacks, only }] = calls.get("preview");
    assert.deepEqual([verb, stacks, only], ["preview", ["x"], true]);
  });

  testGuard("new-keys-preview", /nothing was deleted, because .*preview x/, (isHarmful) =>
    run("verify", { ok: !isHarmful }),
  );

  it("ends if the user interrupts the backups", async () => {
    await assert.rejects(run("verify", { stopsAt: "backups" }), /interrupted/);
    assert.equal(steps().at(-1), "backups");
  });

  it("repeats all but the preview if the cluster has survived an earlier run", async () => {
    await assert.rejects(run("verify", { failsAt: "delete" }));
    await run("verify");
    assert.deepEqual(steps(), [...preparations.filter((name) => name !== "preview"), "delete"]);
  });

  it("only continues without new backups if the deletion has begun", async () => {
    await assert.rejects(run("delete", { failsAt: "begun" }));
    assert.deepEqual(steps(), ["begun"]);
    await run("delete");
    assert.deepEqual(steps(), ["begun", "delete"]);
  });

  it("does not delete the new cluster", async () => {
    await run("build", { isRunning: false });
    assert.deepEqual(steps(), []);
  });
});
