import assert from "node:assert/strict";
import type { ArchiveFailure } from "../../../../../../src/features/backups/operations/data/postgres/archive-check.ts";
import type { Archiver } from "../../../../../../src/features/backups/operations/data/postgres/archiver.ts";
import {
  type Archiving,
  decideChange,
  decideFallback,
  staysBuiltIn,
} from "../../../../../../src/features/backups/operations/data/postgres/decide.ts";

const [plugin, builtIn] = ["plugin", "barmanObjectStore"] as const;
const fresh: Archiving = { isMoved: false, hasWal: false, isFailing: false, instances: 3, readyInstances: 3 };
const withPlugin: Archiving = { ...fresh, current: plugin, scheduled: plugin, hasWal: true };
const withBuiltIn: Archiving = { ...fresh, current: builtIn, scheduled: builtIn, hasWal: true };
const toEmptyBucket = { isMoved: true, hasWal: false };
const down = { readyInstances: 0 };

describe("the archiving of a database", () => {
  describe("moves to the plugin", () => {
    const rows: [string, Archiving, "now" | "later"][] = [
      ["all instances are ready", withBuiltIn, "now"],
      ["a replica is down", { ...withBuiltIn, readyInstances: 2 }, "later"],
      ["a new database still starts", { ...fresh, ...down }, "now"],
      [
        "an interrupted run has set the plugin, and a pod restarts",
        { ...withBuiltIn, current: plugin, ...down },
        "now",
      ],
      ["it has the plugin, and a replica is down", { ...withPlugin, readyInstances: 2 }, "now"],
    ];
    for (const [situation, seen, expected] of rows)
      it(`${expected}, if ${situation}`, () => assert.equal(staysBuiltIn(seen) ? "later" : "now", expected));
  });

  describe("is set", () => {
    const rows: [string, Archiving, Archiver, ("replace pending pods" | "test")[]][] = [
      ["a new database", fresh, plugin, ["test"]],
      ["a new database that still starts", { ...fresh, ...down }, builtIn, ["test"]],
      ["an unchanged database", withPlugin, plugin, ["test"]],
      ["a database whose nodes are lost", { ...withPlugin, ...down }, plugin, []],
      ["a database that leaves the plugin", withPlugin, builtIn, ["replace pending pods", "test"]],
      ["pods that cannot pull the sidecar", { ...withPlugin, ...down }, builtIn, ["replace pending pods", "test"]],
    ];
    for (const [situation, seen, archiver, expected] of rows) {
      it(`for ${situation}: ${expected.join(", ") || "no test"}`, () => {
        const { replacesPendingPods, untested } = decideChange(seen, archiver);
        const steps = [replacesPendingPods && "replace pending pods", !untested && "test"];
        assert.deepEqual(steps.filter(Boolean), expected);
        if (untested)
          assert.deepEqual(untested, { text: "is not ready, so its archiving was not tested", isNew: false });
      });
    }
  });

  describe("fails its test", () => {
    // "fail" stops the run, and "warn" lets it go on.
    const rows: [string, Archiving, Archiver, string, ArchiveFailure["cause"]?][] = [
      ["a new database cannot reach the bucket", fresh, plugin, "turn-off, fail"],
      ["a new database never starts", { ...fresh, ...down }, plugin, "turn-off, warn", "start"],
      ["a new database cannot pull the sidecar", { ...fresh, ...down }, plugin, "turn-off, fail", "image"],
      ["a running database does not come back from its restart", fresh, plugin, "turn-off, fail", "start"],
      [
        "an interrupted first run has left WAL files",
        { ...withPlugin, scheduled: undefined },
        plugin,
        "turn-off, fail",
      ],
      ["the bucket has an outage", withPlugin, plugin, "keep-trying, warn"],
      ["the bucket of the built-in Barman has an outage", withBuiltIn, builtIn, "keep-trying, warn"],
      ["the bucket has lost the WAL files", { ...withPlugin, hasWal: false }, plugin, "turn-off, warn"],
      ["the plugin does not work, but the built-in Barman has", withBuiltIn, plugin, "use-built-in, warn"],
      ["the plugin is disabled, and the image has no Barman", withPlugin, builtIn, "undo, fail"],
      ["a plugin that is gone is disabled", { ...withPlugin, isFailing: true }, builtIn, "turn-off, fail"],
      ["a plugin without WAL files is disabled", { ...withPlugin, hasWal: false }, builtIn, "turn-off, fail"],
      ["an interrupted run has left the plugin", { ...withPlugin, current: builtIn }, builtIn, "turn-off, fail"],
      ["a new bucket rejects it, and the old one works", { ...withPlugin, ...toEmptyBucket }, plugin, "undo, fail"],
      ["both buckets reject it", { ...withPlugin, ...toEmptyBucket, isFailing: true }, plugin, "turn-off, fail"],
      [
        "a copy of the bucket rejects it too",
        { ...withPlugin, isMoved: true, isFailing: true },
        plugin,
        "keep-trying, fail",
      ],
    ];
    for (const [situation, seen, archiver, expected, cause = "archive"] of rows) {
      it(`${situation}: ${expected}`, () => {
        const { action, isNew } = decideFallback(seen, decideChange(seen, archiver), cause);
        assert.equal(`${action}, ${isNew ? "fail" : "warn"}`, expected);
      });
    }
  });
});
