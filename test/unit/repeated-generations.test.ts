import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Generation, generationArguments } from "../../src/talos/config/talosctl-generate.ts";
import { processOf } from "../support/processes.ts";
import { generateOrRepeat } from "../support/repeated-generations.ts";

describe("configurations that tests generate repeatedly", () => {
  const versions = { talos: "v1.14.1", format: "v1.14", kubernetes: "1.36.0" };
  const generation: Generation = { cluster: "x", endpoint: "https://x:6443", role: "worker", ...versions };

  /** Returns the output that the caller gets if `talosctl` would print `stdout`. */
  async function generate(secrets: string, patch: string, stdout: string, code = 0): Promise<string> {
    const folder = mkdtempSync(join(tmpdir(), "orrery-generation-"));
    writeFileSync(join(folder, "secrets"), secrets);
    writeFileSync(join(folder, "patch"), patch);
    const args = generationArguments(generation, join(folder, "secrets"), [join(folder, "patch")]);
    const child = generateOrRepeat("talosctl", args, () => processOf({ code, stdout, stderr: "" }));
    rmSync(folder, { recursive: true });
    let output = "";
    child.stdout?.on("data", (chunk) => (output += chunk));
    child.stderr?.resume();
    await once(child, "close");
    return output;
  }

  it("are reused after two equal results, but not for other secrets or patches", async () => {
    for (const stdout of ["same", "same", "new"]) assert.equal(await generate("a", "a", stdout), "same");
    assert.equal(await generate("b", "a", "new"), "new");
    assert.equal(await generate("a", "b", "new"), "new");
  });

  it("are not reused if they differ, or if talosctl has failed", async () => {
    for (const stdout of ["1", "2", "3"]) assert.equal(await generate("random", "a", stdout), stdout);
    for (const stdout of ["1", "1", "2"]) assert.equal(await generate("invalid", "a", stdout, 1), stdout);
  });
});
