import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { completionScript } from "../../../../src/cli/command-line/completion.ts";
import { loadCommands } from "../../../../src/cli/dispatch/command-table.ts";

describe("src/cli/command-line/completion", function () {
  this.timeout(60_000);
  let folder: string;
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-completion-"));
    mkdirSync(join(folder, "other"));
    for (const file of [
      "Pulumi.yaml",
      "Pulumi.shared.yaml",
      "Pulumi.sol.yaml",
      "Pulumi.a b.yaml",
      "other/Pulumi.x.yaml",
    ]) {
      writeFileSync(join(folder, file), "");
    }
    writeFileSync(join(folder, "script"), completionScript("bash", await loadCommands()));
  });
  after(() => rmSync(folder, { recursive: true }));

  for (const [line, expected] of [
    ["up", "up upgrade update-hosts"],
    ["up ", "shared sol"],
    ["up sol --lab sh", "shared"],
    ["backup ", "sol"],
    ["backup sol ", ""],
    ["--folder other status ", "x"],
    ["status --folder = other ", "x"],
    ["status --folder nowhere ", ""],
    ["status --folder ot", "other"],
    ["status --", "--wait --timeout --strict --parallel --lab --json --folder --help"],
    ["preview --format ", "text markdown"],
    ["preview --parallel ", ""],
    ["network sol ", "routes hosts vyos frr downstream dns host-setup gateway"],
  ]) {
    it(`completes "${line}" in bash`, () => {
      const script = `source ./script; COMP_WORDS=(orrery "$@"); COMP_CWORD=$#; _orrery; echo "\${COMPREPLY[*]}"`;
      const found = execFileSync("bash", ["-c", script, "bash", ...line.split(" ")], { cwd: folder, encoding: "utf8" });
      assert.equal(found.trim(), expected);
    });
  }

  it("has no option that needs a value in one command and none in another, because the scripts have one list", async () => {
    const options = (await loadCommands()).flatMap(({ command }) => Object.entries(command.options));
    for (const [key, { type }] of options) assert.equal(new Map(options).get(key)?.type, type, key);
  });
});
