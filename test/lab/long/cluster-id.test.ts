import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { exampleFolder } from "../../../src/setup/places.js";
import { requiredVersions } from "../../../src/setup/talosctl.ts";
import { talosctlPath } from "../../../src/util/required-tools.ts";
import { awkwardId } from "../../support/chance.ts";
import { TestSite } from "../support/site.ts";

describe("a cluster whose ID contains / and +, on a machine with other versions of talosctl", () => {
  const site = new TestSite();
  const tools = process.env.ORRERY_TOOLS;

  function install(version: string, script: string): void {
    const folder = join(site.folder, "tools", "talosctl", version);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "talosctl"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  before(() => {
    const [version = ""] = requiredVersions([exampleFolder]);
    const real = talosctlPath(version);
    install(
      `${version}-lab`,
      `[ "$1 $2" = "gen secrets" ] || exec '${real}' "$@"
      '${real}' "$@" && sed -i.old 's|^\\( *id:\\).*|\\1 ${awkwardId}|' secrets.yaml`,
    );
    for (const other of ["v1.13.0", "v1.13.9", version.replace(/\d+$/, "0"), "v1.99.0"]) {
      install(other, `echo "talosctl ${other} has run" >&2; exit 1`);
    }
    process.env.ORRERY_TOOLS = join(site.folder, "tools");
  });
  after(() => {
    if (tools === undefined) delete process.env.ORRERY_TOOLS;
    else process.env.ORRERY_TOOLS = tools;
    site.remove();
  });

  it("is deployed with the talosctl of its release", async () => {
    site.edit("luna", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: { coredns: true } });
    });
    const { luna } = await site.succeed("up luna");
    assert.ok(luna?.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ state }) => state),
      ["ready", "ready"],
    );
    assert.deepEqual(Object.keys(site.world().parts.kubernetes?.clusters ?? {}), [awkwardId]);
  });
});
