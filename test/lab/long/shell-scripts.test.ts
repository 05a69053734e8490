import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { shellScript } from "../../../src/addons/shell-script.ts";
import { testTool } from "../../../tools/test-tools.ts";

describe("shell scripts", () => {
  const cwd = join(import.meta.dirname, "../../..");
  const inPods = globSync("src/{catalogue,features}/**/*.sh", { cwd });

  function shellcheck(args: string[], input = ""): void {
    const { status, stdout, stderr } = spawnSync(testTool("shellcheck"), args, { cwd, input, encoding: "utf8" });
    assert.equal(status, 0, stdout + stderr);
  }

  it("pass ShellCheck", () => {
    shellcheck([
      ".ci/run",
      "src/lab/script-bin/pulumi",
      ...inPods,
      ...globSync("{src/{cli,lab,operations,program},test,tools}/**/*.sh", { cwd }),
    ]);
  });

  it("for pods are POSIX shell without comments, and Kubernetes does not rewrite them", () => {
    assert.notEqual(inPods.length, 0);
    for (const file of inPods) {
      const text = shellScript(pathToFileURL(join(cwd, file)));
      shellcheck(["--shell=sh", "--severity=warning", "-"], text);
      assert.doesNotMatch(text, /^\s*#/m, file);
      // In a container's command, Kubernetes replaces `$$` with `$`, and `$(NAME)` with a variable.
      assert.doesNotMatch(text, /\$\$|\$\([A-Z_]+\)/, file);
    }
  });
});
