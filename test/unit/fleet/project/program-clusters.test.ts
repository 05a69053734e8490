import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { cli, orrery } from "../../../../config/command-name.ts";
import { refreshCommands } from "../../../../fleet/project/program-clusters.ts";

describe("the commands that repair clusters", () => {
  let folder = "";
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
    writeFileSync(join(folder, "Pulumi.own.yaml"), "config: {}\n");
    for (const [id, stack] of ["a", "b"].entries()) {
      writeFileSync(join(folder, `Pulumi.${stack}.yaml`), `config:\n  orrery:cluster: { id: ${id + 1}, release: x }\n`);
    }
  });
  after(() => rmSync(folder, { recursive: true }));

  it("use pulumi for a Cluster with arguments, which `orrery up` refuses", () => {
    const own = `${cli("pulumi")} refresh -s own --target '**$proxmoxve:**' && ${cli("pulumi")} up -s own`;
    assert.deepEqual(refreshCommands(folder, ["a", "own", "b"], { lab: false }), [orrery("up a b --refresh"), own]);
    assert.deepEqual(refreshCommands(folder, ["own"], { lab: false }), [own]);
  });
});
