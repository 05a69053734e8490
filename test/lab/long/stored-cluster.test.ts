import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { backUp } from "../../../src/features/backups/cli/commands.ts";
import { types } from "../../../src/model/resource-types.ts";
import { chainOf, withoutCluster } from "../../../src/model/urn.ts";
import { Cluster, type ClusterArgs } from "../../../src/program/public.ts";
import { ProgramSite } from "../support/program-site.ts";
import { setClock } from "../support/set-clock.ts";
import { neverStopped, silent } from "../support/site.ts";

describe("the stack that the Cluster of version 1.0 has stored", () => {
  const site = new ProgramSite();
  const args: ClusterArgs = { id: 102, release: "stable", network: { mode: "vlan" }, controlPlanes: { count: 1 } };
  const luna = (count = 1) => new Cluster("luna", { ...args, workers: { wk: { count } } }, { folder: site.work });
  const parts = () => site.resources().filter(({ urn, custom }) => custom && urn.includes("orrery:index"));
  const identities = () => parts().map(({ urn, id, created }) => `${withoutCluster(urn)} ${id} ${created}`);
  let first: string[];
  let mark = 0;
  let restoreClock = () => {};

  function assertKept(): void {
    const now = identities();
    assert.deepEqual(
      first.filter((each) => !now.includes(each)),
      [],
    );
    const harmful = /^(node\.(reboot|reset|install|drain)|vm\.delete|etcd\.bootstrap|helm\.(un)?install)$/;
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => harmful.test(kind)),
      [],
    );
  }

  before(() => {
    execFileSync("tar", ["-xzf", join(import.meta.dirname, "../stored/28cedeac-cluster.tgz"), "-C", site.folder]);
    restoreClock = setClock(Date.parse(String(parts()[0]?.created)) + 3_600_000);
    first = identities();
    mark = site.mark();
  });
  after(() => {
    restoreClock();
    site.remove();
  });

  it("is backed up before its first `up`", async () => {
    const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
    await backUp("luna", { lab: true, folder: site.folder }, terminal);
    assert.equal(site.recordsSince(mark, "etcd.snapshot").length, 1);
  });

  it("loses nothing in an `up` with a target", async () => {
    assert.equal(await site.pulumi("up", luna, { target: ["**Release::luna-cilium"] }), "");
    assertKept();
  });

  it("loses nothing if the `up` that moves it fails", async () => {
    const faults = [{ operation: "create", token: "VmLegacy", subject: "lunawk02", kind: "error" as const }];
    assert.match(await site.pulumi("up", () => luna(2), { faults }), /injected fault/);
    assertKept();
    assert.equal((await site.succeed("status luna")).luna?.summary?.kind, "cluster");
  });

  it("moves into the component with the next `up`", async () => {
    assert.equal(await site.pulumi("up", luna), "");
    assertKept();
    assert.deepEqual(new Set(parts().map(({ urn }) => chainOf(urn)[0])), new Set([types.cluster, types.deletionGuard]));
    assert.equal(await site.pulumi("preview", luna, { expectNoChanges: true }), "");
  });
});
