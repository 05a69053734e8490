import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { readStackFiles } from "../../../../src/config/load.ts";
import { openLab, siteOf } from "../../../../src/lab/lab.ts";
import { realTalosctl, recordVersions } from "../../../../src/lab/tools/offline.js";
import { frrFolder, projectFolder } from "../../../../src/setup/places.js";

describe("the version of the real talosctl", () => {
  const { env } = process;
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-tools-"));
    process.env = { ...env, ORRERY_TOOLS: folder };
  });
  afterEach(() => {
    process.env = env;
    rmSync(folder, { recursive: true });
  });

  function install(...names: string[]): void {
    for (const name of names) {
      mkdirSync(join(folder, "talosctl", name), { recursive: true });
      const script = `#!/bin/sh\necho ${name}\n`;
      writeFileSync(join(folder, "talosctl", name, "talosctl"), script, { mode: 0o755 });
    }
  }

  function chosen(ORRERY_TALOS_VERSION?: string): string {
    const real = realTalosctl({ ORRERY_TOOLS: folder, ORRERY_TALOS_VERSION }, folder);
    return "file" in real ? basename(dirname(real.file)) : real.problem;
  }

  it("is that of a release, whatever else is installed", () => {
    recordVersions(folder, ["v1.14.1", "v1.11.5"]);
    const choices = () => ["v1.11.5", "v1.11.6", "v1.13.0", "v1.14.1", "v1.15.0", undefined].map(chosen);
    const expected = ["v1.11.5", "v1.11.5", ...Array(4).fill("v1.14.1-lab")];
    install("v1.11.5", "v1.14.1-lab");
    assert.deepEqual(choices(), expected);
    install("v1.11.6", "v1.13.0", "v1.13.9", "v1.14.2", "v1.15.0");
    assert.deepEqual(choices(), expected);
  });

  it("is the next newer one if set-up could not install that of a release", () => {
    recordVersions(folder, ["v1.12.0"]);
    assert.match(chosen("v1.12.0"), /^talosctl: not found in /);
    install("v1.11.5", "v1.13.9", "v1.14.1");
    assert.equal(chosen("v1.12.0"), "v1.13.9");
  });

  it("follows the stack files for the lab's command, while the lab runs and afterwards", async () => {
    install("v1.11.5", "v1.14.1");
    const ORRERY_LAB_FOLDER = join(folder, "lab");
    const version = async (more: NodeJS.ProcessEnv) => {
      const options = { env: { ...process.env, ...more } };
      const program = join(projectFolder, "src/lab/bin/talosctl");
      return (await promisify(execFile)(program, ["version", "--client"], options)).stdout;
    };
    const lab = await openLab({ folder: ORRERY_LAB_FOLDER, site: siteOf(readStackFiles(frrFolder)) });
    try {
      assert.equal(await version({ ORRERY_LAB: lab.env.ORRERY_LAB }), "v1.11.5\n");
    } finally {
      await lab.close();
    }
    assert.equal(await version({ ORRERY_LAB_FOLDER }), "v1.11.5\n");
  });
});
