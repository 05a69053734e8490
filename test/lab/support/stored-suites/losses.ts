import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { backUp, restore } from "../../../../src/features/backups/cli/commands.ts";
import { importOf } from "../import.ts";
import { stopVms, withLab } from "../outside-pulumi.ts";
import { neverStopped, silent } from "../site.ts";
import { storedSite } from "../stored-site.ts";

const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };

function assertReady({ sol }: Record<string, StackOutcome>): void {
  assert.ok(sol?.summary?.kind === "cluster");
  assert.deepEqual(
    sol.summary.nodes.map(({ state }) => state),
    Array(6).fill("ready"),
  );
}

/** Imports and restores the cluster of a release that had no recovery file. */
export function describeLosses(commit: string): void {
  describe(`a cluster of ${commit} whose state is lost`, () => {
    const { site, interrupted } = storedSite(commit);

    it("is imported, and `up` replaces and reboots nothing", async () => {
      // Other defaults would give downstream clusters other templates and other names of control planes.
      const defaults = () =>
        new Set(
          site
            .read(".orrery/lab/state/.pulumi/stacks/orrery/sol.json")
            .match(/orrery\/(in-pool|vm-names|verifies-certificate": ?"true)|"InfrastructureName"|ImportedLabels/g),
        );
      const before = defaults();
      rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
      assert.deepEqual((await importOf(site, "sol")).stacks, ["shared", "sol"]);
      assertReady(await site.succeed("up sol"));
      assert.deepEqual(defaults(), before);
      await site.pass(1800);
      assert.deepEqual(interrupted(), []);
    }).timeout(600_000);
  });

  describe(`a cluster of ${commit} whose control planes are lost`, () => {
    const { site, records } = storedSite(commit);

    it("returns from a snapshot, with the steps that `up` names", async () => {
      const request = { lab: true, folder: site.folder };
      const { snapshot } = await backUp("sol", request, terminal);
      await withLab(site, ({ env }) => stopVms(env, ["solcp01", "solcp02", "solcp03"], "delete"));
      await assert.rejects(site.succeed("up sol --refresh"), /has lost its data.*restore sol --from/);
      await restore("sol", { ...request, from: snapshot, wipe: [] }, terminal);
      assertReady(await site.succeed("up sol --only --refresh"));
      assert.deepEqual(records("volume.delete"), []);
    }).timeout(600_000);
  });
}
