import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../src/setup/places.js";

describe("npm run test:real:talos", () => {
  const docker = "test/real/talos/docker.sh";
  const cases = [
    ["an unknown flag", ["--prepar"], "", /^error: usage: .*--prepare/],
    ["a nightly file without official images", ["worst-day"], "", /one of cilium-cluster, .*need ORRERY_TALOS_DRIVER/],
    ["a machine that lacks root or a program", [], "", /^error: Talos nodes in namespaces need (root|the program)/],
    ["a driver that cannot run", [], docker, /^error: \S+docker\.sh describe failed: /],
  ];

  for (const [title, args, driver, message] of cases) {
    it(`refuses ${title} before it installs anything`, () => {
      const empty = mkdtempSync(join(tmpdir(), "orrery-real-talos-"));
      const env = { PATH: empty, HOME: empty, ORRERY_TALOS_DRIVER: driver };
      const options = { cwd: projectFolder, env, encoding: "utf8" };
      const { status, stderr } = spawnSync(process.execPath, ["test/real/talos/main.ts", ...args], options);
      const installed = readdirSync(empty);
      rmSync(empty, { recursive: true });
      assert.match(stderr, message);
      assert.deepEqual([status, installed], [2, []]);
    });
  }
});
